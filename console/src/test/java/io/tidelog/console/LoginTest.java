package io.tidelog.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.console.testing.ApiClient;
import io.tidelog.console.testing.Response;
import io.tidelog.console.testing.TestConsole;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Logins to the console, with the mechanisms and users of a real broker. */
class LoginTest {
  private static TestConsole console;

  @BeforeAll
  static void start(@TempDir Path data) throws IOException {
    console =
        TestConsole.secured(
            data,
            Map.of(
                "sasl.enabled.mechanisms",
                "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
                "listener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class",
                "org.apache.kafka.common.security.oauthbearer.internals.unsecured"
                    + ".OAuthBearerUnsecuredValidatorCallbackHandler",
                "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config",
                "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;",
                "connection.failed.authentication.delay.ms",
                "0"));
  }

  @AfterAll
  static void stop() throws IOException {
    console.close();
  }

  private static Response logIn(Map<String, String> fields) {
    return console.anonymous().send("POST", "/api/session", fields);
  }

  private static ApiClient withCookieOf(Response login) {
    return console.anonymous().with("Cookie", "a=b; " + login.header("Set-Cookie").split(";")[0]);
  }

  private static String userOf(ApiClient client) {
    Response response = client.get("/api/session");
    assertThat(response.status()).as(response.text()).isEqualTo(200);
    return response.json().path("user").asText(null);
  }

  private static void alter(UserScramCredentialAlteration change) throws Exception {
    console.admin().alterUserScramCredentials(List.of(change)).all().get();
  }

  private static void setPassword(String user, ScramMechanism mechanism, String password)
      throws Exception {
    alter(
        new UserScramCredentialUpsertion(user, new ScramCredentialInfo(mechanism, 4096), password));
  }

  @Test
  void before_a_login_the_session_route_says_only_how_to_log_in() {
    assertThat(console.anonymous().get("/api/session").text())
        .isEqualTo("{\"needsLogin\":true,\"methods\":[\"password\",\"token\"]}");
    assertThat(console.anonymous().get("/api").header("WWW-Authenticate")).startsWith("Basic ");
    assertThat(
            console
                .anonymous()
                .with("Sec-Fetch-Site", "same-origin")
                .get("/api")
                .header("WWW-Authenticate"))
        .startsWith("Bearer ");
  }

  @Test
  void a_cookie_works_until_the_logout() {
    Response login = logIn(Map.of("user", "alice", "password", "alice-secret"));
    assertThat(login.header("Set-Cookie")).contains("HttpOnly", "SameSite=Strict");
    ApiClient alice = withCookieOf(login);
    assertThat(userOf(alice)).isEqualTo("alice");

    alice.send("DELETE", "/api/session", null);

    assertThat(alice.get("/api").status()).isEqualTo(401);
  }

  @Test
  void wrong_and_malformed_credentials_are_rejected() {
    assertThat(userOf(console.as("alice", "alice-secret"))).isEqualTo("alice");
    Response unknown = console.as("nobody", "alice-secret").get("/api");
    for (String password : List.of("bob-secret", "", "alice-secret ", "alice\0alice-secret")) {
      Response wrong = console.as("alice", password).get("/api");
      assertThat(wrong.status()).isEqualTo(401);
      assertThat(wrong.text()).isEqualTo(unknown.text());
      assertThat(logIn(Map.of("user", "alice", "password", password)).header("Set-Cookie"))
          .isNull();
    }
    assertThat(console.as("", "alice-secret").get("/api").status()).isEqualTo(401);
    for (String header : List.of("Basic", "Basic !", "Basic YQ==", "Negotiate YQ==")) {
      assertThat(console.anonymous().with("Authorization", header).get("/api").status())
          .isEqualTo(400);
    }
    assertThat(logIn(Map.of("user", "alice")).status()).isEqualTo(400);
    assertThat(console.as("alice", "x".repeat(5000)).get("/api").status()).isEqualTo(400);
  }

  @Test
  void a_new_password_and_a_deleted_user_end_sessions_at_once() throws Exception {
    String user = "zoe,=";
    setPassword(user, ScramMechanism.SCRAM_SHA_256, "first: ü");
    ApiClient browser = withCookieOf(logIn(Map.of("user", user, "password", "first: ü")));
    setPassword("other", ScramMechanism.SCRAM_SHA_512, "other-secret");
    assertThat(userOf(console.as("other", "other-secret"))).isEqualTo("other");
    assertThat(userOf(browser)).isEqualTo(user);

    setPassword(user, ScramMechanism.SCRAM_SHA_256, "second");
    assertThat(browser.get("/api").status()).isEqualTo(401);
    ApiClient script = console.as(user, "second");
    assertThat(userOf(script)).isEqualTo(user);

    alter(new UserScramCredentialDeletion(user, ScramMechanism.SCRAM_SHA_256));
    assertThat(script.get("/api").status()).isEqualTo(401);
  }

  @Test
  void a_token_works_as_a_bearer_and_for_a_session_unless_it_has_expired() {
    String token = token("service", 3600);
    assertThat(userOf(bearer(token))).isEqualTo("service");
    assertThat(userOf(withCookieOf(logIn(Map.of("token", token))))).isEqualTo("service");

    assertThat(bearer(token("service", -3600)).get("/api").status()).isEqualTo(401);
    assertThat(bearer("alice:alice-secret").get("/api").status()).isEqualTo(401);
  }

  private static ApiClient bearer(String token) {
    return console.anonymous().with("Authorization", "Bearer " + token);
  }

  private static String token(String subject, long leftSeconds) {
    long expiry = Instant.now().getEpochSecond() + leftSeconds;
    return base64("{\"alg\":\"none\"}")
        + "."
        + base64("{\"sub\":\"" + subject + "\",\"exp\":" + expiry + "}")
        + ".";
  }

  private static String base64(String json) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(json.getBytes(StandardCharsets.UTF_8));
  }
}
