package io.tidelog.security.auth;

import io.tidelog.protocol.Peer;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLSession;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.auth.AuthenticationContext;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SaslAuthenticationContext;
import org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;

/**
 * The SASL server of one exchange, with the broker's limits around it. It also builds the
 * principal, because Kafka's authenticator shows the client's certificate to a principal builder
 * only if it reads from the TLS layer itself, and that layer belongs to the loop.
 */
final class GuardedServer implements SaslServer {
  /** GSSAPI needs three. OAUTHBEARER would otherwise let a client try tokens without a delay. */
  private static final int MAX_TOKENS = 10;

  /** A SCRAM server keeps several copies of the client's nonce, before any password is checked. */
  private static final int MAX_SCRAM_BYTES = 8 << 10;

  private static final String EXPIRES_AT_MS = "CREDENTIAL.LIFETIME.MS";

  private final SaslMechanism mechanism;
  private final Principals principals;
  private final Peer peer;
  private final SSLSession tls;

  /** Null before {@link #open} and after {@link #dispose}, so that a session holds no token. */
  private SaslServer server;

  /** Null until the exchange has succeeded. */
  private KafkaPrincipal principal;

  private BooleanSupplier isRevoked = () -> false;
  private String rejection;
  private int tokens;

  /** Gives Kafka's authenticator the principal. Public because Kafka creates it by reflection. */
  public static final class PrincipalReader extends DefaultKafkaPrincipalBuilder {
    public PrincipalReader() {
      super(null, null);
    }

    @Override
    public KafkaPrincipal build(AuthenticationContext context) {
      return ((GuardedServer) ((SaslAuthenticationContext) context).server()).principal;
    }
  }

  GuardedServer(SaslMechanism mechanism, Principals principals, Peer peer, SSLSession tls) {
    this.mechanism = mechanism;
    this.principals = principals;
    this.peer = peer;
    this.tls = tls;
  }

  void open(String host) throws SaslException {
    server = mechanism.newServer(host, reason -> rejection = reason, check -> isRevoked = check);
  }

  /** Whether the user or the token of this exchange has been deleted. */
  BooleanSupplier revocation() {
    return isRevoked;
  }

  /** A login must not continue with a server that has none of the limits. */
  void requireInUse() throws SaslException {
    if (server == null) {
      throw new SaslException(
          "a security provider that was installed after startup has taken over this mechanism");
    }
  }

  /** Why the last token was rejected, if the exchange continues all the same; otherwise null. */
  String takeRejection() {
    String reason = rejection;
    rejection = null;
    return reason;
  }

  @Override
  public byte[] evaluateResponse(byte[] token) throws SaslException {
    if (++tokens > MAX_TOKENS) {
      throw new SaslException("the exchange has more than " + MAX_TOKENS + " steps");
    }
    if (token.length > MAX_SCRAM_BYTES && ScramMechanism.isScram(mechanism.name())) {
      throw new SaslException(
          "the message is too long; the limit is " + MAX_SCRAM_BYTES + " bytes");
    }
    byte[] challenge = server.evaluateResponse(token);
    if (server.isComplete()) {
      if (server.getNegotiatedProperty(EXPIRES_AT_MS) instanceof Long expiresAtMs
          && expiresAtMs <= mechanism.clock().millis()) {
        // An OAuth token gets here only within the allowed clock skew, and its client is about to
        // refresh it. An error would be fatal for that client, but it retries after a disconnect.
        throw mechanism.name().equals(SaslMechanism.OAUTHBEARER)
            ? new DisconnectException("the token has expired")
            : new SaslAuthenticationException("Authentication failed: the token has expired");
      }
      principal =
          principals.build(
              new SaslAuthenticationContext(
                  server,
                  peer.securityProtocol(),
                  peer.remote().getAddress(),
                  peer.listenerName(),
                  Optional.ofNullable(tls)));
    }
    return challenge;
  }

  @Override
  public boolean isComplete() {
    return principal != null;
  }

  @Override
  public Object getNegotiatedProperty(String name) {
    Object value = server == null ? null : server.getNegotiatedProperty(name);
    if (name.equals(EXPIRES_AT_MS) && value instanceof Long expiresAtMs) {
      return Math.min(expiresAtMs, mechanism.clock().millis() + SaslMechanism.LONGEST_SESSION_MS);
    }
    return value;
  }

  @Override
  public String getMechanismName() {
    return mechanism.name();
  }

  @Override
  public String getAuthorizationID() {
    return server.getAuthorizationID();
  }

  @Override
  public byte[] unwrap(byte[] incoming, int offset, int length) throws SaslException {
    return server.unwrap(incoming, offset, length);
  }

  @Override
  public byte[] wrap(byte[] outgoing, int offset, int length) throws SaslException {
    return server.wrap(outgoing, offset, length);
  }

  @Override
  public void dispose() throws SaslException {
    SaslServer used = server;
    server = null;
    if (used != null) {
      used.dispose();
    }
  }
}
