package io.tidelog.registry.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.console.ConsoleSettings;
import io.tidelog.console.testing.ApiClient;
import io.tidelog.console.testing.Browser;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.registry.RegistrySettings;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** What clients may do to the topic of a node's own registry. */
class RegistryTopicTest {
  @RegisterExtension static final Browser BROWSER = Browser.shared();

  private static final String TOPIC = "_schemas";
  private static final ConfigResource CONFIGS =
      new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);
  private static final String KEY = "{'keytype':'SCHEMA','subject':'old','version':1,'magic':1}";
  private static final String VALUE = "{'subject':'old','version':1,'id':7,'schema':'[]'}";

  @TempDir Path data;
  private TestConsole node;
  private int subjects;

  @AfterEach
  void stop() throws Exception {
    if (node != null) {
      node.close();
    }
  }

  private void startWithRegistry() throws Exception {
    stop();
    node =
        TestConsole.start(
            data,
            Map.of(RegistrySettings.ADDRESS, "127.0.0.1:0", ConsoleSettings.WRITABLE, "true"));
    assertWritable();
  }

  private ApiClient registry() {
    return new ApiClient(node.registryUrl());
  }

  private void assertWritable() {
    var response =
        registry()
            .send("POST", "/subjects/s" + subjects++ + "/versions", Map.of("schema", "\"int\""));
    assertThat(response.status()).as(response.text()).isEqualTo(200);
  }

  private void produce(String key, String value) throws Exception {
    String json = value == null ? null : value.replace('\'', '"');
    node.producer().send(new ProducerRecord<>(TOPIC, 0, key.replace('\'', '"'), json)).get();
  }

  private void alter(ConfigResource resource, OpType type, String name, String value)
      throws Exception {
    var change = new AlterConfigOp(new ConfigEntry(name, value), type);
    node.admin().incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
  }

  private void grow() throws Exception {
    node.admin().createPartitions(Map.of(TOPIC, NewPartitions.increaseTo(2))).all().get();
  }

  @Test
  void only_registry_records_are_stored_so_a_copy_from_another_registry_works() throws Exception {
    startWithRegistry();
    Map.of("test", "test", "{}", "", KEY, "{'id':7}", "{'keytype':'CONFIG'}", "FULL")
        .forEach((key, value) ->
            assertThatThrownBy(() -> produce(key, value))
                .hasCauseInstanceOf(InvalidRecordException.class)
                .hasMessageContaining("not a registry record"));
    produce("test", null); // The repair of a record that was stored earlier.
    assertWritable();

    produce("{'keytype':'NOOP','magic':0}", null);
    produce("{'keytype':'CLEAR_SUBJECT','subject':'old','magic':0}", "{'subject':'old'}");
    produce(KEY, VALUE);
    assertThat(registry().get("/schemas/ids/7").status()).isEqualTo(200);
    produce(KEY, ""); // Karapace's tombstone
    assertThat(registry().get("/subjects?deleted=true").text())
        .contains("s0")
        .doesNotContain("old");
  }

  @Test
  void no_config_expires_its_records_and_nobody_deletes_them_or_adds_partitions() throws Exception {
    startWithRegistry();
    assertExpires(CONFIGS, OpType.SET, "cleanup.policy", "delete");
    assertExpires(CONFIGS, OpType.APPEND, "cleanup.policy", "delete");
    assertExpires(CONFIGS, OpType.DELETE, "cleanup.policy", null);
    assertThatThrownBy(this::grow).hasMessageContaining("partition count cannot change");

    alter(CONFIGS, OpType.SET, "retention.ms", "-1");
    alter(CONFIGS, OpType.SET, "cleanup.policy", "delete");
    assertExpires(CONFIGS, OpType.SET, "retention.ms", "1000");
    assertExpires(
        new ConfigResource(ConfigResource.Type.BROKER, ""), OpType.SET, "log.retention.bytes", "1");
    var records = Map.of(new TopicPartition(TOPIC, 0), RecordsToDelete.beforeOffset(1));
    assertThatThrownBy(node.admin().deleteRecords(records).all()::get)
        .hasCauseInstanceOf(PolicyViolationException.class);
    assertWritable();
  }

  @Test
  void the_steps_of_a_restore_store_every_record() throws Exception {
    startWithRegistry();
    alter(CONFIGS, OpType.SET, "retention.ms", "-1");
    alter(CONFIGS, OpType.SET, "cleanup.policy", "delete");
    produce("stored earlier", "test");
    alter(CONFIGS, OpType.SET, "cleanup.policy", "compact");
    assertThatThrownBy(() -> produce("test", "test")).hasMessageContaining("not a registry record");
  }

  private void assertExpires(ConfigResource resource, OpType type, String name, String value) {
    assertThatThrownBy(() -> alter(resource, type, name, value))
        .hasMessageContaining(
            "_schemas belongs to the schema registry, so its records must not expire");
  }

  @Test
  void without_the_registry_it_is_an_ordinary_topic_which_can_be_repaired_later() throws Exception {
    node = TestConsole.start(data, Map.of());
    node.admin().createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all().get();
    produce("test", "test");
    alter(CONFIGS, OpType.SET, "retention.ms", "86400000");
    grow();
    node.close();

    node = TestConsole.start(data, Map.of(RegistrySettings.ADDRESS, "127.0.0.1:0"));
    alter(CONFIGS, OpType.SET, "max.message.bytes", "2000000");
    assertExpires(CONFIGS, OpType.SET, "retention.ms", "1000");
    alter(CONFIGS, OpType.SET, "cleanup.policy", "compact");
    produce("test", null);
    assertWritable();
  }

  @Test
  void the_form_shows_why_a_record_is_rejected() throws Exception {
    startWithRegistry();
    BROWSER.expectError("400");
    BROWSER.open(node.url("/topics/_schemas"));
    BROWSER.clickText("Produce");
    BROWSER.type(BROWSER.field("Key"), "test");
    BROWSER.type(BROWSER.field("Value"), "test");
    BROWSER.clickText("Send");
    BROWSER.awaitText("dialog .notice", "_schemas belongs to the schema registry");
    BROWSER.screenshot("registry-topic");
    assertWritable();
  }
}
