package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a running broker does with its settings, and what it reports about them. */
@Timeout(60)
class SettingsInEffectTest {
  private static final ConfigResource BROKER = new ConfigResource(ConfigResource.Type.BROKER, "1");
  private static final ConfigResource LEGACY =
      new ConfigResource(ConfigResource.Type.TOPIC, "legacy");

  @TempDir Path directory;

  @Test
  void an_empty_cleanup_policy_keeps_records_that_are_past_retention() throws IOException {
    BrokerSettings settings =
        BrokerSettings.embedded(directory)
            .with("log.cleanup.policy", "")
            .with("log.retention.check.interval.ms", "10");
    try (TestBroker broker = TestBroker.start(settings);
        DataClient client = broker.dataClient()) {
      var kept = broker.create("kept");
      var control = broker.create("control", 1, Map.of("cleanup.policy", "delete"));
      client.produce(kept, 0, Batches.sized(10, 1));
      // Three deletions in the control topic enclose a complete retention pass.
      for (long end = 1; end <= 3; end++) {
        client.produce(control, 0, Batches.of("expired"));
        while (client.listOffsets(control, 0, -2).offset() < end) {
          assertThat(Thread.interrupted()).as("timed out").isFalse();
        }
      }
      assertThat(Batches.records(client.fetch(kept, 0, 0))).hasSize(10);
    }
  }

  @Test
  void every_broker_config_of_kafka_is_described_with_the_value_in_effect() throws Exception {
    BrokerSettings settings =
        BrokerSettings.embedded(directory)
            .with("log.cleanup.policy", "")
            .with("log.initial.task.delay.ms", "100")
            .with("ssl.key.password", "secret")
            .with("plugin.token", "secret");
    try (Broker broker = Broker.start(settings);
        Admin admin = admin(broker)) {
      Config config = describe(admin, BROKER);
      assertThat(AbstractKafkaConfig.CONFIG_DEF.configKeys().values())
          .filteredOn(key -> !key.internalConfig)
          .hasSize(350)
          .allSatisfy(key -> assertThat(config.get(key.name)).as(key.name).isNotNull());
      Map.of(
              "default.replication.factor", "1",
              "offsets.topic.replication.factor", "1",
              "transaction.state.log.replication.factor", "1",
              "share.coordinator.state.topic.replication.factor", "1",
              "process.roles", "broker,controller",
              "authorizer.class.name", "",
              "socket.send.buffer.bytes", "-1",
              "replica.lag.time.max.ms", "30000",
              "log.cleanup.policy", "",
              "log.initial.task.delay.ms", "100")
          .forEach((name, value) -> assertThat(config.get(name).value()).as(name).isEqualTo(value));
      assertThat(config.get("ssl.key.password").isSensitive()).isTrue();
      assertThat(config.get("plugin.token").isSensitive()).isTrue();
      assertThat(config.entries()).extracting(ConfigEntry::value).doesNotContain("secret");
    }
  }

  @Test
  void configs_from_an_older_kafka_are_named_at_startup_and_do_not_block_an_alter()
      throws Exception {
    try (TestBroker broker = TestBroker.start(directory)) {
      broker.create(LEGACY.name());
    }
    storeConfigs(
        Map.of(
            "message.format.version",
            "3.0",
            "message.downconversion.enable",
            "false",
            "segment.bytes",
            "100000"));
    BrokerSettings settings = BrokerSettings.embedded(directory);

    try (Broker broker = Broker.start(settings);
        Admin admin = admin(broker)) {
      alter(admin, "retention.ms", "999999999", AlterConfigOp.OpType.SET);
      assertThat(describe(admin, LEGACY).get("retention.ms").value()).isEqualTo("999999999");
      assertThat(describe(admin, LEGACY).get("segment.bytes").value()).isEqualTo("100000");
      for (String name : List.of("message.format.version", "segment.bytes")) {
        assertThatThrownBy(() -> alter(admin, name, "2", AlterConfigOp.OpType.SET))
            .hasCauseInstanceOf(InvalidConfigurationException.class);
      }
      alter(admin, "message.downconversion.enable", null, AlterConfigOp.OpType.DELETE);
    }

    assertThat(logOfStartup(settings))
        .contains(
            "Config message.format.version was removed in Kafka 4.0 and has no effect. It is set on topic legacy.")
        .doesNotContain("message.downconversion.enable");
  }

  /** Appends config records to the metadata log of a stopped broker, as Kafka 3.9 wrote them. */
  private void storeConfigs(Map<String, String> configs) throws IOException {
    Path segment = directory.resolve("__cluster_metadata-0/00000000000000000000.log");
    RecordBatch last =
        MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(segment)))
            .lastBatch()
            .orElseThrow();
    List<SimpleRecord> records = new ArrayList<>();
    configs.forEach((name, value) ->
        records.add(new SimpleRecord(last.maxTimestamp(), null, serialized(name, value))));
    ByteBuffer batch =
        MemoryRecords.withRecords(
                last.nextOffset(),
                Compression.NONE,
                last.partitionLeaderEpoch(),
                records.toArray(SimpleRecord[]::new))
            .buffer();
    byte[] bytes = new byte[batch.remaining()];
    batch.get(bytes);
    Files.write(segment, bytes, StandardOpenOption.APPEND);
    Files.delete(directory.resolve(".kafka_cleanshutdown"));
  }

  private static byte[] serialized(String name, String value) {
    ApiMessageAndVersion record =
        new ApiMessageAndVersion(
            new ConfigRecord()
                .setResourceType(LEGACY.type().id())
                .setResourceName(LEGACY.name())
                .setName(name)
                .setValue(value),
            (short) 0);
    ObjectSerializationCache cache = new ObjectSerializationCache();
    byte[] bytes = new byte[MetadataRecordSerde.INSTANCE.recordSize(record, cache)];
    MetadataRecordSerde.INSTANCE.write(
        record, cache, new ByteBufferAccessor(ByteBuffer.wrap(bytes)));
    return bytes;
  }

  private static Admin admin(Broker broker) {
    return Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.port()));
  }

  private static Config describe(Admin admin, ConfigResource resource) throws Exception {
    return admin.describeConfigs(List.of(resource)).all().get().get(resource);
  }

  private static void alter(Admin admin, String name, String value, AlterConfigOp.OpType type)
      throws Exception {
    admin
        .incrementalAlterConfigs(
            Map.of(LEGACY, List.of(new AlterConfigOp(new ConfigEntry(name, value), type))))
        .all()
        .get();
  }

  /** The logger of the tests writes to standard error. */
  private static String logOfStartup(BrokerSettings settings) throws IOException {
    PrintStream before = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try {
      Broker.start(settings).close();
    } finally {
      System.setErr(before);
    }
    return log.toString(StandardCharsets.UTF_8);
  }
}
