package io.tidelog.embedded.isolated;

import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.SupportedApis;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** The faults that wait for requests, and the dispatcher that applies them. Thread-safe. */
final class RequestFaults {
  private final Map<ApiKeys, Queue<Pending>> pending = new HashMap<>();
  private volatile Set<ApiKeys> served = Set.of();
  private volatile boolean isCrashed;

  /** What happens to a request in place of a plain dispatch. */
  private interface Fault {
    void apply(Dispatcher dispatcher, Request request, Responder responder);
  }

  private static final class Pending {
    final Fault fault;
    int remaining;

    Pending(Fault fault, int count) {
      this.fault = fault;
      this.remaining = count;
    }
  }

  void fail(String api, int count, String error) {
    Errors code = errorOf(error);
    add(api, count, (dispatcher, request, responder) -> responder.fail(code.exception()));
  }

  void delay(String api, int count, long delayMs) {
    add(
        api,
        count,
        (dispatcher, request, responder) ->
            InterceptedResponder.delaying(request, responder, delayMs).dispatch(dispatcher));
  }

  void drop(String api, int count) {
    add(
        api,
        count,
        (dispatcher, request, responder) ->
            InterceptedResponder.dropping(request, responder).dispatch(dispatcher));
  }

  private static Errors errorOf(String nameOrCode) {
    List<Errors> errors = Arrays.stream(Errors.values()).filter(e -> e != Errors.NONE).toList();
    for (Errors error : errors) {
      if (Short.toString(error.code()).equals(nameOrCode)) {
        return error;
      }
    }
    return Names.find("error", nameOrCode, errors);
  }

  private synchronized void add(String api, int count, Fault fault) {
    ApiKeys key = Names.find("API", api, served);
    pending.computeIfAbsent(key, unused -> new ArrayDeque<>()).add(new Pending(fault, count));
  }

  synchronized long pending() {
    return pending.values().stream().flatMap(Queue::stream).mapToLong(p -> p.remaining).sum();
  }

  synchronized void clear() {
    pending.clear();
  }

  /** While crashed, every request only closes its connection. */
  void setCrashed(boolean isCrashed) {
    this.isCrashed = isCrashed;
  }

  /** The fault for the next request of an API, or null. */
  private synchronized Fault take(ApiKeys api) {
    Queue<Pending> queue = pending.get(api);
    Pending first = queue == null ? null : queue.peek();
    if (first == null) {
      return null;
    }
    if (--first.remaining == 0) {
      queue.remove();
    }
    return first.fault;
  }

  /** A dispatcher that applies the faults, and passes all other requests on. */
  Dispatcher around(Dispatcher dispatcher) {
    Set<ApiKeys> apis = EnumSet.noneOf(ApiKeys.class);
    for (ApiKeys api : ApiKeys.values()) {
      // The listener handles a login itself, so no fault could meet these two.
      boolean isLogin = api == ApiKeys.SASL_HANDSHAKE || api == ApiKeys.SASL_AUTHENTICATE;
      if (!isLogin && dispatcher.supportedApis().advertised().find(api.id) != null) {
        apis.add(api);
      }
    }
    served = apis;
    return new Dispatcher() {
      @Override
      public SupportedApis supportedApis() {
        return dispatcher.supportedApis();
      }

      @Override
      public void dispatch(Request request, Responder responder) {
        if (isCrashed) {
          responder.closeConnection();
          return;
        }
        Fault fault = take(request.apiKey());
        if (fault == null) {
          dispatcher.dispatch(request, responder);
        } else {
          fault.apply(dispatcher, request, responder);
        }
      }
    };
  }
}
