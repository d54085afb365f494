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
import io.tidelog.net.ScriptedConnection;
import io.tidelog.protocol.Request;
import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.fuzz.FuzzTarget;
import io.tidelog.testkit.fuzz.KnownInputs;
import io.tidelog.testkit.security.KeyServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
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
 * Whatever frames a client sends, in whatever order and at whatever time, nothing but ApiVersions
 * is dispatched before a successful login, nothing at all after a failure or the session's end, and
 * nothing throws. The client becomes a user only by a frame with that user's password, it never
 * changes its user, and a failure is final and gives one log line without a password. Nobody knows
 * the SCRAM password or the signing key, so these mechanisms must never succeed.
 *
 * <p>An input is a list of frames, each after a length of two bytes. A length from 0xff00 on is a
 * command instead; see {@link Command}. Its other values let as many tenths of a second pass.
 */
class LoginFuzzTest implements FuzzTarget {
  private static final int COMMANDS = 0xff00;
  private static final long SESSION_MS = 10_000;
  private static final long TIMEOUT_MS = 20_000;
  private static final String ALICE = plainToken("alice", "alice-secret");
  private static final AbstractRequest PLAIN = handshake("PLAIN", 1);
  private static final AbstractRequest VERSIONS = new ApiVersionsRequest.Builder().build((short) 3);
  private static final AbstractRequest METADATA = MetadataRequest.Builder.allTopics().build();
  private static final SecureListener LISTENER = listener();

  private enum Command {
    /** Stops the workers, or lets them continue. */
    TOGGLE_WORKERS(0),
    /** The next frame arrives together with the one after it. */
    PIPELINE(1),
    /** The next frame has no length field, so it can be a part of a frame or a bad length. */
    UNFRAMED(2);

    final int code;

    Command(int code) {
      this.code = COMMANDS + code;
    }
  }

  @Test
  void no_known_input_gets_past_the_login() throws Exception {
    KnownInputs.replay(this);
  }

  @Test
  void the_seeds_reach_success_reauthentication_and_failure() throws Exception {
    assertThat(run(seeds().get(0)).steps).filteredOn(Success.class::isInstance).hasSize(2);
    assertThat(run(seeds().get(1)).steps).last().isInstanceOf(Success.class);
    assertThat(run(seeds().get(2)).steps).last().isInstanceOf(Failure.class);
  }

  @Test
  void the_seeds_reach_the_dispatcher_expiry_and_the_time_limit() throws Exception {
    Observer expired = run(expiring());
    assertThat(expired.dispatched)
        .containsExactly(ApiKeys.API_VERSIONS, ApiKeys.METADATA, ApiKeys.METADATA);
    assertThat(expired.isOpen).isFalse();

    Observer late = run(tooSlow());
    assertThat(late.dispatched).isEmpty();
    assertThat(late.isOpen).isFalse();

    assertThat(run(pipelined()).dispatched).containsExactly(ApiKeys.METADATA, ApiKeys.METADATA);
  }

  @Override
  public List<String> guidedBy() {
    return List.of(
        "io.tidelog.net.**",
        "io.tidelog.security.auth.**",
        "io.tidelog.protocol.**",
        "org.apache.kafka.common.security.**");
  }

  @Override
  public List<byte[]> seeds() {
    AbstractRequest scram = handshake("SCRAM-SHA-256", 1);
    AbstractRequest oauth = handshake("OAUTHBEARER", 1);
    return List.of(
        input(PLAIN, authenticate(ALICE), PLAIN, authenticate(ALICE)),
        input(handshake("PLAIN", 0), ALICE),
        input(PLAIN, authenticate(ALICE), PLAIN, authenticate(plainToken("bob", "bob-secret"))),
        input(PLAIN, authenticate(plainToken("alice", "wrong")), authenticate(ALICE)),
        input(PLAIN, authenticate(ALICE), scram),
        input(authenticate(ALICE)),
        input(PLAIN, VERSIONS),
        input(VERSIONS, METADATA),
        input(PLAIN, authenticate(ALICE), PLAIN, METADATA),
        input(PLAIN, authenticate("wrong"), METADATA, Duration.ofSeconds(1), METADATA),
        input(Command.UNFRAMED, "\0\0", Command.UNFRAMED, "\0\2\0\3"),
        expiring(),
        tooSlow(),
        pipelined(),
        input(scram, authenticate("n,,n=carol,r=nonce"), authenticate("c=biws,r=nonce,p=AAAA")),
        input(handshake("SCRAM-SHA-256", 0), "n,,n=token,r=nonce,tokenauth=true", ""),
        input(scram, authenticate(ALICE)),
        input(scram, authenticate("n,,n=" + "a".repeat(60_000) + ",r=nonce")),
        input(
            oauth, authenticate(bearerToken(KeyServer.unsignedToken("alice"))), authenticate("\1")),
        input(handshake("OAUTHBEARER", 0), "n,a=alice,\1auth=Bearer a.b.c\1key=value\1\1", "\1"));
  }

  private static byte[] expiring() {
    Duration almost = Duration.ofMillis(SESSION_MS - 100);
    return input(
        VERSIONS,
        PLAIN,
        authenticate(ALICE),
        METADATA,
        almost,
        METADATA,
        Duration.ofMillis(300),
        METADATA);
  }

  private static byte[] tooSlow() {
    Duration limit = Duration.ofMillis(TIMEOUT_MS);
    return input(
        PLAIN,
        Command.TOGGLE_WORKERS,
        authenticate(ALICE),
        METADATA,
        limit,
        Command.TOGGLE_WORKERS);
  }

  private static byte[] pipelined() {
    return input(
        Command.PIPELINE,
        PLAIN,
        Command.PIPELINE,
        authenticate(ALICE),
        METADATA,
        Duration.ofMillis(SESSION_MS),
        Command.TOGGLE_WORKERS,
        PLAIN,
        authenticate(ALICE),
        METADATA,
        Command.TOGGLE_WORKERS);
  }

  @Override
  public void check(byte[] input) throws IOException {
    run(input);
  }

  private static Observer run(byte[] input) throws IOException {
    Observer observer = new Observer();
    try (CapturedLog log = CapturedLog.start();
        ScriptedConnection connection =
            new ScriptedConnection(LISTENER, observer::watch, observer::dispatched)) {
      observer.connection = connection;
      play(ByteBuffer.wrap(input), connection);
      observer.isOpen = connection.isOpen();
      connection.advanceMs(TIMEOUT_MS);

      assertThat(observer.violations).isEmpty();
      assertThat(log.linesWith("internal error")).isEmpty();
      if (observer.user == null || observer.hasFailed) {
        assertThat(connection.isOpen()).as("open without a login").isFalse();
        assertThat(log.linesWith("Closed the connection")).hasSize(1);
      }
    }
    return observer;
  }

  private static void play(ByteBuffer script, ScriptedConnection connection) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    boolean isPipelined = false;
    boolean isFramed = true;
    while (script.remaining() >= Short.BYTES) {
      int length = Short.toUnsignedInt(script.getShort());
      if (length == Command.TOGGLE_WORKERS.code) {
        connection.toggleWorkers();
      } else if (length == Command.PIPELINE.code) {
        isPipelined = true;
      } else if (length == Command.UNFRAMED.code) {
        isFramed = false;
      } else if (length >= COMMANDS) {
        connection.advanceMs(100L * (length - COMMANDS));
      } else {
        byte[] frame = new byte[Math.min(length, script.remaining())];
        script.get(frame);
        if (isFramed) {
          bytes.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(frame.length).array());
        }
        bytes.writeBytes(frame);
        if (!isPipelined) {
          connection.receive(bytes.toByteArray());
          bytes.reset();
        }
        isPipelined = false;
        isFramed = true;
      }
    }
  }

  /** Checks each step and each dispatched request. The broker would swallow what it throws. */
  private static final class Observer {
    final List<Step> steps = new ArrayList<>();
    final List<ApiKeys> dispatched = new ArrayList<>();
    final List<Throwable> violations = new ArrayList<>();
    ScriptedConnection connection;
    String user;
    long sessionEndMs;
    boolean hasFailed;
    boolean isOpen;

    Authenticator watch(Authenticator authenticator) {
      return frame -> {
        try {
          String text = new String(Utils.toArray(frame), ISO_8859_1);
          assertThat(hasFailed).as("a frame is evaluated after a failure").isFalse();
          Step step = authenticator.evaluate(frame);
          check(text, step);
          if (hasFailed) {
            Step again = authenticator.evaluate(ByteBuffer.wrap(bytesOf(PLAIN)));
            assertThat(again).isInstanceOf(Failure.class);
            assertThat(again.response()).isNull();
          }
          return step;
        } catch (RuntimeException | Error e) {
          violations.add(e);
          throw e;
        }
      };
    }

    private void check(String frame, Step step) {
      steps.add(step);
      if (step instanceof Failure failure) {
        hasFailed = true;
        assertThat(failure.reason()).hasLineCount(1).hasSizeLessThan(600).doesNotContain("\0");
        // A mechanism name is shown, whatever the client put there.
        if (!failure.reason().contains("asked for SASL mechanism")) {
          assertThat(failure.reason()).doesNotContain("alice\\u0000alice-secret");
        }
      } else if (step instanceof Success success) {
        String name = success.principal().getName();
        assertThat(name).isIn("alice", "bob").isEqualTo(user == null ? name : user);
        assertThat(frame).contains(plainToken(name, SaslRequests.passwordOf(name)));
        user = name;
        sessionEndMs = connection.nowMs() + SESSION_MS;
      }
    }

    void dispatched(Request request) {
      dispatched.add(request.apiKey());
      boolean isAllowed =
          steps.isEmpty()
              ? request.apiKey() == ApiKeys.API_VERSIONS
              : steps.get(steps.size() - 1) instanceof Success
                  && connection.nowMs() < sessionEndMs
                  && request.principal().getName().equals(user);
      if (!isAllowed) {
        violations.add(
            new AssertionError(
                "%s was dispatched at %d ms after %s"
                    .formatted(request.apiKey(), connection.nowMs(), steps)));
      }
    }
  }

  /** Each part is a request, the text of a bare token, a command, or a time to pass. */
  private static byte[] input(Object... parts) {
    ByteArrayOutputStream input = new ByteArrayOutputStream();
    for (Object part : parts) {
      byte[] frame = new byte[0];
      int length;
      if (part instanceof Command command) {
        length = command.code;
      } else if (part instanceof Duration time) {
        length = COMMANDS + (int) (time.toMillis() / 100);
      } else {
        frame =
            part instanceof String token
                ? token.getBytes(ISO_8859_1)
                : bytesOf((AbstractRequest) part);
        length = frame.length;
      }
      input.writeBytes(ByteBuffer.allocate(Short.BYTES).putShort((short) length).array());
      input.writeBytes(frame);
    }
    return input.toByteArray();
  }

  private static byte[] bytesOf(AbstractRequest request) {
    return Utils.toArray(
        request.serializeWithHeader(
            new RequestHeader(request.apiKey(), request.version(), "c", 1)));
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
              "key",
              "connections.max.reauth.ms",
              Long.toString(SESSION_MS),
              "tidelog.login.timeout.ms",
              Long.toString(TIMEOUT_MS));
      ListenerConfig config = new ListenerConfig("FUZZ", SecurityProtocol.SASL_PLAINTEXT, settings);
      return SecureListener.open(config, new Workers(), () -> image, InstantSource.system());
    } catch (IOException | JoseException e) {
      throw new IllegalStateException(e);
    }
  }
}
