package io.tidelog.replica;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.healing.ReplicaReader;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.Test;

class RemovedReplicasTest {
  /** Responds as Kafka does to a fetch outside the offsets 290 to 300. */
  private static final class Kafka implements ReplicaReader {
    @Override
    public CompletableFuture<PartitionData> fetch(int replicaId, long offset, boolean markers) {
      return completedFuture(FetchResponse.partitionResponse(0, Errors.OFFSET_OUT_OF_RANGE));
    }

    @Override
    public CompletableFuture<PartitionData> endOfEpoch(int replicaId, int leaderEpoch) {
      return completedFuture(
          new PartitionData()
              .setLogStartOffset(290)
              .setHighWatermark(300)
              .setDivergingEpoch(new EpochEndOffset().setEpoch(leaderEpoch).setEndOffset(300)));
    }
  }

  @Test
  void the_check_continues_after_the_records_that_kafka_has_deleted() {
    PartitionData response = RemovedReplicas.fetch(new Kafka(), 1, 20).join();

    assertThat(RemovedReplicas.confirmedEnd(response)).isEqualTo(290);
  }
}
