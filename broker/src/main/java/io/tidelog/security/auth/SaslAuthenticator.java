package io.tidelog.security.auth;

import io.tidelog.net.Authenticator;
import io.tidelog.protocol.BadRequestException;
import io.tidelog.protocol.OneLine;
import io.tidelog.protocol.Peer;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestDecoder;
import io.tidelog.protocol.SupportedApis;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLSession;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SaslAuthenticationContext;
import org.apache.kafka.common.security.kerberos.KerberosError;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.utils.Utils;

/**
 * Carries SASL tokens between one connection and a {@link SaslServer}. A SaslHandshake request
 * chooses the mechanism. After version 1 the tokens come in SaslAuthenticate requests, and after
 * version 0 as bare frames. No other request is parsed, and a failure is final.
 */
final class SaslAuthenticator implements Authenticator {
  /** GSSAPI needs three. OAUTHBEARER would otherwise let a client try tokens without a delay. */
  private static final int MAX_TOKENS = 10;

  /** A SCRAM server keeps several copies of the client's nonce, before any password is checked. */
  private static final int MAX_SCRAM_BYTES = 8 << 10;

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
  private SaslMechanism mechanism;

  /** Null while a handshake is expected. */
  private SaslServer server;

  /** Null before the first success. A re-authentication must keep it and the mechanism. */
  private KafkaPrincipal principal;

  private boolean usesBareTokens;
  private int tokens;
  private boolean hasFailed;

  SaslAuthenticator(
      Map<String, SaslMechanism> mechanisms, Principals principals, Peer peer, SSLSession tls) {
    this.mechanisms = mechanisms;
    this.principals = principals;
    this.peer = peer;
    this.tls = tls;
  }

  @Override
  public Step evaluate(ByteBuffer frame) {
    Step step = hasFailed ? new Failure(null, "authentication has already failed") : next(frame);
    hasFailed = step instanceof Failure;
    if (server != null && !(step instanceof Challenge)) {
      Utils.closeQuietly(server::dispose, "the SASL server");
      server = null;
    }
    return step;
  }

  private Step next(ByteBuffer frame) {
    try {
      if (server == null) {
        return handshake(decode(frame, ApiKeys.SASL_HANDSHAKE));
      }
      if (usesBareTokens) {
        return exchange(null, Utils.toArray(frame));
      }
      Request request = decode(frame, ApiKeys.SASL_AUTHENTICATE);
      return exchange(request, request.body(SaslAuthenticateRequest.class).data().authBytes());
    } catch (BadRequestException e) {
      return new Failure(null, e.getMessage());
    } catch (SaslException | RuntimeException e) {
      return failure(null, SecuritySettingException.describe(e));
    } catch (StackOverflowError e) {
      // Kafka parses SCRAM and OAUTHBEARER messages with regular expressions that recurse.
      return failure(null, "the message is too long");
    }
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

  private Step handshake(Request request) throws SaslException {
    String wanted = request.body(SaslHandshakeRequest.class).data().mechanism();
    List<String> enabled = List.copyOf(mechanisms.keySet());
    List<String> allowed = principal == null ? enabled : List.of(mechanism.name());
    SaslHandshakeResponseData response = new SaslHandshakeResponseData();
    if (!allowed.contains(wanted)) {
      response.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code()).setMechanisms(allowed);
      return new Failure(
          encode(request, response),
          "the client asked for SASL mechanism \"%s\", but this listener expects %s"
              .formatted(OneLine.of(wanted), String.join(", ", allowed)));
    }
    mechanism = mechanisms.get(wanted);
    server = mechanism.newServer(peer);
    usesBareTokens = request.version() == 0;
    tokens = 0;
    return new Challenge(encode(request, response.setMechanisms(enabled)));
  }

  /**
   * @param request null for a bare token
   */
  private Step exchange(Request request, byte[] token) {
    try {
      if (++tokens > MAX_TOKENS) {
        throw new SaslException("the exchange has more than " + MAX_TOKENS + " steps");
      }
      if (token.length > MAX_SCRAM_BYTES && ScramMechanism.isScram(mechanism.name())) {
        throw new SaslException(
            "the message is too long; the limit is " + MAX_SCRAM_BYTES + " bytes");
      }
      byte[] challenge = server.evaluateResponse(token);
      return server.isComplete()
          ? succeed(request, challenge)
          : new Challenge(respond(request, challenge, 0));
    } catch (SaslAuthenticationException e) {
      return failure(reject(request, e.getMessage()), String.valueOf(e.getMessage()));
    } catch (SaslException e) {
      // Without a response, the client retries.
      KerberosError kerberos = KerberosError.fromException(e);
      boolean isRetriable = kerberos != null && kerberos.retriable();
      return failure(isRetriable ? null : reject(request, invalidCredentials()), reason(e));
    }
  }

  private Step succeed(Request request, byte[] challenge) {
    KafkaPrincipal built =
        principals.build(
            new SaslAuthenticationContext(
                server,
                peer.securityProtocol(),
                peer.remote().getAddress(),
                peer.listenerName(),
                Optional.ofNullable(tls)));
    if (ScramMechanism.isScram(mechanism.name())
        && Boolean.parseBoolean(String.valueOf(server.getNegotiatedProperty("tokenauth")))) {
      built.tokenAuthenticated(true);
    }
    if (principal != null && !principal.equals(built)) {
      throw new SaslAuthenticationException(
          "Re-authentication cannot change the principal from " + principal + " to " + built);
    }
    long sessionMs = mechanism.sessionMs(server);
    if (sessionMs < 0) {
      throw new SaslAuthenticationException("Authentication failed: the token has expired");
    }
    principal = built;
    return new Success(respond(request, challenge, sessionMs), built, sessionMs);
  }

  /** Kafka's text, which users search for. It does not reveal whether the user exists. */
  private String invalidCredentials() {
    return "Authentication failed during %s due to invalid credentials with SASL mechanism %s"
        .formatted(principal == null ? "authentication" : "re-authentication", mechanism.name());
  }

  private String reason(SaslException failure) {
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

  private static ByteBuffer respond(Request request, byte[] challenge, long sessionMs) {
    if (request == null) {
      return challenge == null ? null : ByteBuffer.wrap(challenge);
    }
    return encode(
        request,
        new SaslAuthenticateResponseData()
            .setAuthBytes(challenge == null ? new byte[0] : challenge)
            .setSessionLifetimeMs(sessionMs));
  }

  private static ByteBuffer reject(Request request, String message) {
    return request == null
        ? null
        : encode(
            request,
            new SaslAuthenticateResponseData()
                .setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code())
                .setErrorMessage(message == null ? null : OneLine.of(message)));
  }

  private static ByteBuffer encode(Request request, ApiMessage body) {
    return RequestUtils.serialize(
        new ResponseHeaderData().setCorrelationId(request.correlationId()),
        request.apiKey().responseHeaderVersion(request.version()),
        body,
        request.version());
  }
}
