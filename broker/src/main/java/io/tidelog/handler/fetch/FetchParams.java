package io.tidelog.handler.fetch;

import io.tidelog.handler.common.AdvertisedAddress;
import io.tidelog.log.ReadUpTo;
import io.tidelog.protocol.Peer;
import java.net.InetSocketAddress;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;

/**
 * The inputs of a fetch that are the same for all of its partitions.
 *
 * @param brokerMaxBytes fetch.max.bytes
 * @param nodeId this broker, which a response may name as the current leader
 * @param access null if there is no authorizer
 */
record FetchParams(
    FetchRequest request,
    int brokerMaxBytes,
    int nodeId,
    AdvertisedAddress address,
    Peer peer,
    FetchAccess access) {
  static final short FIRST_VERSION_WITH_TOPIC_IDS = 13;

  /** The limit for records in the response. Even 0 allows the first batch. */
  int maxBytes() {
    return Math.min(request.maxBytes(), brokerMaxBytes);
  }

  /** The response waits until it has this many bytes of records. */
  int minBytes() {
    return Math.min(request.minBytes(), maxBytes());
  }

  int maxWaitMs() {
    return request.maxWait();
  }

  ReadUpTo bound() {
    return Isolation.bound(request.data().isolationLevel());
  }

  /** NONE if the client may read the partition. */
  Errors authorize(FetchedPartition partition) {
    return access == null ? Errors.NONE : access.check(partition);
  }

  boolean isFromFollower() {
    return request.isFromFollower();
  }

  short version() {
    return request.version();
  }

  InetSocketAddress leaderAddress() {
    return address.of(peer);
  }
}
