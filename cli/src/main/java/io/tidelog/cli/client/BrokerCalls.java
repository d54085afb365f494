package io.tidelog.cli.client;

import io.tidelog.feature.JsonCall;
import io.tidelog.health.Facts;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;

/** Makes a private call on all brokers at once. For one thread. */
public final class BrokerCalls implements AutoCloseable {
  private final BrokerRequests requests;
  private final List<Facts.Broker> brokers;
  private final long timeoutMs;

  /** These brokers are not asked again, so that each delays the command only once. */
  private final Set<Integer> silent = new HashSet<>();

  /**
   * The responses to one call.
   *
   * @param results by broker id
   * @param lacking the brokers that have given no result
   */
  public record Responses<R>(Map<Integer, R> results, List<Integer> lacking) {}

  public BrokerCalls(BrokerOptions options, BrokerAdmin admin) {
    this(options, admin.brokers());
  }

  BrokerCalls(BrokerOptions options, List<Facts.Broker> brokers) {
    this.brokers = brokers;
    this.timeoutMs = options.timeoutMs();
    this.requests = new BrokerRequests(options, "tidelog");
  }

  /** Waits until all brokers have responded, the results are enough, or the timeout has passed. */
  public <Q, R> Responses<R> ask(JsonCall<Q, R> call, Q query, Predicate<Collection<R>> isEnough) {
    Map<Integer, CompletableFuture<AbstractResponse>> pending = new HashMap<>();
    for (Facts.Broker broker : brokers) {
      if (silent.contains(broker.id())) {
        continue;
      }
      pending.put(
          broker.id(),
          requests
              .send(
                  new Node(broker.id(), broker.host(), broker.port()),
                  new DescribeConfigsRequest.Builder(call.request(broker.id(), query)))
              .exceptionally(failure -> null)
              .completeOnTimeout(null, timeoutMs, TimeUnit.MILLISECONDS));
    }
    Map<Integer, R> results = new TreeMap<>();
    while (!pending.isEmpty() && !isEnough.test(results.values())) {
      CompletableFuture.anyOf(pending.values().toArray(CompletableFuture<?>[]::new)).join();
      for (int id : List.copyOf(pending.keySet())) {
        if (!pending.get(id).isDone()) {
          continue;
        }
        AbstractResponse response = pending.remove(id).join();
        if (response == null) {
          silent.add(id);
        } else {
          call.result((DescribeConfigsResponseData) response.data())
              .ifPresent(result -> results.put(id, result));
        }
      }
    }
    return new Responses<>(
        results,
        brokers.stream()
            .map(Facts.Broker::id)
            .filter(id -> !results.containsKey(id))
            .sorted()
            .toList());
  }

  @Override
  public void close() {
    requests.close();
  }
}
