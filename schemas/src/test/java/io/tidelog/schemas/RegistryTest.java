package io.tidelog.schemas;

import static io.tidelog.schemas.Known.decode;
import static io.tidelog.schemas.Known.json;
import static io.tidelog.schemas.Known.text;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.tidelog.schemas.source.Registry;
import io.tidelog.testkit.security.TestAuthority;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLParameters;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Logins, TLS and bad responses. SchemaRegistryIT has a real registry. */
class RegistryTest {
  private static final InetSocketAddress ANY_PORT = new InetSocketAddress("127.0.0.1", 0);
  private static final String INT = "{'schema':'\\'int\\''}";

  private final List<HttpServer> servers = new ArrayList<>();

  /** The path and the Authorization header of each. */
  private record Site(String url, List<String> requests) {}

  private Site serve(int status, String body, String location) throws IOException {
    return serve(HttpServer.create(ANY_PORT, 0), status, body, location);
  }

  private Site serve(HttpServer server, int status, String body, String location) {
    List<String> requests = new CopyOnWriteArrayList<>();
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            requests.add(
                exchange.getRequestURI()
                    + " "
                    + exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.getResponseHeaders().add("Location", location);
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(json(body).getBytes(UTF_8));
          }
        });
    server.start();
    servers.add(server);
    String scheme = server instanceof HttpsServer ? "https" : "http";
    return new Site(scheme + "://127.0.0.1:" + server.getAddress().getPort(), requests);
  }

  @AfterEach
  void stop() {
    servers.forEach(server -> server.stop(0));
  }

  private static Decoded decodeWith(String url, String... more) {
    Map<String, String> settings = new HashMap<>(Map.of(Registry.URL, url));
    for (int i = 0; i < more.length; i += 2) {
      settings.put(more[i], more[i + 1]);
    }
    return decode(
        new Schemas(List.of(Registry.of(settings).orElseThrow()), InstantSource.system()), "32");
  }

  @Test
  void a_login_comes_from_the_url_or_a_setting() throws IOException {
    Site site = serve(200, INT, "");
    assertThat(text(decodeWith(site.url.replace("//", "//a:p%40@") + "/api/"))).isEqualTo("25");
    decodeWith(site.url, Registry.USER_INFO, "a:b");
    decodeWith(site.url, Registry.TOKEN, "t");
    assertThat(site.requests)
        .containsExactly(
            "/api/schemas/ids/1 Basic YTpwQA==",
            "/schemas/ids/1 Basic YTpi",
            "/schemas/ids/1 Bearer t");
  }

  @Test
  void a_failure_names_the_registry_without_the_password() throws IOException {
    Site site = serve(401, "", "");
    assertThat(decodeWith(site.url.replace("//", "//a:secret@")).error())
        .contains(site.url + " responded with status 401; check basic.auth.user.info")
        .doesNotContain("secret");
    assertThat(decodeWith(serve(200, "<html>", "").url).error()).contains("other than a schema");
    assertThat(decodeWith(serve(200, " ".repeat(9 << 20), "").url).error()).contains("more than");
  }

  @Test
  void the_next_url_is_tried() throws IOException {
    assertThat(text(decodeWith(serve(503, "", "").url + ", " + serve(200, INT, "").url)))
        .isEqualTo("25");
  }

  @Test
  void no_redirect_reference_or_ref_leads_to_another_address() throws IOException {
    Site other = serve(200, INT, "");
    assertThat(decodeWith(serve(307, "", other.url).url).error()).contains("are not followed");

    String ref = "{'schemaType':'JSON','schema':'{\\'$ref\\':\\'%s\\'}'}".formatted(other.url);
    assertThat(text(decodeWith(serve(200, ref, "").url))).isEqualTo("2");

    String reference = "{'name':'%1$s','subject':'../%1$s?','version':1}".formatted(other.url);
    Site site = serve(200, "{'schema':'\\'int\\'','references':[" + reference + "]}", "");
    decodeWith(site.url);
    assertThat(site.requests.get(1))
        .matches("/subjects/..%2Fhttp%3A%2F%2F127.0.0.1%3A\\d+%3F/versions/1\\?deleted=true null");
    assertThat(other.requests).isEmpty();
  }

  @Test
  void tls_checks_the_registry_and_can_present_a_certificate(@TempDir Path directory)
      throws Exception {
    TestAuthority authority = new TestAuthority("CN=registry");
    HttpsServer server = HttpsServer.create(ANY_PORT, 0);
    server.setHttpsConfigurator(
        new HttpsConfigurator(authority.clientContext(authority.issue("CN=localhost"))) {
          @Override
          public void configure(HttpsParameters parameters) {
            SSLParameters ssl = getSSLContext().getDefaultSSLParameters();
            ssl.setNeedClientAuth(true);
            parameters.setSSLParameters(ssl);
          }
        });
    Site site = serve(server, 200, INT, "");
    Path ca = Files.writeString(directory.resolve("ca.pem"), authority.certificatePem());
    Path key = authority.issue("CN=alice").writeKeyStore(directory.resolve("alice.p12"), "PKCS12");
    String ssl = "schema.registry.ssl.";

    assertThat(decodeWith(site.url).error()).contains("SSLHandshakeException");
    assertThat(decodeWith(site.url, ssl + "truststore.location", ca.toString()).error())
        .isNotNull();
    assertThat(site.requests).isEmpty();
    assertThat(
            text(
                decodeWith(
                    site.url,
                    ssl + "truststore.location",
                    ca.toString(),
                    ssl + "keystore.location",
                    key.toString(),
                    ssl + "keystore.password",
                    TestAuthority.PASSWORD)))
        .isEqualTo("25");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "file:///schemas",
        "http://a:secret@",
        "http://localhost:x",
        "http://localhost,",
        "http://localhost:1/secret@localhost"
      })
  void an_invalid_url_is_rejected_at_once(String url) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Registry.of(Map.of(Registry.URL, url)))
        .withMessageContaining("URL is invalid")
        .withMessageNotContaining("secret");
  }
}
