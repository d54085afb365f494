package io.tidelog.console.pages;

import static io.tidelog.console.pages.Clients.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.console.testing.Browser;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The explanation of a group and the clients of a topic, in Chromium. */
class ActivityBrowserTest {
  @RegisterExtension static final Browser BROWSER = Browser.shared();

  private static final String MARKUP = "<img src=x onerror=alert(1)>";
  private static final String EXPLANATION = "[aria-label=Explanation]";

  private static TestConsole console;
  private static Clients clients;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    console = TestConsole.start(directory, Map.of());
    clients = new Clients(console);
  }

  @AfterAll
  static void stop() throws IOException {
    console.close();
  }

  @Test
  void a_groups_page_begins_with_its_causes_and_shows_a_clients_words_as_text() {
    clients.createTopic("invoices", 1);
    clients.sendNumbered("invoices", 1, 30);
    clients.member("nightly", "classic", "c" + MARKUP, "invoices").close();
    clients.commit("nightly", "invoices", 0, 5);
    var before = Map.of(new TopicPartition("invoices", 0), RecordsToDelete.beforeOffset(25));
    join(console.admin().deleteRecords(before).all());

    BROWSER.open(console.url("/groups/view?id=nightly"));
    BROWSER.awaitText(EXPLANATION, "offsets that the group had not read");
    BROWSER.awaitText(EXPLANATION, "The group has no members");
    BROWSER.awaitText(EXPLANATION, "c" + MARKUP);
    BROWSER.awaitText(".stats", "Last commit");
    assertThat(BROWSER.all("main img")).isEmpty();
    BROWSER.screenshot("group-explained");
    assertThat(console.get("/metrics").text())
        .containsPattern(
            "tidelog_consumergroup_lag_seconds\\{consumergroup=\"nightly\",topic=\"invoices\"} \\d")
        .contains("tidelog_consumergroup_last_commit_age_seconds{consumergroup=\"nightly\"} ");
  }

  @Test
  void a_topics_page_lists_a_producer_that_has_gone() {
    clients.createTopic("clicks", 1);
    try (var producer = clients.producer(Map.of("client.id", "p" + MARKUP))) {
      join(producer.send(new ProducerRecord<>("clicks", "v")));
    }
    BROWSER.open(console.url("/topics/clicks"));
    BROWSER.clickText("Clients");
    BROWSER.awaitText("table[aria-label=Clients]", "p" + MARKUP);
    BROWSER.awaitText("table[aria-label=Clients]", "gone");
    assertThat(BROWSER.text("table[aria-label=Clients]")).contains("apache-kafka-java", "69 B");
    assertThat(BROWSER.all("main img")).isEmpty();
    BROWSER.screenshot("topic-clients");
  }

  @Test
  void a_direction_override_in_a_name_or_a_record_changes_no_other_text() {
    String override = Character.toString(0x202e);
    String escaped = "\\" + "u202e";
    clients.createTopic("mirrors", 1);
    join(console.producer().send(new ProducerRecord<>("mirrors", "k" + override, "v" + override)));
    clients.member("g" + override, "classic", "c" + override + "d", "mirrors").close();
    clients.commit("g" + override, "mirrors", 0, 0);

    Map.of(
            "/groups/view?id=g%E2%80%AE", "c" + escaped + "d",
            "/groups", "g" + escaped,
            "/topics/mirrors", "v" + escaped)
        .forEach((page, text) -> {
          BROWSER.open(console.url(page));
          BROWSER.awaitText("main", text);
          assertThat((String) BROWSER.script("return document.documentElement.textContent"))
              .doesNotContain(override);
        });
  }

  @Test
  @Tag("long")
  void a_stuck_group_has_a_history_when_its_page_opens_and_a_link_to_the_record() {
    clients.createTopic("orders", 3);
    TopicPartition stuck = new TopicPartition("orders", 2);
    Map<String, Object> configs = console.clientProperties();
    configs.putAll(
        Map.of("group.id", "billing", "client.id", "billing-1", "auto.offset.reset", "earliest"));
    try (KafkaConsumer<String, String> consumer = TestClients.consumer(configs)) {
      consumer.subscribe(List.of("orders"));
      long endNanos = System.nanoTime() + Duration.ofSeconds(65).toNanos();
      await()
          .pollInSameThread()
          .atMost(Duration.ofSeconds(90))
          .until(() -> {
            for (int i = 0; i < 30; i++) {
              var unused =
                  console.producer().send(new ProducerRecord<>("orders", i % 3, "k", "order"));
            }
            var records = consumer.poll(Duration.ofMillis(100)).records(stuck);
            if (records.stream().anyMatch(one -> one.offset() >= 197)) {
              consumer.seek(stuck, 197);
            }
            return System.nanoTime() - endNanos > 0;
          });
      assertThat(clients.get("/api/group/explanation?id=billing").get("history").size())
          .isGreaterThan(4);
      BROWSER.open(console.url("/groups/view?id=billing"));
      BROWSER.awaitText(EXPLANATION, "stuck at offset 197 of orders-2");
      BROWSER.awaitText(EXPLANATION + " code", "--to 198 billing");
      BROWSER.screenshot("group-stuck");
      BROWSER.clickText("Open the record");
      BROWSER.awaitText("tbody", "197");
    }
  }
}
