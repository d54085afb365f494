package io.tidelog.quota;

import io.tidelog.config.ServerSettings;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.image.ClientQuotasImage;

/** The four quotas of users and client ids. Thread-safe. */
final class ClientQuotas {
  private static final short FIRST_ADD_PARTITIONS_OF_BROKERS = 4;

  private final ClientQuota produce;
  private final ClientQuota fetch;
  private final ClientQuota requestTime;
  private final ClientQuota mutations;
  private final Predicate<Request> isExempt;

  ClientQuotas(ServerSettings settings, InstantSource clock, Predicate<Request> isExempt) {
    this.isExempt = isExempt;
    int windows = settings.integer("quota.window.num");
    int seconds = settings.integer("quota.window.size.seconds");
    TokenBucket.Policy bytes = TokenBucket.Policy.ofBytes(windows, seconds);
    produce = new ClientQuota("producer_byte_rate", bytes, clock);
    fetch = new ClientQuota("consumer_byte_rate", bytes, clock);
    requestTime =
        new ClientQuota(
            "request_percentage", TokenBucket.Policy.withShortDelays(windows, seconds), clock);
    mutations =
        new ClientQuota(
            "controller_mutation_rate",
            TokenBucket.Policy.ofMutations(
                settings.integer("controller.quota.window.num"),
                settings.integer("controller.quota.window.size.seconds")),
            clock);
  }

  void update(ClientQuotasImage image) {
    for (ClientQuota quota : List.of(produce, fetch, requestTime, mutations)) {
      quota.update(image);
    }
  }

  /** See {@link Quotas#record}. */
  int record(String user, String clientId, ApiKeys api, long bytes, long nanos) {
    ClientQuota.Account usage = (api == ApiKeys.PRODUCE ? produce : fetch).of(user, clientId);
    ClientQuota.Account time = requestTime.of(user, clientId);
    return Math.max(
        usage == null ? 0 : usage.record((double) bytes),
        time == null ? 0 : time.record(nanos / MeteredRequest.NANOS_PER_PERCENT));
  }

  /** Passes the request on, and meters it if a quota applies to it. */
  void dispatch(Request request, Responder responder, Dispatcher next) {
    if (isFromBroker(request)) {
      next.dispatch(request, responder);
      return;
    }
    ClientQuota.Account usage =
        switch (request.apiKey()) {
          case PRODUCE -> produce.of(request);
          case FETCH, SHARE_FETCH -> fetch.of(request);
          case CREATE_TOPICS, CREATE_PARTITIONS, DELETE_TOPICS, METADATA -> mutations.of(request);
          default -> null;
        };
    ClientQuota.Account time =
        MeteredRequest.isTimeExempt(request) ? null : requestTime.of(request);
    if ((usage == null && time == null) || isExempt.test(request)) {
      next.dispatch(request, responder);
    } else {
      new MeteredRequest(request, responder, usage, time).dispatchTo(next);
    }
  }

  /** A default quota must not slow replication. The handlers require ClusterAction for these. */
  private static boolean isFromBroker(Request request) {
    return switch (request.apiKey()) {
      case FETCH -> request.body(FetchRequest.class).isFromFollower();
      case ADD_PARTITIONS_TO_TXN -> request.version() >= FIRST_ADD_PARTITIONS_OF_BROKERS;
      default -> false;
    };
  }
}
