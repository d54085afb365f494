package io.tidelog.cluster.controller;

import io.tidelog.limit.Limit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.image.TopicsImage;

/**
 * Applies tidelog.max.partitions to the whole cluster. The image lags behind the controller's
 * decisions, so a request holds its new partitions here until the image shows them.
 */
final class PartitionBudget {
  private final Limit limit;
  private final Supplier<TopicsImage> topics;
  private final AtomicLong reserved = new AtomicLong();

  /** Only the controller's thread uses these two. */
  private TopicsImage counted = TopicsImage.EMPTY;

  private long existing;

  PartitionBudget(Limit limit, Supplier<TopicsImage> topics) {
    this.limit = limit;
    this.topics = topics;
  }

  /** The new partitions of one request. */
  final class Reservation {
    private final AtomicLong held = new AtomicLong();

    /** Throws if these partitions would exceed the limit. Call it on the controller's thread. */
    void check(int partitions) {
      // In this order: a release in between must not hide partitions from both counts.
      long used = reserved.get() + existing();
      if (partitions > limit.max() - used) {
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

  @SuppressWarnings("ReferenceEquality") // Equality would compare all partitions.
  private long existing() {
    TopicsImage now = topics.get();
    if (now != counted) {
      counted = now;
      existing = now.topicsById().values().stream().mapToLong(t -> t.partitions().size()).sum();
    }
    return existing;
  }
}
