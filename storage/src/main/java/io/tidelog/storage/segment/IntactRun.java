package io.tidelog.storage.segment;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.BaseOffsetRule;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.scan.WalkWindow;
import java.io.IOException;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/**
 * The usual case of a lookup, without garbage: a few small batches, each of which is trusted or
 * matches its CRC, and is followed by the next offset. A {@link SoundWalk} accepts each of these
 * batches too, and decides every other case. This class reports and records nothing.
 */
@NullMarked
final class IntactRun {
  /** The result if a {@link SoundWalk} has to decide. */
  static final int UNDECIDED = -1;

  private IntactRun() {}

  /**
   * The position of the first batch that ends at or after an offset, and whose largest timestamp is
   * at least the given one. The window then holds the batch.
   *
   * @param from the position of a batch for whose offsets the index vouches
   */
  static int find(
      long offset,
      long timestampMs,
      int from,
      Extent extent,
      DiskFile log,
      SoundWalk.Trust trust,
      WalkWindow window)
      throws IOException {
    for (int at = from; at - from <= IndexCheck.NEAR_BYTES; ) {
      int available = extent.bytes() - at;
      if (available < RecordBatch.HEADER_BYTES) {
        return UNDECIDED;
      }
      int pieceBytes = Math.min(BatchWalk.HEADER_WINDOW_BYTES, available);
      window.hold(log, at, RecordBatch.HEADER_BYTES, pieceBytes);
      int sizeBytes = window.batchAt(at).sizeBytes();
      int mostBytes = Math.min(IndexCheck.NEAR_BYTES, available - RecordBatch.HEADER_BYTES);
      if (!BatchWalk.isPlausible(window.batchAt(at), mostBytes)) {
        return UNDECIDED;
      }
      int wanted = sizeBytes + RecordBatch.HEADER_BYTES;
      window.hold(log, at, wanted, Math.max(wanted, pieceBytes));
      RecordBatch batch = window.batchAt(at);
      if (!BaseOffsetRule.fits(batch.baseOffset(), batch.lastOffsetDelta(), 0, extent.endOffset())
          || window.batchAt(at + sizeBytes).baseOffset() != batch.nextOffset()
          || !(trust.covers(at, batch) || batch.crc() == crc(window, at, sizeBytes))) {
        return UNDECIDED;
      }
      if (batch.lastOffset() >= offset && batch.maxTimestamp() >= timestampMs) {
        return at;
      }
      at += sizeBytes;
    }
    return UNDECIDED;
  }

  private static long crc(WalkWindow window, int position, int sizeBytes) {
    CRC32C crc = new CRC32C();
    window.update(crc, position + RecordBatch.ATTRIBUTES_AT, sizeBytes - RecordBatch.ATTRIBUTES_AT);
    return crc.getValue();
  }
}
