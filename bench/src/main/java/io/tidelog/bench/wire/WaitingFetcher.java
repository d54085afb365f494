package io.tidelog.bench.wire;

import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;

/** A consumer of one empty partition, with a fetch session if the broker grants one. */
public final class WaitingFetcher implements AutoCloseable {
  private static final short FETCH = 11;
  private static final int MAX_BYTES = 1 << 20;

  private final StreamConnection connection;
  private final TopicPartition partition;
  private FetchMetadata session = FetchMetadata.INITIAL;

  /**
   * @param connection to the partition's leader
   */
  public WaitingFetcher(StreamConnection connection, TopicPartition partition) {
    this.connection = connection;
    this.partition = partition;
  }

  /** Sends a fetch, and returns when the broker has ended its wait. */
  public void fetch(int maxWaitMs) throws IOException {
    var request = request(session).setMaxWaitMs(maxWaitMs).setMinBytes(1);
    if (session.isFull()) {
      var wanted =
          new FetchPartition().setPartition(partition.partition()).setPartitionMaxBytes(MAX_BYTES);
      request
          .topics()
          .add(new FetchTopic().setTopic(partition.topic()).setPartitions(List.of(wanted)));
    }
    var response = new FetchResponseData(connection.ask(ApiKeys.FETCH, FETCH, request), FETCH);
    if (response.errorCode() != Errors.FETCH_SESSION_ID_NOT_FOUND.code()) {
      RefusedException.throwIfError("Fetch", response.errorCode(), null);
    }
    for (var topic : response.responses()) {
      RefusedException.throwIfError("Fetch", topic.partitions().get(0).errorCode(), null);
    }
    session =
        response.sessionId() == FetchMetadata.INVALID_SESSION_ID
            ? FetchMetadata.INITIAL
            : new FetchMetadata(response.sessionId(), FetchMetadata.nextEpoch(session.epoch()));
  }

  private static FetchRequestData request(FetchMetadata session) {
    return new FetchRequestData()
        .setSessionId(session.sessionId())
        .setSessionEpoch(session.epoch());
  }

  /** Closes the session, so that it does not keep a later consumer out of the broker's cache. */
  @Override
  public void close() throws IOException {
    try (connection) {
      connection.ask(ApiKeys.FETCH, FETCH, request(session.nextCloseExisting()));
    }
  }
}
