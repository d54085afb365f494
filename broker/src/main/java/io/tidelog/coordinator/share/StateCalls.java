package io.tidelog.coordinator.share;

import io.tidelog.coordinator.LazyCoordinator;
import io.tidelog.coordinator.share.StateApi.Result;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Leaders;
import io.tidelog.replica.Topic;
import io.tidelog.storage.pace.Backoff;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.Surroundings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.server.share.SharePartitionKey;

/**
 * Routes the calls of one API to the coordinator of each share partition, and retries them while
 * that coordinator moves or loads. This broker's own coordinator is called directly. One request
 * for each group is in flight to another broker, and the calls that arrive meanwhile share the next
 * request. Thread-safe.
 */
final class StateCalls<P, R> {
  static final long RETRY_MS = 30_000;
  private static final long FIRST_BACKOFF_MS = 20;
  private static final long MAX_BACKOFF_MS = 1_000;
  private static final int MAX_CALLS_PER_REQUEST = 1_000;

  private record Key(Uuid topicId, int partition) {}

  private record Lane(int brokerId, String group) {}

  private final class Call {
    private final String group;
    private final Key key;
    private final P body;
    private final long deadlineMs = nowMs() + RETRY_MS;
    private final CompletableFuture<R> result = new CompletableFuture<>();
    private final Backoff backoff = new Backoff(FIRST_BACKOFF_MS);

    Call(String group, Key key, P body) {
      this.group = group;
      this.key = key;
      this.body = body;
    }

    AbstractRequest request() {
      return api.request().apply(group, Map.of(key.topicId, List.of(body))).build();
    }
  }

  private final StateApi<P, R> api;
  private final CombinedNode node;
  private final LazyCoordinator<RunningShareState> host;
  private final Surroundings around;

  /** The waiting calls of each lane that has a request in flight. Guarded by this. */
  private final Map<Lane, Deque<Call>> lanes = new HashMap<>();

  StateCalls(
      StateApi<P, R> api,
      CombinedNode node,
      LazyCoordinator<RunningShareState> host,
      Surroundings around) {
    this.api = api;
    this.node = node;
    this.host = host;
    this.around = around;
  }

  /** The future never fails; an error is in its result. */
  CompletableFuture<R> call(String group, Uuid topicId, int partition, P body) {
    Call call = new Call(group, new Key(topicId, partition), body);
    attempt(call);
    return call.result;
  }

  private void attempt(Call call) {
    if (node.cache().image().topics().getPartition(call.key.topicId, call.key.partition) == null) {
      call.result.complete(failure(call, Errors.UNKNOWN_TOPIC_OR_PARTITION).body());
    } else if (call.group.isEmpty()) {
      call.result.complete(failure(call, Errors.INVALID_GROUP_ID).body());
    } else if (!host.isInCluster()) {
      callLocally(call);
    } else {
      CompletableFuture<?> unused =
          host.topic()
              .whenComplete(
                  (topic, failure) -> route(call, failure == null ? leader(topic, call) : -1));
    }
  }

  private int leader(Topic state, Call call) {
    String key =
        SharePartitionKey.asCoordinatorKey(call.group, call.key.topicId, call.key.partition);
    int index = LazyCoordinator.partitionFor(key, state.partitionCount());
    return state.partitions().get(index).state().leader;
  }

  private void route(Call call, int brokerId) {
    if (brokerId < 0) {
      finish(call, failure(call, Errors.COORDINATOR_NOT_AVAILABLE));
    } else if (brokerId == node.cache().node().nodeId()) {
      callLocally(call);
    } else {
      Lane lane = new Lane(brokerId, call.group);
      if (enqueue(lane, call)) {
        sendNext(lane);
      }
    }
  }

  private void callLocally(Call call) {
    CompletableFuture<?> unused =
        host.started()
            .thenCompose(state -> state.serve(call.request().data()))
            .whenComplete((response, failure) -> finish(Map.of(call.key, call), response, failure));
  }

  /** Returns whether the lane was idle. */
  private synchronized boolean enqueue(Lane lane, Call call) {
    boolean wasIdle = !lanes.containsKey(lane);
    lanes.computeIfAbsent(lane, first -> new ArrayDeque<>()).add(call);
    return wasIdle;
  }

  /** A response names a partition only once, so a second call for it waits for the next request. */
  private synchronized Map<Key, Call> take(Lane lane) {
    Deque<Call> waiting = lanes.get(lane);
    Map<Key, Call> calls = new LinkedHashMap<>();
    while (!waiting.isEmpty()
        && calls.size() < MAX_CALLS_PER_REQUEST
        && calls.putIfAbsent(waiting.peek().key, waiting.peek()) == null) {
      waiting.remove();
    }
    if (calls.isEmpty()) {
      lanes.remove(lane);
    }
    return calls;
  }

  private synchronized List<Call> abandon(Lane lane) {
    return List.copyOf(lanes.remove(lane));
  }

  private void sendNext(Lane lane) {
    Map<Key, Call> calls = take(lane);
    if (calls.isEmpty()) {
      return;
    }
    Map<Uuid, List<P>> topics = new LinkedHashMap<>();
    calls.forEach(
        (key, call) -> topics.computeIfAbsent(key.topicId, id -> new ArrayList<>()).add(call.body));
    CompletableFuture<?> unused =
        node.leaders()
            .send(lane.brokerId, api.request().apply(lane.group, topics), Leaders.Lane.NODE)
            .whenComplete((response, failure) -> {
              if (failure == null) {
                // First, so that the calls that these results cause share the next request.
                finish(calls, response.data(), null);
                sendNext(lane);
              } else {
                // The broker may be gone, so the waiting calls look for their coordinator too.
                List<Call> waiting = abandon(lane);
                Errors error = Errors.COORDINATOR_NOT_AVAILABLE;
                calls.values().forEach(call -> finish(call, failure(call, error)));
                waiting.forEach(call -> finish(call, failure(call, error)));
              }
            });
  }

  private void finish(Map<Key, Call> calls, ApiMessage response, Throwable failure) {
    Map<Key, Result<R>> results = new HashMap<>();
    if (failure == null) {
      for (Result<R> result : api.results().apply(response)) {
        results.put(new Key(result.topicId(), result.partition()), result);
      }
    }
    Errors otherwise = failure == null ? Errors.UNKNOWN_SERVER_ERROR : Errors.forException(failure);
    calls.forEach((key, call) ->
        finish(call, results.containsKey(key) ? results.get(key) : failure(call, otherwise)));
  }

  /** A coordinator may not know a new topic yet, so UNKNOWN_TOPIC_OR_PARTITION is retried too. */
  private void finish(Call call, Result<R> result) {
    if (result.error().exception() instanceof RetriableException
        && result.error() != Errors.FENCED_LEADER_EPOCH
        && nowMs() < call.deadlineMs
        && !host.isClosed()) {
      long delayMs = call.backoff.nextMs(MAX_BACKOFF_MS);
      around.scheduler().lane(Scheduler.Lane.TIMERS).after(delayMs, () -> attempt(call));
    } else {
      call.result.complete(result.body());
    }
  }

  private Result<R> failure(Call call, Errors error) {
    return api.results().apply(call.request().getErrorResponse(error.exception()).data()).get(0);
  }

  private long nowMs() {
    return around.elapsedMs();
  }
}
