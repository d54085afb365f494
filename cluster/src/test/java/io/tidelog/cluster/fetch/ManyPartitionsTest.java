package io.tidelog.cluster.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cluster.TestCluster;
import io.tidelog.replica.Partition;
import io.tidelog.testkit.LiveThreads;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class ManyPartitionsTest {
  private static final int PARTITIONS = 3000;

  @Test
  void two_fetchers_for_each_leader_copy_3000_partitions_and_end_at_shutdown(@TempDir Path root)
      throws Exception {
    Map<String, String> settings =
        Map.of(
            "num.replica.fetchers", "2",
            "min.insync.replicas", "3",
            "replica.lag.time.max.ms", "300000",
            "broker.session.timeout.ms", "60000");
    try (TestCluster cluster = TestCluster.start(root, 1, settings)) {
      cluster.start(2, 3);
      cluster
          .admin()
          .createTopics(
              List.of(new NewTopic("wide", PARTITIONS, (short) 3)),
              new CreateTopicsOptions().timeoutMs(120_000))
          .all()
          .get();
      try (KafkaProducer<String, String> producer =
          TestClients.producer(cluster.bootstrap(), Map.of("batch.size", 100))) {
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (int i = 0; i < PARTITIONS; i++) {
          sent.add(producer.send(new ProducerRecord<>("wide", i, null, "v")));
        }
        for (Future<RecordMetadata> each : sent) {
          each.get();
        }
      }

      for (int id : cluster.ids()) {
        List<Partition> partitions =
            cluster.broker(id).internals().node().cache().find("wide").orElseThrow().partitions();
        assertThat(partitions).allMatch(partition -> partition.log().view().end() == 1);
      }
      assertThat(fetcherThreads()).isEqualTo(3 * 2 * 2);
    }
    assertThat(fetcherThreads()).isZero();
  }

  private static long fetcherThreads() {
    return LiveThreads.named(name -> name.matches("tidelog-node-\\d-fetcher-.*")).size();
  }
}
