package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a node rejects before it asks any controller. */
class NodeDirectoriesTest {
  @TempDir Path root;

  static Map<Path, String> contentsOf(Path directory) throws IOException {
    Map<Path, String> contents = new TreeMap<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.toList()) {
        contents.put(
            file,
            Files.isDirectory(file) ? "" : Files.readString(file, StandardCharsets.ISO_8859_1));
      }
    }
    return contents;
  }

  private static BrokerStartException rejectionOf(Map<String, String> settings) {
    return catchThrowableOfType(
        BrokerStartException.class, () -> Broker.start(BrokerSettings.of(settings)).close());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4})
  void the_directory_of_a_single_node_does_not_join_other_controllers(int id) throws IOException {
    TestCluster cluster = new TestCluster(root, 3, Map.of());
    Broker.start(
            BrokerSettings.embedded(cluster.directory(id))
                .with("node.id", "" + id)
                .with("cluster.id", TestCluster.CLUSTER_ID))
        .close();
    Map<Path, String> before = contentsOf(root);

    assertThat(rejectionOf(cluster.settingsOf(id)).error())
        .isEqualTo(StartupError.SINGLE_NODE_DIRECTORY);
    assertThat(contentsOf(root)).isEqualTo(before);
  }

  @Test
  void a_new_directory_needs_a_cluster_id() {
    Map<String, String> settings = new TestCluster(root, 3, Map.of()).settingsOf(1);
    settings.remove("cluster.id");

    assertThat(rejectionOf(settings)).hasMessageContaining("cluster.id must be set");
    assertThat(root).isEmptyDirectory();
  }

  @Test
  void the_only_voter_does_not_start_a_new_cluster_beside_old_partitions() throws IOException {
    TestCluster cluster = new TestCluster(root, 1, Map.of());
    Files.createDirectories(cluster.directory(1).resolve("orders-0"));
    Files.writeString(
        cluster.directory(1).resolve("meta.properties"),
        "version=1\nnode.id=1\ncluster.id=" + TestCluster.CLUSTER_ID);

    assertThat(rejectionOf(cluster.settingsOf(1)).error())
        .isEqualTo(StartupError.MISSING_METADATA_LOG);
  }

  @Test
  void a_missing_login_for_the_controllers_is_named() {
    Map<String, String> settings = new TestCluster(root, 3, Map.of()).settingsOf(4);
    settings.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT");

    assertThat(rejectionOf(settings))
        .hasMessageContainingAll(
            "listener CONTROLLER", "sasl.mechanism.controller.protocol=GSSAPI");
    assertThat(root).isEmptyDirectory();
  }
}
