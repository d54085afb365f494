package io.tidelog.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HealthCheckTest {
  private static final Node ONE = new Node(1, "localhost", 9092);
  private static final Node TWO = new Node(2, "localhost", 9093);

  private static List<HealthCheck> checks(
      Node leader, List<Node> isr, LogDirDescription directory) {
    TopicPartitionInfo partition = new TopicPartitionInfo(0, leader, List.of(ONE, TWO), isr);
    return HealthCheck.of(
        new ClusterState(
            "id",
            ONE,
            List.of(ONE),
            List.of(new TopicDescription("orders", false, List.of(partition))),
            Stream.ofNullable(directory)
                .map(d -> new ClusterState.Directory(1, "data", d))
                .toList()),
        Map.of());
  }

  @Test
  void a_partition_without_a_leader_fails_and_a_short_isr_warns() {
    assertThat(checks(null, List.of(), null))
        .contains(
            new HealthCheck(
                "partitions", HealthCheck.Status.FAILED, "1 without a leader: orders-0"));
    assertThat(checks(ONE, List.of(ONE), null))
        .extracting(HealthCheck::status)
        .containsExactly(
            HealthCheck.Status.OK, HealthCheck.Status.WARNING, HealthCheck.Status.SKIPPED);
  }

  @ParameterizedTest
  @CsvSource({"64, FAILED", "66, WARNING", "4999, WARNING", "5001, OK"})
  void free_space_is_compared_with_the_reserve_and_the_disk_size(
      long freeMib, HealthCheck.Status status) {
    LogDirDescription disk = new LogDirDescription(null, Map.of(), 100_000L << 20, freeMib << 20);

    assertThat(checks(ONE, List.of(ONE, TWO), disk).get(2).status()).isEqualTo(status);
  }

  @Test
  void an_offline_directory_fails() {
    LogDirDescription offline = new LogDirDescription(new KafkaStorageException(), Map.of());

    assertThat(checks(ONE, List.of(ONE, TWO), offline).get(2).status())
        .isEqualTo(HealthCheck.Status.FAILED);
  }
}
