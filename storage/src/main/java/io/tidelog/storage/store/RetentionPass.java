package io.tidelog.storage.store;

import io.tidelog.disk.DiskFullException;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.retention.FutureSegment;
import io.tidelog.storage.retention.Retention;
import io.tidelog.storage.retention.Verdict;
import io.tidelog.storage.store.TaskFailures.Task;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.SegmentInfo;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.function.Predicate;

/**
 * Applies retention to logs. A new log start offset must be in the checkpoint before segments are
 * deleted, and that file lists every partition. So a group of logs shares one write of it;
 * otherwise a pass would take time quadratic in the number of partitions.
 */
final class RetentionPass {
  /** After a crash, recovery keeps copies of the segments of one unfinished group at most. */
  private static final int GROUP_LOGS = 256;

  /** An active segment with deleted records is worth a roll from this size on. */
  private static final int MIN_ROLLED_BYTES = 4 << 20;

  private final Expiry expiry;
  private final Surroundings around;
  private final DiskSpace space;
  private final TaskFailures failures;
  private final Predicate<PartitionLog> isBusy;

  /** The keys are weak, so an entry ends with its log. */
  private final Map<PartitionLog, FutureSegment> futureSegments =
      Collections.synchronizedMap(new WeakHashMap<>());

  /**
   * @param isBusy whether a log is being compacted, so that retention has to wait
   */
  RetentionPass(
      Expiry expiry,
      Surroundings around,
      DiskSpace space,
      TaskFailures failures,
      Predicate<PartitionLog> isBusy) {
    this.expiry = expiry;
    this.around = around;
    this.space = space;
    this.failures = failures;
    this.isBusy = isBusy;
  }

  void run(Collection<PartitionLog> logs) {
    Map<PartitionLog, Verdict> group = new LinkedHashMap<>();
    for (PartitionLog log : logs) {
      if (!isBusy.test(log) && !log.isClosed()) {
        failures.run(Task.RETENTION, log, each -> choose(each, group));
      }
      if (group.size() == GROUP_LOGS) {
        delete(group);
        group.clear();
      }
    }
    delete(group);
  }

  Optional<FutureSegment> futureSegmentOf(PartitionLog log) {
    return Optional.ofNullable(futureSegments.get(log));
  }

  /** Adds the verdict on the last segment to delete, if there is one. */
  private void choose(PartitionLog log, Map<PartitionLog, Verdict> group) throws IOException {
    if (LogHealing.of(log).holdsProducers()) {
      return; // A new leader is restoring ranges, whose records may not have expired.
    }
    try {
      LogHealing.of(log).deletedSegments().checkOldest();
    } catch (DiskFullException full) {
      // The deleted file may still be open. Only retention can free space then.
    }
    rollIfDeletedFrom(log);
    LogView view = log.view();
    List<SegmentInfo> segments = log.segmentInfos();
    // Read after the segments, so that a concurrent deletion cannot make the log seem too large.
    long sizeBytes = log.sizeBytes();
    long nowMs = expiry.nowMs();
    LogSettings settings = expiry.retentionOf(log);
    List<Verdict> condemned =
        Retention.deletable(segments, sizeBytes, view.offsets(), settings, nowMs);
    // By the wall clock: the time of expiration is behind while a new time waits.
    Optional<FutureSegment> future =
        condemned.size() < segments.size()
            ? FutureSegment.of(segments.get(condemned.size()), settings, around.clock().millis())
            : Optional.empty();
    futureSegments.compute(log, (_, _) -> future.orElse(null));
    int count = 0;
    while (count < condemned.size()
        && !mayHideRecentRecord(log, condemned.get(count), nowMs - settings.retentionMs())) {
      count++;
    }
    // The owner of the remote log applies retention, by raising the log start offset.
    while (count > 0
        && (log.settings().isTiered() || mayHaveOnlyTail(log))
        && condemned.get(count - 1).reason() != Verdict.Reason.START_OFFSET) {
      count--;
    }
    while (count > 0
        && condemned.get(count - 1).reason() != Verdict.Reason.START_OFFSET
        && !expiry.mayExpire(log, condemned.get(count - 1).endOffset())) {
      count--;
    }
    // A lost range at a segment's end is newer than the segment, so it expires with the next one.
    while (count > 0 && LogHealing.of(log).isLost(condemned.get(count - 1).endOffset() - 1)) {
      count--;
    }
    if (count == 0) {
      failures.clear(Task.RETENTION, log.topicPartition());
    } else {
      group.put(log, condemned.get(count - 1));
    }
  }

  /**
   * A corrupt batch can be restored, and only the file's age limits its timestamp. Other replicas
   * would delete their valid copies too.
   */
  private static boolean mayHideRecentRecord(PartitionLog log, Verdict verdict, long cutoffMs)
      throws IOException {
    return verdict.reason() == Verdict.Reason.TIME
        && LogLosses.of(log).hasCorruptionIn(verdict.segment().baseOffset(), verdict.endOffset())
        && verdict.segment().modifiedMs() >= cutoffMs;
  }

  /**
   * After a power cut, the next leader may have to copy this replica's last records. If they were
   * deleted, it could neither restore their offsets nor reuse them.
   */
  private boolean mayHaveOnlyTail(PartitionLog log) {
    return log.isReplica()
        && !LogReplica.of(log).hasServed()
        && !space.isFull(log.directory().getParent());
  }

  /** Only a sealed segment frees its space, and a full disk would never fill the active one. */
  private void rollIfDeletedFrom(PartitionLog log) throws IOException {
    List<SegmentInfo> segments = log.segmentInfos();
    SegmentInfo active = segments.get(segments.size() - 1);
    try {
      if (log.view().start() > active.baseOffset()
          && (active.sizeBytes() >= MIN_ROLLED_BYTES
              || space.isFull(log.directory().getParent()))) {
        log.rollIfNotEmpty();
      }
    } catch (DiskFullException full) {
      // The sealed segments can still be deleted, which frees space.
    }
  }

  private void delete(Map<PartitionLog, Verdict> group) {
    group.forEach((log, last) -> log.logStart().plan(last.endOffset()));
    group.forEach((log, last) -> failures.attempt(Task.RETENTION, log, each -> drop(each, last)));
  }

  private void drop(PartitionLog log, Verdict last) throws IOException {
    int dropped = log.dropSegmentsBelow(last.endOffset());
    log.logStart().applyPlanSoon(); // An append may have kept the last expired segment.
    around
        .events()
        .happened(
            StoreEvents.Kind.DELETED,
            "%s: deleted %d segment(s) below offset %d because of %s"
                .formatted(log.topicPartition(), dropped, last.endOffset(), cause(last)));
  }

  private static String cause(Verdict verdict) {
    return switch (verdict.reason()) {
      case SIZE -> "retention.bytes";
      case TIME -> "retention.ms";
      default -> "the log start offset";
    };
  }
}
