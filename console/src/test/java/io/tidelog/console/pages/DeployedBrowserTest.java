package io.tidelog.console.pages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.console.Console;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.console.testing.Browser;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.faults.TestControls;
import io.tidelog.testkit.security.TestAuthority;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;
import org.openqa.selenium.WindowType;

/**
 * The console of a node as it is deployed: with logins, TLS, a remote store and another registry.
 */
class DeployedBrowserTest {
  @RegisterExtension static final Browser BROWSER = Browser.shared();

  private static final String OAUTH = "org.apache.kafka.common.security.oauthbearer.";
  private static final TestControls CONTROLS = new TestControls(/* syncs= */ false);
  private static final TestControls.Run RUN = new TestControls.Run(CONTROLS);
  private static final Map<String, String> SETTINGS = new HashMap<>();

  private enum Registry {
    WORKS,
    FAILS,
    HANGS
  }

  private static volatile Registry state = Registry.WORKS;
  private static HttpServer registry;
  private static TestConsole console;
  private static Clients clients;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    registry = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    registry.createContext("/", DeployedBrowserTest::respond);
    registry.start();
    SETTINGS.put(
        "tidelog.console.schema.registry.url",
        "http://127.0.0.1:" + registry.getAddress().getPort());
    SETTINGS.put(ConsoleSettings.WRITABLE, "true");
    SETTINGS.put("tidelog.remote.location", directory.resolve("remote").toUri().toString());
    SETTINGS.put("connection.failed.authentication.delay.ms", "0");
    SETTINGS.put("listeners", "SASL_PLAINTEXT://127.0.0.1:0,SASL_SSL://127.0.0.2:0");
    String tls = "listener.name.sasl_ssl.";
    SETTINGS.put(tls + "sasl.enabled.mechanisms", "PLAIN,OAUTHBEARER");
    SETTINGS.put(
        tls + "plain.sasl.jaas.config",
        "org.apache.kafka.common.security.plain.PlainLoginModule required user_admin=\"admin-secret\" user_bob=\"bob-secret\";");
    SETTINGS.put(tls + "oauthbearer.sasl.jaas.config", OAUTH + "OAuthBearerLoginModule required;");
    SETTINGS.put(
        tls + "oauthbearer.sasl.server.callback.handler.class",
        OAUTH + "internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler");
    var identity = new TestAuthority("CN=Authority").issue("CN=node");
    SETTINGS.put("ssl.keystore.type", "PEM");
    SETTINGS.put("ssl.keystore.key", identity.keyPem());
    SETTINGS.put("ssl.keystore.certificate.chain", identity.certificatePem());
    console = TestConsole.secured(directory.resolve("data"), SETTINGS, RUN);
    clients = new Clients(console);
  }

  @AfterAll
  static void stop() throws IOException {
    console.close();
    registry.stop(0);
  }

  /** Every id and every subject of values has the Avro schema "string". */
  private static void respond(HttpExchange exchange) throws IOException {
    if (state != Registry.HANGS) {
      try (exchange) {
        boolean isKey = exchange.getRequestURI().getPath().contains("-key/");
        exchange.sendResponseHeaders(state == Registry.FAILS ? 500 : isKey ? 404 : 200, 0);
        String body =
            state == Registry.FAILS ? "<h1>Oops</h1>" : "{\"id\":1,\"schema\":\"\\\"string\\\"\"}";
        exchange.getResponseBody().write(body.getBytes(UTF_8));
      }
    }
  }

  /** The console believes a failure or a success for a while. */
  private static void makeRegistry(Registry next) {
    state = next;
    CONTROLS.clock().advance(11_000);
  }

  private static void logIn(String user) {
    BROWSER.type(BROWSER.field("User name"), user);
    BROWSER.type(BROWSER.field("Password"), user + "-secret" + Keys.ENTER);
    BROWSER.await("the end of the login", () -> BROWSER.all(".login").isEmpty());
    BROWSER.awaitText(".account", user);
  }

  private static void open(String path) {
    BROWSER.open(console.url(path));
    logIn("admin");
  }

  private static void createWithAvroRecord(String topic, char schemaId) {
    clients.createTopic(topic, 1);
    clients.send(topic, "k", "\0\0\0\0" + schemaId + "\bpaid");
  }

  @Test
  void a_failing_registry_is_named_and_the_records_are_decoded_once_it_works_again() {
    createWithAvroRecord("failing", '\4'); // The console keeps the schemas that it has seen.
    makeRegistry(Registry.FAILS);
    open("/topics/failing");
    BROWSER.awaitText("tbody", "not decoded");
    BROWSER.clickText("Details");
    BROWSER.awaitText(".record-detail", "responded with status 500");

    BROWSER.type(BROWSER.field("Filter"), "value = paid" + Keys.ENTER);
    BROWSER.awaitText(".notice", "responded with status 500");
    BROWSER.clickText("Produce");
    BROWSER.awaitText("dialog", "The topic's schema is unknown");
    BROWSER.screenshot("registry-fails");

    makeRegistry(Registry.WORKS);
    BROWSER.driver().navigate().refresh();
    BROWSER.awaitText("tbody", "\"paid\"");
  }

  @Test
  void a_hanging_registry_delays_the_records_once_and_is_named() {
    createWithAvroRecord("hanging", '\2');
    clients.send("hanging", "k", "\0\0\0\0\3\bsent");
    makeRegistry(Registry.HANGS);
    open("/topics/hanging");
    BROWSER.awaitText("tbody tr:first-child", "not decoded");
    BROWSER.awaitText("tbody tr:last-child", "not decoded");
    BROWSER.clickText("Details");
    BROWSER.awaitText(".record-detail", "did not respond in time");
    BROWSER.screenshot("registry-hangs");
    makeRegistry(Registry.WORKS);
  }

  private static String token(String subject, long leftSeconds) {
    var base64 = Base64.getUrlEncoder().withoutPadding();
    String claims =
        "{\"sub\":\"%s\",\"exp\":%d}"
            .formatted(subject, Instant.now().getEpochSecond() + leftSeconds);
    return "%s.%s."
        .formatted(
            base64.encodeToString("{\"alg\":\"none\"}".getBytes(UTF_8)),
            base64.encodeToString(claims.getBytes(UTF_8)));
  }

  @Test
  void a_pasted_oauth_token_logs_its_subject_in_unless_it_has_expired() {
    clients.createTopic("private", 1);
    BROWSER.expectError("401");
    BROWSER.expectError("403");
    BROWSER.open(console.url("/topics/private"));
    BROWSER.clickText("OAuth token");
    BROWSER.type(BROWSER.field("Token"), token("billing", -3600) + Keys.ENTER);
    BROWSER.awaitText("The token is invalid or has expired.");
    BROWSER.screenshot("login-token");

    BROWSER.type(BROWSER.field("Token"), " " + token("billing", 3600) + " " + Keys.ENTER);
    BROWSER.awaitText(".account", "billing");
    BROWSER.awaitText("Not allowed");
  }

  @Test
  void an_expired_login_hides_the_page_and_keeps_its_draft_only_for_the_same_user() {
    clients.createTopic("drafts", 1);
    makeRegistry(Registry.WORKS);
    BROWSER.expectError("401");
    BROWSER.expectError("403");
    open("/topics/drafts");
    BROWSER.clickText("Produce");
    BROWSER.awaitText("dialog", "encoded as Avro");
    BROWSER.type(BROWSER.field("Value"), "\"a long draft\"");

    expireLogin();
    assertThat(BROWSER.text("body")).doesNotContain("drafts");
    BROWSER.screenshot("login-ended");
    logIn("admin");
    assertThat(BROWSER.driver().getTitle()).contains("drafts");
    BROWSER.clickText("Send");
    BROWSER.awaitText("tbody", "a long draft");

    BROWSER.clickText("Produce");
    BROWSER.awaitText("dialog", "encoded as Avro");
    expireLogin();
    logIn("bob");
    BROWSER.awaitText("Not allowed");
    assertThat(BROWSER.all("dialog")).isEmpty();
    assertThat(BROWSER.driver().getPageSource()).doesNotContain("a long draft");
  }

  @Test
  void a_logout_removes_the_records_from_the_other_tabs_too() {
    BROWSER.expectError("401");
    clients.createTopic("secrets", 1);
    clients.send("secrets", "k", "a secret value");
    open("/topics/secrets");
    BROWSER.awaitText("tbody", "a secret value");
    String first = BROWSER.driver().getWindowHandle();
    BROWSER.driver().switchTo().newWindow(WindowType.TAB);
    try {
      BROWSER.open(console.url("/topics"));
      BROWSER.clickText("Log out");
      BROWSER.find(".login");
    } finally {
      BROWSER.driver().close();
      BROWSER.driver().switchTo().window(first);
    }
    BROWSER.find(".login");
    assertThat(BROWSER.driver().getPageSource()).doesNotContain("a secret value");
  }

  private static void expireLogin() {
    CONTROLS.clock().advance(Duration.ofHours(12).toMillis());
    BROWSER.skipToText(Duration.ofSeconds(5), ".login", "Your login has ended");
  }

  /**
   * On loopback, the console has TLS only if its settings require client certificates. The broker's
   * listener asks for none, so the browser meets what it would on a public address.
   */
  @Test
  void with_tls_on_another_address_a_user_logs_in_and_produces() throws IOException {
    clients.createTopic("encrypted", 1);
    makeRegistry(Registry.WORKS);
    Map<String, String> settings = new HashMap<>(SETTINGS);
    settings.put(ConsoleSettings.ADDRESS, "127.0.0.2:0");
    settings.put("listener.name.sasl_ssl.ssl.client.auth", "required");
    try (Console other =
        Console.start(
            console.broker().internals(), new ConsoleSettings(BrokerSettings.of(settings)))) {
      String url = other.url().orElseThrow();
      assertThat(url).startsWith("https://127.0.0.2:");
      trustAnyCertificate(true);
      BROWSER.open(url + "/topics/encrypted");
      logIn("admin");
      assertThat(BROWSER.driver().manage().getCookies())
          .singleElement()
          .matches(one -> one.isSecure() && one.isHttpOnly());
      BROWSER.clickText("Produce");
      BROWSER.awaitText("dialog", "encoded as Avro");
      BROWSER.type(BROWSER.field("Value"), "\"over TLS\"");
      BROWSER.clickText("Send");
      BROWSER.awaitText("tbody", "over TLS");
      BROWSER.open("about:blank");
    } finally {
      trustAnyCertificate(false);
    }
  }

  private static void trustAnyCertificate(boolean trusts) {
    BROWSER
        .driver()
        .executeCdpCommand("Security.setIgnoreCertificateErrors", Map.of("ignore", trusts));
  }

  @Test
  void the_log_page_shows_remote_segments_and_says_what_covers_only_the_local_ones() {
    clients.createTopic(
        "tiered",
        1,
        Map.of(
            "remote.storage.enable",
            "true",
            "internal.segment.bytes",
            "1024",
            "local.retention.bytes",
            "1200"));
    for (int n = 0; n < 6; n++) {
      clients.send(
          List.of(
              new ProducerRecord<>(
                  "tiered", 0, CONTROLS.clock().millis(), "k" + n, "v".repeat(700))));
    }
    open("/topics/tiered/partitions/0?segment=4");
    BROWSER.await(
        "four segments that are only remote",
        () -> {
          RUN.advanceClock(Duration.ZERO);
          return console
                  .get("/api/topics/tiered/partitions/0/log")
                  .json()
                  .at("/remote/localStartOffset")
                  .asInt()
              == 4;
        });
    BROWSER.skipToText(Duration.ofSeconds(3), ".timeline-mark", "Local log start offset 4");
    BROWSER.awaitText("5 segments");
    assertThat(BROWSER.all(".timeline-block.remote")).hasSize(4);
    assertThat(BROWSER.all(".timeline-block.uploaded")).hasSize(1);
    BROWSER.awaitText(".segment-details", "local.retention");

    BROWSER.type(BROWSER.field("Offset"), "1" + Keys.ENTER);
    BROWSER.awaitText(".lookup", "a fetch reads it from the remote store");
    BROWSER.clickText("Run verify");
    BROWSER.awaitText(".verify", "No findings");
    BROWSER.awaitText(".verify", "The remote segments were not read.");
    BROWSER.screenshot("log-remote");

    BROWSER.clickText("Records");
    BROWSER.awaitText("tbody", "k0");
  }
}
