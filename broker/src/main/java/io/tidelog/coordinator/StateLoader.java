package io.tidelog.coordinator;

import io.tidelog.coordinator.LedPartitions.Led;
import io.tidelog.replica.Partition;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.LostOffsetsException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.common.runtime.CoordinatorLoader;
import org.apache.kafka.coordinator.common.runtime.CoordinatorPlayback;
import org.apache.kafka.coordinator.common.runtime.Deserializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads a coordinator's state from the partitions that this broker starts to lead, one at a time on
 * the executor. A load stops early if leadership is lost or the loader is closed.
 *
 * <p>In a cluster a load first waits until the whole log is committed: the new leader's high
 * watermark may be below writes that the previous leader has acknowledged.
 *
 * @param <U> the coordinator's record type
 */
public final class StateLoader<U> implements CoordinatorLoader<U> {
  private static final Logger LOG = LoggerFactory.getLogger(StateLoader.class);

  private final LedPartitions led;
  private final Executor executor;
  private final Time time;
  private final int bufferBytes;
  private final IntFunction<Deserializer<U>> records;
  private volatile boolean closed;

  /**
   * @param bufferBytes how much to read at a time; a single batch may be larger
   */
  public StateLoader(
      LedPartitions led, Executor executor, Time time, int bufferBytes, Deserializer<U> records) {
    this(led, executor, time, bufferBytes, (int partition) -> records);
  }

  /**
   * @param records supplies the deserializer of each load, by partition
   */
  public StateLoader(
      LedPartitions led,
      Executor executor,
      Time time,
      int bufferBytes,
      IntFunction<Deserializer<U>> records) {
    this.led = led;
    this.executor = executor;
    this.time = time;
    this.bufferBytes = bufferBytes;
    this.records = records;
  }

  @Override
  public CompletableFuture<LoadSummary> load(
      TopicPartition partition, CoordinatorPlayback<U> playback) {
    Result result = new Result();
    Optional<Led> found = led.find(partition);
    if (found.isEmpty()) {
      result.completeExceptionally(notLed(partition));
      return result;
    }
    Led target = found.get();
    Partition source = target.partition();
    BooleanSupplier wanted =
        () -> !closed && led.find(partition).equals(found) && !source.isFenced();
    long askedMs = time.milliseconds();
    StateReplay<U> replay =
        new StateReplay<>(source, playback, records.apply(source.index()), bufferBytes);
    Runnable load =
        () -> {
          try {
            long startMs = time.milliseconds();
            if (!replay.run(wanted) || source.isFenced()) {
              throw notLed(partition);
            }
            result.complete(replay.summary(askedMs, startMs, time.milliseconds()));
          } catch (Throwable e) {
            giveUp(target, result, e);
            if (e instanceof LostOffsetsException || replay.hasFailedToRead()) {
              new RestoreWatch(target, replay::isStillUnreadable, executor).start();
            }
          }
        };
    // The wait fails if the log is fenced, and also if the ISR is too small after the commit.
    CompletableFuture<?> unused =
        CompletableFuture.allOf(source.awaitInheritedRecords(), result.awaited)
            .whenCompleteAsync((committed, failure) -> load.run(), executor);
    return result;
  }

  /**
   * Kafka's runtime applies a result to whichever load of the partition is then in progress. So a
   * load starts only after the runtime has registered its action. A failure is then queued before
   * the partition is unloaded, and cannot fail the next load.
   */
  private static final class Result extends CompletableFuture<LoadSummary> {
    private final CompletableFuture<Void> awaited = new CompletableFuture<>();

    @Override
    public CompletableFuture<LoadSummary> whenComplete(
        BiConsumer<? super LoadSummary, ? super Throwable> action) {
      CompletableFuture<LoadSummary> next = super.whenComplete(action);
      awaited.complete(null);
      return next;
    }
  }

  private static void giveUp(Led target, CompletableFuture<LoadSummary> result, Throwable cause) {
    if (target.partition().isFenced()) {
      // The partition will be unloaded. The runtime could apply a failure to its next load.
      target.settled().complete(null);
      return;
    }
    Partition partition = target.partition();
    if (cause instanceof LostOffsetsException lost
        && hasNoBytes(lost.stretch().part())
        && !partition.isLostEverywhere(lost.stretch().part().firstOffset())) {
      // An elected replica restores its last records after any crash. Clients wait for the load.
      LOG.info(
          "The coordinator of {} waits until its missing offsets are restored",
          target.partition().topicPartition());
      target.settled().complete(null);
      return;
    }
    if (!(cause instanceof NotLeaderOrFollowerException)) {
      LOG.error(
          "Could not load the coordinator state from {}, so its groups or transactions are unavailable: {}{}",
          partition.topicPartition(),
          cause.getMessage(),
          cause instanceof LostOffsetsException lost && !hasNoBytes(lost.stretch().part())
              ? ". Restore them, or accept the loss with `tidelog cluster give-up %s --partition %d`"
                  .formatted(partition.topicPartition().topic(), partition.index())
              : "");
    }
    result.completeExceptionally(cause);
    target.settled().complete(null);
  }

  private static boolean hasNoBytes(LogPart range) {
    return range.from() == range.to();
  }

  private static NotLeaderOrFollowerException notLed(TopicPartition partition) {
    return new NotLeaderOrFollowerException(
        "Stopped loading " + partition + ", because this broker no longer leads it.");
  }

  @Override
  public void close() {
    closed = true;
  }
}
