package io.tidelog.schemas.source;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocketFactory;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;

/**
 * A registry with Confluent's REST API. The settings have the names that Confluent's clients use.
 *
 * <p>Only the configured addresses are contacted. No redirect is followed and no proxy is used, and
 * a subject, which may come from another schema, is always one segment of the path.
 */
public final class Registry implements SchemaSource {
  public static final String URL = "schema.registry.url";
  public static final String USER_INFO = "basic.auth.user.info";
  public static final String TOKEN = "bearer.auth.token";

  private static final String PREFIX = "schema.registry.";
  private static final int CONNECT_TIMEOUT_MS = 3000;
  private static final int READ_TIMEOUT_MS = 5000;
  private static final int REQUEST_TIMEOUT_MS = 30_000;

  /**
   * @param url has no password, and no slash at its end
   * @param authorization null without a login
   */
  private record Address(String url, String authorization) {}

  private final List<Address> addresses = new ArrayList<>();

  /** Null for the JDK's trusted certificates. */
  private final SSLSocketFactory tls;

  private final boolean checksHostName;

  /** The address that responded last. */
  private volatile int preferred;

  private Registry(Map<String, String> given) {
    Map<String, String> settings = new HashMap<>(given);
    settings.replaceAll((name, value) -> value.trim());
    String userInfo = settings.getOrDefault(USER_INFO, settings.get(PREFIX + USER_INFO));
    String token = settings.getOrDefault(TOKEN, settings.get(PREFIX + TOKEN));
    for (String url : urlsIn(settings.get(URL))) {
      addresses.add(address(url, userInfo, token));
    }
    Map<String, String> ssl = new HashMap<>();
    settings.forEach((name, value) -> {
      if (name.startsWith(PREFIX + "ssl.")) {
        ssl.put(name.substring(PREFIX.length()), value);
      }
    });
    this.tls = ssl.isEmpty() ? null : tls(ssl);
    this.checksHostName =
        !ssl.getOrDefault("ssl.endpoint.identification.algorithm", "https").isBlank();
  }

  /**
   * Empty without {@link #URL}. It reads the key stores, and contacts nothing.
   *
   * @throws IllegalArgumentException with a sentence, if a setting is invalid
   */
  public static Optional<Registry> of(Map<String, String> settings) {
    return settings.getOrDefault(URL, "").isBlank()
        ? Optional.empty()
        : Optional.of(new Registry(settings));
  }

  /** The names of all settings. */
  public static Set<String> settingNames() {
    Set<String> names =
        new HashSet<>(List.of(URL, USER_INFO, TOKEN, PREFIX + USER_INFO, PREFIX + TOKEN));
    new ConfigDef().withClientSslSupport().names().forEach(name -> names.add(PREFIX + name));
    return names;
  }

  /**
   * Confluent's clients need such a line to choose the login. Tidelog takes the one that is there.
   */
  public static boolean isLoginSource(String name, String value) {
    return name.matches("(schema\\.registry\\.)?(basic|bearer)\\.auth\\.credentials\\.source")
        && value.strip().matches("USER_INFO|URL|STATIC_TOKEN");
  }

  /** The URLs of a list, without the slashes at their ends. */
  public static List<String> urlsIn(String list) {
    return Stream.of(list.split(",", -1))
        .map(url -> url.strip().replaceFirst("(?<=[^:/])/+$", ""))
        .toList();
  }

  private static Address address(String text, String userInfo, String token) {
    // The text is not repeated, because it may hold a password.
    String invalid =
        "The registry's URL is invalid: expected one such as http://localhost:8081."
            + (text.contains("@")
                ? " Put a password with special characters into " + USER_INFO + "."
                : "");
    URI url;
    try {
      url = new URI(text.contains("://") ? text : "http://" + text);
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException(invalid);
    }
    // Not getHost(), which is null for a name with an underscore, as containers have.
    String authority = url.getAuthority() == null ? "" : url.getAuthority();
    int at = authority.lastIndexOf('@');
    String host = authority.substring(at + 1);
    if (!List.of("http", "https").contains(url.getScheme())
        || !host.matches("([\\w.-]+|\\[[\\w:.]+])(:\\d{1,5})?")
        || url.getPort() > 65_535
        // A slash in a password would make a host of the user's name.
        || url.getRawPath().contains("@")
        || url.getRawQuery() != null
        || url.getRawFragment() != null) {
      throw new IllegalArgumentException(invalid);
    }
    String login = userInfo != null && !userInfo.isEmpty() ? userInfo : null;
    login = login == null && at >= 0 ? authority.substring(0, at) : login;
    if (login != null && !login.contains(":")) {
      throw new IllegalArgumentException(
          "The registry's login is invalid: expected USER:PASSWORD.");
    }
    String authorization = null;
    if (token != null && !token.isBlank()) {
      if (!token.strip().matches("[!-~]+")) {
        throw new IllegalArgumentException(
            "The registry's token has a space or a special character.");
      }
      authorization = "Bearer " + token.strip();
    } else if (login != null) {
      authorization =
          "Basic " + Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8));
    }
    return new Address(
        url.getScheme() + "://" + host + url.getRawPath().replaceAll("/+$", ""), authorization);
  }

  private static SSLSocketFactory tls(Map<String, String> ssl) {
    for (String store : List.of("ssl.truststore.", "ssl.keystore.")) {
      if (ssl.getOrDefault(store + "location", "").matches(".*\\.(pem|crt)")) {
        ssl.putIfAbsent(store + "type", "PEM");
      }
    }
    try (DefaultSslEngineFactory factory = new DefaultSslEngineFactory()) {
      factory.configure(new ConfigDef().withClientSslSupport().parse(ssl));
      return factory.sslContext().getSocketFactory();
    } catch (KafkaException e) {
      throw new IllegalArgumentException(
          "The settings %sssl.* are invalid: %s".formatted(PREFIX, e.getMessage()), e);
    }
  }

  @Override
  public String name() {
    return "the registry at " + addresses.get(preferred).url;
  }

  @Override
  public Optional<Registered> byId(int id) throws IOException {
    return get("/schemas/ids/" + id, id);
  }

  @Override
  public Optional<Registered> byGuid(UUID guid) throws IOException {
    return get("/schemas/guids/" + guid, 0);
  }

  @Override
  public Optional<Registered> bySubject(String subject, int version) throws IOException {
    if (subject.replace(".", "").isEmpty()) {
      return Optional.empty();
    }

    // A schema may refer to a version that has since been deleted softly.
    String which = version == LATEST ? "latest" : version + "?deleted=true";
    return get("/subjects/" + segment(subject) + "/versions/" + which, 0);
  }

  /** A subject as a segment of a path. */
  public static String segment(String subject) {
    return URLEncoder.encode(subject, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /**
   * The response to a request that the registry has understood.
   *
   * @param body missing if it is no JSON
   */
  public record Response(int status, JsonNode body) {}

  /**
   * Sends a request to one address after the other, until one responds with a result or with a
   * status of 404, 409 or 422.
   *
   * @param body may be null
   */
  public Response send(String method, String path, JsonNode body) throws IOException {
    return send(method, path, body, REQUEST_TIMEOUT_MS);
  }

  /** The same, with this time to wait for the response of each address. */
  public Response send(String method, String path, JsonNode body, int timeoutMs)
      throws IOException {
    return first(address -> send(address, method, path, body, timeoutMs));
  }

  private Optional<Registered> get(String path, int id) throws IOException {
    return first(address -> {
      Response response = send(address, "GET", path, null, READ_TIMEOUT_MS);
      if (response.status == 422 && response.body.hasNonNull("message")) {
        throw new WithheldSchemaException(
            "the registry responded: %.300s"
                .formatted(response.body.get("message").asText().replaceAll("\\p{Cc}", " ")));
      }
      return response.status == HttpURLConnection.HTTP_NOT_FOUND
          ? Optional.<Registered>empty()
          : Optional.of(
              Registered.of(response.body, id)
                  .orElseThrow(
                      () -> new IOException("responded with something other than a schema")));
    });
  }

  private interface Request<T> {
    T to(Address address) throws IOException;
  }

  private <T> T first(Request<T> request) throws IOException {
    IOException failure = null;
    int first = preferred;
    for (int i = 0; i < addresses.size(); i++) {
      int index = (first + i) % addresses.size();
      try {
        T result = request.to(addresses.get(index));
        preferred = index;
        return result;
      } catch (WithheldSchemaException e) {
        throw e;
      } catch (IOException | IllegalArgumentException e) {
        failure =
            new IOException("the registry at " + addresses.get(index).url + " " + reasonOf(e), e);
      }
    }
    throw failure;
  }

  private static String reasonOf(Exception e) {
    if (e.getClass() == IOException.class) {
      return e.getMessage();
    } else if (e instanceof SocketTimeoutException) {
      return "did not respond in time (" + e.getMessage() + ")";
    }
    return "cannot be reached (%s: %s)".formatted(e.getClass().getSimpleName(), e.getMessage())
        + (e instanceof SSLHandshakeException
            ? "; check " + PREFIX + "ssl.truststore.location"
            : "");
  }

  private Response send(Address address, String method, String path, JsonNode body, int timeoutMs)
      throws IOException {
    HttpURLConnection http =
        (HttpURLConnection) URI.create(address.url + path).toURL().openConnection(Proxy.NO_PROXY);
    http.setInstanceFollowRedirects(false);
    http.setConnectTimeout(CONNECT_TIMEOUT_MS);
    http.setReadTimeout(timeoutMs);
    http.setRequestMethod(method);
    http.setRequestProperty("Accept", "application/vnd.schemaregistry.v1+json, application/json");
    if (address.authorization != null) {
      http.setRequestProperty("Authorization", address.authorization);
    }
    if (http instanceof HttpsURLConnection https && tls != null) {
      https.setSSLSocketFactory(tls);
      if (!checksHostName) {
        https.setHostnameVerifier((host, session) -> !checksHostName);
      }
    }
    try {
      if (body != null) {
        http.setDoOutput(true);
        http.setRequestProperty("Content-Type", "application/vnd.schemaregistry.v1+json");
        http.getOutputStream().write(body.toString().getBytes(StandardCharsets.UTF_8));
      }
      int status = http.getResponseCode();
      InputStream in =
          status == HttpURLConnection.HTTP_OK ? http.getInputStream() : http.getErrorStream();
      JsonNode result = Registered.tree(in == null ? null : body(in));
      if (!List.of(200, 404, 409, 422).contains(status)) {
        throw new IOException(
            "responded with status "
                + status
                + (result.has("message") && status != 401
                    ? ": " + result.get("message").asText()
                    : advice(status)));
      }
      return new Response(status, result);
    } finally {
      http.disconnect();
    }
  }

  private static String advice(int status) {
    if (status == 401 || status == 403) {
      return "; check " + USER_INFO + " or " + TOKEN;
    }
    return status / 100 == 3 ? "; redirects are not followed, so give the final URL" : "";
  }

  private static byte[] body(InputStream in) throws IOException {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(READ_TIMEOUT_MS);
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    byte[] piece = new byte[8192];
    for (int count = in.read(piece); count >= 0; count = in.read(piece)) {
      body.write(piece, 0, count);
      if (body.size() > Registered.MAX_BYTES) {
        throw new IOException("responded with more than " + Registered.MAX_BYTES + " bytes");
      }
      if (System.nanoTime() - deadline > 0) {
        throw new IOException("responds too slowly");
      }
    }
    return body.toByteArray();
  }
}
