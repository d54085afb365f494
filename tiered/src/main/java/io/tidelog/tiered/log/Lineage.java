package io.tidelog.tiered.log;

import io.tidelog.storage.epoch.EpochEnd;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.tier.LogTier;
import io.tidelog.tiered.metadata.RemoteSegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * The parts of the finished remote segments that belong to one replica's log. Segments overlap,
 * because replicas roll at different offsets, and some hold records that an unclean election has
 * replaced. Two logs that have an offset in the same leader epoch are equal up to it.
 */
final class Lineage {
  /** The offsets {@code [from, to)} of a segment. */
  record Piece(RemoteSegment segment, long from, long to) {}

  /** Ascending and disjoint, from the log start offset on. */
  private final List<Piece> pieces = new ArrayList<>();

  private final ToLongFunction<RemoteSegment> sharedTo;
  private final boolean knowsEpochs;
  private final Predicate<RemoteSegment> isLeftOut;

  Lineage(PartitionLog log, List<RemoteSegment> finished) {
    this(log, finished, none -> false);
  }

  Lineage(PartitionLog log, List<RemoteSegment> finished, Predicate<RemoteSegment> isLeftOut) {
    this(
        log.view().start(),
        finished,
        segment -> sharedTo(log, segment),
        LogTier.of(log).epochsBegin() <= log.view().start(),
        isLeftOut);
  }

  /**
   * @param finished by start offset
   * @param knowsEpochs whether the log has its leader epochs from the start offset on
   * @param isLeftOut the segments that must be uploaded again
   */
  Lineage(
      long start,
      List<RemoteSegment> finished,
      ToLongFunction<RemoteSegment> sharedTo,
      boolean knowsEpochs,
      Predicate<RemoteSegment> isLeftOut) {
    this.sharedTo = sharedTo;
    this.knowsEpochs = knowsEpochs;
    this.isLeftOut = isLeftOut;
    long next = start;
    for (RemoteSegment segment : finished) {
      long to =
          segment.endOffset() < next || isLeftOut.test(segment)
              ? next
              : sharedTo.applyAsLong(segment);
      if (to > Math.max(next, segment.startOffset())) {
        pieces.add(new Piece(segment, Math.max(next, segment.startOffset()), to));
        next = to;
      }
    }
  }

  boolean leavesOut(RemoteSegment segment) {
    return isLeftOut.test(segment);
  }

  /** Whether an unclean election has replaced all records of a segment. */
  boolean isReplaced(RemoteSegment segment) {
    return knowsEpochs && sharedTo.applyAsLong(segment) == segment.startOffset();
  }

  /** The offset up to which a segment has the log's records; its start offset if it has none. */
  static long sharedTo(PartitionLog log, RemoteSegment segment) {
    long end = segment.endOffset() + 1;
    for (Map.Entry<Integer, Long> epoch : segment.epochs().descendingMap().entrySet()) {
      EpochEnd own = log.endOfEpoch(epoch.getKey());
      long to = Math.min(end, own.endOffset());
      if (to > epoch.getValue() && log.epochAt(to - 1) == epoch.getKey()) {
        return to;
      }
      end = epoch.getValue();
    }
    return segment.startOffset();
  }

  List<Piece> pieces() {
    return pieces;
  }

  /** Null if there is none. */
  Piece last() {
    return pieces.isEmpty() ? null : pieces.get(pieces.size() - 1);
  }

  /** The first offset at or after this one that no piece has. */
  long coveredFrom(long offset) {
    int low = 0;
    int high = pieces.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (pieces.get(middle).to <= offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    for (int i = low; i < pieces.size() && pieces.get(i).from <= offset; i++) {
      offset = pieces.get(i).to;
    }
    return offset;
  }
}
