package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import kafka.tools.StorageTool;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.tools.FeatureCommand;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tidelog brokers join a controller of Apache Kafka that was formatted with Kafka's defaults. */
@Tag("long")
class UnderKafkaControllerIT {
  private static final String CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qk";

  @TempDir static Path root;
  private static Process kafka;
  private static String controller;
  private static BrokerStartException withShareGroups;

  @BeforeAll
  static void startKafkaAndTurnShareGroupsOff() throws Exception {
    controller = "127.0.0.1:" + Ports.free();
    Map<String, String> settings = new HashMap<>();
    settings.put("process.roles", "controller");
    settings.put("node.id", "100");
    settings.put("listeners", "CONTROLLER://" + controller);
    settings.put("controller.listener.names", "CONTROLLER");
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
          .until(
              () ->
                  admin
                      .describeFeatures()
                      .featureMetadata()
                      .get()
                      .finalizedFeatures()
                      .containsKey("share.version"));
    }

    withShareGroups =
        catchThrowableOfType(BrokerStartException.class, () -> start(settingsOf(1, "share")));
    assertThat(root.resolve("share")).doesNotExist();
    String command = withShareGroups.getMessage().replaceFirst(".*kafka-features.sh ", "");
    Method run = FeatureCommand.class.getDeclaredMethod("mainNoExit", String[].class);
    run.setAccessible(true);
    assertThat(run.invoke(null, (Object) command.split(" "))).isEqualTo(0);
  }

  @AfterAll
  static void stopKafka() throws InterruptedException {
    kafka.destroyForcibly().waitFor();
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
  void share_groups_are_rejected_with_a_command_that_turns_them_off() {
    assertThat(withShareGroups.error()).isEqualTo(StartupError.UNSUPPORTED_FEATURE);
    assertThat(withShareGroups).hasMessageContaining("share groups");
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
    assertThat(running.supportedFeatures()).doesNotContainKey("share.version");
    assertThat(imageOf(broker).cluster().broker(2).fenced()).isTrue();
    assertThat(root.resolve("two/.kafka_cleanshutdown"))
        .content()
        .contains("\"brokerEpoch\":" + running.epoch());
    try (Broker again = start(settings)) {
      assertThat(imageOf(again).cluster().brokerEpoch(2)).isGreaterThan(running.epoch());
    }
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
