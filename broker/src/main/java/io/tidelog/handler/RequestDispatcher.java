package io.tidelog.handler;

import io.tidelog.protocol.BrokerFacts;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.SupportedApis;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.AccessRule;
import io.tidelog.security.acl.ApiRules;
import io.tidelog.security.acl.RequestGate;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Routes each request to the handler of its API. Every request of every listener passes through
 * {@link #dispatch}, so rules that apply to all APIs belong there.
 */
public final class RequestDispatcher implements Dispatcher {
  private final Map<ApiKeys, RequestHandler> handlers = new EnumMap<>(ApiKeys.class);
  private final SupportedApis supportedApis;

  /** A dispatcher without an authorizer. */
  public RequestDispatcher(BrokerFacts facts, List<Map<ApiKeys, RequestHandler>> families) {
    this(facts, AccessControl.OPEN, families);
  }

  /**
   * Supports ApiVersions and every stable version of the APIs that have a handler.
   *
   * @param families the handlers of each API family
   * @throws IllegalArgumentException if an API has two handlers, or no rule in {@link ApiRules}
   */
  public RequestDispatcher(
      BrokerFacts facts, AccessControl access, List<Map<ApiKeys, RequestHandler>> families) {
    this(facts, access, ApiRules::of, families, UnaryOperator.identity());
  }

  /**
   * @param around wraps each handler with its permission check, on the thread that runs both
   */
  RequestDispatcher(
      BrokerFacts facts,
      AccessControl access,
      Function<ApiKeys, AccessRule> rules,
      List<Map<ApiKeys, RequestHandler>> families,
      UnaryOperator<RequestHandler> around) {
    SupportedApis.Builder supported = SupportedApis.builder();
    for (Map<ApiKeys, RequestHandler> family : families) {
      for (ApiKeys api : family.keySet()) {
        supported.add(api);
        AccessRule rule = rules.apply(api);
        RequestHandler handler = family.get(api);
        RequestHandler checked =
            around.apply(access.isEnforced() ? RequestGate.before(handler, rule, access) : handler);
        handlers.put(api, rule.isEmpty() ? checked : access.host(checked));
      }
    }
    supportedApis = supported.build();
    handlers.put(ApiKeys.API_VERSIONS, new ApiVersionsHandler(supportedApis, facts));
  }

  RequestHandler handlerOf(ApiKeys api) {
    return handlers.get(api);
  }

  @Override
  public SupportedApis supportedApis() {
    return supportedApis;
  }

  @Override
  public void dispatch(Request request, Responder responder) {
    ApiKeys api = request.apiKey();
    // Only Produce keeps views of the receive buffer; the other supported APIs copy their byte
    // fields. A JoinGroup may wait for minutes, and must not hold receive memory that long.
    if (api != ApiKeys.PRODUCE) {
      request.releaseBuffer();
      RepeatedEntries.check(request);
    }
    handlers.get(api).handle(request, responder);
  }
}
