package io.tidelog.activity;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.controller.NewTopic;
import io.tidelog.metadata.TestTopics;
import io.tidelog.testkit.SimDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.junit.jupiter.api.Test;

class ClientTest {
  @Test
  void programs_with_one_client_id_do_not_wait_for_each_other() throws Exception {
    try (TestTopics topics = TestTopics.start(new SimDisk(1), Map.of())) {
      topics.create(NewTopic.named("orders").withPartitions(1));
      Client client =
          new Client(new Caller("app", "host"), "User:a", new Recent<>(1 << 20), topics.cache());
      produceAndFetch(client, 0);

      synchronized (client) {
        CompletableFuture.runAsync(() -> produceAndFetch(client, 7)).get(30, TimeUnit.SECONDS);
      }

      List<Reader> readers = new ArrayList<>();
      client.readers(topic -> true, 0, readers::add);
      assertThat(readers).extracting(Reader::offset).containsExactly(7L);
      assertThat(client.row(0).topics()).hasSize(1);
    }
  }

  private static void produceAndFetch(Client client, long offset) {
    ProduceRequestData produce = new ProduceRequestData();
    produce
        .topicData()
        .add(
            new TopicProduceData()
                .setName("orders")
                .setPartitionData(List.of(new PartitionProduceData())));
    client.produced(produce, 0);
    FetchTopic topic =
        new FetchTopic()
            .setTopic("orders")
            .setPartitions(List.of(new FetchPartition().setFetchOffset(offset)));
    client.fetched(new FetchRequestData().setTopics(List.of(topic)), new FetchResponseData(), 0);
  }
}
