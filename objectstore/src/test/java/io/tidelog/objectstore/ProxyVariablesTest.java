package io.tidelog.objectstore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.tidelog.testkit.security.TestAuthority;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProxyVariablesTest {
  private static String route(String store, Map<String, String> environment) throws IOException {
    return new ProxyVariables(environment)
        .routeTo(URI.create(store))
        .map(route -> route.proxy().type() + " " + route.proxy().address())
        .orElse("direct")
        .replace("/<unresolved>", "");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          https | HTTPS_PROXY=http://a:1/                   | HTTP a:1
          https | HTTP_PROXY=http://a:1                     | direct
          http  | HTTPS_PROXY=http://a:1                    | direct
          http  | HTTP_PROXY=my_proxy:1                     | HTTP my_proxy:1
          https | HTTPS_PROXY=a:1 https_proxy=b             | HTTP b:1080
          https | HTTPS_PROXY=u:p@[::1]:1 https_proxy=      | HTTP [::1]:1
          https | ALL_PROXY=socks5h://a:1                   | SOCKS a:1
          https | all_proxy=a:1 HTTPS_PROXY=b:2             | HTTP b:2
          https | HTTPS_PROXY=a:1 no_proxy=x NO_PROXY=*     | HTTP a:1
          https | HTTPS_PROXY=ftp://a NO_PROXY=store.test   | direct
          """)
  void the_scheme_of_the_store_chooses_the_variable(String scheme, String given, String expected)
      throws IOException {
    Map<String, String> environment = new HashMap<>();
    for (String variable : given.split(" ", -1)) {
      environment.put(variable.split("=", 2)[0], variable.split("=", 2)[1]);
    }
    assertThat(route(scheme + "://store.test", environment)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          minio.store.test | localhost, .store.test | true
          minio.store.test | STORE.test.            | true
          store.test       | .store.test            | true
          minio.store.test | *.store.test           | true
          minio.store.test | *                      | true
          otherstore.test  | store.test             | false
          store-test       | store.test             | false
          store.test       | ,minio.store.test,     | false
          127.1.2.3        | a.test,127.1.0.0/16    | true
          127.2.2.3        | 127.1.0.0/16,::/0      | false
          127.1.2.3        | 127.1.2.3              | true
          127.1.2.3        | 2.3,127.1.2.2          | false
          [::1]            | 0:0::1                 | true
          [::1]            | ::/127                 | true
          """)
  void no_proxy_takes_domains_and_networks(String host, String exceptions, boolean isDirect)
      throws IOException {
    assertThat(route("http://" + host + ":9", Map.of("http_proxy", "a:1", "NO_PROXY", exceptions)))
        .isEqualTo(isDirect ? "direct" : "HTTP a:1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"https://u:secret@a:1", "http://u:secret@a:70000", "u:secret@a:x"})
  void an_unusable_proxy_is_an_error_without_its_password(String proxy) {
    assertThatThrownBy(() -> route("https://store.test", Map.of("HTTPS_PROXY", proxy)))
        .hasMessageContainingAll("HTTPS_PROXY is not", "add store.test to NO_PROXY")
        .hasMessageNotContaining("secret");
  }

  /** Needs its own JVM, for the environment and because the JDK reads its properties once. */
  static final class Client {
    public static void main(String[] args) throws IOException {
      System.out.print(
          new HttpConnections(30_000).createConnection(URI.create(args[0])).getResponseCode());
    }
  }

  @Test
  void the_login_for_a_tunnel_reaches_the_proxy_and_not_the_store(@TempDir Path directory)
      throws Exception {
    TestAuthority authority = new TestAuthority("CN=Test CA");
    HttpsServer store = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    store.setHttpsConfigurator(
        new HttpsConfigurator(authority.clientContext(authority.issue("CN=localhost"))));
    store.createContext(
        "/",
        exchange -> {
          boolean hasLogin = exchange.getRequestHeaders().containsKey("Proxy-Authorization");
          exchange.sendResponseHeaders(hasLogin ? 400 : 204, -1);
          exchange.close();
        });
    store.start();
    List<String> seen = new CopyOnWriteArrayList<>();
    try (ServerSocket proxy = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"))) {
      Thread.ofPlatform().daemon().start(() -> tunnel(proxy, store.getAddress(), seen));
      ProcessBuilder client =
          new ProcessBuilder(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              "-XX:TieredStopAtLevel=1",
              "-Djavax.net.ssl.trustStore="
                  + authority.writeTrustStore(directory.resolve("trust.jks"), "JKS"),
              "-cp",
              System.getProperty("java.class.path"),
              Client.class.getName(),
              "https://127.0.0.1:" + store.getAddress().getPort());
      client.environment().keySet().removeIf(n -> n.toLowerCase(Locale.ROOT).endsWith("_proxy"));
      client.environment().put("HTTPS_PROXY", "http://u:p%40+%@127.0.0.1:" + proxy.getLocalPort());

      byte[] output = client.redirectErrorStream(true).start().getInputStream().readAllBytes();

      assertThat(new String(output, UTF_8)).endsWith("204");
      String login = Base64.getEncoder().encodeToString("u:p@+%".getBytes(UTF_8));
      assertThat(seen).anyMatch(line -> line.endsWith(": Basic " + login));
    } finally {
      store.stop(0);
    }
  }

  /** Asks for a login, and then connects one client to the store. */
  private static void tunnel(ServerSocket proxy, InetSocketAddress store, List<String> seen) {
    while (!proxy.isClosed()) {
      try (Socket client = proxy.accept()) {
        var head = new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8));
        head.lines().takeWhile(line -> !line.isEmpty()).forEach(seen::add);
        if (seen.stream().noneMatch(line -> line.matches("(?i)Proxy-Authorization:.*"))) {
          respond(
              client, "407 Login\r\nProxy-Authenticate: Basic realm=\"p\"\r\nConnection: close");
          continue;
        }
        try (Socket server = new Socket(store.getAddress(), store.getPort())) {
          respond(client, "200 OK");
          Thread.ofPlatform().daemon().start(() -> copy(server, client));
          copy(client, server);
        }
      } catch (IOException closed) {
        return;
      }
    }
  }

  private static void respond(Socket client, String head) throws IOException {
    client.getOutputStream().write(("HTTP/1.1 " + head + "\r\n\r\n").getBytes(UTF_8));
  }

  private static void copy(Socket from, Socket to) {
    try {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException _) {
      // The other direction has ended.
    }
  }
}
