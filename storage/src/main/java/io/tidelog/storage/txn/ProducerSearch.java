package io.tidelog.storage.txn;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** Searches a log backwards for the batches of one producer. It reads the disk. */
public final class ProducerSearch {
  /** How much of a log is read for one producer. */
  public static final long MAX_BYTES = 1L << 30;

  static final long FIRST_STEP_OFFSETS = 256;

  private ProducerSearch() {}

  /**
   * The headers of a producer's last valid batches that end before an offset, newest first. There
   * are fewer than {@code count} if the search reaches the first batch of an epoch, the first
   * segment or its limit.
   *
   * @param maxBytes it begins no further step after it has passed this much
   * @throws LogChangedException a segment of the view was deleted or replaced
   */
  public static List<RecordBatch> before(
      LogView view, long producerId, long offset, int count, long maxBytes) throws IOException {
    List<RecordBatch> found = new ArrayList<>();
    long bytes = 0;
    long step = FIRST_STEP_OFFSETS;
    for (long to = offset; to > view.localStart() && found.size() < count && bytes < maxBytes; ) {
      int index = view.floor(to - 1);
      Segment segment = view.segment(index);
      long from = Math.max(segment.baseOffset(), to - step);
      Deque<RecordBatch> last = new ArrayDeque<>();
      pin(segment);
      try {
        SoundWalk walk = segment.batches().walkFrom(from, view.extent(index));
        while (walk.next() && walk.batch().lastOffset() < to) {
          bytes += walk.batch().sizeBytes();
          if (walk.batch().producerId() == producerId) {
            last.addFirst(headerOf(walk.batch()));
            if (found.size() + last.size() > count) {
              last.removeLast();
            }
          }
        }
      } finally {
        segment.unpin();
      }
      found.addAll(last);
      to = last.stream().anyMatch(batch -> batch.baseSequence() == 0) ? 0 : from;
      step = Math.min(2 * step, Integer.MAX_VALUE);
    }
    return found;
  }

  public static void pin(Segment segment) throws IOException {
    if (!segment.pin()) {
      throw new LogChangedException("Segment " + segment + " is no longer in the log");
    }
  }

  static RecordBatch headerOf(RecordBatch batch) {
    ByteBuffer copy = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
    copy.put(0, batch.buffer(), batch.position(), RecordBatch.HEADER_BYTES);
    return RecordBatch.at(copy, 0);
  }
}
