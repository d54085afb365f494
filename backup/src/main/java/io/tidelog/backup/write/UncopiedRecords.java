package io.tidelog.backup.write;

import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Point;
import io.tidelog.config.BackupSettings;
import io.tidelog.config.ServerSettings;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding;
import io.tidelog.metadata.Ids;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.ExpiryGuard;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps retention from deleting records that the newest restore point does not have. It gives way
 * when the disk is nearly full, so that a store that is down does not stop the producers. Every
 * replica has one, because each applies retention and may lead next. Thread-safe.
 */
@NullMarked
public final class UncopiedRecords implements ExpiryGuard {
  private static final Logger LOG = LoggerFactory.getLogger(BackupAgent.class);

  /** A short retention often has to wait for the next point, which is no problem. */
  private static final long REPORTED_AFTER_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Surroundings around;
  private final int minFreePercent;
  private final Map<LogId, Wait> waits = new ConcurrentHashMap<>();

  /** The end offsets in the newest point that this broker has seen. */
  private volatile Map<LogId, Long> copied = Map.of();

  /** Retention has wanted to delete the records below an offset since this time. */
  private record Wait(long endOffset, long sinceNanos) {}

  /** It knows no point yet. */
  public UncopiedRecords(Surroundings around, ServerSettings settings) {
    this.around = around;
    this.minFreePercent = settings.integer(BackupSettings.MIN_FREE_PERCENT);
  }

  @Override
  public boolean mayExpire(PartitionLog log, long endOffset) {
    LogId id = idOf(log);
    long from = Math.max(copied.getOrDefault(id, 0L), log.view().start());
    if (endOffset <= from || minFreePercent >= 100 || !BackupAgent.copies(id.topic())) {
      return true;
    }
    if (isNearlyFull(Objects.requireNonNull(log.directory().getParent()))) {
      waits.remove(id);
      LOG.warn(
          "Retention deletes the offsets {} to {} of {} although the backup may lack them, because less than {} % of the disk is free ({})",
          from, endOffset - 1, id, minFreePercent, BackupSettings.MIN_FREE_PERCENT);
      return true;
    }
    waits.putIfAbsent(id, new Wait(endOffset, around.platform().nanoTime()));
    return false;
  }

  private static LogId idOf(PartitionLog log) {
    var name = log.topicPartition();
    return new LogId(name.topic(), Ids.uuid(log.topicId()), name.partition());
  }

  private boolean isNearlyFull(Path directory) {
    try {
      return around.disk().usableBytes(directory)
          < around.disk().totalBytes(directory) / 100 * minFreePercent;
    } catch (IOException failedDirectory) {
      return false; // An unknown size is no reason to delete.
    }
  }

  /** Takes the newest point, which must be this node's or its cluster's. */
  void stored(Point point) {
    copied = point.logs().stream().collect(Collectors.toMap(LogCopy::id, LogCopy::end));
    waits
        .entrySet()
        .removeIf(wait -> wait.getValue().endOffset <= copied.getOrDefault(wait.getKey(), 0L));
  }

  /**
   * Whether retention waits for a newer point. It forgets the logs that have nothing to wait for.
   */
  boolean awaitsPoint(LogStore store) {
    waits
        .entrySet()
        .removeIf(wait ->
            store
                .find(wait.getKey().partition())
                .filter(log ->
                    idOf(log).equals(wait.getKey())
                        && log.view().start() < wait.getValue().endOffset)
                .isEmpty());
    return !waits.isEmpty();
  }

  Optional<Problem> problem() {
    long nowNanos = around.platform().nanoTime();
    long waiting =
        waits.values().stream()
            .filter(wait -> nowNanos - wait.sinceNanos >= REPORTED_AFTER_NANOS)
            .count();
    return waiting == 0
        ? Optional.empty()
        : Optional.of(
            new Problem(
                Finding.Kind.RETENTION_WAITS,
                "",
                "retention waits: the backup lacks expired records of %d partition(s)"
                    .formatted(waiting),
                "Remove what delays the backup. Once less than %d %% of the disk is free, retention deletes them anyway (%s)."
                    .formatted(minFreePercent, BackupSettings.MIN_FREE_PERCENT)));
  }
}
