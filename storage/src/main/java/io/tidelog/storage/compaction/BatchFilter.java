package io.tidelog.storage.compaction;

import io.tidelog.disk.Disk;
import io.tidelog.record.BatchRemains;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.StoredOptions;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.log.ClockCheck;
import io.tidelog.storage.segment.SegmentDraft;
import io.tidelog.storage.txn.LastBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Decides which records of each batch are kept, and writes them.
 *
 * <ul>
 *   <li>A record is kept if the key scan found no later record with its key, or if it is beyond the
 *       scanned range. A record without a key is removed, as in Kafka, except from a log that has
 *       the library's options.
 *   <li>Records of aborted transactions are removed.
 *   <li>A batch with a tombstone gets a delete horizon when it is first compacted. Once that time
 *       has passed, its tombstones are removed. The same applies to the markers of transactions
 *       that have no records left.
 *   <li>A batch that loses all records keeps its header if its producer's state or the high
 *       watermark depends on it.
 *   <li>An unchanged batch is copied byte for byte.
 * </ul>
 */
final class BatchFilter {
  /** No correction of the clock lowers a horizon, so a wrong one may add at most this much. */
  private static final long MAX_AHEAD_MS = TimeUnit.DAYS.toMillis(31);

  private final Workspace tools;
  private final TransactionTrace transactions;
  private final Rules rules;
  private final BitSet kept = new BitSet();
  private Map<Long, LastBatch> lastBatches = Map.of();
  private long highWatermark;
  private final BitSet tombstones = new BitSet();
  private boolean isOfNothing;
  private long expiredBelow;
  private long firstUnread = Long.MAX_VALUE;

  /**
   * The parameters of one run.
   *
   * @param start the log start offset
   * @param first the first offset that the key scan covered
   * @param latest the last offset that the key scan covered
   * @param nowMs when the run began
   * @param expiryMs the time by which horizons pass, from {@link ClockCheck#expiryMs}
   * @param setsHorizons whether a batch gets its first horizon, which a clock that is behind would
   *     set too early
   * @param deleteRetentionMs how far from now a new delete horizon is
   * @param isReplica whether the log may have copied batches that another replica has compacted
   * @param keepsKeyless whether the log has the library's options. They delete only superseded
   *     records, and a broker with another cleanup policy may have accepted some without a key.
   */
  record Rules(
      long start,
      long first,
      long latest,
      long nowMs,
      long expiryMs,
      boolean setsHorizons,
      long deleteRetentionMs,
      boolean isReplica,
      boolean keepsKeyless) {

    static Rules of(
        Disk disk,
        Path directory,
        long start,
        CompactionPlan plan,
        KeyScan scan,
        LogSettings settings,
        long nowMs,
        ClockCheck clock,
        boolean isReplica) {
      long retentionMs = settings.compaction().deleteRetentionMs();
      long expiryMs = clock.expiryMs(nowMs);
      // Each run after downtime is ahead of the accepted time, and a short one is never confirmed.
      boolean isAhead = 0 < expiryMs && expiryMs < nowMs && nowMs - expiryMs <= MAX_AHEAD_MS;
      return new Rules(
          start,
          plan.firstDirtyOffset(),
          scan.latest(),
          nowMs,
          expiryMs,
          isAhead || clock.confirms(nowMs),
          retentionMs,
          isReplica,
          disk.exists(directory.resolve(StoredOptions.FILE_NAME)));
    }

    /**
     * A copied horizon does not count. This log may still have the deleted records, and whoever has
     * just read them needs delete.retention.ms to reach the tombstone.
     */
    boolean hasHorizon(RecordBatch batch) {
      return batch.hasDeleteHorizon() && !(isReplica && batch.baseOffset() >= first);
    }

    boolean isPast(RecordBatch batch) {
      return hasHorizon(batch) && batch.baseTimestamp() <= expiryMs;
    }

    /** Negative if the sum overflows, which means never. */
    long newHorizonMs() {
      return nowMs + deleteRetentionMs;
    }
  }

  BatchFilter(Workspace tools, TransactionTrace transactions, Rules rules) {
    this.tools = tools;
    this.transactions = transactions;
    this.rules = rules;
  }

  /** Updates the producers' last batches and the high watermark, whose batch headers must stay. */
  void protect(Map<Long, LastBatch> lastOfProducers, long committedTo) {
    lastBatches = lastOfProducers;
    highWatermark = committedTo;
  }

  /**
   * Selects the records of the current batch that are kept, and returns their number. Call it once
   * per batch, in log order.
   */
  int select(OpenSegment source) throws IOException {
    RecordBatch batch = source.batch();
    isOfNothing =
        batch.isControl() && transactions.isOfNothing(batch, tools.records().controlType(source));
    boolean goes =
        batch.isControl() ? isOfNothing && rules.isPast(batch) : transactions.isAborted(batch);
    kept.clear();
    tombstones.clear();
    if (!goes) {
      choose(source);
    }
    if (rules.isPast(batch) && kept.cardinality() < batch.recordCount()) {
      expiredBelow = batch.nextOffset();
    }
    return kept.cardinality();
  }

  /** Every tombstone and marker that has expired in this run is below this offset. */
  long expiredBelow() {
    return expiredBelow;
  }

  /** The number of tombstones among the selected records. */
  int tombstones() {
    return tombstones.cardinality();
  }

  /** Selects the records of the current batch, writes them, and returns their number. */
  int filter(OpenSegment source, SegmentDraft target) throws IOException {
    int selected = select(source);
    if (selected > 0) {
      write(source, target);
    } else if (isNeededEmpty(source.batch())) {
      tools.write(tools.remains().headerOf(source.batch()), target);
    }
    return selected;
  }

  /**
   * The offset of the first tombstone without a delete horizon in the supposedly clean part; {@link
   * Long#MAX_VALUE} if there is none. The records that it deletes may still exist, so it gets no
   * horizon until its key has been scanned.
   */
  long firstUnread() {
    return firstUnread;
  }

  private boolean isNeededEmpty(RecordBatch batch) {
    LastBatch last = batch.hasProducerId() ? lastBatches.get(batch.producerId()) : null;
    return (last != null && last.is(batch)) || batch.nextOffset() == highWatermark;
  }

  private void choose(OpenSegment source) throws IOException {
    boolean isControl = source.batch().isControl();
    boolean keepsTombstones = !rules.isPast(source.batch());
    KeyGroup group = tools.group();
    group.open(
        source,
        record -> {
          boolean alwaysStays =
              isControl
                  || record.offset() > rules.latest
                  || (rules.keepsKeyless && !record.hasKey());
          boolean mayStay =
              alwaysStays || (record.hasKey() && (record.hasValue() || keepsTombstones));
          if (mayStay) {
            kept.set(record.index());
          }
          if (!record.hasValue() && (record.hasKey() || !rules.keepsKeyless)) {
            tombstones.set(record.index());
          }
          return mayStay && !alwaysStays;
        });
    while (group.next()) {
      if (group.isSuperseded()) {
        kept.clear(group.index());
      }
    }
    tombstones.and(kept);
  }

  private void write(OpenSegment source, SegmentDraft target) throws IOException {
    RecordBatch batch = source.batch();
    boolean needsHorizon =
        ((rules.setsHorizons && (!tombstones.isEmpty() || isOfNothing)) || batch.hasDeleteHorizon())
            && !rules.hasHorizon(batch)
            && rules.newHorizonMs() >= 0;
    long offset = Math.max(batch.baseOffset(), rules.start);
    if (needsHorizon && !tombstones.isEmpty() && offset < rules.first) {
      firstUnread = Math.min(firstUnread, offset);
      needsHorizon = false;
    }
    if (kept.cardinality() == batch.recordCount() && !needsHorizon) {
      tools.write(batch, target);
      return;
    }
    BatchRemains remains = tools.remains();
    if (needsHorizon) {
      remains.beginWithDeleteHorizon(batch, rules.newHorizonMs());
    } else {
      remains.begin(batch);
    }
    RecordWalk walk = tools.records();
    walk.open(source);
    while (walk.next()) {
      if (kept.get(walk.record().index())) {
        remains.keep(walk.record());
      }
    }
    tools.write(remains.finish(), target);
  }
}
