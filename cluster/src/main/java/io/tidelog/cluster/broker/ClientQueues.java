package io.tidelog.cluster.broker;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Lets each client have one call in progress on a shared connection, so that a call waits for at
 * most one of each other client. Thread-safe.
 */
final class ClientQueues {
  /** For all clients. One may queue as many calls as it leaves free for the others. */
  static final int MAX_WAITING = 1000;

  /** A client has an entry while it has a call in progress. */
  private final Map<Object, Deque<Supplier<CompletableFuture<?>>>> queues = new HashMap<>();

  private int waiting;

  /**
   * Starts the call after the client's earlier ones have completed.
   *
   * @throws TimeoutException if too many wait. A client's only call is never rejected.
   */
  <T> CompletableFuture<T> submit(Object client, Supplier<CompletableFuture<T>> call) {
    CompletableFuture<Void> turn = new CompletableFuture<>();
    CompletableFuture<T> result = turn.thenCompose(started -> call.get());
    boolean isFirst;
    synchronized (this) {
      var queue = queues.get(client);
      isFirst = queue == null;
      if (!isFirst && queue.size() >= MAX_WAITING - waiting) {
        throw new TimeoutException(
            "This client already has %d requests waiting for the active controller."
                .formatted(queue.size() + 1));
      }
      queues
          .computeIfAbsent(client, key -> new ArrayDeque<>())
          .add(() -> {
            turn.complete(null);
            return result;
          });
      waiting++;
    }
    if (isFirst) {
      startNext(client);
    }
    return result;
  }

  /** A loop, because hundreds of calls can fail at once. */
  private void startNext(Object client) {
    for (var next = take(client); next != null; next = take(client)) {
      CompletableFuture<?> started = next.get();
      if (!started.isDone()) {
        CompletableFuture<?> unused = started.whenComplete((done, failure) -> startNext(client));
        return;
      }
    }
  }

  private synchronized Supplier<CompletableFuture<?>> take(Object client) {
    var next = queues.get(client).poll();
    if (next == null) {
      queues.remove(client);
    } else {
      waiting--;
    }
    return next;
  }
}
