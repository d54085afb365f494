package io.tidelog.cli.client;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.feature.BrokerRounds;
import io.tidelog.feature.JsonCall;
import io.tidelog.health.Facts;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsRequest;

/** Makes a private call on all brokers at once. For one thread. */
public final class BrokerCalls implements AutoCloseable {
  private final BrokerRequests requests;
  private final Map<Integer, Node> brokers = new TreeMap<>();
  private final long timeoutMs;

  private final BrokerRounds rounds = new BrokerRounds(System::nanoTime);

  /** Why a call can never fit the budget of a broker; null if none has said so. */
  private volatile String overBudget;

  /**
   * The responses to one call.
   *
   * @param results by broker id
   * @param lacking the brokers that have given no result
   * @param silent those of them that have not responded in time, or were not ready
   */
  public record Responses<R>(
      Map<Integer, R> results, List<Integer> lacking, List<Integer> silent) {}

  public BrokerCalls(BrokerOptions options, BrokerAdmin admin) {
    this(options, admin.brokers());
  }

  BrokerCalls(BrokerOptions options, List<Facts.Broker> brokers) {
    brokers.forEach(one -> this.brokers.put(one.id(), new Node(one.id(), one.host(), one.port())));
    this.timeoutMs = options.timeoutMs();
    this.requests = new BrokerRequests(options, "tidelog");
  }

  /** Waits until all brokers have responded, the results are enough, or the timeout has passed. */
  public <Q, R> Responses<R> ask(JsonCall<Q, R> call, Q query, Predicate<Collection<R>> isEnough) {
    Map<Integer, R> results = new TreeMap<>();
    try {
      rounds
          .ask(
              brokers.keySet(),
              id -> send(id, call, query),
              timeoutMs,
              all -> isEnough.test(all.stream().flatMap(Optional::stream).toList()))
          .forEach((id, response) -> response.ifPresent(result -> results.put(id, result)));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CommandException.failed("interrupted while waiting for the brokers");
    }
    if (overBudget != null) {
      throw CommandException.failed(overBudget);
    }
    return new Responses<>(
        results,
        brokers.keySet().stream().filter(id -> !results.containsKey(id)).toList(),
        rounds.silent());
  }

  private <Q, R> CompletableFuture<Optional<R>> send(int id, JsonCall<Q, R> call, Q query) {
    return requests
        .send(brokers.get(id), new DescribeConfigsRequest.Builder(call.request(id, query)))
        .thenApply(response -> {
          var data = (DescribeConfigsResponseData) response.data();
          data.results().stream()
              .filter(result -> result.errorCode() == Errors.POLICY_VIOLATION.code())
              .forEach(result -> overBudget = "broker " + id + ": " + result.errorMessage());
          return resultOf(call, data);
        });
  }

  /** Throws if the broker is not ready, as a coordinator that loads its groups. */
  public static <R> Optional<R> resultOf(
      JsonCall<?, R> call, DescribeConfigsResponseData response) {
    for (var result : response.results()) {
      if (Errors.forCode(result.errorCode()).exception() instanceof RetriableException notReady) {
        throw notReady;
      }
    }
    return call.result(response);
  }

  @Override
  public void close() {
    requests.close();
  }
}
