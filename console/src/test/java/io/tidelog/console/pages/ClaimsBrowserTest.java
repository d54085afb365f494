package io.tidelog.console.pages;

import static io.tidelog.console.pages.Clients.join;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.console.testing.Browser;
import io.tidelog.console.testing.Relay;
import io.tidelog.console.testing.TestConsole;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** The pages claim only what they have seen, keep drafts, and work by keyboard and on a phone. */
@Tag("long")
class ClaimsBrowserTest {
  @RegisterExtension static final Browser BROWSER = Browser.shared();

  private static final String BADGE = ".page-title .badge";
  private static final String ERROR = ".dialog-error";
  private static final String LONG_KEY = "customer-0123456789-order-42";

  private static TestConsole console;
  private static Clients clients;
  private static Relay relay;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    console = TestConsole.start(directory, Map.of("tidelog.console.writable", "true"));
    relay = new Relay(URI.create(console.url("/")).getPort());
    clients = new Clients(console);
    clients.createTopic("orders", 3);
    clients.sendNumbered("orders", 3, 60);
  }

  @AfterAll
  static void stop() throws IOException {
    relay.close();
    console.close();
  }

  private static void whileFrozen(Runnable steps) {
    relay.pause();
    try {
      steps.run();
    } finally {
      relay.resume();
    }
  }

  private static String focused() {
    return (String)
        BROWSER.script(
            "const at = document.activeElement; return `${at.localName} ${at.ariaLabel ?? at.textContent}`");
  }

  private static void pressEnter() {
    BROWSER.driver().switchTo().activeElement().sendKeys(Keys.ENTER);
  }

  @Test
  void a_frozen_broker_is_not_healthy_and_its_last_figures_are_marked_until_it_responds() {
    BROWSER.open("http://127.0.0.1:" + relay.port() + "/");
    BROWSER.awaitText(BADGE, "Healthy");
    BROWSER.find(".chart");
    whileFrozen(() -> {
      BROWSER.skipToText(Duration.ofSeconds(10), BADGE, "Health unknown");
      BROWSER.skipToText(Duration.ofSeconds(10), ".stale [aria-label=Traffic]", "Throughput");
      BROWSER.awaitText(".stale-notice", "has not responded for more than 10 s");
      assertThat(BROWSER.all("main [role=alert]")).hasSize(1);
      assertThat(BROWSER.text("main")).doesNotContain("Healthy", "checks passed");
      BROWSER.screenshot("frozen");
    });
    BROWSER.awaitText(BADGE, "Healthy");
    BROWSER.await("no mark", () -> BROWSER.all(".stale, .stale-notice").isEmpty());
  }

  @Test
  void a_change_without_a_response_ends_with_an_unknown_outcome_and_keeps_its_draft() {
    BROWSER.open("http://127.0.0.1:" + relay.port() + "/topics");
    BROWSER.clickText("Create topic");
    whileFrozen(() -> {
      BROWSER.type(BROWSER.field("Name"), "unanswered" + Keys.ENTER);
      BROWSER.skipToText(Duration.ofMinutes(1), ERROR, "may or may not have taken effect");
      assertThat(BROWSER.field("Name").getDomProperty("value")).isEqualTo("unanswered");
    });
  }

  @Test
  void an_empty_list_of_clients_says_how_far_back_a_broker_knows() {
    clients.createTopic("unused", 1);
    BROWSER.open(console.url("/topics/unused?tab=clients"));
    BROWSER.awaitText(".empty", "none from before its last startup");
    assertThat(BROWSER.text("main")).doesNotContain("No client has used");
  }

  @Test
  void a_reset_covers_the_partitions_without_a_commit_or_says_that_it_cannot() {
    clients.commit("partial", "orders", 0, 15);
    BROWSER.open(console.url("/groups?q=partial"));
    BROWSER.awaitText("tbody", "no members");
    BROWSER.clickText("partial");
    BROWSER.awaitText(".stats", "Leaves out 2 partitions with no committed offset");

    BROWSER.clickText("Reset offsets");
    BROWSER.click("dialog option[value=shift]");
    BROWSER.type(BROWSER.field("Number"), "-1" + Keys.ENTER);
    BROWSER.awaitText("dialog", "The plan leaves out 2 partitions");
    BROWSER.screenshot("reset-shift");
    BROWSER.clickText("Change the plan");
    BROWSER.click("dialog option[value=beginning]");
    BROWSER.clickText("Show the plan");
    BROWSER.awaitText("dialog tbody", "orders-2");
    BROWSER.clickText("Commit these offsets");
    BROWSER.awaitText(".stat-value", "60");
    assertThat(BROWSER.text(".stats")).doesNotContain("Leaves out");
  }

  @Test
  void the_age_of_a_transaction_is_not_that_of_its_records() {
    clients.createTopic("backfill", 1);
    try (var producer = clients.producer(Map.of("transactional.id", "importer"))) {
      producer.initTransactions();
      producer.beginTransaction();
      long oldMs = System.currentTimeMillis() - Duration.ofHours(10).toMillis();
      join(producer.send(new ProducerRecord<>("backfill", 0, oldMs, "k", "v")));
      BROWSER.open(console.url("/transactions"));
      String table = "table[aria-label='Open transactions']";
      BROWSER.awaitText(table, "importer");
      assertThat(BROWSER.text(table + " td:last-child")).matches("[0-9.]+ m?s");
      BROWSER.screenshot("transaction-age");
      producer.abortTransaction();
    }
  }

  @Test
  void a_dialog_outlasts_its_topic_and_shows_why_it_fails_in_view() {
    BROWSER.expectError("404");
    clients.createTopic("doomed", 1);
    BROWSER.open(console.url("/topics/doomed?tab=configs"));
    BROWSER.clickText("Produce");
    BROWSER.type(BROWSER.field("Value"), "my draft");
    for (int i = 0; i < 6; i++) {
      BROWSER.clickText("Add header");
    }
    BROWSER.all(".produce-header input:first-child").forEach(name -> name.sendKeys("name"));
    join(console.admin().deleteTopics(List.of("doomed")).all());
    BROWSER.skipToText(Duration.ofSeconds(5), "main > .stack", "does not exist");

    BROWSER.script("document.querySelector('.dialog-body').scrollTop = 0");
    BROWSER.clickText("Send");
    BROWSER.awaitText(ERROR, "does not exist");
    assertThat(BROWSER.field("Value").getDomProperty("value")).isEqualTo("my draft");
    assertThat(
            BROWSER.script(
                """
                const { x, y, width, height } = arguments[0].getBoundingClientRect()
                return arguments[0].contains(document.elementFromPoint(x + width / 2, y + height / 2))
                """,
                BROWSER.find(ERROR)))
        .isEqualTo(true);
    BROWSER.screenshot("dialog-error");
  }

  @Test
  void a_dialog_inside_a_tab_outlasts_its_topic_and_the_page_notices_a_new_one() {
    BROWSER.expectError("404");
    clients.createTopic("phoenix", 1);
    BROWSER.open(console.url("/topics/phoenix?tab=configs&q=segment.ms"));
    BROWSER.clickText("Edit segment.ms");
    BROWSER.type(BROWSER.field("Value"), "60000");
    join(console.admin().deleteTopics(List.of("phoenix")).all());
    BROWSER.skipToText(Duration.ofSeconds(5), ".stale-notice", "does not exist");
    assertThat(BROWSER.field("Value").getDomProperty("value")).isEqualTo("60000");
    clients.createTopic("phoenix", 2);
    BROWSER.skipToText(Duration.ofSeconds(5), ".page-title", "2 partitions");
  }

  @Test
  void a_dialog_outlasts_its_group() {
    BROWSER.expectError("404");
    clients.commit("doomed", "orders", 0, 1);
    BROWSER.open(console.url("/groups/view?id=doomed"));
    BROWSER.clickText("Reset offsets");
    BROWSER.click("dialog option[value=offset]");
    BROWSER.type(BROWSER.field("Offset"), "7");
    join(console.admin().deleteConsumerGroups(List.of("doomed")).all());
    BROWSER.skipToText(Duration.ofSeconds(2), "main > .stack", "does not exist");
    BROWSER.clickText("Show the plan");
    BROWSER.awaitText(ERROR, "does not exist");
    assertThat(BROWSER.field("Offset").getDomProperty("value")).isEqualTo("7");
  }

  @Test
  void a_playground_with_20_kb_survives_a_reload() {
    String value = "x".repeat(20_000);
    BROWSER.open(console.url("/playground"));
    BROWSER.script(
        "arguments[0].value = arguments[1]; arguments[0].dispatchEvent(new Event('input'))",
        BROWSER.field("Value of record 0"),
        value);
    BROWSER.await("the draft in the URL", () -> BROWSER.driver().getCurrentUrl().contains(value));
    BROWSER.find(".skip-link").sendKeys(Keys.ENTER);
    BROWSER.driver().navigate().refresh();
    BROWSER.awaitText(".verdict", "Accepted");
    assertThat(BROWSER.field("Value of record 0").getDomProperty("value")).isEqualTo(value);
  }

  @Test
  void a_form_converts_a_unit_and_shows_neither_error_codes_nor_json_fields() {
    BROWSER.expectError("409");
    BROWSER.expectError("400");
    BROWSER.open(console.url("/topics"));
    BROWSER.clickText("Create topic");
    BROWSER.type(BROWSER.field("Name"), "orders" + Keys.ENTER);
    BROWSER.awaitText(ERROR, "already exists.");
    assertThat(BROWSER.text(ERROR)).doesNotContain("TOPIC_ALREADY_EXISTS");
    BROWSER.type(BROWSER.field("Partitions"), "99999999999" + Keys.ENTER);
    BROWSER.awaitText(ERROR, "Check the partitions");
    BROWSER.type(BROWSER.field("Other configs"), "retention.ms=7d");
    BROWSER.clickText("Create");
    BROWSER.awaitText(ERROR, "for 7d, write 604800000");

    BROWSER.open(console.url("/topics/orders?tab=configs"));
    BROWSER.clickText("Edit retention.bytes");
    BROWSER.type(BROWSER.field("Value"), "2 GiB");
    BROWSER.awaitText("dialog .field-error", "write 2147483648");
  }

  @Test
  void on_a_phone_each_column_can_be_opened_and_a_key_is_whole() {
    clients.createTopic("keys", 1);
    clients.send("keys", LONG_KEY, "{\"status\":\"shipped\",\"warehouse\":\"north\",\"items\":3}");
    clients.sendNumbered("keys", 1, 3);
    BROWSER.narrow();
    BROWSER.open(console.url("/topics/keys?tab=partitions"));
    BROWSER.awaitText("thead", "End offset");
    assertThat(BROWSER.text("table")).doesNotContain("Last stable offset");
    BROWSER.clickText("Details");
    BROWSER.awaitText(".row-detail", "Last stable offset\n4");

    BROWSER.open(console.url("/topics/keys"));
    BROWSER.awaitText("tbody", LONG_KEY);
    assertThat(
            BROWSER.script(
                """
                return [document.documentElement, ...document.querySelectorAll('.record-key')]
                    .every((one) => one.scrollWidth <= one.clientWidth && (one.localName === 'html' || one.scrollHeight <= one.clientHeight))
                """))
        .isEqualTo(true);
    BROWSER.clickText("Details");
    BROWSER.awaitText(".row-detail", "Timestamp");
    BROWSER.screenshot("phone-records");
  }

  @Test
  void the_focus_stays_near_a_control_that_is_disabled_or_removed() {
    BROWSER.open(console.url("/topics/orders"));
    BROWSER.awaitText("tbody tr:first-child", "k59");
    BROWSER.script(
        "[...document.querySelectorAll('main button')].find((one) => one.textContent === 'Next').focus()");
    pressEnter();
    BROWSER.awaitText("tbody tr:first-child", "k9");
    BROWSER.await("the focus in the page", () -> !BROWSER.all("main :focus").isEmpty());

    BROWSER.clickText("Produce");
    BROWSER.clickText("Add header");
    BROWSER.find(".produce-header > button:last-child").sendKeys(Keys.ENTER);
    BROWSER.await("no header", () -> BROWSER.all(".produce-header").isEmpty());
    assertThat(BROWSER.all("dialog :focus")).as(focused()).hasSize(1);
  }
}
