package io.tidelog.storage.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.TornWrite;
import java.io.IOException;
import java.util.Map;
import java.util.Set;

/**
 * The rules of recovery after an unclean shutdown. They change no file. {@link RecoveryPlan}
 * applies them to a whole log; the tools also use them on a single finding or a planned gap.
 */
public final class RecoveryRules {
  private static final Set<String> ALWAYS_COMPACTED =
      Set.of("__consumer_offsets", "__transaction_state", "__share_group_state");

  private RecoveryRules() {}

  /**
   * Whether compaction may have left gaps in a log. The cleaner checkpoint keeps the entry of a log
   * whose topic is no longer compacted.
   *
   * @param compacts whether the topic's cleanup policy includes compaction now
   * @param cleanerOffsets the entries of the cleaner checkpoint; none if it is unreadable
   */
  public static boolean mayHaveGaps(
      TopicPartition partition, boolean compacts, Map<TopicPartition, Long> cleanerOffsets) {
    return compacts
        || ALWAYS_COMPACTED.contains(partition.topic())
        || cleanerOffsets.containsKey(partition);
  }

  /** Looks up the producer state at an offset. This reads files, so the rules ask it last. */
  @FunctionalInterface
  public interface OpenTransactions {
    boolean isAnyOpenAt(long offset) throws IOException;
  }

  /**
   * Whether recovery rereads a segment and rebuilds its indexes. Indexes are durable only once the
   * recovery point is beyond the end of their segment, not when it is exactly there.
   *
   * @param nextBaseOffset the base offset of the next segment; {@code Long.MAX_VALUE} for the last
   */
  public static boolean rereads(long recoveryPoint, long nextBaseOffset) {
    return nextBaseOffset >= recoveryPoint;
  }

  /** Whether the crash may have lost or torn the data at an offset. */
  public static boolean isUnflushed(long recoveryPoint, long offset) {
    return offset >= recoveryPoint;
  }

  /**
   * Whether a corrupt range is a torn write, at which recovery truncates the log. Any other
   * corruption happened after the write. It stays in place, and the batches after it are served.
   */
  public static boolean isTornWrite(Disk disk, DamagedStretch range, long recoveryPoint)
      throws IOException {
    return isUnflushed(recoveryPoint, range.part().firstOffset())
        && TornWrite.mayExplain(disk, range.file(), range.part());
  }

  /**
   * Whether recovery truncates the log at a gap between two segments. A gap that {@code repair}
   * recorded is no result of the crash. It still ends the log if a transaction is open there,
   * because the abort marker may be lost and no transaction index was durable.
   *
   * @param gap from the end of one segment to the base offset of the next
   * @param compacts the result of {@link #mayHaveGaps}
   * @param isGivenUp whether {@code repair} recorded the gap as lost
   */
  public static boolean truncatesAtGap(
      long recoveryPoint,
      OffsetRange gap,
      boolean compacts,
      boolean isGivenUp,
      OpenTransactions transactions)
      throws IOException {
    return gap.end() > recoveryPoint
        && !compacts
        && (!isGivenUp || transactions.isAnyOpenAt(gap.start()));
  }
}
