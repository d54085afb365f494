package io.tidelog.security.auth;

import static io.tidelog.net.SaslRequests.authenticate;
import static io.tidelog.net.SaslRequests.bearerToken;
import static io.tidelog.net.SaslRequests.handshake;
import static io.tidelog.net.SaslRequests.plainToken;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.net.Authenticator;
import io.tidelog.net.Authenticator.Failure;
import io.tidelog.net.Authenticator.Step;
import io.tidelog.net.Authenticator.Success;
import io.tidelog.net.SaslRequests;
import io.tidelog.protocol.Frames;
import io.tidelog.testkit.fuzz.FuzzTarget;
import io.tidelog.testkit.fuzz.KnownInputs;
import io.tidelog.testkit.security.KeyServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.jose4j.jwk.EcJwkGenerator;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.keys.EllipticCurves;
import org.jose4j.lang.JoseException;
import org.junit.jupiter.api.Test;

/**
 * Whatever frames a client sends, it becomes a user only by a frame with that user's password, it
 * never changes its user, and a failure is final and gives one log line without a password. Nobody
 * knows the SCRAM password or the signing key, so these mechanisms must never succeed.
 *
 * <p>An input is a list of frames, each after a length of two bytes.
 */
class LoginFuzzTest implements FuzzTarget {
  private static final SecureListener LISTENER = listener();

  @Test
  void no_known_input_logs_in_without_a_password() throws Exception {
    KnownInputs.replay(this);
  }

  @Test
  void the_seeds_reach_success_reauthentication_and_failure() {
    assertThat(run(seeds().get(0))).filteredOn(Success.class::isInstance).hasSize(2);
    assertThat(run(seeds().get(1))).last().isInstanceOf(Success.class);
    assertThat(run(seeds().get(2))).last().isInstanceOf(Failure.class);
  }

  @Override
  public List<String> guidedBy() {
    return List.of(
        "io.tidelog.security.auth.**",
        "io.tidelog.protocol.**",
        "org.apache.kafka.common.security.**");
  }

  @Override
  public List<byte[]> seeds() {
    String alice = plainToken("alice", "alice-secret");
    AbstractRequest plain = handshake("PLAIN", 1);
    AbstractRequest scram = handshake("SCRAM-SHA-256", 1);
    AbstractRequest oauth = handshake("OAUTHBEARER", 1);
    return List.of(
        input(plain, authenticate(alice), plain, authenticate(alice)),
        input(handshake("PLAIN", 0), alice),
        input(plain, authenticate(alice), plain, authenticate(plainToken("bob", "bob-secret"))),
        input(plain, authenticate(plainToken("alice", "wrong")), authenticate(alice)),
        input(plain, authenticate(alice), scram),
        input(authenticate(alice)),
        input(plain, new ApiVersionsRequest.Builder().build((short) 3)),
        input(scram, authenticate("n,,n=carol,r=nonce"), authenticate("c=biws,r=nonce,p=AAAA")),
        input(handshake("SCRAM-SHA-256", 0), "n,,n=token,r=nonce,tokenauth=true", ""),
        input(scram, authenticate(alice)),
        input(scram, authenticate("n,,n=" + "a".repeat(60_000) + ",r=nonce")),
        input(
            oauth, authenticate(bearerToken(KeyServer.unsignedToken("alice"))), authenticate("\1")),
        input(handshake("OAUTHBEARER", 0), "n,a=alice,\1auth=Bearer a.b.c\1key=value\1\1", "\1"));
  }

  @Override
  public void check(byte[] input) {
    run(input);
  }

  private static List<Step> run(byte[] input) {
    Authenticator authenticator = LISTENER.newAuthenticator(Frames.PEER, null);
    List<Step> steps = new ArrayList<>();
    String user = null;
    boolean hasFailed = false;
    ByteBuffer left = ByteBuffer.wrap(input);
    while (left.remaining() >= Short.BYTES) {
      byte[] frame = new byte[Math.min(Short.toUnsignedInt(left.getShort()), left.remaining())];
      left.get(frame);
      Step step = authenticator.evaluate(ByteBuffer.wrap(frame));
      steps.add(step);
      if (hasFailed) {
        assertThat(step).isInstanceOf(Failure.class);
        assertThat(step.response()).isNull();
      } else if (step instanceof Failure failure) {
        hasFailed = true;
        assertThat(failure.reason()).hasLineCount(1).hasSizeLessThan(600).doesNotContain("\0");
        // A mechanism name is shown, whatever the client put there.
        if (!failure.reason().contains("asked for SASL mechanism")) {
          assertThat(failure.reason()).doesNotContain("alice?alice-secret");
        }
      } else if (step instanceof Success success) {
        String name = success.principal().getName();
        assertThat(name).isIn("alice", "bob").isEqualTo(user == null ? name : user);
        assertThat(new String(frame, ISO_8859_1))
            .contains(plainToken(name, SaslRequests.passwordOf(name)));
        user = name;
      }
    }
    return steps;
  }

  /** Each frame is a request, or the text of a bare token. */
  private static byte[] input(Object... frames) {
    ByteArrayOutputStream input = new ByteArrayOutputStream();
    for (Object frame : frames) {
      byte[] bytes =
          frame instanceof AbstractRequest request
              ? Utils.toArray(
                  request.serializeWithHeader(
                      new RequestHeader(request.apiKey(), request.version(), "c", 1)))
              : ((String) frame).getBytes(ISO_8859_1);
      input.writeBytes(ByteBuffer.allocate(Short.BYTES).putShort((short) bytes.length).array());
      input.writeBytes(bytes);
    }
    return input.toByteArray();
  }

  private static SecureListener listener() {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
    delta.replay(
        new UserScramCredentialRecord()
            .setName("carol")
            .setMechanism((byte) 1)
            .setSalt(new byte[16])
            .setStoredKey(new byte[32])
            .setServerKey(new byte[32])
            .setIterations(4096));
    MetadataImage image = delta.apply(MetadataProvenance.EMPTY);
    try {
      Path jwks = Files.createTempFile("jwks", ".json");
      jwks.toFile().deleteOnExit();
      Files.writeString(
          jwks, new JsonWebKeySet(EcJwkGenerator.generateJwk(EllipticCurves.P256)).toJson());
      Map<String, String> settings =
          Map.of(
              "sasl.enabled.mechanisms",
              "PLAIN,SCRAM-SHA-256,OAUTHBEARER",
              "listener.name.fuzz.plain.sasl.jaas.config",
              SaslRequests.PLAIN_USERS,
              "sasl.oauthbearer.jwks.endpoint.url",
              jwks.toUri().toString(),
              "sasl.oauthbearer.expected.issuer",
              KeyServer.ISSUER,
              "sasl.oauthbearer.expected.audience",
              KeyServer.AUDIENCE,
              "delegation.token.secret.key",
              "key");
      ListenerConfig config = new ListenerConfig("FUZZ", SecurityProtocol.SASL_PLAINTEXT, settings);
      return SecureListener.open(config, new Workers(), () -> image, InstantSource.system());
    } catch (IOException | JoseException e) {
      throw new IllegalStateException(e);
    }
  }
}
