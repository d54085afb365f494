package io.tidelog.console.pages;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.console.testing.ApiClient;
import io.tidelog.console.testing.Browser;
import io.tidelog.console.testing.TestConsole;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** The group workers has accepted the second of two jobs, and its member holds the first. */
class ShareGroupPagesTest {
  private static final String IN_FLIGHT = "/api/group/in-flight?id=workers";
  private static final String MARKUP = "<img src=x>";
  private static final TopicPartition JOBS = new TopicPartition("jobs", 0);

  private static TestConsole console;
  private static KafkaShareConsumer<String, String> member;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    console =
        TestConsole.secured(
            data,
            Map.of(
                ConsoleSettings.WRITABLE,
                "true",
                "offsets.topic.num.partitions",
                "1",
                "group.share.min.heartbeat.interval.ms",
                "200",
                "group.share.heartbeat.interval.ms",
                "200",
                "share.coordinator.state.topic.num.partitions",
                "1",
                "group.share.record.lock.duration.ms",
                "600000",
                "group.share.max.record.lock.duration.ms",
                "600000"));
    console.admin().createTopics(List.of(new NewTopic("jobs", 1, (short) 1))).all().get();
    Map<String, Object> settings = console.clientProperties();
    settings.putAll(
        Map.of(
            "group.id",
            "workers",
            "client.id",
            MARKUP,
            "share.acknowledgement.mode",
            "explicit",
            "fetch.max.wait.ms",
            20));
    for (int i = 0; i < 2; i++) {
      console.producer().send(new ProducerRecord<>("jobs", "job")).get();
    }
    for (String group : List.of("workers", "idle")) {
      console.admin().alterShareGroupOffsets(group, Map.of(JOBS, 0L)).all().get();
    }
    member = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    member.subscribe(List.of("jobs"));
    member.acknowledge(member.poll(Duration.ofMinutes(1)).records(JOBS).get(1));
    member.commitSync();
  }

  @AfterAll
  static void stop() throws Exception {
    member.close();
    console.close();
  }

  @Test
  void the_api_and_the_metrics_have_its_member_and_count_only_unfinished_records_as_lag() {
    JsonNode group = console.get("/api/group?id=workers").json();
    assertThat(group.get("lag").asInt()).isOne();
    assertThat(group.at("/members/0/assignment/0/topic").asText()).isEqualTo("jobs");
    JsonNode range = console.get(IN_FLIGHT).json().at("/partitions/0/ranges/0");
    assertThat(range.get("lastOffset").asInt(-1)).isZero();
    assertThat(range.get("memberId")).isEqualTo(group.at("/members/0/id"));

    String labels = "{consumergroup=\"workers\",topic=\"jobs\",partition=\"0\"";
    assertThat(console.get("/metrics").text().lines())
        .contains(
            "kafka_consumergroup_lag" + labels + "} 1",
            "kafka_consumergroup_members{consumergroup=\"workers\"} 1",
            "tidelog_consumergroup_metrics_complete 1",
            "tidelog_share_in_flight_records" + labels + ",state=\"acquired\"} 1",
            "tidelog_share_records_accepted_total 1");
  }

  @Test
  void records_in_flight_need_describe_on_the_group_and_on_their_topic() throws Exception {
    ApiClient alice = console.as("alice", "alice-secret");
    assertThat(alice.get(IN_FLIGHT).status()).isEqualTo(403);

    allowDescribe(ResourceType.GROUP, "workers");
    assertThat(alice.get(IN_FLIGHT).json().get("partitions")).isEmpty();

    allowDescribe(ResourceType.TOPIC, "jobs");
    assertThat(alice.get(IN_FLIGHT).json().get("partitions")).hasSize(1);
  }

  private static void allowDescribe(ResourceType type, String name) throws Exception {
    var entry =
        new AccessControlEntry("User:alice", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW);
    console
        .admin()
        .createAcls(
            List.of(new AclBinding(new ResourcePattern(type, name, PatternType.LITERAL), entry)))
        .all()
        .get();
  }

  @Test
  void only_a_group_without_members_is_reset_or_deleted() {
    Object offsets =
        Map.of("offsets", List.of(Map.of("topic", "jobs", "partition", 0, "offset", 2)));
    assertThat(console.send("PUT", "/api/group/offsets?id=workers", offsets).status())
        .isEqualTo(409);

    assertThat(console.send("PUT", "/api/group/offsets?id=idle", offsets).status()).isEqualTo(204);
    assertThat(console.get("/api/group?id=idle").json().at("/offsets/0/committedOffset").asInt())
        .isEqualTo(2);
    assertThat(console.send("DELETE", "/api/group?id=idle", null).status()).isEqualTo(204);
    assertThat(console.get("/api/group?id=idle").status()).isEqualTo(404);
  }

  @Nested
  @Tag("long")
  class InChromium {
    @RegisterExtension final Browser browser = Browser.shared();

    @Test
    void the_page_of_the_group_shows_who_holds_a_record() {
      browser.open(console.url("/groups/view?id=workers"));
      browser.type(browser.field("User name"), "admin");
      browser.field("Password").sendKeys("admin-secret", Keys.ENTER);

      browser.awaitText("[aria-label='In flight']", "acquired");
      browser.awaitText("[aria-label='In flight']", MARKUP);
      browser.awaitText("[aria-label='Offsets']", "Start offset");
      assertThat(browser.all("main img")).isEmpty();
      browser.screenshot("share-group");
    }
  }
}
