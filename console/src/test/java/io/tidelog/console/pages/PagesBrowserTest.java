package io.tidelog.console.pages;

import static io.tidelog.console.pages.Clients.T0;
import static io.tidelog.console.pages.Clients.join;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.config.Build;
import io.tidelog.console.testing.ApiClient;
import io.tidelog.console.testing.Browser;
import io.tidelog.console.testing.TestConsole;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** Each page and each change, in Chromium. */
@SuppressWarnings("try") // Some clients only have to stay open.
class PagesBrowserTest {
  @RegisterExtension static final Browser BROWSER = Browser.shared();

  private static final String MARKUP = "<img src=x onerror=alert(1)>";

  private static TestConsole console;
  private static Clients clients;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    console = TestConsole.start(directory, Map.of("tidelog.console.writable", "true"));
    clients = new Clients(console);
    clients.createTopic("orders", 3);
    List<ProducerRecord<String, String>> orders = new ArrayList<>();
    for (int n = 0; n < 120; n++) {
      String value =
          "{\"id\":9007199254740993,\"customer\":\"customer-%d\",\"paid\":true,\"items\":[{\"sku\":\"A-%d\",\"count\":2}]}"
              .formatted(n % 7, n);
      ProducerRecord<String, String> order =
          new ProducerRecord<>("orders", n % 3, T0 + n * 1000L, "order-" + n, value);
      order.headers().add("source", "checkout".getBytes(UTF_8));
      orders.add(order);
    }
    clients.send(orders);
  }

  @AfterAll
  static void stop() throws IOException {
    console.close();
  }

  private static void awaitRows(int count) {
    BROWSER.await(count + " rows", () -> BROWSER.all("main tbody tr").size() == count);
  }

  private static void assertNoMarkup() {
    assertThat(BROWSER.all("main img")).isEmpty();
  }

  @Test
  void the_overview_shows_totals_graphs_and_budgets_and_leads_to_the_configs() {
    BROWSER.open(console.url("/"));
    BROWSER.awaitText(console.broker().clusterId());
    BROWSER.awaitText(".facts", Build.VERSION);
    BROWSER.awaitText("summary", "checks passed");
    BROWSER.await("four graphs", () -> BROWSER.all(".chart canvas").size() == 4);
    BROWSER.awaitText(".chart figcaption", "B/s");
    BROWSER.screenshot("overview");
    assertThat(BROWSER.text("main")).doesNotContain("Memory for");
    BROWSER.clickText("No budget is nearly used");
    BROWSER.awaitText(".usage", "Memory for incoming requests");
    assertThat(BROWSER.text("main")).doesNotContain("_bytes");
    BROWSER.clickText("Broker configs");
    BROWSER.awaitText("num.network.threads");
    BROWSER.screenshot("broker-configs");
  }

  @Test
  void without_an_authorizer_or_scram_the_pages_say_so() {
    BROWSER.open(console.url("/acls"));
    BROWSER.awaitText("This broker has no authorizer");
    assertThat(BROWSER.text("main")).doesNotContain("Add ACLs");
    BROWSER.screenshot("acls-no-authorizer");
    BROWSER.clickText("Users");
    BROWSER.awaitText("No listener of this node accepts SCRAM");
    BROWSER.screenshot("users-no-scram");
  }

  @Test
  void topics_are_filtered_and_sorted_through_the_url() {
    clients.createTopic("order-audit", 5);
    BROWSER.open(console.url("/topics?q=order"));
    awaitRows(2);
    BROWSER.clickText("Size");
    BROWSER.awaitText("tbody tr:first-child", "orders");
    assertThat(BROWSER.driver().getCurrentUrl()).endsWith("?q=order&sort=size&desc=true");
    BROWSER.screenshot("topics");
    BROWSER.clickText("orders");
    BROWSER.clickText("Partitions");
    BROWSER.find("a[href='/topics/orders/partitions/2']");
    BROWSER.screenshot("partitions");
  }

  @Test
  void records_are_paged_searched_and_expanded() {
    BROWSER.open(console.url("/topics/orders"));
    BROWSER.awaitText("tbody tr:first-child", "order-119");
    BROWSER.clickText("Next");
    BROWSER.awaitText("tbody tr:first-child", "order-69");
    BROWSER.clickText("Previous");
    BROWSER.awaitText("tbody tr:first-child", "order-119");

    BROWSER.type(BROWSER.field("Search"), "customer-3" + Keys.ENTER);
    BROWSER.awaitText("17 results in 120 of 120 offsets");
    BROWSER.clickText("Details");
    BROWSER.awaitText(".record-detail", "\"id\": 9007199254740993");
    BROWSER.find(".record-detail a[href='/topics/orders/partitions/1/batch?offset=38']");
    BROWSER.screenshot("records");

    BROWSER.script(
        "URL.createObjectURL = (blob) => { blob.text().then((text) => { window.saved = text }); return '' }; HTMLAnchorElement.prototype.click = () => {}");
    BROWSER.clickText("Download");
    BROWSER.clickText("Save");
    BROWSER.await("the file", () -> BROWSER.script("return window.saved") != null);
    assertThat(((String) BROWSER.script("return window.saved")).lines())
        .hasSize(17)
        .allMatch(line -> line.contains("customer-3"));

    BROWSER.open(console.url("/topics/orders?partition=2&offset=39&format=hex"));
    BROWSER.awaitText("tbody", HexFormat.ofDelimiter(" ").formatHex("order-119".getBytes(UTF_8)));
  }

  @Test
  void a_search_is_cancelled_and_continued() {
    BROWSER.open(console.url("/topics/orders"));
    BROWSER.awaitText("order-119");
    BROWSER.script(
        "window.realFetch = fetch; window.fetch = (url, init) => url.includes('q=') ? new Promise(() => {}) : realFetch(url, init)");
    BROWSER.type(BROWSER.field("Search"), "order-77" + Keys.ENTER);
    BROWSER.clickText("Cancel");
    BROWSER.awaitText("Cancelled");
    BROWSER.script("window.fetch = realFetch");
    BROWSER.clickText("Continue");
    BROWSER.awaitText("1 result in 120 of 120 offsets");
  }

  @Test
  void the_live_tail_shows_new_records_as_text() {
    clients.createTopic("events", 1);
    BROWSER.open(console.url("/topics/events?tail=true"));
    BROWSER.awaitText("Waiting for records");
    ProducerRecord<String, String> markup =
        new ProducerRecord<>("events", "k" + MARKUP, "v" + MARKUP);
    markup.headers().add("h" + MARKUP, ("w" + MARKUP).getBytes(UTF_8));
    clients.send(
        List.of(
            new ProducerRecord<>("events", "gone", null),
            new ProducerRecord<>("events", null, "\0\1\2"),
            new ProducerRecord<>("events", "large", "x".repeat(200_000)),
            markup));
    awaitRows(4);
    BROWSER.clickText("Details");
    for (String part : List.of("k", "v", "h", "w")) {
      BROWSER.awaitText(".record-detail", part + MARKUP);
    }
    assertThat(BROWSER.text("tbody")).contains("tombstone", "00 01 02");
    assertNoMarkup();
    BROWSER.click("tbody tr:nth-child(3) button");
    BROWSER.awaitText("The download has all 200,000 bytes");
    BROWSER.screenshot("tail");
  }

  @Test
  void a_topic_is_created_produced_to_changed_and_deleted() {
    BROWSER.open(console.url("/topics"));
    BROWSER.clickText("Create topic");
    BROWSER.type(BROWSER.field("Name"), "orders" + Keys.ENTER);
    BROWSER.expectError("409");
    BROWSER.awaitText("dialog", "already exists");
    BROWSER.screenshot("create-topic");
    BROWSER.type(BROWSER.field("Name"), "life" + Keys.ENTER);

    BROWSER.clickText("Produce");
    BROWSER.type(BROWSER.field("Value"), "hello");
    BROWSER.screenshot("produce");
    BROWSER.clickText("Send");
    BROWSER.awaitText("tbody", "hello");

    BROWSER.clickText("Add partitions");
    BROWSER.clickText("Add");
    BROWSER.awaitText("main", "2 partitions ·");

    BROWSER.clickText("Configs");
    BROWSER.clickText("Edit retention.ms");
    BROWSER.type(BROWSER.field("Value"), "86400000");
    assertThat(BROWSER.find("dialog [type=submit]").isEnabled()).isFalse();
    BROWSER.field("I understand that this change can delete records").click();
    BROWSER.clickText("Save");
    BROWSER.awaitText("tbody tr:first-child", "86400000");
    BROWSER.screenshot("configs");

    BROWSER.clickText("Delete");
    assertThat(BROWSER.find("dialog [type=submit]").isEnabled()).isFalse();
    BROWSER.type(BROWSER.field("Type the topic's name to confirm"), "life" + Keys.ENTER);
    BROWSER.awaitText("Deleted topic life");
    assertThat(join(console.admin().listTopics().names())).doesNotContain("life");
  }

  @Test
  void a_group_shows_its_members_as_text_and_is_reset_and_deleted() {
    String group = "g" + MARKUP;
    clients.commit(group, "orders", 0, 15);
    try (var unused = clients.member(group, "classic", "c" + MARKUP, "orders")) {
      BROWSER.open(console.url("/groups"));
      BROWSER.awaitText("tbody", group);
      assertNoMarkup();
      BROWSER.screenshot("groups");
      BROWSER.clickText(group);
      BROWSER.awaitText("table[aria-label=Members]", "c" + MARKUP);
      BROWSER.awaitText(".chart figcaption", "25");
      assertNoMarkup();
      BROWSER.screenshot("group");
    }
    BROWSER.clickText("Reset offsets");
    BROWSER.clickText("Show the plan");
    BROWSER.awaitText("dialog tbody", "orders-0");
    assertThat(clients.get("/api/groups").at("/groups/0/lag").asInt()).isEqualTo(25);
    BROWSER.screenshot("reset");
    BROWSER.clickText("Commit these offsets");
    BROWSER.awaitText(".chart figcaption", "120");
    BROWSER.expectError("404"); // A poll may overtake the deletion.
    BROWSER.clickText("Delete");
    BROWSER.clickText("Delete group");
    BROWSER.awaitText("No groups yet");
  }

  @Test
  void transactions_are_listed_and_their_records_are_marked() {
    clients.createTopic("payments", 1);
    try (var unused = clients.sendTransactions("payments", "t" + MARKUP)) {
      BROWSER.open(console.url("/transactions"));
      BROWSER.awaitText("table[aria-label=Transactions]", "t" + MARKUP);
      BROWSER.awaitText("table[aria-label='Open transactions']", "t" + MARKUP);
      assertNoMarkup();
      BROWSER.screenshot("transactions");
      BROWSER.clickText("payments");
      BROWSER.awaitText("tbody", "commit marker");
      assertThat(BROWSER.text("tbody")).contains("uncommitted", "aborted", "abort marker");
      BROWSER.screenshot("transaction-records");
      BROWSER.open(console.url("/topics/__transaction_state"));
      BROWSER.awaitText("tbody", "TransactionLog t" + MARKUP);
      BROWSER.clickText("Details");
      BROWSER.awaitText(".record-detail", "\"transactionTimeoutMs\": 600000");
      assertNoMarkup();
      BROWSER.screenshot("internal-topic");
    }
  }

  @Test
  void a_directory_shows_corrupt_batches_and_exact_offsets_and_offers_no_change(
      @TempDir Path directory) throws IOException {
    Segments.write(directory.resolve("rot-0"), 0, "first", "middle", "last");
    Segments.corrupt(directory.resolve("rot-0"), "middle");
    Segments.write(directory.resolve("rot-1"), 9007199254740993L, "far");
    try (TestConsole files = TestConsole.onDirectory(directory)) {
      BROWSER.open(files.url("/"));
      BROWSER.awaitText("no metadata log");
      BROWSER.screenshot("directory");
      BROWSER.clickText("rot");
      BROWSER.awaitText("tbody", "9007199254740993");
      BROWSER.find("a[href='/topics/rot/partitions/0/batch?segment=0&position=73']");
      assertThat(BROWSER.text("main")).contains("corrupt").doesNotContain("Produce", "Live tail");
      BROWSER.screenshot("corrupt");
    }
  }

  @Test
  void a_subject_shows_its_versions_and_their_differences_and_markup_stays_text(@TempDir Path data)
      throws IOException {
    try (TestConsole node =
        TestConsole.start(data, Map.of("tidelog.registry.address", "127.0.0.1:0"))) {
      String path =
          "/subjects/" + URLEncoder.encode("a/" + MARKUP, UTF_8).replace("+", "%20") + "/versions";
      for (String doc : List.of("first", MARKUP)) {
        String schema =
            "{'type':'record','name':'Order','doc':'%s','fields':[{'name':'id','type':'long','default':9007199254740993}]}"
                .formatted(doc);
        new ApiClient(node.registryUrl())
            .send("POST", path, Map.of("schema", schema.replace('\'', '"')));
      }

      BROWSER.open(node.url("/schemas"));
      BROWSER.awaitText("main tbody", "a/" + MARKUP);
      assertNoMarkup();
      BROWSER.click("main tbody a");

      BROWSER.awaitText(".schema ins", MARKUP);
      assertThat(BROWSER.all(".schema del"))
          .singleElement()
          .matches(line -> line.getText().contains("first"));
      BROWSER.awaitText(".schema", "9007199254740993");
      assertNoMarkup();
      BROWSER.screenshot("schema");
    }
  }
}
