package io.tidelog.explain;

import io.tidelog.disk.DiskFile;
import io.tidelog.log.TransactionReplay;
import io.tidelog.producer.ProducerSnapshots;
import io.tidelog.producer.ProducerState;
import io.tidelog.producer.ProducerStates;
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.AbortedTransaction;
import io.tidelog.segment.CorruptLogException;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.segment.SoundWalk;
import io.tidelog.segment.TxnIndex;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The transactions that are open at the end of a log, found in the newest producer snapshot and the
 * batches after it. The first of them holds the last stable offset.
 */
public final class OpenTransactions {
  private final PartitionOnDisk log;
  private final ProducerStates states;

  /**
   * An open transaction.
   *
   * @param producerId who began it
   * @param epoch the producer's epoch
   * @param firstOffset of its first record here
   * @param sinceMs that record's timestamp, ms
   * @param lastOffset of the producer's last record here, -1 if unknown
   * @param lastMs that record's timestamp, ms
   * @param coordinatorEpoch of the coordinator that ended the producer's last transaction here, -1
   *     if none did
   */
  public record Open(
      long producerId,
      short epoch,
      long firstOffset,
      long sinceMs,
      long lastOffset,
      long lastMs,
      int coordinatorEpoch) {}

  private OpenTransactions(PartitionOnDisk log) {
    this.log = log;
    this.states = new ProducerStates(log.partition());
  }

  /** Those of a log, by the offset at which they begin. */
  public static List<Open> of(PartitionOnDisk log) throws IOException {
    return new OpenTransactions(log).find();
  }

  /** The first offset of the oldest open transaction, or else the log end offset. */
  static long lastStableOffset(PartitionOnDisk log) throws IOException {
    List<Open> open = of(log);
    return open.isEmpty() ? log.end() : open.get(0).firstOffset();
  }

  private List<Open> find() throws IOException {
    List<SegmentOnDisk> segments = log.segments();
    long start = segments.get(0).baseOffset();
    long from =
        ProducerSnapshots.open(log.disk(), log.directory()).load(states, log.end()).orElse(start);
    TransactionReplay replay = new TransactionReplay(states, from, start);
    for (int i = log.floor(from); i < segments.size(); i++) {
      replay(segments.get(i), from, replay);
      replay.passTo(i + 1 < segments.size() ? segments.get(i + 1).baseOffset() : log.end());
    }
    List<Open> open = new ArrayList<>();
    for (ProducerState state : states.all()) {
      if (state.transactionStart().isPresent()) {
        open.add(open(state));
      }
    }
    open.sort(Comparator.comparingLong(Open::firstOffset));
    return open;
  }

  private Open open(ProducerState state) throws IOException {
    long first = state.transactionStart().getAsLong();
    OffsetLookup found = OffsetLookup.of(log.segments().get(log.floor(first)), first);
    return new Open(
        state.producerId(),
        state.epoch(),
        first,
        found.batch().map(RecordBatch::baseTimestamp).orElse(RecordBatch.NO_TIMESTAMP),
        state.lastOffset(),
        state.lastTimestampMs(),
        state.coordinatorEpoch());
  }

  private void replay(SegmentOnDisk segment, long from, TransactionReplay replay)
      throws IOException {
    replay.enter(aborted(segment), unused -> {});
    try (DiskFile file = segment.openLog()) {
      SoundWalk walk = segment.walk(file, stretch -> {});
      while (walk.next()) {
        if (walk.batch().baseOffset() >= from) {
          boolean isMarker = walk.batch().isControl() && walk.batch().hasProducerId();
          replay.take(isMarker ? walk.soundBatch() : walk.batch());
        }
      }
    }
  }

  private List<AbortedTransaction> aborted(SegmentOnDisk segment) throws IOException {
    try {
      return TxnIndex.at(log.disk(), segment.path(SegmentFiles.TXN_INDEX))
          .sound(segment.baseOffset());
    } catch (CorruptLogException damaged) {
      return List.of();
    }
  }
}
