package io.tidelog.coordinator;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Sends the calls of one API to the leaders of partitions. Each broker has one request in flight,
 * and the calls that arrive meanwhile share the next one. Nothing is retried here. Thread-safe.
 *
 * @param <E> what a request says about one producer, apart from its partitions
 */
final class LeaderRequests<E> {
  private static final int MAX_CALLS_PER_REQUEST = 10_000;

  /** How calls become a request, and a response their results. */
  interface Api<E> {

    /** The partition whose leader gets the call. */
    TopicPartition destination(E entry, TopicPartition partition);

    /** What the response finds an entry by. A request has one entry for each key. */
    Object key(E entry);

    /** Whether the call does no harm if it arrives after its caller has given up. */
    boolean mayArriveLate(E entry);

    AbstractRequest.Builder<?> request(Map<E, Set<TopicPartition>> entries);

    /** The error of each call; null for one that the response lacks. */
    BiFunction<E, TopicPartition, Errors> results(AbstractResponse response);
  }

  /** Sends one request to a broker. */
  interface Network {
    CompletableFuture<AbstractResponse> send(int brokerId, AbstractRequest.Builder<?> request);
  }

  private record Call<E>(
      E entry,
      TopicPartition partition,
      TopicPartition destination,
      CompletableFuture<Void> result) {}

  private static final class Broker<E> {
    private final Deque<Call<E>> queued = new ArrayDeque<>();
    private List<Call<E>> inFlight = List.of();
  }

  private final Api<E> api;
  private final ToIntFunction<TopicPartition> leaders;
  private final Network network;

  /** By id. Guarded by this; results are completed outside the lock. */
  private final Map<Integer, Broker<E>> brokers = new HashMap<>();

  /**
   * @param leaders the id of a partition's current leader, or a negative number
   */
  LeaderRequests(Api<E> api, ToIntFunction<TopicPartition> leaders, Network network) {
    this.api = api;
    this.leaders = leaders;
    this.network = network;
  }

  /**
   * Makes one call for each partition. A result fails with the error in the response, with
   * NetworkException, or with NotLeaderOrFollowerException if there is no leader or it changes. A
   * call that is cancelled in time is not sent.
   */
  Map<TopicPartition, CompletableFuture<Void>> send(
      E entry, Collection<TopicPartition> partitions) {
    Map<TopicPartition, CompletableFuture<Void>> results = new HashMap<>();
    Set<Integer> ids = new HashSet<>();
    synchronized (this) {
      for (TopicPartition partition : partitions) {
        TopicPartition destination = api.destination(entry, partition);
        int id = leaders.applyAsInt(destination);
        if (id < 0) {
          results.put(
              partition,
              CompletableFuture.failedFuture(
                  new NotLeaderOrFollowerException(destination + " has no leader.")));
        } else {
          Call<E> call = new Call<>(entry, partition, destination, new CompletableFuture<>());
          brokers.computeIfAbsent(id, first -> new Broker<>()).queued.add(call);
          results.put(partition, call.result);
          ids.add(id);
        }
      }
    }
    ids.forEach(this::sendNext);
    return results;
  }

  private void sendNext(int id) {
    List<Call<E>> calls = take(id);
    if (calls.isEmpty()) {
      return;
    }
    Map<E, Set<TopicPartition>> entries = new LinkedHashMap<>();
    for (Call<E> call : calls) {
      entries.computeIfAbsent(call.entry, first -> new LinkedHashSet<>()).add(call.partition);
    }
    CompletableFuture<?> unused =
        CompletableFuture.completedFuture(entries)
            .thenCompose(all -> network.send(id, api.request(all)))
            .thenApply(api::results)
            .whenComplete((results, failure) -> {
              synchronized (this) {
                brokers.get(id).inFlight = List.of();
              }
              sendNext(id);
              calls.forEach(call -> complete(call, id, results, failure));
            });
  }

  /** The calls of the next request; none while one is in flight. */
  private synchronized List<Call<E>> take(int id) {
    Broker<E> broker = brokers.get(id);
    if (!broker.inFlight.isEmpty()) {
      return List.of();
    }
    List<Call<E>> taken = new ArrayList<>();
    Map<Object, E> byKey = new HashMap<>();
    for (int left = broker.queued.size(); left > 0; left--) {
      Call<E> call = broker.queued.remove();
      if (call.result.isDone()) {
        continue;
      }
      E first = byKey.computeIfAbsent(api.key(call.entry), key -> call.entry);
      boolean fits = taken.size() < MAX_CALLS_PER_REQUEST && first.equals(call.entry);
      (fits ? taken : broker.queued).add(call);
    }
    broker.inFlight = taken;
    return taken;
  }

  private void complete(
      Call<E> call, int id, BiFunction<E, TopicPartition, Errors> results, Throwable failure) {
    Errors error = failure == null ? results.apply(call.entry, call.partition) : null;
    if (error == Errors.NONE) {
      call.result.complete(null);
    } else if (error != null) {
      call.result.completeExceptionally(error.exception("Broker " + id + " returned " + error));
    } else {
      String reason =
          failure == null
              ? "its response lacks " + call.partition
              : TransactionErrors.cause(failure).getMessage();
      call.result.completeExceptionally(
          new NetworkException("The request to broker " + id + " failed: " + reason));
    }
  }

  /**
   * Fails the calls that wait for a broker that is no longer their leader. An unreachable broker
   * would otherwise hold them until the request times out.
   */
  void leadersChanged() {
    List<Call<E>> moved = new ArrayList<>();
    synchronized (this) {
      brokers.forEach((id, broker) -> {
        broker.queued.removeIf(call -> hasMoved(call, id) && moved.add(call));
        for (Call<E> call : broker.inFlight) {
          if (hasMoved(call, id) && api.mayArriveLate(call.entry)) {
            moved.add(call);
          }
        }
      });
    }
    for (Call<E> call : moved) {
      call.result.completeExceptionally(
          new NotLeaderOrFollowerException("The leader of " + call.destination + " has changed."));
    }
  }

  private boolean hasMoved(Call<E> call, int id) {
    return leaders.applyAsInt(call.destination) != id;
  }
}
