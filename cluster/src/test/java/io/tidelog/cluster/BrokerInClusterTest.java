package io.tidelog.cluster;

import static io.tidelog.cluster.controller.Quorums.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.library.LogDirectory;
import io.tidelog.metrics.snapshot.BrokerMonitor;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.testkit.kafka.TestClients;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Brokers join and leave node 1, which is the only voter. Each test has its own node ids. */
class BrokerInClusterTest {
  @TempDir static Path root;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws IOException {
    cluster = TestCluster.start(root, 1, Map.of("tidelog.reserved.disk.bytes", "0"));
    cluster.admin();
  }

  @AfterAll
  static void stop() throws IOException {
    cluster.close();
  }

  private static MetadataImage imageOf(int id) {
    return cluster.broker(id).internals().node().cache().image();
  }

  private static PartitionRegistration stateOf(String topic) {
    return imageOf(1).topics().getTopic(topic).partitions().get(0);
  }

  private static void create(String topic, Integer... replicas) throws Exception {
    cluster
        .admin()
        .createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(replicas)))))
        .all()
        .get();
    await("the metadata shows it", () -> imageOf(1).topics().getTopic(topic) != null);
  }

  private static RecordMetadata produce(String topic, int bytes) throws Exception {
    try (KafkaProducer<byte[], byte[]> producer = TestClients.bytesProducer(cluster.address(1))) {
      return producer.send(new ProducerRecord<>(topic, new byte[bytes])).get();
    }
  }

  private static BrokerStartException rejectionOf(Map<String, String> settings) {
    return catchThrowableOfType(
        BrokerStartException.class, () -> Broker.start(BrokerSettings.of(settings)).close());
  }

  @Test
  void an_idempotent_producer_creates_its_topic_on_first_use() throws Exception {
    assertThat(produce("automatic", 1).offset()).isZero();
  }

  @Test
  void a_broker_validates_its_own_configs_and_describes_the_values_in_effect() throws Exception {
    ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
    Admin admin = cluster.admin();

    assertThatThrownBy(() -> set(broker, "max.connections", "many"))
        .hasCauseInstanceOf(InvalidRequestException.class);
    set(broker, "max.connections", "5000");

    Config config = admin.describeConfigs(List.of(broker)).all().get().get(broker);
    assertThat(config.get("max.connections").value()).isEqualTo("5000");
    assertThat(config.get("broker.heartbeat.interval.ms").value())
        .isEqualTo(
            cluster
                .broker(1)
                .internals()
                .node()
                .cache()
                .settings()
                .text("broker.heartbeat.interval.ms"));
    assertThat(config.get("controller.quorum.voters").value())
        .isEqualTo("1@" + cluster.controllerAddress(1));
  }

  private static void set(ConfigResource resource, String name, String value) throws Exception {
    AlterConfigOp change =
        new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    cluster.admin().incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
  }

  @Test
  void another_cluster_id_is_rejected_and_nothing_is_written() {
    Map<String, String> settings = cluster.settingsOf(2);
    settings.put("cluster.id", "AAAAAAAAAAAAAAAAAAAAAg");

    assertThat(rejectionOf(settings).error()).isEqualTo(StartupError.IDENTITY_MISMATCH);
    assertThat(cluster.directory(2)).doesNotExist();
  }

  @Test
  void a_new_voter_with_another_cluster_id_is_rejected_and_nothing_is_written() {
    Map<String, String> settings = voterSettings(10);
    settings.put("cluster.id", "AAAAAAAAAAAAAAAAAAAAAg");

    assertThat(rejectionOf(settings).error()).isEqualTo(StartupError.IDENTITY_MISMATCH);
    assertThat(cluster.directory(10)).doesNotExist();
  }

  @Test
  void a_second_node_with_the_id_of_a_voter_is_rejected_and_nothing_is_written() {
    Map<String, String> settings = voterSettings(11);
    settings.put("node.id", "1");
    BrokerStartException combined = rejectionOf(settings);
    settings.put("process.roles", "controller");
    settings.put("listeners", "CONTROLLER://" + cluster.controllerAddress(11));
    BrokerStartException dedicated = rejectionOf(settings);

    for (BrokerStartException rejection : List.of(combined, dedicated)) {
      assertThat(rejection.error()).isEqualTo(StartupError.DUPLICATE_NODE_ID);
      assertThat(rejection).hasMessageContaining(cluster.controllerAddress(1));
    }
    assertThat(cluster.directory(11)).doesNotExist();
    assertThat(cluster.broker(1).whyNotReady()).isEmpty();
  }

  /** A broker and controller that knows node 1 and itself as voters. */
  private static Map<String, String> voterSettings(int id) {
    Map<String, String> settings = cluster.settingsOf(id);
    String own = cluster.controllerAddress(id);
    settings.put("process.roles", "broker,controller");
    settings.merge("listeners", ",CONTROLLER://" + own, String::concat);
    settings.merge("controller.quorum.voters", "," + id + "@" + own, String::concat);
    return settings;
  }

  @Test
  void the_directory_of_another_cluster_or_node_is_rejected_and_left_as_it_is() throws IOException {
    cluster.start(12);
    cluster.stop(12);
    Map<Path, String> before = NodeDirectoriesTest.contentsOf(cluster.directory(12));

    Map.of("cluster.id", "AAAAAAAAAAAAAAAAAAAAAg", "node.id", "13")
        .forEach((name, value) -> {
          Map<String, String> settings = cluster.settingsOf(12);
          settings.put(name, value);
          assertThat(rejectionOf(settings).error()).isEqualTo(StartupError.IDENTITY_MISMATCH);
        });
    assertThat(NodeDirectoriesTest.contentsOf(cluster.directory(12))).isEqualTo(before);
  }

  @Test
  void a_broker_that_advertises_the_address_of_another_one_logs_that() throws IOException {
    Map<String, String> settings = cluster.settingsOf(14);
    settings.put("advertised.listeners", "PLAINTEXT://" + cluster.address(1));
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    PrintStream original = System.err;
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try {
      cluster.start(14, settings);
      cluster.stop(14);
    } finally {
      System.setErr(original);
    }

    assertThat(log.toString(StandardCharsets.UTF_8))
        .containsOnlyOnce("both advertise")
        .contains("Brokers 1 and 14 both advertise " + cluster.address(1));
  }

  @Test
  void a_quorum_address_with_the_port_of_a_broker_is_rejected_and_nothing_is_written() {
    Map<String, String> settings = cluster.settingsOf(15);
    settings.put("controller.quorum.voters", "1@" + cluster.address(1));

    assertThat(rejectionOf(settings))
        .hasMessageContaining(cluster.address(1) + " is a broker listener");
    assertThat(cluster.directory(15)).doesNotExist();
  }

  @Test
  void a_node_id_in_use_is_rejected_and_nothing_is_written() throws IOException {
    cluster.start(3);
    Map<String, String> settings = cluster.settingsOf(4);
    settings.put("node.id", "3");
    settings.put("broker.session.timeout.ms", "200");

    assertThat(rejectionOf(settings).error()).isEqualTo(StartupError.DUPLICATE_NODE_ID);
    assertThat(cluster.directory(4)).doesNotExist();
    assertThat(cluster.broker(3).whyNotReady()).isEmpty();
    cluster.stop(3);
  }

  @Test
  void the_directory_of_a_broker_is_opened_neither_by_a_single_node_nor_by_the_library()
      throws IOException {
    cluster.start(5);
    cluster.stop(5);
    Path directory = cluster.directory(5);
    Map<Path, String> before = NodeDirectoriesTest.contentsOf(directory);

    assertThat(rejectionOf(BrokerSettings.embedded(directory).explicit()).error())
        .isEqualTo(StartupError.MULTI_NODE_CLUSTER);
    assertThatThrownBy(() -> LogDirectory.open(directory))
        .hasMessageContaining("belongs to a node of a cluster");
    assertThat(NodeDirectoriesTest.contentsOf(directory)).isEqualTo(before);
  }

  @Test
  void the_controller_learns_the_directory_of_a_replica_and_its_move() throws Exception {
    Map<String, String> settings = cluster.settingsOf(6);
    settings.put("log.dirs", root.resolve("six-a") + "," + root.resolve("six-b"));
    settings.put("metadata.log.dir", root.resolve("six-metadata").toString());
    Map<Path, Uuid> ids =
        cluster.start(6, settings).internals().node().cache().node().directoryIds();
    create("placed", 6);
    await(
        "the metadata shows it",
        () -> stateOf("placed").directory(6).equals(ids.get(root.resolve("six-a"))));

    cluster
        .admin()
        .alterReplicaLogDirs(
            Map.of(new TopicPartitionReplica("placed", 0, 6), root.resolve("six-b").toString()))
        .all()
        .get();

    await(
        "the metadata shows it",
        () -> stateOf("placed").directory(6).equals(ids.get(root.resolve("six-b"))));
    assertThat(root.resolve("six-metadata/__cluster_metadata-0")).isDirectory();
    cluster.stop(6);
  }

  @Test
  void a_replica_whose_log_has_failed_gives_up_the_leadership() throws Exception {
    cluster.start(7);
    create("failing", 7, 1);
    produce("failing", 1);
    long expands = cluster.broker(1).internals().node().replicas().orElseThrow().isrExpands();

    cluster
        .broker(7)
        .internals()
        .store()
        .find(new TopicPartition("failing", 0))
        .orElseThrow()
        .abandon();

    await("the metadata shows it", () -> stateOf("failing").leader == 1);
    assertThat(produce("failing", 1).offset()).isEqualTo(1);
    assertThat(cluster.broker(1).internals().node().replicas().orElseThrow().isrExpands())
        .isEqualTo(expands);
    cluster.stopAbruptly(7);
  }

  @Test
  void a_default_fetch_quota_does_not_slow_a_follower() throws Exception {
    ClientQuotaEntity everybody =
        new ClientQuotaEntity(Collections.singletonMap(ClientQuotaEntity.CLIENT_ID, null));
    cluster
        .admin()
        .alterClientQuotas(
            List.of(
                new ClientQuotaAlteration(
                    everybody, List.of(new ClientQuotaAlteration.Op("consumer_byte_rate", 1.0)))))
        .all()
        .get();
    cluster.start(8);
    create("limited", 1, 8);

    produce("limited", 100_000);
    produce("limited", 100_000);

    assertThat(stateOf("limited").isr).containsExactlyInAnyOrder(1, 8);
    cluster.stop(8);
  }

  @Test
  void a_broker_that_is_unregistered_stops_itself_cleanly() throws Exception {
    cluster.start(9);

    cluster.admin().unregisterBroker(9).all().get();

    assertThat(cluster.broker(9).failure().get()).contains("no longer registered");
    assertThat(cluster.directory(9).resolve(".kafka_cleanshutdown")).exists();
    cluster.stop(9);
  }

  @Test
  void a_running_broker_is_not_ready_while_its_quorum_is_away(@TempDir Path other)
      throws Exception {
    try (TestCluster own = TestCluster.start(other, 1, Map.of())) {
      Map<String, String> settings = own.settingsOf(2);
      settings.put("broker.session.timeout.ms", "500");
      settings.put("broker.heartbeat.interval.ms", "50");
      BrokerMonitor monitor = own.start(2, settings).internals().components().monitor();

      own.stopAbruptly(1);
      await(
          "readiness follows",
          () -> monitor.readiness().message().contains("cannot reach the controller quorum"));
      assertThat(monitor.readiness().isOk()).isFalse();

      own.start(1);
      await("readiness follows", () -> monitor.readiness().isOk());
    }
  }
}
