package io.tidelog.testkit.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.RsaJsonWebKey;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.lang.JoseException;

/**
 * An OAuth server. It publishes its signing key as a JWKS, and grants a token to every client id
 * that presents {@link #CLIENT_SECRET}. The token's subject is the client id.
 */
public final class KeyServer implements AutoCloseable {
  public static final String ISSUER = "test-issuer";
  public static final String AUDIENCE = "tidelog";
  public static final String CLIENT_SECRET = "client-secret-1";

  private static final long LIFETIME_SECONDS = 3_600;

  private final RsaJsonWebKey key;
  private final HttpServer http;

  public KeyServer() throws IOException {
    try {
      key = RsaJwkGenerator.generateJwk(2048);
    } catch (JoseException e) {
      throw new IOException(e);
    }
    key.setKeyId("key-1");
    http = HttpServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
    http.createContext("/jwks", exchange -> respond(exchange, 200, jwks()));
    http.createContext("/token", this::grant);
    http.start();
  }

  public String jwksUrl() {
    return "http://127.0.0.1:" + http.getAddress().getPort() + "/jwks";
  }

  public String tokenUrl() {
    return "http://127.0.0.1:" + http.getAddress().getPort() + "/token";
  }

  /** The public key, as {@link #jwksUrl} serves it. */
  public String jwks() {
    return new JsonWebKeySet(key).toJson();
  }

  /** The settings with which a broker accepts the tokens of this server. */
  public Map<String, String> brokerSettings() {
    return Map.of(
        "sasl.oauthbearer.jwks.endpoint.url", jwksUrl(),
        "sasl.oauthbearer.expected.issuer", ISSUER,
        "sasl.oauthbearer.expected.audience", AUDIENCE);
  }

  /** A signed token that is valid for an hour. */
  public String token(String subject) {
    return token(subject, Map.of());
  }

  /**
   * @param changes claims to replace, such as {@code aud}, or {@code exp} in epoch seconds
   */
  public String token(String subject, Map<String, Object> changes) {
    JsonWebSignature signature = new JsonWebSignature();
    signature.setPayload(claims(subject, changes));
    signature.setKey(key.getPrivateKey());
    signature.setKeyIdHeaderValue(key.getKeyId());
    signature.setAlgorithmHeaderValue(AlgorithmIdentifiers.RSA_USING_SHA256);
    try {
      return signature.getCompactSerialization();
    } catch (JoseException e) {
      throw new IllegalStateException(e);
    }
  }

  /** A token with valid claims and the algorithm "none". */
  public static String unsignedToken(String subject) {
    return encode("{\"alg\":\"none\"}") + "." + encode(claims(subject, Map.of())) + ".";
  }

  @Override
  public void close() {
    http.stop(0);
  }

  private static String claims(String subject, Map<String, Object> changes) {
    long now = Instant.now().getEpochSecond();
    JwtClaims claims = new JwtClaims();
    claims.setSubject(subject);
    claims.setIssuer(ISSUER);
    claims.setAudience(AUDIENCE);
    claims.setClaim("iat", now);
    claims.setClaim("exp", now + LIFETIME_SECONDS);
    changes.forEach(claims::setClaim);
    return claims.toJson();
  }

  private static String encode(String json) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(json.getBytes(UTF_8));
  }

  /** The client credentials grant, with HTTP basic authentication. */
  private void grant(HttpExchange exchange) throws IOException {
    String header = String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"));
    String basic = header.startsWith("Basic ") ? header.substring("Basic ".length()) : "";
    String[] client = new String(Base64.getDecoder().decode(basic), UTF_8).split(":", 2);
    if (client.length == 2 && client[1].equals(CLIENT_SECRET)) {
      respond(
          exchange,
          200,
          "{\"access_token\":\"%s\",\"token_type\":\"Bearer\",\"expires_in\":%d}"
              .formatted(token(client[0]), LIFETIME_SECONDS));
    } else {
      respond(exchange, 401, "{\"error\":\"invalid_client\"}");
    }
  }

  private static void respond(HttpExchange exchange, int status, String json) throws IOException {
    try (exchange) {
      exchange.getRequestBody().readAllBytes();
      byte[] body = json.getBytes(UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
    }
  }
}
