package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.disk.NioDisk;
import io.tidelog.metadata.MetadataDirectory;
import io.tidelog.metadata.SnapshotName;
import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.security.TestAuthority;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import kafka.tools.StorageTool;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tidelog brokers join a controller of Apache Kafka that was formatted with Kafka's defaults. */
@Tag("long")
@Tag("cluster")
class UnderKafkaControllerIT {
  private static final String CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qk";

  @TempDir static Path root;
  private static Process kafka;
  private static String controller;
  private static String secureController;
  private static final TestAuthority AUTHORITY = new TestAuthority("CN=cluster");

  @BeforeAll
  static void startKafka() throws Exception {
    controller = "127.0.0.1:" + Ports.free();
    Map<String, String> settings = new HashMap<>();
    settings.put("process.roles", "controller");
    settings.put("node.id", "100");
    secureController = "127.0.0.1:" + Ports.free();
    settings.put("listeners", "CONTROLLER://" + controller + ",SECURE://" + secureController);
    settings.put("controller.listener.names", "CONTROLLER,SECURE");
    settings.put("metadata.log.max.record.bytes.between.snapshots", "2000");
    settings.putAll(security("node"));
    settings.put("controller.quorum.bootstrap.servers", controller);
    settings.put("log.dirs", root.resolve("kafka").toString());
    settings.put("broker.session.timeout.ms", "3000");
    settings.put("broker.heartbeat.interval.ms", "500");
    KafkaNode node =
        new KafkaNode(ChildJvm.java(), System.getProperty("java.class.path"), settings);
    Path properties = Files.writeString(root.resolve("kafka.properties"), node.properties());
    String[] format = KafkaNode.formatArguments(properties, "--standalone").toArray(String[]::new);
    assertThat(StorageTool.execute(format, new PrintStream(OutputStream.nullOutputStream())))
        .isZero();
    kafka =
        node.run(properties, ChildJvm.QUICK_STARTUP)
            .redirectErrorStream(true)
            .redirectOutput(root.resolve("kafka.log").toFile())
            .start();
    try (Admin admin = controllerAdmin()) {
      await()
          .atMost(Duration.ofSeconds(90))
          .ignoreExceptions()
          .until(() ->
              admin
                  .describeFeatures()
                  .featureMetadata()
                  .get()
                  .finalizedFeatures()
                  .containsKey("share.version"));
    }
  }

  @AfterAll
  static void stopKafka() throws InterruptedException {
    kafka.destroyForcibly().waitFor();
  }

  /** For Kafka and Tidelog alike. The listener SECURE also asks for a certificate. */
  private static Map<String, String> security(String user) throws Exception {
    String login =
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s-secret\" user_node=\"node-secret\" user_alice=\"alice-secret\";"
            .formatted(user, user);
    Map<String, String> settings = new HashMap<>();
    settings.put(
        "listener.security.protocol.map",
        "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SASL_SSL,INSIDE:SASL_PLAINTEXT");
    settings.put(
        "ssl.keystore.location",
        AUTHORITY
            .issue("CN=localhost")
            .writeKeyStore(Files.createTempFile(root, "key", ".p12"), "PKCS12")
            .toString());
    settings.put("ssl.keystore.password", TestAuthority.PASSWORD);
    settings.put(
        "ssl.truststore.location",
        AUTHORITY
            .writeTrustStore(Files.createTempFile(root, "trust", ".p12"), "PKCS12")
            .toString());
    settings.put("ssl.truststore.password", TestAuthority.PASSWORD);
    settings.put("listener.name.secure.ssl.client.auth", "required");
    settings.put("listener.name.secure.plain.sasl.jaas.config", login);
    settings.put("listener.name.inside.plain.sasl.jaas.config", login);
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put("sasl.mechanism.controller.protocol", "PLAIN");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:ANONYMOUS;User:node");
    return settings;
  }

  private static Map<String, String> securedSettingsOf(int id, String user) throws Exception {
    Map<String, String> settings = settingsOf(id, "secured-" + id);
    settings.putAll(security(user));
    settings.put("listeners", "INSIDE://127.0.0.1:" + Ports.free());
    settings.put("inter.broker.listener.name", "INSIDE");
    settings.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    settings.put("controller.listener.names", "SECURE");
    settings.put("controller.quorum.bootstrap.servers", secureController);
    return settings;
  }

  private static Admin adminOf(Broker broker, String user) {
    return Admin.create(
        Map.of(
            "bootstrap.servers",
            "127.0.0.1:" + broker.port(),
            "security.protocol",
            "SASL_PLAINTEXT",
            "sasl.mechanism",
            "PLAIN",
            "sasl.jaas.config",
            "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s-secret\";"
                .formatted(user, user)));
  }

  private static Admin controllerAdmin() {
    return Admin.create(Map.of("bootstrap.controllers", controller));
  }

  private static Map<String, String> settingsOf(int id, String directory) throws IOException {
    Map<String, String> settings = new HashMap<>();
    settings.put("process.roles", "broker");
    settings.put("node.id", Integer.toString(id));
    settings.put("cluster.id", CLUSTER_ID);
    settings.put("listeners", "PLAINTEXT://127.0.0.1:" + Ports.free());
    settings.put("controller.listener.names", "CONTROLLER");
    settings.put("controller.quorum.bootstrap.servers", controller);
    settings.put("broker.session.timeout.ms", "3000");
    settings.put("log.dirs", root.resolve(directory).toString());
    settings.put("tidelog.allow.insecure", "true"); // One test leaves an ACL in the shared cluster.
    return settings;
  }

  private static Broker start(Map<String, String> settings) throws BrokerStartException {
    return Broker.start(BrokerSettings.of(settings));
  }

  private static Admin adminOf(Broker broker) {
    return Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.port()));
  }

  private static MetadataImage imageOf(Broker broker) {
    return broker.internals().node().cache().image();
  }

  @Test
  void a_forwarded_change_is_visible_on_the_broker_when_its_response_arrives() throws Exception {
    try (Broker broker = start(settingsOf(1, "one"));
        Admin admin = adminOf(broker)) {
      for (int i = 0; i < 20; i++) {
        String name = "orders-" + i;
        admin.createTopics(List.of(new NewTopic(name, 1, (short) 1))).all().get();
        assertThat(imageOf(broker).topics().getTopic(name)).isNotNull();

        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
        admin
            .incrementalAlterConfigs(
                Map.of(
                    topic,
                    List.of(
                        new AlterConfigOp(
                            new ConfigEntry("retention.ms", "77"), AlterConfigOp.OpType.SET))))
            .all()
            .get();
        assertThat(imageOf(broker).configs().configMapForResource(topic))
            .containsEntry("retention.ms", "77");
      }
      assertThat(admin.describeMetadataQuorum().quorumInfo().get().leaderId()).isEqualTo(100);
      assertThat(admin.describeFeatures().featureMetadata().get().finalizedFeatures())
          .containsKey("kraft.version");
      long first = broker.internals().node().control().nextProducerId().get();
      assertThat(broker.internals().node().control().nextProducerId().get()).isEqualTo(first + 1);
    }
  }

  @Test
  void a_clean_shutdown_hands_over_and_records_the_broker_epoch() throws Exception {
    Map<String, String> settings = settingsOf(2, "two");
    Broker broker = start(settings);
    BrokerRegistration running = imageOf(broker).cluster().broker(2);
    broker.close();

    assertThat(running.fenced()).isFalse();
    assertThat(running.supportedFeatures()).containsKey("share.version");
    assertThat(imageOf(broker).cluster().broker(2).fenced()).isTrue();
    assertThat(root.resolve("two/.kafka_cleanshutdown"))
        .content()
        .contains("\"brokerEpoch\":" + running.epoch());
    try (Broker again = start(settings)) {
      assertThat(imageOf(again).cluster().brokerEpoch(2)).isGreaterThan(running.epoch());
    }
  }

  @Test
  void the_controller_authorizes_the_client_of_a_request_that_is_forwarded_over_tls_and_sasl()
      throws Exception {
    try (Broker broker = start(securedSettingsOf(7, "node"));
        Admin node = adminOf(broker, "node");
        Admin alice = adminOf(broker, "alice")) {
      List<NewTopic> topic = List.of(new NewTopic("alices", 1, (short) 1));
      assertThatThrownBy(() -> alice.createTopics(topic).all().get())
          .hasCauseInstanceOf(TopicAuthorizationException.class);

      AclBinding acl =
          new AclBinding(
              new ResourcePattern(ResourceType.TOPIC, "alices", PatternType.LITERAL),
              new AccessControlEntry("User:alice", "*", AclOperation.ALL, AclPermissionType.ALLOW));
      node.createAcls(List.of(acl)).all().get();

      assertThat(node.describeAcls(acl.toFilter()).values().get()).containsExactly(acl);
      alice.createTopics(topic).all().get();
      assertThat(
              broker
                  .internals()
                  .node()
                  .cluster()
                  .orElseThrow()
                  .sendToBroker(7, new MetadataRequest.Builder(List.of(), false))
                  .get())
          .isInstanceOf(MetadataResponse.class);
    }
  }

  @Test
  void a_node_without_cluster_action_waits_and_says_why() throws Exception {
    BrokerSettings settings = BrokerSettings.of(securedSettingsOf(8, "alice"));
    AtomicBoolean isDenied = new AtomicBoolean();
    BrokerHooks untilDenied =
        new BrokerHooks() {
          @Override
          public void waiting(String reason) {
            isDenied.set(reason.contains("ClusterAction"));
          }

          @Override
          public boolean isCancelled() {
            return isDenied.get();
          }
        };

    assertThatThrownBy(() -> Broker.start(settings, untilDenied))
        .hasMessageContainingAll(secureController, "ClusterAction");
    assertThat(root.resolve("secured-8")).doesNotExist();
  }

  @Test
  void a_new_broker_starts_from_the_controllers_snapshot_and_writes_its_own() throws Exception {
    try (Broker first = start(settingsOf(9, "nine"));
        Admin admin = adminOf(first)) {
      admin.createTopics(List.of(new NewTopic("wide", 50, (short) 1))).all().get();
    }
    await().until(() -> snapshotsIn("kafka").size() > 1);
    Map<String, String> settings = settingsOf(10, "ten");
    settings.put("metadata.log.max.record.bytes.between.snapshots", "1");
    try (Broker broker = start(settings)) {
      assertThat(imageOf(broker).topics().getTopic("wide").partitions()).hasSize(50);
      assertThat(root.resolve("ten/__cluster_metadata-0/00000000000000000000.log")).doesNotExist();
      await().until(() -> snapshotsIn("ten").size() > 1);
    }
    try (Broker again = start(settings)) {
      assertThat(imageOf(again).topics().getTopic("wide")).isNotNull();
    }
  }

  private static List<SnapshotName> snapshotsIn(String directory) throws IOException {
    return MetadataDirectory.in(new NioDisk(), root.resolve(directory)).snapshots();
  }

  @Test
  void another_cluster_id_is_rejected_and_nothing_is_written() throws Exception {
    Map<String, String> settings = settingsOf(4, "foreign");
    settings.put("cluster.id", "AAAAAAAAAAAAAAAAAAAAAg");

    BrokerStartException rejection =
        catchThrowableOfType(BrokerStartException.class, () -> start(settings));

    assertThat(rejection.error()).isEqualTo(StartupError.IDENTITY_MISMATCH);
    assertThat(rejection).hasMessageContainingAll(controller, CLUSTER_ID, "AAAAAAAAAAAAAAAAAAAAAg");
    assertThat(root.resolve("foreign")).doesNotExist();
  }

  @Test
  void a_node_id_in_use_is_rejected_and_its_broker_goes_on() throws Exception {
    try (Broker first = start(settingsOf(5, "five"))) {
      long epoch = imageOf(first).cluster().brokerEpoch(5);

      BrokerStartException rejection =
          catchThrowableOfType(BrokerStartException.class, () -> start(settingsOf(5, "second")));

      assertThat(rejection.error()).isEqualTo(StartupError.DUPLICATE_NODE_ID);
      assertThat(root.resolve("second")).doesNotExist();
      assertThat(imageOf(first).cluster().brokerEpoch(5)).isEqualTo(epoch);
      assertThat(first.whyNotReady()).isEmpty();
    }
  }

  @Test
  void a_broker_that_is_unregistered_stops_itself() throws Exception {
    try (Broker broker = start(settingsOf(6, "six"));
        Admin admin = controllerAdmin()) {
      admin.unregisterBroker(6).all().get();

      assertThat(broker.failure().get()).contains("no longer registered");
      assertThat(root.resolve("six/.kafka_cleanshutdown")).exists();
    }
  }
}
