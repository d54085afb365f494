package io.tidelog.recovery;

import io.tidelog.log.LogProducers;
import io.tidelog.segment.AbortedTransaction;
import io.tidelog.segment.Segment;
import io.tidelog.segment.TxnIndex;
import java.io.IOException;
import java.util.List;

/**
 * Where a {@code .log} is gone, or was cut, its {@code .txnindex} may tell of markers that lie in
 * other segments now, or nowhere. Each goes into the index of the segment between whose offset and
 * the next one's it lies, so that no aborted record is shown. If the index of a log that is gone
 * cannot be read, all that was open counts as aborted.
 */
public final class LostMarkers {
  private final LogProducers producers;
  private final List<Segment> segments;

  /**
   * @param producers those of the log
   * @param segments whose logs are there, by rising base offset
   */
  public LostMarkers(LogProducers producers, List<Segment> segments) {
    this.producers = producers;
    this.segments = segments;
  }

  /**
   * Keeps what an index says.
   *
   * @param baseOffset that in its name
   * @param end up to where offsets were there, if no segment follows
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
      if (from != baseOffset) {
        segments.get(i).aborted().addAll(share);
      } else if (share.size() < aborts.size()) {
        segments.get(i).aborted().replace(share::forEach);
      }
    }
  }
}
