package io.tidelog.coordinator.txn;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.CoordinatorLoadInProgressException;

/** A small pool of producer ids for decisions that must not block. Thread-safe. */
final class SpareProducerIds {
  private static final int ENOUGH = 8;

  private final Supplier<CompletableFuture<Long>> source;
  private final Queue<Long> spare = new ArrayDeque<>();

  /**
   * @param source supplies unused producer ids
   */
  SpareProducerIds(Supplier<CompletableFuture<Long>> source) {
    this.source = source;
  }

  /** Adds an id unless the pool is full. Fails if no id can be allocated. */
  CompletableFuture<Void> ready() {
    synchronized (this) {
      if (spare.size() >= ENOUGH) {
        return CompletableFuture.completedFuture(null);
      }
    }
    return source.get().thenAccept(this::add);
  }

  private synchronized void add(long id) {
    spare.add(id);
  }

  /**
   * Takes an unused id.
   *
   * @throws CoordinatorLoadInProgressException if the pool is empty; it is refilled before the
   *     client retries
   */
  long take() {
    Long id;
    synchronized (this) {
      id = spare.poll();
    }
    if (id == null) {
      CompletableFuture<?> unused = ready();
      throw new CoordinatorLoadInProgressException("A producer id is being allocated.");
    }
    return id;
  }
}
