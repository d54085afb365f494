package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.security.certificate.CertifiedKey;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.TestDurability;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Three nodes of a release are replaced by this build: those of 0.8 one at a time, under load. */
@Tag("long")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("cluster")
class UpgradeIT {
  /** The rejected node returns with its release, so it has kept what that release needs. */
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "RELEASE_0_[2-7]")
  void a_cluster_before_0_8_rejects_this_build_until_it_is_stopped_and_loses_nothing(
      Program release, @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(root, 3, ProcessCluster.replicatedOn(3))) {
      cluster.start(release, 1, 2, 3);
      ClusterPartition partition = ClusterPartition.create(cluster, "t", Map.of(), 1, 2, 3);
      write(cluster, "before");
      assertThat(cluster.stop(1)).isZero();
      byte[] stored = partition.bytesOn(1);

      assertThatThrownBy(() -> cluster.start(Program.TIDELOG, 1))
          .hasMessageContaining("a release before 0.8, on the brokers [2, 3]");
      assertThat(cluster.stop(1)).isEqualTo(3);
      assertThat(partition.bytesOn(1)).isEqualTo(stored);
      cluster.start(release, 1);
      partition.awaitIsr(1, 2, 3);
      write(cluster, "between");

      cluster.killAll(); // So all registrations are still unfenced.
      cluster.start(Program.TIDELOG, 1, 2, 3);
      partition.awaitIsr(1, 2, 3);
      write(cluster, "after");
      assertThat(partition.values()).containsExactly("before", "between", "after");
    }
  }

  private static void write(ProcessCluster cluster, String value) throws Exception {
    try (var producer = TestClients.producer(cluster.bootstrap())) {
      producer.send(new ProducerRecord<>("t", value)).get();
    }
  }

  /** No node sets a durability, so each replacement changes that node's. */
  @Test
  void the_last_release_is_upgraded_with_the_defaults_survives_a_crash_and_goes_back(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    try (CrashLoop nodes =
        new CrashLoop(root, 3, 1, settings -> settings.remove(TestDurability.NAME))) {
      nodes.start(Program.RELEASE_0_8);
      assertClaims(nodes, "page-cache");
      for (int id = 1; id <= 3; id++) {
        nodes.replace(id, Program.TIDELOG);
        assertClaims(nodes, id < 3 ? "mixed" : "fsync");
      }
      nodes.crash(Program.TIDELOG);
      for (int id = 3; id >= 1; id--) {
        nodes.replace(id, Program.RELEASE_0_8);
      }
      nodes.finish();
    }
  }

  /** Only the description of a topic names a durability. Health promises none. */
  private static void assertClaims(CrashLoop nodes, String durability) {
    String bootstrap = nodes.cluster().bootstrap();
    eventually()
        .untilAsserted(() -> {
          assertThat(
                  HealthWatch.outputOf(
                      "topics", "describe", NumberLoad.JAVA_IDEMPOTENT, "-b", bootstrap))
              .contains("durability=" + durability);
          assertThat(HealthWatch.outputOf("health", "-b", bootstrap).lines())
              .filteredOn(line -> line.contains("status=ok"))
              .isNotEmpty()
              .noneMatch(line -> line.matches(".*(fsync|durab|power cut|on disk).*"));
        });
  }

  /** The nodes are configured by IP address, and the certificate has no reverse name. */
  @Test
  void the_last_release_is_upgraded_with_sasl_ssl_between_the_nodes(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    CertifiedKey key =
        CertifiedKey.selfSigned(
            "CN=node", List.of("127.0.0.1"), Instant.now(), Duration.ofDays(365));
    Path keys = Files.writeString(root.resolve("node.pem"), key.pem());
    Path trusted = Files.writeString(root.resolve("trusted.pem"), key.certificatePem());
    int firstPort = Ports.firstOfFree(3);
    try (CrashLoop nodes =
        new CrashLoop(root, 3, 1, settings -> secure(settings, keys, trusted, firstPort))) {
      upgrade(nodes);
      nodes.finish();
    }
    for (int id = 1; id <= 3; id++) {
      assertThat(root.resolve(id + ".log")).content(UTF_8).doesNotContain("No name matching");
    }
  }

  private static void upgrade(CrashLoop nodes) throws Exception {
    nodes.start(Program.RELEASE_0_8);
    for (int id = 1; id <= 3; id++) {
      nodes.replace(id, Program.TIDELOG);
    }
  }

  /** Puts replication and the quorum on SASL_SSL. Clients keep their PLAINTEXT listener. */
  private static void secure(Map<String, String> settings, Path keys, Path trusted, int firstPort) {
    int port = firstPort + Integer.parseInt(settings.get("node.id")) - 1;
    String login =
        "org.apache.kafka.common.security.plain.PlainLoginModule required"
            + " username=\"node\" password=\"secret\" user_node=\"secret\";";
    settings.put("listeners", settings.get("listeners") + ",NODES://127.0.0.1:" + port);
    settings.put(
        "listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,NODES:SASL_SSL,CONTROLLER:SASL_SSL");
    settings.put("inter.broker.listener.name", "NODES");
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    settings.put("sasl.mechanism.controller.protocol", "PLAIN");
    settings.put("listener.name.nodes.plain.sasl.jaas.config", login);
    settings.put("listener.name.controller.plain.sasl.jaas.config", login);
    settings.put("ssl.keystore.type", "PEM");
    settings.put("ssl.keystore.location", keys.toString());
    settings.put("ssl.truststore.type", "PEM");
    settings.put("ssl.truststore.location", trusted.toString());
  }

  /**
   * One client produces idempotently, and a group copies the records in transactions. The first
   * node also lacks a segment, which only nodes of the release can supply.
   */
  @Test
  void the_last_release_is_upgraded_under_load_and_supplies_a_lost_segment(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    try (ClusterUnderLoad nodes = new ClusterUnderLoad(root, Map.of())) {
      nodes.start(Program.RELEASE_0_8);
      eventually().until(() -> nodes.input(0).segmentsOn(1).size() > 3);
      for (int id = 1; id <= 3; id++) {
        assertThat(nodes.cluster().stop(id)).as("the exit code of node %d", id).isZero();
        if (id == 1) {
          Files.delete(nodes.input(0).segmentsOn(1).get(1));
        }
        nodes.load().awaitProgress();
        nodes.restart(id);
        assertThat(nodes.cluster().log(1)).contains(nodes.input(0).id() + ": restored offsets");
        // Now each version leads some partitions and follows the other version in the rest.
        nodes.electPreferredLeaders();
      }

      System.out.printf("Upgraded with %d records in each partition.%n", nodes.finish());
    }
  }
}
