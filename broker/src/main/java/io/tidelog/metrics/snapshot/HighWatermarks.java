package io.tidelog.metrics.snapshot;

import io.tidelog.replica.Leaders;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.TopicPartition;

/**
 * One reading of the high watermarks of partitions in a cluster. It asks their leaders, because a
 * local follower may be far behind. Not thread-safe.
 */
final class HighWatermarks {
  private static final long MAX_WAIT_MS = 1_000;

  private final Leaders leaders;
  private final Set<TopicPartition> asked = new HashSet<>();
  private final Map<TopicPartition, Long> known = new HashMap<>();

  /** These brokers are not asked again, so that each delays the reading only once. */
  private final Set<Integer> silent = new HashSet<>();

  HighWatermarks(Leaders leaders) {
    this.leaders = leaders;
  }

  /** Reads those of these partitions that it has not read before. Waits at most a second. */
  void read(Collection<TopicPartition> partitions) throws InterruptedException {
    Map<TopicPartition, CompletableFuture<Long>> offsets =
        leaders.highWatermarks(
            partitions.stream()
                .filter(name -> asked.add(name) && !silent.contains(leaderOf(name)))
                .toList(),
            Leaders.Lane.NODE);
    try {
      CompletableFuture.allOf(offsets.values().toArray(CompletableFuture<?>[]::new))
          .get(MAX_WAIT_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException someAreUnknown) {
      offsets.forEach(
          (name, offset) -> {
            if (offset.cancel(false) && leaderOf(name) != Leaders.NONE) {
              silent.add(leaderOf(name));
            }
          });
    }
    offsets.forEach(
        (name, offset) -> {
          if (!offset.isCompletedExceptionally()) {
            known.put(name, offset.join());
          }
        });
  }

  private int leaderOf(TopicPartition name) {
    return leaders.otherLeaderOf(name.topic(), name.partition());
  }

  /** Empty if the partition has no leader, or its leader did not report it. */
  OptionalLong of(TopicPartition partition) {
    Long offset = known.get(partition);
    return offset == null ? OptionalLong.empty() : OptionalLong.of(offset);
  }
}
