package io.tidelog.objectstore;

import static io.tidelog.objectstore.ObjectStoreContract.read;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.tidelog.disk.NioDisk;
import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.security.TestAuthority;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Responses that the real test server does not give. They use TLS, as real stores do. */
class S3FaultsTest {
  private static SSLContext serverTls;
  private static Path trustStore;

  private final Map<String, String> properties = new HashMap<>();
  private HttpServer server;
  private ObjectStore store;

  @BeforeAll
  static void issueCertificate(@TempDir Path directory) throws Exception {
    TestAuthority authority = new TestAuthority("CN=Test CA");
    serverTls = authority.clientContext(authority.issue("CN=localhost"));
    trustStore = authority.writeTrustStore(directory.resolve("trust.jks"), "JKS");
  }

  private void serve(int timeoutMs, HttpHandler handler, String... more) throws IOException {
    HttpsServer https = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    https.setHttpsConfigurator(new HttpsConfigurator(serverTls));
    start(https, handler);
    properties.put("javax.net.ssl.trustStore", trustStore.toString());
    open("https://127.0.0.1:" + server.getAddress().getPort(), timeoutMs, more);
  }

  private void start(HttpServer created, HttpHandler handler) {
    server = created;
    server.createContext("/", handler);
    server.start();
  }

  private void open(String endpoint, int timeoutMs, String... more) throws IOException {
    System.setProperty("aws.disableEc2Metadata", "true");
    properties.replaceAll(System::setProperty); // Keeps the old values.
    Map<String, String> settings =
        Map.of(
            "location", "s3://bucket",
            "s3.endpoint", endpoint,
            "s3.region", "us-east-1",
            "s3.access.key.id", "the-key-id",
            "s3.secret.access.key", "the-secret",
            "timeout.ms", "" + timeoutMs);
    Map<String, String> all = new HashMap<>(settings);
    for (int i = 0; i < more.length; i += 2) {
      all.put(more[i], more[i + 1]);
    }
    store = StoreSettings.from(all, "").open(new NioDisk());
  }

  private static void respond(HttpExchange exchange, int status, String body) throws IOException {
    exchange.sendResponseHeaders(status, body.length());
    exchange.getResponseBody().write(body.getBytes(UTF_8));
    exchange.close();
  }

  @AfterEach
  void stop() throws IOException {
    properties.keySet().forEach(System::clearProperty);
    properties.forEach((name, old) ->
        Optional.ofNullable(old).ifPresent(value -> System.setProperty(name, value)));
    store.close();
    server.stop(0);
  }

  @Test
  void requests_go_through_the_proxy_of_the_system_properties() throws IOException {
    List<String> seen = new CopyOnWriteArrayList<>();
    start(
        HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0),
        exchange -> {
          seen.add(exchange.getRequestURI().getAuthority());
          seen.add(exchange.getRequestHeaders().getFirst("Proxy-Authorization"));
          respond(exchange, 200, "<ListBucketResult/>");
        });
    String address = "127.0.0.1:" + server.getAddress().getPort();
    properties.put("http.proxyHost", "127.0.0.1");
    properties.put("http.proxyPort", "" + server.getAddress().getPort());
    properties.put("http.proxyUser", "user");
    properties.put("http.proxyPassword", "secret");
    properties.put("http.nonProxyHosts", "localhost");
    open("http://" + address, 30_000);

    store.check();

    // Only a request to a proxy names the server in its first line.
    assertThat(seen).containsExactly(address, "Basic dXNlcjpzZWNyZXQ=");
  }

  @Test
  void a_wrong_region_is_reported_with_the_right_one() throws IOException {
    serve(
        30_000,
        exchange -> {
          exchange.getResponseHeaders().add("x-amz-bucket-region", "eu-west-1");
          respond(
              exchange,
              301,
              "<Error><Code>PermanentRedirect</Code><Message>Use another endpoint.</Message></Error>");
        });

    assertThatThrownBy(store::check)
        .hasMessageEndingWith(
            "PermanentRedirect: Use another endpoint. (HTTP 301, the bucket's region is eu-west-1)");
  }

  @Test
  void credentials_that_the_server_repeats_are_hidden() throws IOException {
    String error = "<Error><Code>Denied</Code><Message>the-key-id\nthe-secret</Message></Error>";
    serve(30_000, exchange -> respond(exchange, 403, error));

    assertThatThrownBy(store::check).hasMessageContaining("Denied: [hidden] [hidden]").hasNoCause();
  }

  @Test
  void a_response_for_another_range_is_rejected() throws IOException {
    serve(30_000, exchange -> respond(exchange, 200, "0123456789"));

    assertThatThrownBy(() -> read(store, "a", 5, 2)).hasMessageContaining("ignored the byte range");
  }

  @Test
  void a_response_that_breaks_off_is_an_error_and_not_a_short_object() throws IOException {
    serve(
        30_000,
        exchange -> {
          exchange.sendResponseHeaders(200, 10);
          exchange.getResponseBody().write(new byte[4]);
          exchange.getResponseBody().flush();
          throw new IOException("The server closes the connection.");
        });

    assertThatThrownBy(() -> read(store, "a", 0, 10)).hasMessageStartingWith("Cannot read a from");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_server_without_conditional_writes_needs_a_setting(boolean isConditional)
      throws IOException {
    serve(
        30_000,
        exchange -> {
          exchange.getRequestBody().readAllBytes();
          if (exchange.getRequestHeaders().containsKey("If-None-Match")) {
            respond(exchange, 501, "<Error><Code>NotImplemented</Code></Error>");
          } else {
            respond(exchange, 200, "<ListBucketResult/>");
          }
        },
        "s3.conditional.writes",
        "" + isConditional);
    if (isConditional) {
      assertThatThrownBy(() -> store.putIfAbsent("a", Content.of(new byte[1])))
          .hasMessageContaining("set s3.conditional.writes=false");
    } else {
      assertThat(store.putIfAbsent("a", Content.of(new byte[1]))).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "412, 0, GET PUT PUT PUT PUT",
    "200, 1, GET PUT PUT GET GET PUT",
    "403, 0, GET PUT PUT GET GET PUT PUT"
  })
  void an_object_is_kept_whatever_the_server_does_with_a_second_conditional_upload(
      int status, int warnings, String expected) throws IOException {
    Map<String, String> objects = new ConcurrentHashMap<>();
    List<String> seen = new CopyOnWriteArrayList<>();
    serve(
        30_000,
        exchange -> {
          seen.add(exchange.getRequestMethod());
          String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
          String key = exchange.getRequestURI().getPath().replaceFirst(".*/", "");
          if (exchange.getRequestMethod().equals("GET")) {
            respond(exchange, 200, listing(objects.keySet()));
          } else if (status != 200 && objects.containsKey(key)) {
            respond(exchange, status, "<Error><Code>No</Code></Error>");
          } else {
            objects.put(key, body);
            respond(exchange, 200, "<Result/>");
          }
        });
    try (CapturedLog log = CapturedLog.start()) {
      assertThat(store.putIfAbsent("a", Content.of("first".getBytes(UTF_8)))).isTrue();
      assertThat(store.putIfAbsent("a", Content.of("second".getBytes(UTF_8)))).isFalse();
      assertThat(store.putIfAbsent("b", Content.of("third".getBytes(UTF_8)))).isTrue();

      assertThat(log.linesWith("ignores If-None-Match")).hasSize(warnings);
    }
    assertThat(objects).isEqualTo(Map.of("a", "first", "b", "third"));
    assertThat(String.join(" ", seen)).isEqualTo(expected);
  }

  private static String listing(Set<String> keys) {
    String entry =
        "<Contents><Key>%s</Key><Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>";
    return keys.stream()
        .map(entry::formatted)
        .collect(Collectors.joining("", "<ListBucketResult>", "</ListBucketResult>"));
  }

  @ParameterizedTest
  @CsvSource({"403, kms:GenerateDataKey for the key in s3.kms.key.id", "413, accept 2097152 bytes"})
  void an_upload_that_is_rejected_without_a_reason_names_what_to_check(int status, String advice)
      throws IOException {
    serve(
        30_000,
        exchange -> {
          exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
          if (exchange.getRequestMethod().equals("GET")) {
            respond(exchange, 200, "<ListBucketResult/>");
          } else {
            respond(exchange, status, "");
          }
        },
        "s3.kms.key.id",
        "alias/tidelog");

    assertThatThrownBy(() -> store.put("a", Content.of(new byte[2 << 20])))
        .hasMessageContainingAll("HTTP " + status, advice);
  }

  @ParameterizedTest
  @CsvSource({
    "checks, md5+crc crc crc",
    "ignores, md5+crc md5 md5",
    "rejects, md5+crc md5 md5 md5",
    "forgets, md5+crc crc md5 md5"
  })
  void md5_is_left_out_only_while_the_server_confirms_the_crc(String habit, String expected)
      throws IOException {
    List<String> seen = new CopyOnWriteArrayList<>();
    serve(
        30_000,
        exchange -> {
          exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
          String crc = exchange.getRequestHeaders().getFirst("x-amz-checksum-crc32c");
          boolean hasMd5 = exchange.getRequestHeaders().containsKey("Content-MD5");
          seen.add(((hasMd5 ? "md5 " : "") + (crc == null ? "" : "crc")).strip().replace(' ', '+'));
          if (habit.equals("checks") || (habit.equals("forgets") && seen.size() == 1)) {
            exchange.getResponseHeaders().add("x-amz-checksum-crc32c", crc);
          }
          respond(exchange, habit.equals("rejects") && crc != null ? 400 : 200, "<Result/>");
        });
    for (int i = 0; i < 3; i++) {
      store.put("a", Content.of(new byte[1 << 20]));
    }
    assertThat(String.join(" ", seen)).isEqualTo(expected);
  }

  @Test
  void rejected_credentials_do_not_end_the_use_of_the_crc() throws IOException {
    AtomicBoolean isRejecting = new AtomicBoolean(true);
    AtomicBoolean hadCrc = new AtomicBoolean();
    serve(
        30_000,
        exchange -> {
          exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
          hadCrc.set(exchange.getRequestHeaders().containsKey("x-amz-checksum-crc32c"));
          respond(exchange, isRejecting.get() ? 403 : 200, "<Result/>");
        });
    Content large = Content.of(new byte[1 << 20]);
    assertThatThrownBy(() -> store.put("a", large)).hasMessageContaining("HTTP 403");
    isRejecting.set(false);

    store.put("a", large);

    assertThat(hadCrc).isTrue();
  }

  @Test
  void an_upload_that_stalls_is_repeated_and_names_the_kms_key() throws IOException {
    List<String> keys = new CopyOnWriteArrayList<>();
    serve(
        1_000,
        exchange -> {
          keys.add(
              exchange.getRequestHeaders().getFirst("x-amz-server-side-encryption-aws-kms-key-id"));
          if (keys.size() > 1) {
            exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
            respond(exchange, 200, "done");
          }
        },
        "s3.kms.key.id",
        "alias/tidelog");
    // Far more than the sockets' buffers take, so that the write itself blocks.
    store.put("a", Content.of(new byte[32 << 20]));
    assertThat(keys).hasSizeGreaterThan(1).containsOnly("alias/tidelog");
  }

  @Test
  @Tag("long")
  void a_server_that_hangs_fails_a_read_and_an_upload() throws IOException {
    serve(200, exchange -> {});

    assertThatThrownBy(() -> read(store, "a", 0, 10)).hasMessageContaining("timed out");
    assertThatThrownBy(() -> store.put("a", Content.of(new byte[64 << 10])))
        .hasMessageStartingWith("Cannot upload a to");
  }
}
