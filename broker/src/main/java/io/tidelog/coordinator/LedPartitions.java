package io.tidelog.coordinator;

import io.tidelog.replica.Partition;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.server.util.timer.Timer;
import org.apache.kafka.server.util.timer.TimerTask;

/** The partitions of a coordinator's topic that this broker leads. Thread-safe. */
public final class LedPartitions {
  /** How long the first requests wait for loading before they get COORDINATOR_LOAD_IN_PROGRESS. */
  private static final long LOAD_TIMEOUT_MS = 1_000;

  /**
   * @param settled completes when the partition is loaded, or its load has failed or is abandoned
   * @param needsReload completes when a load that has failed is worth repeating
   */
  public record Led(
      Partition partition, CompletableFuture<Void> settled, CompletableFuture<Void> needsReload) {
    Led(Partition partition) {
      this(partition, new CompletableFuture<>(), new CompletableFuture<>());
    }
  }

  private final Map<Integer, Led> byIndex = new ConcurrentHashMap<>();

  public Led add(Partition partition) {
    Led led = new Led(partition);
    byIndex.put(partition.index(), led);
    return led;
  }

  public void remove(int index) {
    byIndex.remove(index);
  }

  /** Like {@link #allSettled}, but also completes after a timeout. */
  public CompletableFuture<Void> settled(Timer timer) {
    CompletableFuture<Void> timeout = new CompletableFuture<>();
    timer.add(
        new TimerTask(LOAD_TIMEOUT_MS) {
          @Override
          public void run() {
            timeout.complete(null);
          }
        });
    return CompletableFuture.anyOf(allSettled(), timeout).thenApply(done -> null);
  }

  /** Completes when every partition that is led now is loaded or has failed to load. */
  public CompletableFuture<Void> allSettled() {
    return CompletableFuture.allOf(
        byIndex.values().stream().map(Led::settled).toArray(CompletableFuture<?>[]::new));
  }

  /** Whether this partition is led, and is no longer loading. */
  public boolean isSettled(int index) {
    Led led = byIndex.get(index);
    return led != null && led.settled.isDone();
  }

  /** Whether this partition is loaded, and its log can take a batch without waiting. */
  public boolean canAppendAtOnce(int index, int maxBytes) {
    Led led = byIndex.get(index);
    return led != null && led.settled.isDone() && led.partition.canAppendAtOnce(maxBytes);
  }

  public Optional<Led> find(TopicPartition partition) {
    return Optional.ofNullable(byIndex.get(partition.partition()));
  }

  /**
   * As {@link #find}.
   *
   * @throws NotLeaderOrFollowerException if this broker does not lead it
   */
  public Partition require(TopicPartition partition) {
    return find(partition)
        .map(Led::partition)
        .orElseThrow(
            () ->
                new NotLeaderOrFollowerException("This broker is not the leader of " + partition));
  }
}
