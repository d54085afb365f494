package io.tidelog.console.pages;

import static io.tidelog.console.pages.Clients.expect;
import static io.tidelog.console.pages.Clients.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.config.Build;
import io.tidelog.config.ConfigLookup;
import io.tidelog.console.testing.Browser;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;
import org.openqa.selenium.WebElement;

/**
 * The console of node 1 of three, each a broker and a voter. Node 3 stops, and then node 2 without
 * a controlled shutdown, so the metadata still has it as a leader and in the ISR.
 *
 * <pre>
 * orders-0            replicas 1, 2, 3
 * orders-1            replicas 2, 3, 1
 * payments-0          replicas 2, 3
 * __consumer_offsets  replicas 2, 3, 1
 * LONG_NAME           replicas 1, 2, 3
 * </pre>
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("long")
class ClusterBrowserTest {
  @RegisterExtension static final Browser BROWSER = Browser.shared();

  private static final String MARKUP = "<img src=x onerror=alert(1)>";
  private static final String LONG_NAME =
      "warehouse.fulfillment_notifications.reconciliation_candidates.v2";
  private static final String BADGE = ".page-title .badge";
  private static final String FINDINGS = "[aria-label=Findings]";
  private static final Map<Integer, TestConsole> NODES = new ConcurrentHashMap<>();

  @TempDir static Path directory;
  private static TestConsole one;

  @BeforeAll
  static void start() throws Exception {
    List<Integer> ports = List.of(Ports.free(), Ports.free(), Ports.free());
    ExecutorService starting = Executors.newCachedThreadPool(); // A node waits for the quorum.
    try {
      List<Future<?>> started = new ArrayList<>();
      for (int id : List.of(1, 2, 3)) {
        started.add(starting.submit(() -> NODES.put(id, node(id, ports))));
      }
      started.forEach(Clients::join);
    } finally {
      starting.shutdown();
    }
    one = NODES.get(1);
    Map<String, String> twoInSync = Map.of("min.insync.replicas", "2");
    List<NewTopic> topics =
        List.of(
            new NewTopic("orders", Map.of(0, List.of(1, 2, 3), 1, List.of(2, 3, 1)))
                .configs(twoInSync),
            new NewTopic(LONG_NAME, Map.of(0, List.of(1, 2, 3))),
            new NewTopic("payments", Map.of(0, List.of(2, 3))),
            new NewTopic("__consumer_offsets", Map.of(0, List.of(2, 3, 1))));
    join(one.admin().createTopics(topics).all());
    Clients clients = new Clients(one);
    for (int n = 0; n < 3; n++) {
      clients.send("payments", "payment-" + n, "paid");
    }
    clients.commit("billing", "payments", 0, 1);
    eventually(
        () -> assertThat(clients.get("/api/cluster").get("partitions").asInt()).isEqualTo(5));
  }

  private static TestConsole node(int id, List<Integer> controllerPorts) throws IOException {
    Map<String, String> settings = new HashMap<>();
    settings.put("tidelog.console.writable", "true");
    settings.put("cluster.id", "MkU3OEVBNTcwNTJENDM2Qk");
    settings.put("node.id", "" + id);
    settings.put("process.roles", "broker,controller");
    settings.put(
        "listeners",
        "SASL_PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d"
            .formatted(Ports.free(), controllerPorts.get(id - 1)));
    settings.put(
        "listener.security.protocol.map", "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT");
    settings.put("controller.listener.names", "CONTROLLER");
    settings.put(
        "controller.quorum.voters",
        "1@127.0.0.1:%d,2@127.0.0.1:%d,3@127.0.0.1:%d"
            .formatted(controllerPorts.get(0), controllerPorts.get(1), controllerPorts.get(2)));
    settings.put("controller.quorum.append.linger.ms", "1");
    settings.put("controlled.shutdown.enable", Boolean.toString(id == 3));
    settings.put("default.replication.factor", "3");
    settings.put("inter.broker.listener.name", "SASL_PLAINTEXT");
    settings.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    settings.put("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512");
    settings.put("super.users", "User:admin;User:ANONYMOUS");
    return TestConsole.secured(directory.resolve("node-" + id), settings);
  }

  @AfterAll
  static void stop() {
    NODES.keySet().forEach(ClusterBrowserTest::stop);
  }

  private static void stop(int id) {
    TestConsole node = NODES.remove(id);
    try {
      if (node != null) {
        node.close();
      }
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(Duration.ofMinutes(1)).pollDelay(Duration.ZERO).untilAsserted(assertion);
  }

  private static void logIn(String path, String user, String password) {
    BROWSER.open(one.url(path));
    BROWSER.type(BROWSER.field("User name"), user);
    BROWSER.type(BROWSER.field("Password"), password + Keys.ENTER);
    BROWSER.find(".account");
  }

  private static String rowOf(int node) {
    return "[aria-label=Nodes] tbody tr:nth-child(" + node + ")";
  }

  @Test
  @Order(1)
  void three_running_nodes_are_healthy_and_no_card_reads_like_an_alarm() {
    logIn("/", "admin", "admin-secret");
    BROWSER.awaitText(BADGE, "Healthy");
    assertThat(BROWSER.all(FINDINGS)).isEmpty();
    setPartitionLimit(6);
    BROWSER.awaitText(".usage", "Partitions\n5 of 6");
    BROWSER.awaitText("main", "5 of tidelog.max.partitions (6)");
    assertThat(BROWSER.text("main")).doesNotContain("Memory for");
    BROWSER.clickText("Cluster");
    BROWSER.find("[aria-label=Nodes]");
    BROWSER.awaitText(FINDINGS, "5 of tidelog.max.partitions (6)");
    setPartitionLimit(-1);
    BROWSER.clickText("Overview");
    BROWSER.awaitText(BADGE, "Healthy");
    BROWSER.screenshot("three-overview");

    BROWSER.clickText("Cluster");
    BROWSER.awaitText(".stats", "Survives 1 failure");
    BROWSER.awaitText("main", "all its replicas are in sync");
    assertThat(BROWSER.text("[aria-label=Nodes]"))
        .containsOnlyOnce("active controller")
        .contains("voter", Build.VERSION)
        .doesNotContain("down", "unknown", "observer");
    assertThat(BROWSER.text(".stats")).doesNotContain("rejected", "out of sync", "no leader");
    BROWSER.screenshot("three-cluster");

    BROWSER.clickText("Topics");
    BROWSER.awaitText("tbody", LONG_NAME);
    BROWSER.screenshot("three-topics");
    BROWSER.narrow();
    assertThat(linesOfEachWord(BROWSER.find("tbody a[href*=warehouse]"))).isEqualTo("1,1,1,1,1,1");
  }

  private static void setPartitionLimit(int max) {
    AlterConfigOp change =
        new AlterConfigOp(
            new ConfigEntry("tidelog.max.partitions", "" + max), AlterConfigOp.OpType.SET);
    join(
        one.admin()
            .incrementalAlterConfigs(Map.of(ConfigLookup.ALL_BROKERS, List.of(change)))
            .all());
  }

  private static Object linesOfEachWord(WebElement name) {
    return BROWSER.script(
        """
        return [...arguments[0].childNodes].filter((node) => node.length > 0).map((word) => {
          const range = new Range()
          range.selectNode(word)
          return range.getClientRects().length
        }).join()
        """,
        name);
  }

  private static void assertShowsGroupAndRecordsOfNodeTwo(String name) {
    BROWSER.clickText("Groups");
    BROWSER.awaitText("tbody", "billing");
    BROWSER.screenshot(name + "-groups");
    BROWSER.clickText("billing");
    BROWSER.awaitText("tbody", "payments");
    BROWSER.awaitText(".chart figcaption", "2");
    BROWSER.screenshot(name + "-group");
    BROWSER.open(one.url("/topics/payments"));
    BROWSER.awaitText("tbody tr:first-child", "payment-2");
    BROWSER.screenshot(name + "-records");
  }

  @Test
  @Order(2)
  void a_node_shows_the_groups_and_records_that_others_hold() {
    logIn("/groups", "admin", "admin-secret");
    assertShowsGroupAndRecordsOfNodeTwo("three");
  }

  @Test
  @Order(3)
  void a_user_gets_a_password_acls_and_quotas_that_hold_on_other_nodes() {
    String name = "c" + MARKUP;
    logIn("/users", "admin", "admin-secret");
    BROWSER.clickText("Add user");
    BROWSER.type(BROWSER.field("Name"), name);
    BROWSER.type(BROWSER.field("Password"), "first");
    BROWSER.type(BROWSER.field("Repeat the password"), "other");
    BROWSER.awaitText("dialog", "The two passwords differ");
    BROWSER.screenshot("users-add");
    BROWSER.type(BROWSER.field("Repeat the password"), "first" + Keys.ENTER);
    BROWSER.clickText("Change the password of " + name);
    BROWSER.type(BROWSER.field("Password"), "second");
    BROWSER.type(BROWSER.field("Repeat the password"), "second" + Keys.ENTER);
    BROWSER.awaitText("Set the password of " + name);
    BROWSER.screenshot("users");

    BROWSER.click("tbody a[href^='/acls']");
    BROWSER.clickText("Add ACLs");
    BROWSER.clickText("Consumer");
    BROWSER.type(BROWSER.field("Topic"), "pay");
    BROWSER.type(BROWSER.field("Group"), "billing");
    BROWSER.field("The names are prefixes").click();
    BROWSER.awaitText("[aria-label='New ACLs']", "describe");
    BROWSER.screenshot("acls-add");
    BROWSER.clickText("Add");
    BROWSER.awaitText("main", "3 ACLs.");
    BROWSER.awaitText("[aria-label=ACLs]", "User:" + name);
    assertThat(BROWSER.all("main img")).isEmpty();
    BROWSER.screenshot("acls");
    eventually(() -> expect(200, NODES.get(2).as(name, "second").get("/api/topics/payments")));

    BROWSER.clickText("Quotas");
    BROWSER.clickText("Set quotas");
    BROWSER.clickText("Both");
    BROWSER.type(BROWSER.field("User"), name);
    BROWSER.field("Default client-id").click();
    BROWSER.type(BROWSER.field("producer_byte_rate"), "1048576");
    BROWSER.screenshot("quotas-set");
    BROWSER.clickText("Set");
    String entity = "user " + name + " and client-id <default>";
    BROWSER.clickText("Edit the quotas of " + entity);
    BROWSER.type(BROWSER.field("request_percentage"), "12.5" + Keys.ENTER);
    BROWSER.awaitText("[aria-label=Quotas]", "12.5%");
    assertThat(BROWSER.text("[aria-label=Quotas]")).contains(name, "1 MiB/s");
    BROWSER.screenshot("quotas");
    eventually(() -> assertThat(NODES.get(3).get("/api/quotas").text()).contains("12.5"));
    BROWSER.clickText("Delete the quotas of " + entity);
    BROWSER.clickText("Delete quotas");
    BROWSER.awaitText("No quota is set");

    BROWSER.clickText("Users");
    BROWSER.clickText("Delete " + name);
    BROWSER.clickText("Delete user");
    BROWSER.awaitText("There are no SCRAM users");
  }

  @Test
  @Order(4)
  void a_change_that_takes_away_ones_own_permission_asks_a_second_time() {
    var own = Map.of("principal", "User:alice", "operation", "alter", "resource", "cluster");
    expect(201, one.send("POST", "/api/acls", Map.of("acls", List.of(own))));
    BROWSER.expectError("428");
    BROWSER.expectError("403");
    logIn("/acls", "alice", "alice-secret");
    BROWSER.clickText("Add ACLs");
    BROWSER.type(BROWSER.field("User or principal"), "*");
    BROWSER.clickText("Other operations");
    BROWSER.click("dialog option[value=CLUSTER]");
    BROWSER.field("all").click();
    BROWSER.field("Deny instead of allow").click();
    BROWSER.clickText("Add");
    BROWSER.awaitText("dialog", "would lose the permission ALTER");
    BROWSER.screenshot("acls-deny");
    BROWSER.clickText("Cancel");

    BROWSER.clickText("Remove allow alter on cluster kafka-cluster for User:alice");
    BROWSER.clickText("Remove ACL");
    BROWSER.awaitText("dialog", "would lose the permission ALTER");
    assertThat(BROWSER.find("dialog [type=submit]").isEnabled()).isFalse();
    assertThat(one.get("/api/acls").text()).contains("User:alice").doesNotContain("DENY");
    BROWSER.screenshot("acls-lockout");
    BROWSER.field("Make the change anyway").click();
    BROWSER.clickText("Remove ACL");
    BROWSER.awaitText("main", "Not allowed");

    BROWSER.clickText("Overview");
    BROWSER.awaitText(BADGE, "Health partly unknown");
    BROWSER.screenshot("three-overview-without-acls");
  }

  @Test
  @Order(5)
  void the_first_page_names_a_dead_node_and_says_what_to_do() {
    stop(3);
    eventually(() ->
        assertThat(one.get("/api/health/cluster").text())
            .contains("under-replicated", "voter-down"));
    logIn("/", "admin", "admin-secret");
    BROWSER.awaitText(BADGE, "Needs attention");
    BROWSER.awaitText(FINDINGS, "Start broker 3");
    BROWSER.find(FINDINGS + " a[href='/topics/orders']");
    assertThat(BROWSER.text(FINDINGS + " .notice"))
        .startsWith("Broker 3 is down")
        .contains("under-replicated", "voter 3");
    BROWSER.screenshot("dead-overview");

    BROWSER.clickText("Cluster");
    BROWSER.awaitText(".stats", "Survives no failure");
    BROWSER.awaitText(rowOf(3), "voter, down");
    assertThat(BROWSER.text(rowOf(3))).doesNotContain("running").endsWith("0 5 5");
    BROWSER.awaitText("[aria-label='Partitions that need attention']", "payments-0");
    BROWSER.screenshot("dead-cluster");
    assertShowsGroupAndRecordsOfNodeTwo("dead");
  }

  @Test
  @Order(6)
  void without_a_quorum_no_dead_node_is_running_and_the_rest_is_unknown() {
    stop(3);
    eventually(() -> assertThat(one.get("/api/cluster").text()).contains("\"state\":\"fenced\""));
    // Node 2 closes its broker before its voter. A new controller that has not yet had a heartbeat
    // would fence it in between.
    await()
        .during(Duration.ofSeconds(2))
        .atMost(Duration.ofMinutes(1))
        .until(() -> !one.get("/api/health/cluster").text().contains("no-controller"));
    stop(2);
    eventually(() -> assertThat(one.get("/api/health/cluster").text()).contains("no-controller"));
    logIn("/", "admin", "admin-secret");
    BROWSER.awaitText(BADGE, "Failing");
    BROWSER.awaitText(FINDINGS, "Quorum:");
    BROWSER.awaitText("[aria-label=Consequences]", "no report from brokers 2, 3");
    assertThat(BROWSER.text(FINDINGS + " .notice"))
        .startsWith("Brokers 2, 3 are down")
        .contains("no active controller");
    BROWSER.clickText("1 check passed");
    BROWSER.awaitText(".stats", "Topics");
    BROWSER.screenshot("no-quorum-overview");

    BROWSER.clickText("Cluster");
    BROWSER.awaitText(".stats", "No leader");
    assertThat(one.get("/api/cluster").json().at("/nodes/1/state").asText()).isEqualTo("unfenced");
    assertThat(BROWSER.text(rowOf(2)))
        .contains("voter, down")
        .doesNotContain("running")
        .endsWith("0 5 5");
    assertThat(BROWSER.text(rowOf(1))).endsWith("unknown");
    assertThat(BROWSER.text("[aria-label=Nodes]")).doesNotContain("active controller");
    assertThat(BROWSER.text("main")).contains("may be out of date").doesNotContain("are in sync");
    BROWSER.screenshot("no-quorum-cluster");

    BROWSER.expectError("503");
    BROWSER.clickText("Groups");
    BROWSER.awaitText("main", "Node 2");
    BROWSER.screenshot("no-quorum-groups");
    BROWSER.open(one.url("/topics/payments"));
    BROWSER.awaitText("main", "Node 2");
    BROWSER.awaitText("main", "shown as they last were");
    BROWSER.awaitText("main", "This view is incomplete");
    assertThat(BROWSER.text("main")).containsOnlyOnce("This view is incomplete");
    BROWSER.screenshot("no-quorum-records");
    BROWSER.clickText("Users");
    BROWSER.awaitText("There are no SCRAM users");
  }
}
