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

  /** One load of a partition, and the time in which its state is served. */
  public static final class Led {
    private final CompletableFuture<Void> settled = new CompletableFuture<>();
    private final CompletableFuture<Void> needsReload = new CompletableFuture<>();
    private volatile Partition partition;
    private volatile boolean isLoaded;

    Led(Partition partition) {
      this.partition = partition;
    }

    /** In the leader epoch in which the state is written. */
    public Partition partition() {
      return partition;
    }

    /** Completes when the partition is loaded, or its load has failed or is abandoned. */
    public CompletableFuture<Void> settled() {
      return settled;
    }

    /** Completes when a load that has failed is worth repeating. */
    public CompletableFuture<Void> needsReload() {
      return needsReload;
    }

    void markLoaded() {
      isLoaded = true;
      settled.complete(null);
    }

    /** Moves a loaded state on to a later epoch, unless somebody else can have changed the log. */
    void continueIn(Partition later) {
      if (isLoaded && partition.isSameReplica(later) && partition.hasStayedLeader()) {
        partition = later;
      }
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

  /** See {@link Partition#markBlocked}. */
  Runnable markBlocked(int index) {
    Led led = byIndex.get(index);
    return led == null ? () -> {} : led.partition.markBlocked();
  }

  /**
   * Whether this partition was handed over. Its shard stays loaded until the disk takes the new
   * metadata, but does not know the producers, members and offsets that its successor has accepted.
   */
  public boolean isDeposed(int index) {
    Led led = byIndex.get(index);
    return led != null && led.partition.isDeposed();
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
    return requireLed(partition).partition();
  }

  Led requireLed(TopicPartition partition) {
    return find(partition)
        .orElseThrow(() ->
            new NotLeaderOrFollowerException("This broker is not the leader of " + partition));
  }
}
