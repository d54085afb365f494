package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding;
import io.tidelog.health.Reporter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RetentionBetweenBrokersTest {
  private static final TopicPartition LEDGER = new TopicPartition("ledger", 0);

  @Test
  void an_added_broker_deletes_by_its_default_only_when_no_other_file_keeps_more(@TempDir Path root)
      throws Exception {
    try (TestCluster cluster = new TestCluster(root, 1, Map.of())) {
      start(cluster, 1, "-1");
      cluster.start(2, cluster.settingsOf(2));
      Admin admin = cluster.admin();
      try (var producer = Clients.producer(cluster.bootstrap(), Map.of())) {
        admin.createTopics(List.of(new NewTopic("ledger", Map.of(0, List.of(2, 1))))).all().get();
        long oldMs = System.currentTimeMillis() - Duration.ofDays(30).toMillis();
        producer.send(new ProducerRecord<>("ledger", 0, oldMs, "key", "old")).get();
      }
      BrokerInternals added = cluster.broker(2).internals();
      eventually()
          .untilAsserted(() ->
              assertThat(waits(added))
                  .singleElement()
                  .asString()
                  .contains("log.retention.ms", "broker 1", "\"-1\""));

      added.node().store().enforceRetention();
      assertThat(Clients.values(cluster.bootstrap(), LEDGER)).containsExactly("old");
      assertThat(waits(cluster.broker(1).internals())).isEmpty();

      cluster.stop(1);
      start(cluster, 1, "1000");
      eventually()
          .untilAsserted(() -> {
            added.node().store().enforceRetention();
            assertThat(Clients.values(cluster.bootstrap(), LEDGER)).isEmpty();
          });
    }
  }

  private static void start(TestCluster cluster, int id, String retentionMs) throws Exception {
    Map<String, String> settings = cluster.settingsOf(id);
    settings.put("log.retention.ms", retentionMs);
    cluster.start(id, settings);
  }

  private static List<String> waits(BrokerInternals broker) {
    return new Reporter(broker.node(), broker.transactions(), broker.around())
        .report(List.of()).features().problems().stream()
            .filter(problem -> problem.kind() == Finding.Kind.RETENTION_WAITS)
            .map(Problem::detail)
            .toList();
  }
}
