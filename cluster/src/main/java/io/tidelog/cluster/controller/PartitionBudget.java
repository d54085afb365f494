package io.tidelog.cluster.controller;

import io.tidelog.storage.limit.Limit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.errors.PolicyViolationException;

/**
 * Applies tidelog.max.partitions to the whole cluster. The image lags behind the controller's
 * decisions, so a request holds its new partitions here until the image shows them.
 */
final class PartitionBudget {
  private final Limit limit;
  private final AtomicLong reserved = new AtomicLong();

  PartitionBudget(Limit limit) {
    this.limit = limit;
  }

  /** The new partitions of one request. */
  final class Reservation {
    private final AtomicLong held = new AtomicLong();

    /** Throws if these partitions would exceed the limit. Call it on the controller's thread. */
    void check(int partitions) {
      // In this order: a release in between must not hide partitions from both counts.
      if (!limit.hasRoomFor(reserved.get() + partitions)) {
        throw new PolicyViolationException(limit.reject(partitions + " new partition(s)"));
      }
    }

    void add(int partitions) {
      held.addAndGet(partitions);
      reserved.addAndGet(partitions);
    }

    void release() {
      reserved.addAndGet(-held.getAndSet(0));
    }
  }

  Reservation newReservation() {
    return new Reservation();
  }
}
