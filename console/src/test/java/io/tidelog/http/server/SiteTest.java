package io.tidelog.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.console.testing.ApiClient;
import io.tidelog.console.testing.RawHttp;
import io.tidelog.console.testing.Response;
import io.tidelog.http.HttpException;
import io.tidelog.http.Reply;
import io.tidelog.http.Route;
import io.tidelog.http.Routes;
import io.tidelog.http.access.Gate;
import io.tidelog.http.access.SiteCheck;
import io.tidelog.quota.ConnectionQuotas;
import io.tidelog.storage.runtime.Platform;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The rules and limits of the HTTP server, on routes of this test's own. */
class SiteTest {
  private record Item(String name, int count, List<Long> offsets) {}

  private final AtomicLong nanos = new AtomicLong();
  private final AtomicBoolean clockFailsOnce = new AtomicBoolean();
  private final AtomicInteger writes = new AtomicInteger();
  private final AtomicInteger blocked = new AtomicInteger();
  private final CountDownLatch release = new CountDownLatch(1);
  private final CompletableFuture<Boolean> endlessWasInterrupted = new CompletableFuture<>();
  private final List<Socket> sockets = new ArrayList<>();
  private Site site;
  private WebServer server;
  private ApiClient client;

  @BeforeEach
  void start() throws IOException {
    start(Site.Mode.WRITABLE);
  }

  private void start(Site.Mode mode) throws IOException {
    Routes routes = new Routes();
    routes
        .get(
            "/api/items/{name}",
            "",
            call ->
                new Item(
                    call.path("name"),
                    call.integer("limit", 5, 1, 100),
                    List.of(7L, Long.MAX_VALUE)))
        .param("limit", "");
    routes.post("/api/echo", "", call -> call.body(Item.class)).maxBodyBytes(1000);
    routes.write("POST", "/api/write", "", call -> Map.of("writes", writes.incrementAndGet()));
    routes.get("/api/huge", "", call -> Collections.nCopies(100_000, "x".repeat(32_000)));
    routes.get("/api/stream", "", call -> Reply.stream("text/plain", out -> out.write('s')));
    routes.get("/api/block", "", call -> block());
    routes.scan("/api/scan", "", call -> block());
    routes.get("/api/endless", "", call -> endless());
    routes.get("/api/fails/{bytes}", "", call -> failing(call.pathInt("bytes", 0, 1 << 20)));
    routes.metrics("/metrics", "", call -> Reply.text(200, "text/plain", "up 1"));
    routes.health("/healthz", "", call -> Reply.text(200, "text/plain", "ok"));
    routes.all().forEach(Route::forAnybody);
    SiteCheck hosts = new SiteCheck(SiteCheck.Scope.LOOPBACK, List.of("Console.Example"));
    site = new Site(mode, routes.all(), hosts, Gate.open());
    ServerSettings defaults = new ServerSettings(Map.of());
    server =
        WebServer.start(
            new WebServer.Endpoint("console", new InetSocketAddress("127.0.0.1", 0), null),
            new ConnectionQuotas(
                defaults, Limits.of(defaults, Platform.SYSTEM), InstantSource.system()),
            site,
            this::nanoTime);
    client = new ApiClient("http://127.0.0.1:" + server.port());
  }

  private long nanoTime() {
    if (clockFailsOnce.getAndSet(false)) {
      throw new StackOverflowError();
    }
    return nanos.get();
  }

  private Object block() throws InterruptedException {
    blocked.incrementAndGet();
    release.await();
    return null;
  }

  private Reply endless() {
    return Reply.stream(
        "application/octet-stream",
        out -> {
          try {
            while (true) {
              out.write(new byte[1 << 20]);
            }
          } finally {
            endlessWasInterrupted.complete(Thread.currentThread().isInterrupted());
          }
        });
  }

  private static Reply failing(int afterBytes) {
    return Reply.stream(
        "application/octet-stream",
        out -> {
          out.write(new byte[afterBytes]);
          throw HttpException.conflict("The segment was deleted.");
        });
  }

  @AfterEach
  void stop() throws IOException {
    release.countDown();
    server.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  private Socket open(String text) throws IOException {
    Socket socket = RawHttp.open(server.port(), text);
    sockets.add(socket);
    return socket;
  }

  private String raw(String methodAndPath, String... headers) throws IOException {
    return RawHttp.request(server.port(), methodAndPath, headers);
  }

  private static void until(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(5)).atMost(Duration.ofMinutes(1)).until(condition);
  }

  private static void assertError(Response response, int status, String sentence) {
    assertThat(response.status()).as(response.text()).isEqualTo(status);
    assertThat(response.json().get("error").asText()).contains(sentence);
  }

  @Test
  void a_foreign_host_is_rejected_on_every_kind_of_path() throws IOException {
    for (String path : List.of("/", "/static/main.js", "/api/items/a", "/metrics", "/healthz")) {
      for (String host : List.of("other.example", "localhost.other.example:9080", "192.0.2.1")) {
        assertThat(raw("GET " + path, "Host: " + host)).startsWith("HTTP/1.1 403");
      }
      for (String host : List.of("localhost:1", "127.0.0.1", "[::1]:80", "console.example")) {
        assertThat(raw("GET " + path, "Host: " + host)).startsWith("HTTP/1.1 200");
      }
    }
    assertThat(raw("GET /")).startsWith("HTTP/1.1 400");
    assertThat(raw("GET /", "Host: localhost", "Host: other.example")).startsWith("HTTP/1.1 400");
  }

  @Test
  void a_request_from_another_site_changes_nothing() {
    String own = "http://127.0.0.1:" + server.port();
    for (String origin : List.of("http://other.example", "null", "http://127.0.0.1:1", own + "0")) {
      assertError(client.with("Origin", origin).send("POST", "/api/write", null), 403, origin);
      assertError(client.with("Origin", origin).get("/api/items/a"), 403, origin);
    }
    ApiClient crossSite = client.with("Sec-Fetch-Site", "cross-site");
    assertError(crossSite.get("/api/items/a"), 403, "other sites");
    assertError(
        client.with("Content-Type", "text/plain").send("POST", "/api/write", "{}"), 415, "");
    assertError(client.get("/api/write"), 405, "POST");
    assertThat(writes).hasValue(0);

    assertError(crossSite.with("Sec-Fetch-Dest", "image").get("/metrics"), 403, "other sites");
    ApiClient link = crossSite.with("Sec-Fetch-Dest", "document");
    assertError(link.get("/api/items/a"), 403, "other sites");
    assertThat(link.get("/metrics").status()).as("a link in Prometheus").isEqualTo(200);
    assertThat(crossSite.get("/topics").status()).as("a link to a page").isEqualTo(200);
    assertThat(client.with("Origin", own).send("POST", "/api/write", null).status()).isEqualTo(200);
    assertThat(writes).hasValue(1);
  }

  @Test
  void a_read_only_console_rejects_writes_and_the_metrics_address_serves_nothing_else()
      throws IOException {
    server.close();
    start(Site.Mode.READ_ONLY);
    assertError(client.send("POST", "/api/write", null), 403, "--console-writable");
    assertThat(client.send("POST", "/api/echo", "{}").status()).isEqualTo(200);

    server.close();
    start(Site.Mode.METRICS_ONLY);
    for (String path : List.of("/", "/static/main.js", "/api/items/a", "/api/endless")) {
      assertError(client.get(path), 404, "only /metrics");
    }
    assertThat(client.get("/metrics?format=text").text()).isEqualTo("up 1");
    assertThat(client.send("HEAD", "/healthz", null).status()).isEqualTo(200);
    assertThat(writes).hasValue(0);
  }

  @Test
  void the_page_has_a_strict_policy_and_only_its_own_files_are_served() throws IOException {
    Response page = client.get("/topics/orders");
    assertThat(page.header("Content-Security-Policy"))
        .contains("default-src 'none'", "frame-ancestors 'none'")
        .doesNotContain("unsafe", "http", "*");
    assertThat(client.get("/api/items/a").header("Cache-Control")).isEqualTo("no-store");
    assertThat(client.get("/api/items/a").header("X-Content-Type-Options")).isEqualTo("nosniff");
    assertThat(client.with("If-None-Match", page.header("ETag")).get("/").status()).isEqualTo(304);
    for (String path : List.of("../Console.class", "%2e%2e/web/main.js", "/main.js", "none.js")) {
      assertThat(raw("GET /static/" + path, "Host: localhost")).startsWith("HTTP/1.1 404");
    }
    assertError(client.get("/api/none"), 404, "GET /api lists");
  }

  @Test
  void parameters_are_decoded_and_a_bad_one_gets_a_sentence() {
    assertThat(client.get("/api/items/a%2Fb+%C3%A9?limit=100").text())
        .isEqualTo("{\"name\":\"a/b+é\",\"count\":100,\"offsets\":[7,\"9223372036854775807\"]}");
    for (String limit : List.of("0", "101", "x", "", "99999999999999999999")) {
      assertError(
          client.get("/api/items/a?limit=" + limit),
          400,
          "Invalid value \"" + limit + "\" for limit: expected a whole number from 1 to 100.");
    }
    assertError(client.get("/api/items/a?limit=1&limit=2"), 400, "only once");
    assertError(client.get("/api/items/a?limt=1"), 400, "\"limt\". This request takes limit.");
    assertError(client.get("/api/items/a?limit=" + "1".repeat(5000)), 400, "at most 4096");
  }

  @Test
  void a_bad_body_gets_a_sentence_that_does_not_quote_it() {
    Map.of(
            "", "needs a JSON body",
            "null", "must be a JSON object",
            "[]", "must be one JSON object",
            "{\"name\": hunter2}", "not valid JSON",
            "{\"nme\": \"hunter2\"}", "Unknown field \"nme\". The fields are count, name, offsets.",
            "{\"count\": 1.5}", "Invalid value for count: expected a whole number.",
            "{\"count\": 99999999999}", "Invalid value for count",
            "{\"offsets\": [1, \"hunter2\"]}", "Invalid value for offsets[1]")
        .forEach((body, sentence) -> {
          Response response = client.send("POST", "/api/echo", body);
          assertError(response, 400, sentence);
          assertThat(response.text()).doesNotContain("hunter2", "java");
        });
    assertError(client.send("POST", "/api/echo", " ".repeat(1001)), 413, "at most 1000 bytes");
  }

  @Test
  void a_response_that_would_fill_the_heap_is_an_error() {
    assertError(client.get("/api/huge"), 400, "The response would exceed");
  }

  private String responsesTo(String text) throws IOException {
    return new String(open(text).getInputStream().readAllBytes(), StandardCharsets.UTF_8);
  }

  @Test
  void pipelined_chunked_and_old_requests_are_served_in_order() throws IOException {
    String host = " HTTP/1.1\r\nHost: localhost\r\n";

    assertThat(
            responsesTo(
                "HEAD /metrics"
                    + host
                    + "\r\nPOST /api/echo"
                    + host
                    + "Content-Type: application/json\r\nExpect: 100-continue\r\n"
                    + "Transfer-Encoding: chunked\r\n\r\n9\r\n{\"count\":\r\n2\r\n7}\r\n0\r\n\r\n"
                    + "GET /api/stream"
                    + host
                    + "\r\nGET /api/stream HTTP/1.0\r\nHost: localhost\r\n\r\n"))
        .containsSubsequence(
            "Content-Length: 4\r\n\r\nHTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200",
            "\"count\":7",
            "chunked\r\n\r\n1\r\ns\r\n0\r\n\r\nHTTP/1.1 200")
        .endsWith("Connection: close\r\n\r\ns");
  }

  @Test
  void a_request_whose_end_is_unclear_gets_one_error_and_hides_no_other_request()
      throws IOException {
    String hidden = "\r\n\r\n0\r\n\r\nPOST /api/write HTTP/1.1\r\nHost: localhost\r\n\r\n";
    String post = "POST /api/echo HTTP/1.1\r\nHost: localhost\r\n";
    Map<String, Integer> statuses =
        Map.of(
            post + "Content-Length: 5\r\nTransfer-Encoding: chunked",
            400,
            post + "Content-Length: 5\r\nContent-Length: 0",
            400,
            post + "Content-Length: +5",
            400,
            post + "Content-Length : 5",
            400,
            post + "Transfer-Encoding: gzip",
            400,
            post + "Content-Length: 5",
            415,
            post + "a: b\r\n".repeat(199) + "a: b",
            431,
            post + ("a: " + "b".repeat(40_000) + "\r\n").repeat(2),
            431,
            "GET /%zz HTTP/1.1\r\nHost: localhost",
            400,
            "hello",
            400);
    for (Map.Entry<String, Integer> request : statuses.entrySet()) {
      assertThat(responsesTo(request.getKey() + hidden))
          .as(request.getKey())
          .startsWith("HTTP/1.1 " + request.getValue())
          .containsOnlyOnce("\r\nDate: ");
    }
    assertThat(writes).hasValue(0);
  }

  @Test
  void an_idle_connection_has_no_thread_and_is_closed_in_the_end() throws IOException {
    Socket silent = open("");
    assertThat(client.get("/healthz").status()).isEqualTo(200);
    assertThat(server.workers().waitingCount()).isZero();

    nanos.addAndGet(TimeUnit.SECONDS.toNanos(WebServer.IDLE_TIMEOUT_S));
    server.closeOverdue();

    assertThat(silent.getInputStream().read()).isEqualTo(-1);
  }

  @Test
  void an_error_on_the_thread_that_accepts_does_not_end_the_server() throws IOException {
    clockFailsOnce.set(true);
    open("");
    until(() -> !clockFailsOnce.get());

    assertThat(client.get("/healthz").status()).isEqualTo(200);
  }

  @Test
  void a_failed_download_is_an_error_and_never_a_short_file() {
    assertError(client.get("/api/fails/10"), 409, "deleted");
    assertThatThrownBy(() -> client.get("/api/fails/200000"))
        .isInstanceOf(UncheckedIOException.class);
  }

  @Test
  void more_stalled_clients_than_threads_do_not_block_a_request_and_time_out() throws IOException {
    open("GET /api/block HTTP/1.1\r\nHost: localhost\r\n\r\n");
    until(() -> blocked.get() == 1);
    for (int i = 0; i < Workers.MAX_THREADS; i++) {
      open("GET / HTTP/1.1\r\nHo");
      open(
          "POST /api/echo HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
              + "Content-Length: 9\r\n\r\n{");
    }
    until(() -> server.workers().waitingCount() == Workers.MAX_THREADS - 1);

    assertThat(client.get("/healthz").status()).isEqualTo(200);
    assertThat(client.get("/api/items/a").status()).isEqualTo(200);

    until(() -> {
      nanos.addAndGet(TimeUnit.SECONDS.toNanos(Connection.TRANSFER_TIMEOUT_S));
      server.closeOverdue();
      return server.workers().waitingCount() == 0;
    });
    // A worker that sees the deadline before the selector does responds, and then closes.
    byte[] rest = sockets.get(sockets.size() - 1).getInputStream().readAllBytes();
    assertThat(new String(rest, StandardCharsets.UTF_8)).matches("(?s)|HTTP/1\\.1 400 .*");
    release.countDown();
    assertThat(statusOf(sockets.get(0))).as("a handler is never interrupted").isEqualTo("204");
  }

  @Test
  void a_client_that_does_not_read_is_dropped_without_an_interrupt_for_the_handler()
      throws IOException {
    assertThat(statusOf(open("GET /api/endless HTTP/1.1\r\nHost: localhost\r\n\r\n")))
        .isEqualTo("200");
    until(() -> {
      nanos.addAndGet(TimeUnit.SECONDS.toNanos(Connection.TRANSFER_TIMEOUT_S));
      server.closeOverdue();
      return endlessWasInterrupted.isDone();
    });
    assertThat(endlessWasInterrupted).isCompletedWithValue(false);
  }

  @Test
  void busy_handlers_do_not_starve_health_checks_or_scrapes() throws IOException {
    for (int i = 0; i < 31; i++) {
      open("GET /api/block HTTP/1.1\r\nHost: localhost\r\n\r\n");
    }
    until(() -> blocked.get() == 6 && responded().size() == 1);

    assertThat(statusOf(responded().get(0))).isEqualTo("503");
    assertThat(client.get("/healthz").status()).isEqualTo(200);
    assertThat(client.get("/metrics").status()).isEqualTo(200);
    assertThat(client.get("/").status()).isEqualTo(200);
  }

  @Test
  void two_scans_run_at_once_and_the_waiting_ones_hold_up_no_other_request() throws IOException {
    for (int i = 0; i < 17; i++) {
      open("GET /api/scan HTTP/1.1\r\nHost: localhost\r\n\r\n");
    }
    until(() -> blocked.get() == 2 && responded().size() == 1);

    assertThat(statusOf(responded().get(0))).isEqualTo("503");
    assertThat(client.get("/api/items/a").status()).isEqualTo(200);
  }

  @Test
  void during_shutdown_only_health_checks_run() {
    site.drain();

    assertError(client.get("/api/items/a"), 503, "shutting down");
    assertThat(client.get("/healthz").status()).isEqualTo(200);
  }

  private List<Socket> responded() throws IOException {
    List<Socket> responded = new ArrayList<>();
    for (Socket socket : sockets) {
      if (socket.getInputStream().available() > 0) {
        responded.add(socket);
      }
    }
    return responded;
  }

  private static String statusOf(Socket socket) throws IOException {
    return new String(socket.getInputStream().readNBytes(12), StandardCharsets.UTF_8).substring(9);
  }

  @Test
  void no_site_serves_a_route_that_declares_no_permission() {
    Routes routes = new Routes();
    routes.get("/api/new", "", _ -> "secret");
    SiteCheck hosts = new SiteCheck(SiteCheck.Scope.LOOPBACK, List.of());

    assertThatThrownBy(() -> new Site(Site.Mode.READ_ONLY, routes.all(), hosts, Gate.open()))
        .hasMessage("These routes declare no permission: [GET /api/new]");
  }
}
