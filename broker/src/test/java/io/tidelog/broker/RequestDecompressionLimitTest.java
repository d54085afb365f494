package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replica.Topic;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.junit.jupiter.api.Test;

/** The batches of one Produce request share a limit for what they decompress to. */
class RequestDecompressionLimitTest extends WithHeldWork {
  private static final String SETTING = "tidelog.max.request.decompressed.bytes";
  private static final MemoryRecords ONE_MB =
      Batches.of(Compression.zstd().build(), "0".repeat(1_000_000));

  @Override
  BrokerSettings settings() {
    return super.settings().with(SETTING, "2100000");
  }

  @Test
  void batches_past_the_limit_are_rejected_and_the_next_request_starts_anew() throws IOException {
    Topic topic = broker.create("topic", 5, Map.of());
    for (int request = 0; request < 2; request++) {
      List<PartitionProduceResponse> results =
          produce(topic, ONE_MB, ONE_MB, ONE_MB, ONE_MB, Batches.of("plain"));

      assertThat(results)
          .extracting(result -> Errors.forCode(result.errorCode()))
          .containsExactly(
              Errors.NONE,
              Errors.NONE,
              Errors.MESSAGE_TOO_LARGE,
              Errors.MESSAGE_TOO_LARGE,
              Errors.NONE);
      assertThat(results.get(2).errorMessage()).contains(SETTING);
    }
    assertThat(broker.log(topic, 2).view().end()).isZero();
  }

  @Test
  void a_batch_counts_once_although_recompression_reads_it_twice() throws IOException {
    Topic topic = broker.create("topic", 2, Map.of("compression.type", "lz4"));

    assertThat(produce(topic, ONE_MB, ONE_MB)).allMatch(result -> result.errorCode() == 0);
  }

  private List<PartitionProduceResponse> produce(Topic topic, MemoryRecords... batches)
      throws IOException {
    ProduceRequest request = client.produceRequest(topic, 0, batches[0]);
    request
        .data()
        .topicData()
        .iterator()
        .next()
        .setPartitionData(
            IntStream.range(0, batches.length)
                .mapToObj(i -> new PartitionProduceData().setIndex(i).setRecords(batches[i]))
                .toList());
    ProduceResponse response = client.wire().call(request, ProduceResponse.class);
    return response.data().responses().iterator().next().partitionResponses();
  }
}
