package io.tidelog.net;

import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.NullMarked;

/** The kinds of requests that a connection starts while earlier ones of the same kind wait. */
@NullMarked
enum Pipeline {
  PRODUCE(Connection.MAX_UNSENT),

  /** Offset commits, and the heartbeats between them. */
  GROUP(Connection.MAX_UNSENT_COMMITS),

  /** A request that starts only when all earlier ones have their responses. */
  NONE(Connection.MAX_UNSENT);

  /** A request of this kind does not start while so many responses are not yet written. */
  final int maxUnsent;

  Pipeline(int maxUnsent) {
    this.maxUnsent = maxUnsent;
  }

  static Pipeline of(short apiKey) {
    if (apiKey == ApiKeys.PRODUCE.id) {
      return PRODUCE;
    }
    boolean isOfMember =
        apiKey == ApiKeys.OFFSET_COMMIT.id
            || apiKey == ApiKeys.HEARTBEAT.id
            || apiKey == ApiKeys.CONSUMER_GROUP_HEARTBEAT.id
            || apiKey == ApiKeys.STREAMS_GROUP_HEARTBEAT.id
            || apiKey == ApiKeys.SHARE_GROUP_HEARTBEAT.id;
    return isOfMember ? GROUP : NONE;
  }
}
