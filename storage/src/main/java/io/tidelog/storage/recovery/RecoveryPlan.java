package io.tidelog.storage.recovery;

import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.TornWrite;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Where recovery ends a log after an unclean shutdown: at the first torn write or gap beyond the
 * recovery point, so that the log is a prefix of what was written. Planning changes no file. {@link
 * LogRecovery} applies the plan, and the tools report it.
 *
 * @param truncation where the log is truncated; empty if the crash tore nothing
 * @param intactTo the offset below which the crash lost nothing: the recovery point, or the end of
 *     the last corrupt range that stays in place beyond it
 */
public record RecoveryPlan(Optional<Truncation> truncation, long intactTo) {

  /**
   * The point from which recovery removes the log.
   *
   * @param baseOffset of the first segment that is affected; all later segments are removed
   * @param position the first byte that is removed from that segment
   * @param offset the first offset that is removed or missing
   * @param cause the corrupt range at that position; empty if a gap precedes the segment, which is
   *     then removed too
   */
  public record Truncation(
      long baseOffset, int position, long offset, Optional<DamagedStretch> cause) {}

  /**
   * What a scan found in one segment.
   *
   * @param baseOffset the offset in its name
   * @param nextOffset the offset after its last valid batch
   * @param damage the corrupt ranges that valid batches follow
   * @param tail the corrupt range after its last valid batch
   */
  public record Scanned(
      long baseOffset,
      long nextOffset,
      List<DamagedStretch> damage,
      Optional<DamagedStretch> tail) {}

  /** How a log tolerates missing offsets. */
  public enum Gaps {
    /** A gap beyond the recovery point ends the log. */
    UNEXPECTED,
    /** Compaction leaves gaps, so only a torn write ends the log. */
    COMPACTED,
    /** Each record depends on all earlier ones, so any gap or corruption ends the log. */
    FATAL
  }

  /**
   * Plans from segments that the caller has scanned.
   *
   * @param segments those that {@link RecoveryRules#rereads} selects, by ascending base offset
   */
  public static RecoveryPlan of(
      PartitionDirectory directory,
      TopicPartition partition,
      List<Scanned> segments,
      long recoveryPoint,
      Gaps gaps)
      throws IOException {
    long flushedTo = gaps == Gaps.FATAL ? 0 : recoveryPoint;
    long intactTo = recoveryPoint;
    long end = segments.isEmpty() ? 0 : segments.get(0).baseOffset;
    for (int i = 0; i < segments.size(); i++) {
      Scanned segment = segments.get(i);
      long base = segment.baseOffset;
      if (base > end
          && RecoveryRules.truncatesAtGap(
              flushedTo,
              new OffsetRange(end, base),
              gaps == Gaps.COMPACTED,
              directory.isGivenUp(end, base),
              offset -> directory.hasOpenTransactionAt(partition, offset))) {
        return new RecoveryPlan(
            Optional.of(new Truncation(base, 0, end, Optional.empty())), intactTo);
      }
      List<DamagedStretch> ranges = new ArrayList<>(segment.damage);
      segment.tail.ifPresent(ranges::add);
      end = segment.nextOffset;
      for (int r = 0; r < ranges.size(); r++) {
        DamagedStretch range = ranges.get(r);
        LogPart part = range.part();
        if (gaps == Gaps.FATAL || RecoveryRules.isTornWrite(directory.disk(), range, flushedTo)) {
          Truncation at = new Truncation(base, part.from(), part.firstOffset(), Optional.of(range));
          return new RecoveryPlan(Optional.of(at), intactTo);
        }
        if (r < segment.damage.size()) {
          intactTo = Math.max(intactTo, part.endOffset());
        } else if (RecoveryRules.isUnflushed(flushedTo, part.firstOffset())) {
          // The corrupt tail accounts for its offsets, so they are no gap.
          end =
              i + 1 < segments.size()
                  ? segments.get(i + 1).baseOffset
                  : TornWrite.endOffset(directory.disk(), range.file(), part);
          intactTo = Math.max(intactTo, end);
        }
      }
    }
    return new RecoveryPlan(Optional.empty(), intactTo);
  }
}
