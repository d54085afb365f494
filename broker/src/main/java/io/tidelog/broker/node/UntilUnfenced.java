package io.tidelog.broker.node;

import io.tidelog.health.Survey;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.SupportedApis;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Holds the requests for the list of brokers while a node of a cluster starts. Until it is unfenced
 * the list can be empty, and librdkafka then waits for its timeout. Health is not held, because it
 * must work without a quorum. Thread-safe.
 */
final class UntilUnfenced implements Dispatcher {
  private final Dispatcher next;
  private final Map<Request, Responder> held = new LinkedHashMap<>();
  private volatile boolean isUnfenced;

  UntilUnfenced(Dispatcher next) {
    this.next = next;
  }

  @Override
  public SupportedApis supportedApis() {
    return next.supportedApis();
  }

  @Override
  public void dispatch(Request request, Responder responder) {
    if (isUnfenced || !hold(request, responder)) {
      next.dispatch(request, responder);
    }
  }

  private synchronized boolean hold(Request request, Responder responder) {
    boolean listsBrokers =
        request.apiKey() == ApiKeys.METADATA || request.apiKey() == ApiKeys.DESCRIBE_CLUSTER;
    if (isUnfenced || !listsBrokers || Survey.CLIENT_ID.equals(request.clientId())) {
      return false;
    }
    request.releaseBuffer();
    held.put(request, responder);
    responder.whenAbandoned(() -> forget(request));
    return true;
  }

  private synchronized void forget(Request request) {
    held.remove(request);
  }

  synchronized void unfenced() {
    isUnfenced = true;
    held.forEach((request, responder) -> request.loop().execute(() -> resume(request, responder)));
    held.clear();
  }

  private void resume(Request request, Responder responder) {
    try {
      next.dispatch(request, responder);
    } catch (RuntimeException | Error e) {
      responder.fail(e);
    }
  }
}
