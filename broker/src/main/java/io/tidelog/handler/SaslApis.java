package io.tidelog.handler;

import io.tidelog.protocol.Peer;
import io.tidelog.protocol.PeerFaults;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import java.util.Map;
import org.apache.kafka.common.errors.IllegalSaslStateException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * SaslHandshake and SaslAuthenticate outside of a login. The listener handles those of a login
 * itself, so any that reach the dispatcher get ILLEGAL_SASL_STATE, as in Kafka.
 */
final class SaslApis implements RequestHandler {
  private static final Logger LOG = LoggerFactory.getLogger(SaslApis.class);

  /** Created at the first such request, which most brokers never get. */
  private PeerFaults faults;

  private SaslApis() {}

  static Map<ApiKeys, RequestHandler> handlers() {
    SaslApis handler = new SaslApis();
    return Map.of(ApiKeys.SASL_HANDSHAKE, handler, ApiKeys.SASL_AUTHENTICATE, handler);
  }

  @Override
  public void handle(Request request, Responder responder) {
    Peer peer = request.peer();
    SecurityProtocol protocol = peer.securityProtocol();
    String problem =
        protocol == SecurityProtocol.PLAINTEXT || protocol == SecurityProtocol.SSL
            ? "listener %s expects %s without SASL".formatted(peer.listenerName(), protocol)
            : "the connection is already authenticated";
    faults()
        .log(
            peer,
            problem,
            () -> "Rejected %s from %s: %s".formatted(request.apiKey().name, peer, problem));
    responder.fail(new IllegalSaslStateException("Unexpected SASL request: " + problem + "."));
  }

  private synchronized PeerFaults faults() {
    if (faults == null) {
      faults = new PeerFaults(LOG::warn, System::nanoTime);
    }
    return faults;
  }
}
