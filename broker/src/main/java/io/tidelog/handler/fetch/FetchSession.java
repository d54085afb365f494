package io.tidelog.handler.fetch;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;

/**
 * An incremental fetch session (KIP-227): the partitions that a client reads, and the offsets that
 * it has seen. Each request must carry the next epoch, which exposes a repeated or lost request.
 * Thread-safe.
 */
final class FetchSession {
  static final int MAX_TOPIC_NAME_CHARS = 249;

  /** How a client names topics. */
  enum Naming {
    BY_NAME,
    BY_ID;

    static Naming at(short fetchVersion) {
      return fetchVersion < FetchParams.FIRST_VERSION_WITH_TOPIC_IDS ? BY_NAME : BY_ID;
    }
  }

  private final int id;
  private final Naming naming;
  private final FetchedPartitions partitions;
  private int epoch = FetchMetadata.nextEpoch(FetchMetadata.INITIAL_EPOCH);

  FetchSession(int id, Naming naming, FetchedPartitions partitions) {
    this.id = id;
    this.naming = naming;
    this.partitions = partitions;
  }

  int id() {
    return id;
  }

  FetchedPartitions partitions() {
    return partitions;
  }

  /** Applies the changes of a request, unless its epoch or its naming of topics is wrong. */
  synchronized Errors advance(short version, FetchRequestData requested) {
    if (epoch != requested.sessionEpoch()) {
      return Errors.INVALID_FETCH_SESSION_EPOCH;
    }
    if (naming != Naming.at(version)) {
      return Errors.FETCH_SESSION_TOPIC_ID_ERROR;
    }
    for (FetchRequestData.FetchTopic topic : requested.topics()) {
      // The limit of sessions counts partitions, so a session must not collect longer names.
      if (topic.topic().length() > MAX_TOPIC_NAME_CHARS) {
        return Errors.FETCH_SESSION_ID_NOT_FOUND;
      }
    }
    partitions.change(requested);
    epoch = FetchMetadata.nextEpoch(epoch);
    return Errors.NONE;
  }

  /** The response to the request with this epoch. */
  synchronized FetchResponseData complete(int requestEpoch, FetchPass pass) {
    if (epoch == FetchMetadata.nextEpoch(requestEpoch)) {
      return pass.commit().setSessionId(id);
    }
    // The client sent a newer request before it got this response.
    pass.discard();
    return new FetchResponseData()
        .setErrorCode(Errors.INVALID_FETCH_SESSION_EPOCH.code())
        .setSessionId(id);
  }
}
