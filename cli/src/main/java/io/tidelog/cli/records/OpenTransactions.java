package io.tidelog.cli.records;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.Partitions;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.NullMarked;

/**
 * Reports where an open transaction holds reading back. A read_committed consumer cannot see that:
 * it takes the last stable offset for the end of the log.
 */
@NullMarked
final class OpenTransactions {
  /** Most transactions end sooner, and a reader that follows a topic need not hear of those. */
  private static final long PATIENCE_NS = TimeUnit.SECONDS.toNanos(3);

  /** The offsets from the last stable offset to below the high watermark; often none. */
  private record Unstable(long from, long to) {}

  private final Partitions lookup;
  private final IsolationLevel isolation;
  private final Supplier<Consumer<byte[], byte[]>> uncommittedReaders;
  private final Warnings warnings;

  /** The last stable offset that was last reported. */
  private final Map<TopicPartition, Long> reported = new HashMap<>();

  /** The lookups run on another thread, because a partition without a leader takes long. */
  private CompletableFuture<Map<TopicPartition, Unstable>> current =
      CompletableFuture.completedFuture(Map.of());

  private CompletableFuture<Map<TopicPartition, Unstable>> next = current;

  /** The result of {@link #look}, which later lookups do not replace. */
  private CompletableFuture<Map<TopicPartition, Unstable>> first = current;

  private long lookedAtNs = System.nanoTime();

  OpenTransactions(
      BrokerAdmin admin,
      IsolationLevel isolation,
      Supplier<Consumer<byte[], byte[]>> uncommittedReaders,
      Warnings warnings) {
    this.uncommittedReaders = uncommittedReaders;
    this.lookup = new Partitions(admin);
    this.isolation = isolation;
    this.warnings = warnings;
  }

  /** Call it before the consumer asks for its end offsets, so that those are not older. */
  void look(Collection<TopicPartition> partitions) {
    startLookup(partitions);
    current = next;
    first = next;
    var _ = current.copy().completeOnTimeout(Map.of(), PATIENCE_NS, TimeUnit.NANOSECONDS).join();
  }

  /** Looks again if that is due. Returns whether the last look is now old enough to be reported. */
  boolean lookAgain(Collection<TopicPartition> partitions) {
    boolean isDue = System.nanoTime() - lookedAtNs >= PATIENCE_NS && next.isDone();
    if (isDue) {
      current = next;
      startLookup(partitions);
    }
    return isDue;
  }

  private void startLookup(Collection<TopicPartition> partitions) {
    List<TopicPartition> assigned = List.copyOf(partitions);
    next = CompletableFuture.supplyAsync(() -> find(assigned), Thread::startVirtualThread);
    lookedAtNs = System.nanoTime();
  }

  private Map<TopicPartition, Unstable> find(List<TopicPartition> partitions) {
    Map<TopicPartition, Unstable> found = new HashMap<>();
    if (isolation == IsolationLevel.READ_COMMITTED) {
      // In this order, only a transaction can make the second offset the lower one.
      Map<TopicPartition, Long> ends = lookup.availableEndOffsets(partitions);
      lookup
          .available(ends.keySet(), OffsetSpec.latest(), isolation)
          .forEach((partition, stable) ->
              found.put(partition, new Unstable(stable, ends.getOrDefault(partition, stable))));
    }
    return found;
  }

  /**
   * The high watermarks at the last {@link #look}, or later ones where that failed. Every record
   * that was committed by then is below them. Empty if no transaction can hold the consumer back.
   */
  Map<TopicPartition, Long> highWatermarks(Collection<TopicPartition> partitions) {
    Map<TopicPartition, Long> ends = new HashMap<>();
    if (isolation == IsolationLevel.READ_COMMITTED) {
      first.join().forEach((partition, range) -> ends.put(partition, range.to()));
      List<TopicPartition> unknown = partitions.stream().filter(p -> !ends.containsKey(p)).toList();
      ends.putAll(lookup.offsets(unknown, OffsetSpec.latest()));
    }
    return ends;
  }

  /**
   * Reads past the open transactions, and returns the partitions that have no wanted record there.
   *
   * @param ends where to stop in each partition
   */
  Set<TopicPartition> withoutWanted(
      Map<TopicPartition, Long> ends,
      ToLongFunction<TopicPartition> position,
      LongPredicate isWantedTime,
      long timeoutMs) {
    Set<TopicPartition> without = new HashSet<>();
    Set<TopicPartition> unknown = new HashSet<>(ends.keySet());
    try (Consumer<byte[], byte[]> reader = uncommittedReaders.get()) {
      reader.assign(ends.keySet());
      unknown.forEach(partition -> reader.seek(partition, position.applyAsLong(partition)));
      long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
      while (!unknown.isEmpty() && System.nanoTime() - deadlineNs < 0) {
        var records = reader.poll(Duration.ofMillis(200));
        for (TopicPartition partition : List.copyOf(unknown)) {
          long end = Objects.requireNonNull(ends.get(partition));
          boolean hasWanted =
              records.records(partition).stream()
                  .anyMatch(
                      record -> record.offset() < end && isWantedTime.test(record.timestamp()));
          if (hasWanted || reader.position(partition) >= end) {
            unknown.remove(partition);
            reader.pause(List.of(partition));
            if (!hasWanted) {
              without.add(partition);
            }
          }
        }
      }
    }
    return without;
  }

  /** The end of the log, given the end that the consumer sees. */
  long logEnd(TopicPartition partition, long stableEnd) {
    Unstable range = current.join().get(partition);
    return range == null ? stableEnd : Math.max(stableEnd, range.to());
  }

  /**
   * Warns once of each transaction at which reading stands.
   *
   * @param position negative for a partition of which no more is wanted
   */
  void report(ToLongFunction<TopicPartition> position) {
    current
        .join()
        .forEach((partition, range) -> {
          long offset = position.applyAsLong(partition);
          if (range.from() <= offset
              && offset < range.to()
              && !Long.valueOf(range.from()).equals(reported.put(partition, range.from()))) {
            warnings.print(
                "an open transaction holds back offsets %d to %d of %s. `tidelog explain lso %s` names it, and --client isolation.level=read_uncommitted reads past it."
                    .formatted(offset, range.to() - 1, partition, partition.topic()));
          }
        });
  }
}
