package io.tidelog.security.auth;

import io.tidelog.net.Authenticator;
import io.tidelog.net.MemoryChannel;
import io.tidelog.protocol.BadRequestException;
import io.tidelog.protocol.OneLine;
import io.tidelog.protocol.Peer;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestDecoder;
import io.tidelog.protocol.SupportedApis;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import javax.security.auth.Subject;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.UnsupportedSaslMechanismException;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.network.NetworkReceive;
import org.apache.kafka.common.network.PlaintextTransportLayer;
import org.apache.kafka.common.network.ReauthenticationContext;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.authenticator.SaslServerAuthenticator;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;

/**
 * Passes the frames of one connection to Kafka's {@link SaslServerAuthenticator}, and turns what it
 * writes or throws into a step. Each SaslHandshake starts a new one, as in Kafka. Kafka's class
 * would parse any request in the middle of an exchange, so it gets only the expected API. A failure
 * is final.
 */
final class SaslAuthenticator implements Authenticator {
  private static final RequestDecoder DECODER =
      new RequestDecoder(
          SupportedApis.builder()
              .add(ApiKeys.SASL_HANDSHAKE)
              .add(ApiKeys.SASL_AUTHENTICATE)
              .build());

  private final Map<String, SaslMechanism> mechanisms;
  private final Principals principals;
  private final Peer peer;
  private final SSLSession tls;
  private final MemoryChannel channel;

  // Each is null before the first handshake.
  private SaslServerAuthenticator kafka;
  private SaslMechanism mechanism;
  private GuardedServer server;

  private boolean usesBareTokens;
  private boolean hasFailed;

  SaslAuthenticator(
      Map<String, SaslMechanism> mechanisms, Principals principals, Peer peer, SSLSession tls) {
    this.mechanisms = mechanisms;
    this.principals = principals;
    this.peer = peer;
    this.tls = tls;
    this.channel = new MemoryChannel(peer);
  }

  @Override
  public Step evaluate(ByteBuffer frame) {
    Step step = hasFailed ? new Failure(null, "authentication has already failed") : next(frame);
    hasFailed = step instanceof Failure;
    if (server != null && !(step instanceof Challenge)) {
      Utils.closeQuietly(server::dispose, "the SASL server");
    }
    return step;
  }

  private Step next(ByteBuffer frame) {
    int length = frame.remaining();
    channel.readFrom(
        ByteBuffer.allocate(Integer.BYTES + length).putInt(length).put(frame.duplicate()).flip());
    try {
      return kafka == null || kafka.complete() ? handshake(frame) : exchange(frame);
    } catch (BadRequestException e) {
      return new Failure(null, e.getMessage());
    } catch (AuthenticationException e) {
      return failure(failureResponse(), reason(e.getCause() instanceof SaslException c ? c : e));
    } catch (IOException | RuntimeException e) {
      // Without a response the client retries, which is right after a temporary Kerberos error.
      return failure(null, SecuritySettingException.describe(e));
    } catch (StackOverflowError e) {
      // Kafka parses SCRAM and OAUTHBEARER messages with regular expressions that recurse.
      return failure(null, "the message is too long");
    } finally {
      channel.endInput();
    }
  }

  private Step handshake(ByteBuffer frame) throws BadRequestException, IOException {
    Request request = decode(frame, ApiKeys.SASL_HANDSHAKE);
    String wanted = request.body(SaslHandshakeRequest.class).data().mechanism();
    SaslServerAuthenticator previous = kafka;
    List<String> allowed =
        previous == null ? List.copyOf(mechanisms.keySet()) : List.of(mechanism.name());
    // For a mechanism that is not allowed, Kafka's class only writes the rejection.
    mechanism = mechanisms.get(allowed.contains(wanted) ? wanted : allowed.get(0));
    server = new GuardedServer(mechanism, principals, peer, tls);
    usesBareTokens = request.version() == 0;
    kafka = newKafkaAuthenticator(allowed);
    try {
      if (previous == null) {
        kafka.authenticate();
      } else {
        NetworkReceive handshake = new NetworkReceive();
        handshake.readFrom(channel);
        kafka.reauthenticate(new ReauthenticationContext(previous, handshake, 0));
      }
    } catch (UnsupportedSaslMechanismException e) {
      return new Failure(
          failureResponse(),
          "the client asked for SASL mechanism \"%s\", but this listener expects %s"
              .formatted(OneLine.of(wanted), String.join(", ", allowed)));
    }
    server.requireInUse();
    return new Challenge(response(), null);
  }

  private Step exchange(ByteBuffer frame) throws BadRequestException, IOException {
    if (!usesBareTokens) {
      decode(frame, ApiKeys.SASL_AUTHENTICATE);
    }
    kafka.authenticate();
    if (!kafka.complete()) {
      return new Challenge(response(), server.takeRejection());
    }
    KafkaPrincipal principal = kafka.principal();
    Long endNanos = kafka.serverSessionExpirationTimeNanos();
    long sessionMs = endNanos == null ? 0 : Math.max(1, TimeUnit.NANOSECONDS.toMillis(endNanos));
    return new Success(response(), principal, sessionMs, server.revocation());
  }

  private SaslServerAuthenticator newKafkaAuthenticator(List<String> allowed) throws IOException {
    Map<String, AuthenticateCallbackHandler> handlers = new HashMap<>();
    Map<String, Subject> subjects = new HashMap<>();
    for (String name : allowed) {
      handlers.put(name, new SaslServers.Ticket(server));
      subjects.put(name, mechanism.subject());
    }
    // The listener's settings go to the server and the principal builder behind GuardedServer.
    Map<String, Object> configs =
        Map.of(
            SaslMechanism.ENABLED,
            allowed,
            BrokerSecurityConfigs.PRINCIPAL_BUILDER_CLASS_CONFIG,
            GuardedServer.PrincipalReader.class,
            BrokerSecurityConfigs.SASL_SERVER_MAX_RECEIVE_SIZE_CONFIG,
            Integer.MAX_VALUE); // The frame has already passed the listener's limit.
    return new SaslServerAuthenticator(
        configs,
        handlers,
        peer.connectionId(),
        subjects,
        null,
        new ListenerName(peer.listenerName()),
        peer.securityProtocol(),
        new PlaintextTransportLayer(channel.key()),
        Map.of(mechanism.name(), mechanism.maxSessionMs()),
        MemoryChannel.NO_REGISTRY,
        new SessionTime(mechanism.clock()),
        version -> {
          throw new IllegalStateException("the dispatcher responds to ApiVersions");
        });
  }

  private Request decode(ByteBuffer frame, ApiKeys expected) throws BadRequestException {
    short key = frame.remaining() < Short.BYTES ? -1 : frame.getShort(frame.position());
    if (key != expected.id) {
      throw new BadRequestException(
          "received %s before authentication, but this listener expects %s (%s with %s)"
              .formatted(
                  ApiKeys.hasId(key) ? ApiKeys.forId(key).name : "an unknown request",
                  expected.name,
                  peer.securityProtocol(),
                  String.join(", ", mechanisms.keySet())));
    }
    return DECODER.decode(frame, peer, null, () -> {});
  }

  /** The frame that Kafka's class has written, without its length; null if there is none. */
  private ByteBuffer response() {
    ByteBuffer written = channel.takeOutput();
    return written.hasRemaining() ? written.position(Integer.BYTES).slice() : null;
  }

  /** Kafka's class holds this response back, so that its caller can delay it. */
  private ByteBuffer failureResponse() {
    channel.takeOutput();
    try {
      kafka.handleAuthenticationFailure();
      return response();
    } catch (IOException e) {
      return null;
    }
  }

  private String reason(Exception failure) {
    return mechanism.name().equals(SaslMechanism.GSSAPI)
        ? SecuritySettingException.describe(failure)
        : String.valueOf(failure.getMessage());
  }

  private Failure failure(ByteBuffer response, String reason) {
    // After "format:", Kafka's SCRAM parser quotes the client's message, which may hold a secret.
    String safe =
        reason.replaceFirst("^Authentication failed: ", "").replaceFirst("(?s)format:.*", "format");
    return new Failure(
        response,
        "%s authentication failed on listener %s: %s"
            .formatted(
                mechanism == null ? "SASL" : mechanism.name(),
                peer.listenerName(),
                OneLine.of(safe)));
  }

  /** Nanoseconds stand at 0, so a session's end is its length. The loop's clock then times it. */
  private record SessionTime(InstantSource clock) implements Time {
    @Override
    public long milliseconds() {
      return clock.millis();
    }

    @Override
    public long nanoseconds() {
      return 0;
    }

    @Override
    public void sleep(long ms) {
      throw new UnsupportedOperationException();
    }
  }
}
