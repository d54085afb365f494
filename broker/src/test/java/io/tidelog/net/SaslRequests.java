package io.tidelog.net;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslAuthenticateResponse;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.apache.kafka.common.requests.SaslHandshakeResponse;

/** The requests of a SASL login, for a {@link RawClient}. */
public final class SaslRequests {
  /** Two PLAIN users, whose passwords are {@link #passwordOf}. */
  public static final String PLAIN_USERS =
      "org.apache.kafka.common.security.plain.PlainLoginModule required"
          + " user_alice=\"alice-secret\" user_bob=\"bob-secret\";";

  private SaslRequests() {}

  public static String passwordOf(String user) {
    return user + "-secret";
  }

  public static SaslHandshakeRequest handshake(String mechanism, int version) {
    return new SaslHandshakeRequest(
        new SaslHandshakeRequestData().setMechanism(mechanism), (short) version);
  }

  public static SaslAuthenticateRequest authenticate(String token) {
    return new SaslAuthenticateRequest(
        new SaslAuthenticateRequestData().setAuthBytes(token.getBytes(UTF_8)), (short) 2);
  }

  public static String plainToken(String user, String password) {
    return "\0" + user + "\0" + password;
  }

  public static String bearerToken(String jwt) {
    return "n,,\1auth=Bearer " + jwt + "\1\1";
  }

  /** Sends the handshake and the first token. */
  public static SaslAuthenticateResponse begin(RawClient client, String mechanism, String token)
      throws IOException {
    assertThat(client.call(handshake(mechanism, 1), SaslHandshakeResponse.class).error())
        .isEqualTo(Errors.NONE);
    return client.call(authenticate(token), SaslAuthenticateResponse.class);
  }

  /** Logs in with PLAIN and the user's right password. */
  public static SaslAuthenticateResponse logIn(RawClient client, String user) throws IOException {
    return begin(client, "PLAIN", plainToken(user, passwordOf(user)));
  }
}
