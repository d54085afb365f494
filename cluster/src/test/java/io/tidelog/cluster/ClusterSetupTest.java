package io.tidelog.cluster;

import static io.tidelog.cluster.controller.Quorums.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.StartupError;
import io.tidelog.metadata.MetadataRecords;
import io.tidelog.testkit.CapturedLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Settings from Kafka's examples and operators start, or startup names the cause. */
class ClusterSetupTest {
  private static final String AUTHORIZER =
      "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  private static final String LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required"
          + " username=\"node\" password=\"%s\" user_node=\"secret\";";

  @TempDir Path root;

  private static Map<String, String> dedicated(TestCluster cluster, int id) {
    Map<String, String> settings = cluster.settingsOf(id);
    settings.put("process.roles", "controller");
    settings.put("listeners", "CONTROLLER://" + cluster.controllerAddress(id));
    return settings;
  }

  /** Formats node 1 with this level of share.version. */
  private static void format(Path directory, int shareVersion) throws Exception {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    records.add(
        MetadataRecords.featureLevel(
            MetadataVersion.FEATURE_NAME, MetadataVersion.LATEST_PRODUCTION.featureLevel()));
    records.add(MetadataRecords.featureLevel("share.version", (short) shareVersion));
    Files.createDirectories(directory);
    Formatter.writeBoostrapSnapshot(
        directory.toString(),
        BootstrapMetadata.fromRecords(records, "a test"),
        Optional.empty(),
        (short) 0,
        "CONTROLLER");
    Files.writeString(
        directory.resolve("meta.properties"),
        "version=1\nnode.id=1\ncluster.id=%s\n".formatted(TestCluster.CLUSTER_ID));
  }

  @Test
  void a_directory_that_was_formatted_with_share_groups_starts() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 1, Map.of())) {
      format(cluster.directory(1), 2);

      assertThat(cluster.start(1, cluster.settingsOf(1)).whyNotReady()).isEmpty();
    }
  }

  @Test
  void a_directory_that_was_formatted_with_an_unknown_level_is_rejected() throws Exception {
    TestCluster cluster = new TestCluster(root, 1, Map.of());
    format(cluster.directory(1), 3);

    assertThat(Startups.rejection(dedicated(cluster, 1), StartupError.UNSUPPORTED_METADATA))
        .contains(cluster.directory(1).toString(), "share.version is at level 3");
  }

  @Test
  void a_voter_starts_while_its_address_leads_to_another_voter() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 2, Map.of());
        CapturedLog log = CapturedLog.start()) {
      cluster.start(2, dedicated(cluster, 2));
      Map<String, String> stale = dedicated(cluster, 1);
      stale.put(
          "controller.quorum.voters", "1@%1$s,2@%1$s".formatted(cluster.controllerAddress(2)));

      cluster.start(1, stale);

      assertThat(log.linesWith("leads to a controller with another id")).hasSize(1);
    }
  }

  @Test
  void a_broker_warns_about_the_defaults_that_its_controller_does_not_have() throws Exception {
    Map<String, String> common = Map.of("num.partitions", "4", "default.replication.factor", "1");
    try (TestCluster cluster = new TestCluster(root, 1, common);
        CapturedLog log = CapturedLog.start()) {
      cluster.start(1, dedicated(cluster, 1));
      Map<String, String> broker = cluster.settingsOf(2);
      broker.put("default.replication.factor", "3");
      broker.put("min.insync.replicas", "2");

      cluster.start(2, broker);

      await("the warning", () -> !log.linesWith("default.replication.factor=3").isEmpty());
      assertThat(log.linesWith("default.replication.factor=3").get(0))
          .contains("which is 1", "on the controllers");
      assertThat(log.linesWith("min.insync.replicas=2 has no effect")).hasSize(1);
      assertThat(log.linesWith("num.partitions")).isEmpty();
    }
  }

  @Test
  void the_default_cluster_id_applies_only_to_a_new_node_of_a_cluster_that_has_none()
      throws Exception {
    String fallback = "5L6g3nShT-eMCtK--X86sw";
    Map<String, String> image = Map.of("tidelog.default.cluster.id", fallback);
    try (TestCluster cluster = new TestCluster(root, 2, image);
        CapturedLog log = CapturedLog.start()) {
      assertThat(cluster.start(1, dedicated(cluster, 1)).clusterId())
          .isEqualTo(TestCluster.CLUSTER_ID);
      cluster.stop(1);
      for (int id : List.of(1, 2)) {
        Map<String, String> settings = dedicated(cluster, id);
        settings.remove("cluster.id");
        assertThat(cluster.start(id, settings).clusterId())
            .isEqualTo(id == 1 ? TestCluster.CLUSTER_ID : fallback);
        cluster.stop(id);
      }
      assertThat(log.linesWith("CLUSTER_ID is not set")).hasSize(1);
    }
  }

  @Test
  void a_single_node_that_ran_with_the_address_of_another_keeps_running_with_a_warning()
      throws Exception {
    TestCluster cluster = new TestCluster(root, 2, Map.of());
    BrokerSettings alone =
        BrokerSettings.embedded(cluster.directory(2)).with("cluster.id", TestCluster.CLUSTER_ID);
    Broker.start(alone).close();
    BrokerSettings naming =
        alone.with("controller.quorum.bootstrap.servers", "x".repeat(64) + ".invalid:9093");

    try (CapturedLog log = CapturedLog.start()) {
      Broker.start(naming).close();
      assertThat(log.linesWith("This node runs alone")).hasSize(1);
    }
  }

  @Test
  void new_controllers_that_are_no_super_users_stop() {
    TestCluster cluster = new TestCluster(root, 3, Map.of("authorizer.class.name", AUTHORIZER));

    assertThat(Startups.rejection(cluster.settingsOf(1), StartupError.INVALID_SETTING))
        .contains("Listener CONTROLLER rejects its own node", "super.users");
  }

  @Test
  void a_broker_whose_password_its_own_listener_rejects_stops() {
    TestCluster cluster =
        new TestCluster(
            root,
            1,
            Map.of(
                "listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
                "sasl.enabled.mechanisms", "PLAIN",
                "sasl.mechanism.inter.broker.protocol", "PLAIN",
                "listener.name.plaintext.plain.sasl.jaas.config", LOGIN.formatted("mistyped")));

    assertThat(Startups.rejection(cluster.settingsOf(1), StartupError.INVALID_SETTING))
        .contains("Listener PLAINTEXT rejects its own node", "Invalid username or password")
        .doesNotContain("mistyped");
  }

  @Test
  void a_waiting_voter_and_a_waiting_broker_say_that_a_name_does_not_resolve() {
    TestCluster cluster = new TestCluster(root, 2, Map.of());
    // No label may be this long, so the resolver asks no server.
    String address = "x".repeat(64) + ".invalid:9093";
    for (int id : List.of(1, 3)) {
      Map<String, String> settings = cluster.settingsOf(id);
      settings.put(
          "controller.quorum.voters", "1@" + cluster.controllerAddress(1) + ",2@" + address);

      assertThat(Startups.waitingReason(settings, "does not resolve"))
          .contains(address + ": the name does not resolve");
    }
  }

  @Test
  @Tag("long")
  void the_last_node_shuts_down_without_an_error_and_does_not_fence_itself() throws Exception {
    try (TestCluster cluster = TestCluster.start(root, 3, Map.of());
        CapturedLog log = CapturedLog.start()) {
      cluster.admin().createTopics(List.of(new NewTopic("t", 3, (short) 3))).all().get();
      int last = cluster.admin().describeMetadataQuorum().quorumInfo().get().leaderId();

      for (int id : List.of(last % 3 + 1, (last + 1) % 3 + 1, last)) {
        cluster.stop(id);
      }

      assertThat(log.linesWith("ERROR")).isEmpty();
      assertThat(log.linesWith("Fencing broker " + last)).isEmpty();
    }
  }

  @Test
  @Tag("long")
  void a_rejection_that_repeats_is_logged_once_in_each_interval() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 2, Map.of());
        CapturedLog log = CapturedLog.start()) {
      Map<String, String> guarded = dedicated(cluster, 1);
      guarded.put("controller.quorum.voters", "1@" + cluster.controllerAddress(1));
      guarded.put("authorizer.class.name", AUTHORIZER);
      cluster.start(1, guarded);
      await("the ACLs are loaded", () -> cluster.broker(1).whyNotReady().isEmpty());

      cluster.start(2, dedicated(cluster, 2));

      await("a line has a count", () -> !log.linesWith("more since the last such line").isEmpty());
      assertThat(
              log.linesWith("denies this node the ClusterAction permission").stream()
                  .filter(line -> line.contains("A request to a controller failed")))
          .hasSizeBetween(2, 3);
      assertThat(log.linesWith("ERROR")).isEmpty();
    }
  }
}
