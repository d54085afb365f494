package io.tidelog.storage.replica;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.append.FetchedBatches;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.txn.Filler;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.OptionalLong;

/**
 * Decides whether a follower of a compacted log can continue where it stopped. After
 * delete.retention.ms the leader removes tombstones and transaction markers. A follower that missed
 * them would keep deleted keys forever, and a later commit would expose its aborted records.
 *
 * <p>The invariant: <b>a follower does not append past a removed tombstone or marker while it may
 * hold the records that it applied to.</b> So each replica durably raises {@link #expiredBelow}
 * before its log lacks one, and reports that offset when it leads. Time decides only what offsets
 * cannot: whether a new copy was too slow, and what Kafka or a release before 0.7 has removed.
 *
 * <p>The leader compacts only below the high watermark. So a follower that is sent compacted
 * batches is not electable, and may delete its log.
 *
 * <p>Offsets decide first, because configs change and producers choose timestamps. Keeping
 * tombstones until every replica has them would need a change of the protocol, and one absent
 * replica would stop their removal everywhere.
 *
 * <p>A copy never learns a leader epoch whose batches were all compacted, as in Kafka. When it
 * leads, a follower whose log ends in that epoch, or whose damage begins right after it, cannot
 * rule out another history. That follower truncates its log or copies it again, and reports {@code
 * offsets-lost} although no record is lost.
 */
public final class CompactedCopy {
  /** A copy that always takes longer than delete.retention.ms must end too. */
  private static final int MAX_RESTARTS = 4;

  private final PartitionLog log;
  private final InstantSource clock;

  /** When the log was last empty. The log holds no record that this leader had removed by then. */
  private volatile Start start = Start.NONE;

  /** How often in a row the log was deleted without catching up. */
  private volatile int restarts;

  /**
   * @param committedTo the tombstones and markers from this offset on are newer than the copy
   */
  private record Start(int leaderEpoch, long atMs, long committedTo) {
    static final Start NONE = new Start(-1, 0, 0);
  }

  /** What a fetch response says about the leader's log. */
  public record Source(int leaderEpoch, long highWatermark, long expiredBelow) {}

  CompactedCopy(PartitionLog log, InstantSource clock) {
    this.log = log;
    this.clock = clock;
  }

  /** The offset after the last tombstone or marker that is known to be removed from this log. */
  public long expiredBelow() {
    return LogLosses.of(log).expiredBelow();
  }

  /**
   * Durably sets {@link #expiredBelow} before an append. Past the end offset only this leader's
   * gaps count, and not those of truncated batches or of an earlier leader.
   *
   * @throws WouldBlockException that needs a sync, and the caller may not block
   */
  public void willCopy(Source leader, boolean mayBlock) throws IOException {
    long highest = Math.max(leader.expiredBelow, log.view().end());
    if (expiredBelow() < leader.expiredBelow || expiredBelow() > highest) {
      if (!mayBlock) {
        throw new WouldBlockException();
      }
      LogLosses.of(log).raiseExpiredBelow(leader.expiredBelow);
      LogLosses.of(log).lowerExpiredBelow(highest);
    }
  }

  /**
   * Whether the log must be copied again from its start. Call it before each append.
   *
   * @param records what the leader has sent for the end offset
   * @param isInSync whether the follower is in the ISR and at the leader's high watermark. After a
   *     restart that alone can be below what the leader has compacted.
   */
  public boolean isStale(ByteBuffer records, boolean isInSync, Source leader) throws IOException {
    LogView view = log.view();
    // A tiered leader does not send its log from the start.
    boolean endsBelowExpired = view.end() < leader.expiredBelow && !log.settings().isTiered();
    if (!log.settings().compacts() && !endsBelowExpired) {
      return false;
    }
    if (log.sizeBytes() == 0) { // It may have begun with offsets that the leader lacks.
      long committedTo = Math.max(leader.highWatermark, leader.expiredBelow);
      start = new Start(leader.leaderEpoch, clock.millis(), committedTo);
      return false;
    }
    if (isInSync || restarts > MAX_RESTARTS || !lacksOffsets(records, view.end())) {
      return false;
    }
    // Another leader has compacted at other times.
    Start copy = start.leaderEpoch == leader.leaderEpoch ? start : Start.NONE;
    boolean hasMissedExpired = endsBelowExpired && copy.committedTo < leader.expiredBelow;
    if (!hasMissedExpired && !isOlderThanRetention(view, copy)) {
      return false;
    }
    if (restarts < MAX_RESTARTS) {
      return true;
    }
    restarts = MAX_RESTARTS + 1;
    log.handle()
        .surroundings()
        .host()
        .noticed(
            "%s: %d copies from the leader took longer than delete.retention.ms. This one continues, and may keep deleted keys and aborted records. Raise that config before you add or replace a replica"
                .formatted(log.topicPartition(), MAX_RESTARTS));
    return false;
  }

  /**
   * Whether compaction may have removed earlier records in favor of those from this offset on.
   * Truncating there would leave their keys without a value that the other replicas still have.
   */
  public boolean dependsOn(long offset) {
    LogView view = log.view();
    return log.settings().compacts()
        && log.handle().surroundings().host().allowsGaps(log)
        && offset > view.start()
        && offset < view.highWatermark()
        && (offset < view.active().baseOffset() || mayReopenCompacted(view));
  }

  /** A marker in the active segment may commit records that have already replaced earlier ones. */
  private boolean mayReopenCompacted(LogView view) {
    return view.active().baseOffset() > view.start()
        && log.transactions().activeProducers().stream()
            .anyMatch(producer -> producer.coordinatorEpoch() >= 0);
  }

  /** The log is deleted because it is stale. */
  public void restarted() {
    restarts = restarts + 1;
  }

  /** The offset after the valid batches at the start of fetched records; -1 if there are none. */
  public static long validEnd(ByteBuffer records) {
    return FetchedBatches.of(records, Integer.MAX_VALUE).stream()
        .mapToLong(RecordBatch::nextOffset)
        .max()
        .orElse(-1);
  }

  /** The base offset of the first valid batch of fetched records that ends after an offset. */
  public static OptionalLong batchFrom(long offset, ByteBuffer records) {
    return FetchedBatches.of(records, Integer.MAX_VALUE).stream()
        .filter(batch -> batch.nextOffset() > offset)
        .mapToLong(RecordBatch::baseOffset)
        .findFirst();
  }

  /** The log has caught up, or a full disk has held it up, so its speed was not the problem. */
  public void forgetRestarts() {
    if (restarts > 0) {
      restarts = 0;
    }
  }

  private boolean isOlderThanRetention(LogView view, Start copy) throws IOException {
    // The records below committedTo are older than the copy, whatever their timestamps say.
    long sinceMs =
        view.end() <= copy.committedTo ? copy.atMs : Math.max(lastTimestamp(view), copy.atMs);
    long ageMs = clock.millis() - sinceMs;
    return log.settings().compacts() && ageMs >= log.settings().compaction().deleteRetentionMs();
  }

  private static boolean lacksOffsets(ByteBuffer records, long from) {
    long next = from;
    for (RecordBatch batch : FetchedBatches.of(records, Integer.MAX_VALUE)) {
      next += Filler.is(batch) ? batch.lastOffsetDelta() + 1L : batch.recordCount();
      if (next < batch.nextOffset()) {
        return true;
      }
    }
    return false;
  }

  /** Whatever the leader has removed after these records was written later than they were. */
  private static long lastTimestamp(LogView view) throws IOException {
    for (int i = view.segmentCount() - 1; i >= 0; i--) {
      Segment segment = view.segment(i);
      if (segment.sizeBytes() > 0) {
        return segment.indexedMaxTimestamp();
      }
    }
    return 0;
  }
}
