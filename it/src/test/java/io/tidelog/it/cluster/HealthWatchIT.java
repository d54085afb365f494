package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.it.cluster.HealthWatch.Finding;
import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A {@link HealthWatch} with the real command and a single node. */
@Tag("cluster")
class HealthWatchIT {
  private static final int RECORDS = 20;

  private ProcessCluster node;
  private ClusterPartition partition;

  @BeforeEach
  void start(@TempDir Path root) throws Exception {
    node = new ProcessCluster(root, 1, Map.of("tidelog.cluster.enable", "false"));
    node.start(Program.TIDELOG, 1);
    partition = ClusterPartition.create(node, "t", Map.of("internal.segment.bytes", "1024"), 1);
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  @Tag("long")
  void a_wait_and_a_loss_that_a_healthy_node_does_not_explain_fail_the_test() {
    HealthWatch health = HealthWatch.start(node.bootstrap(), Duration.ofSeconds(1));
    health.awaitWell();

    health.watch("The canary", List.of("t"), () -> true, () -> 0L);
    eventually().until(() -> !health.disagreements().isEmpty());
    health.skipped(partition.id());

    assertThatThrownBy(health::close)
        .hasMessageContaining("The canary made no progress")
        .hasMessageContaining("skipped records of t-0");
  }

  @Test
  void health_names_a_node_that_is_down_and_the_records_that_it_has_lost() throws Exception {
    try (var producer = TestClients.producer(node.bootstrap())) {
      for (int i = 0; i < RECORDS; i++) {
        producer.send(new ProducerRecord<>("t", "x".repeat(200))).get();
      }
    }
    try (HealthWatch health = HealthWatch.start(node.bootstrap())) {
      assertThat(node.stop(1)).isZero();
      assertThat(health.remaining()).map(Finding::kind).containsExactly("no-broker");

      Files.delete(partition.segmentsOn(1).get(1));
      node.start(Program.TIDELOG, 1);

      assertThatThrownBy(partition::values).hasMessageContaining("corrupt message");
      health.skipped(partition.id());
    }
  }
}
