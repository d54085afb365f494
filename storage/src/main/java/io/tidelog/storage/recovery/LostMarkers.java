package io.tidelog.storage.recovery;

import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.TxnIndex;
import io.tidelog.storage.txn.LogProducers;
import java.io.IOException;
import java.util.List;

/**
 * Preserves the aborts of a missing or truncated {@code .log}, whose {@code .txnindex} may list
 * markers that are now in another segment, or in none. Each entry moves to the index of the segment
 * whose offset range contains it, so that aborted records stay hidden. If a missing segment's index
 * is unreadable, every open transaction counts as aborted.
 */
public final class LostMarkers {
  private final LogProducers producers;
  private final List<Segment> segments;

  /**
   * @param producers the log's producer state
   * @param segments the remaining segments, by ascending base offset
   */
  public LostMarkers(LogProducers producers, List<Segment> segments) {
    this.producers = producers;
    this.segments = segments;
  }

  /**
   * Moves the entries of an index to the remaining segments.
   *
   * @param baseOffset the offset in the index's name
   * @param end the former log end offset, used if no segment follows
   */
  public void keep(TxnIndex index, long baseOffset, long end) throws IOException {
    List<AbortedTransaction> aborts =
        producers.abortsOfLostSegment(index, baseOffset, end, segments);
    for (int i = segments.size() - 1; i >= 0; i--) {
      long from = segments.get(i).baseOffset();
      long to = i + 1 < segments.size() ? segments.get(i + 1).baseOffset() : Long.MAX_VALUE;
      List<AbortedTransaction> share =
          aborts.stream()
              .filter(each -> each.lastOffset() >= from && each.lastOffset() < to)
              .toList();
      // The other indexes stay closed, because recovery has yet to rebuild those that are torn.
      if (from != baseOffset && !share.isEmpty()) {
        segments.get(i).aborted().addAll(share);
      } else if (from == baseOffset && share.size() < aborts.size()) {
        segments.get(i).aborted().replace(share::forEach);
      }
    }
  }
}
