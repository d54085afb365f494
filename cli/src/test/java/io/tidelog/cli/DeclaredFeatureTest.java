package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.config.BrokerConfigDef;
import io.tidelog.config.FeatureSpecs;
import io.tidelog.testkit.Loopback;
import io.tidelog.testkit.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The node and the commands handle {@link Doorbell}, which no product code names. */
class DeclaredFeatureTest {
  @TempDir Path directory;
  private final List<Broker> nodes = new ArrayList<>();

  @AfterEach
  void stopNodes() throws Exception {
    while (!nodes.isEmpty()) {
      nodes.remove(nodes.size() - 1).closeWithoutHandover();
    }
  }

  private void start(Path file) throws Exception {
    nodes.add(Broker.start(ClusterGrowCommand.read(file.toString(), null, null, Map.of())));
  }

  private static String ok(String... arguments) {
    CommandRun run = CommandRun.of(arguments);
    assertThat(run.exitCode()).as(run.err()).isEqualTo(ExitCode.OK);
    return run.out();
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(Duration.ofMinutes(1)).untilAsserted(assertion);
  }

  @Test
  void a_features_settings_are_known_and_validated() {
    assertThat(BrokerConfigDef.isHonored(Doorbell.REPLICAS, "2")).isTrue();
    assertThatThrownBy(() -> BrokerSettings.of(Map.of(Doorbell.REPLICAS, "0")))
        .hasMessageContaining("a whole number from 1");
  }

  @Test
  void each_feature_of_the_product_names_the_module_that_has_its_provider() {
    assertThat(FeatureSpecs.all())
        .filteredOn(spec -> !(spec instanceof Doorbell))
        .isNotEmpty()
        .allSatisfy(spec ->
            assertThat(
                    Path.of(
                        "..",
                        spec.artifact().replace("tidelog-", ""),
                        "src/main/resources/META-INF/services/io.tidelog.feature.NodeFeature$Provider"))
                .content()
                .endsWith("Provider\n"));
  }

  @Test
  @EnabledOnOs(OS.LINUX) // Other systems have only one loopback address.
  void a_feature_grows_with_its_node_and_reports_from_each_new_one() throws Exception {
    assumeTrue(Loopback.hasAllAddresses(), Loopback.MISSING);
    int port = Ports.firstOfFree(3);
    String address = "127.0.0.1:" + port;
    Path file = directory.resolve("server.properties");
    Files.writeString(
        file,
        ClusterGrowCommand.asProperties(
            Map.of(
                "log.dirs",
                directory.resolve("data").toString(),
                "listeners",
                "PLAINTEXT://" + address,
                Doorbell.ADDRESS,
                "127.0.0.1:" + (port + 2))));
    start(file);
    eventually(
        () -> assertThat(ok("topics", "list", "--bootstrap", address)).contains(Doorbell.TOPIC));
    stopNodes();

    ok(
        "cluster",
        "grow",
        file.toString(),
        "--controller=127.0.0.1:" + (port + 1),
        "--add-nodes=127.0.0.2,127.0.0.3",
        "--out=" + directory,
        "--execute");
    for (String host : List.of("127.0.0.1", "127.0.0.2", "127.0.0.3")) {
      Path grown = directory.resolve(host).resolve("server.properties");
      assertThat(grown).content().contains(Doorbell.REPLICAS + "=3");
      start(grown);
    }

    eventually(() ->
        assertThat(CommandRun.of("health", "--bootstrap", address).out())
            .contains("check=doorbell", "finding=nobody-home", "Open the door.")
            .contains(
                "broker 1: nobody responds at 127.0.0.1",
                "broker 3: nobody responds at 127.0.0.3"));
    eventually(() ->
        assertThat(
                ok(
                    "cluster",
                    "add-node",
                    "2",
                    "3",
                    "--replication-factor=3",
                    "--bootstrap",
                    address))
            .contains("set min.insync.replicas=2 for " + Doorbell.TOPIC));
  }

  @Test
  void a_features_topic_is_kept_although_the_controller_lacks_its_settings() throws Exception {
    int port = Ports.firstOfFree(2);
    Map<String, String> settings = new HashMap<>();
    settings.put("cluster.id", Uuid.randomUuid().toString());
    settings.put("controller.listener.names", "CONTROLLER");
    settings.put("controller.quorum.voters", "1@127.0.0.1:" + port);
    startAs("controller", "CONTROLLER://127.0.0.1:" + port, settings);
    settings.put(Doorbell.ADDRESS, "127.0.0.1:0");
    settings.put("tidelog.registry.address", "127.0.0.1:0");
    settings.put("offsets.topic.replication.factor", "1");
    startAs("broker", "PLAINTEXT://127.0.0.1:" + (port + 1), settings);

    try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + (port + 1)))) {
      admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();
      eventually(() -> assertThat(admin.listTopics().names().get()).contains("_schemas", "orders"));
      Uuid id = admin.listTopics().namesToListings().get().get("_schemas").topicId();

      var two = NewPartitions.increaseTo(2);
      var grown = admin.createPartitions(Map.of("_schemas", two, "orders", two)).values();
      grown.get("orders").get();
      assertThatThrownBy(grown.get("_schemas")::get).hasMessageContaining("count cannot change");
      assertThatThrownBy(admin.createPartitions(Map.of("_schemas", two)).all()::get)
          .hasMessageContaining("count cannot change");
      var delete =
          new AlterConfigOp(new ConfigEntry("cleanup.policy", "delete"), AlterConfigOp.OpType.SET);
      var configs =
          Map.<ConfigResource, Collection<AlterConfigOp>>of(
              new ConfigResource(ConfigResource.Type.TOPIC, "_schemas"), List.of(delete));
      assertThatThrownBy(admin.incrementalAlterConfigs(configs).all()::get)
          .hasMessageContaining("must not expire");

      var byName =
          admin.deleteTopics(List.of("_schemas", "orders", Doorbell.TOPIC)).topicNameValues();
      byName.get("orders").get();
      assertThatThrownBy(byName.get(Doorbell.TOPIC)::get)
          .hasMessageContaining("lists the visitors");
      assertThatThrownBy(byName.get("_schemas")::get).hasMessageContaining("give its ids again");
      assertThatThrownBy(admin.deleteTopics(TopicCollection.ofTopicIds(List.of(id))).all()::get)
          .hasMessageContaining("give its ids again");
      eventually(() ->
          assertThat(admin.listTopics().names().get())
              .contains("_schemas")
              .doesNotContain("orders"));
    }
  }

  private void startAs(String role, String listener, Map<String, String> common) throws Exception {
    Map<String, String> settings = new HashMap<>(common);
    settings.put("node.id", Integer.toString(nodes.size() + 1));
    settings.put("process.roles", role);
    settings.put("listeners", listener);
    settings.put("log.dirs", directory.resolve(role).toString());
    nodes.add(Broker.start(BrokerSettings.of(settings)));
  }
}
