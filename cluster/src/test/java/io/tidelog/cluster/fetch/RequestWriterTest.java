package io.tidelog.cluster.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.Test;

class RequestWriterTest {
  private static final short VERSION = 15;

  private final Random random = new Random(1);

  @Test
  void a_fetch_has_the_bytes_that_kafka_writes() throws Exception {
    RequestWriter writer = new RequestWriter("fetcher", new FrameBuffer(1 << 20));
    for (int topics : List.of(0, 1, 3, 200)) {
      for (int partitions : List.of(1, 2, 126, 127, 300)) {
        FetchRequestData fetch = fetch(topics, partitions);
        if (partitions == 2) {
          fetch
              .forgottenTopicsData()
              .add(new FetchRequestData.ForgottenTopic().setPartitions(List.of(7)));
        }
        int id = random.nextInt();
        ByteBuffer kafkas =
            new FetchRequest(fetch, VERSION)
                .serializeWithHeader(new RequestHeader(ApiKeys.FETCH, VERSION, "fetcher", id));

        ByteBuffer frame = writer.write(fetch, VERSION, id, 0);

        assertThat(frame.getInt()).isEqualTo(kafkas.remaining());
        assertThat(frame).isEqualTo(kafkas);
      }
    }
  }

  private FetchRequestData fetch(int topics, int partitions) {
    FetchRequestData fetch =
        new FetchRequestData()
            .setMaxWaitMs(random.nextInt())
            .setMinBytes(random.nextInt())
            .setMaxBytes(random.nextInt())
            .setSessionId(random.nextInt())
            .setSessionEpoch(random.nextInt());
    fetch.replicaState().setReplicaId(random.nextInt(3)).setReplicaEpoch(random.nextLong());
    for (int t = 0; t < topics; t++) {
      FetchRequestData.FetchTopic topic =
          new FetchRequestData.FetchTopic()
              .setTopicId(new Uuid(random.nextLong(), random.nextLong()));
      for (int p = 0; p < partitions; p++) {
        topic
            .partitions()
            .add(
                new FetchRequestData.FetchPartition()
                    .setPartition(random.nextInt())
                    .setCurrentLeaderEpoch(random.nextInt())
                    .setFetchOffset(random.nextLong())
                    .setLastFetchedEpoch(random.nextInt())
                    .setLogStartOffset(random.nextLong())
                    .setPartitionMaxBytes(random.nextInt()));
      }
      fetch.topics().add(topic);
    }
    return fetch;
  }
}
