package io.tidelog.segment;

import io.tidelog.record.ControlType;
import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * What the bytes of a damaged marker still tell: the last witness of an abort whose entry in the
 * {@code .txnindex} is gone. If its producer or type is damaged, the CRC says which it had; if
 * something else is, they can be read.
 */
public final class DamagedMarker {
  private static final int SIZE_BYTES = 78;

  /** Length, attributes, the deltas of timestamp and offset, and the key's length, as varints. */
  private static final byte[] BEFORE_KEY = {32, 0, 0, 0, 8};

  /** The value's length. */
  private static final byte AFTER_KEY = 12;

  private final ByteBuffer bytes = ByteBuffer.allocate(SIZE_BYTES);

  private DamagedMarker() {}

  /** Whether a stretch may be one marker and nothing else. */
  public static boolean fits(LogPart part) {
    return part.to() - part.from() == SIZE_BYTES && part.firstOffset() < part.endOffset();
  }

  /**
   * Whose transaction a stretch has aborted, if its bytes tell.
   *
   * @param open the producers that were in a transaction
   */
  public static Optional<Long> aborted(Segment segment, LogPart part, List<Long> open)
      throws IOException {
    if (!fits(part)) {
      return Optional.empty();
    }
    DamagedMarker marker = new DamagedMarker();
    segment.file().read(marker.bytes.duplicate(), part.from());
    marker.bytes.putInt(RecordBatch.BATCH_LENGTH_AT, SIZE_BYTES - RecordBatch.LOG_OVERHEAD_BYTES);
    return open.stream()
        .filter(producer -> marker.matchesCrc(producer, ControlType.ABORT))
        .findFirst()
        .or(() -> open.stream().filter(marker::readsAsAbort).findFirst());
  }

  private boolean readsAsAbort(long producerId) {
    RecordBatch found = RecordBatch.at(bytes, 0);
    return (found.isControl() || found.baseSequence() == RecordBatch.NO_SEQUENCE)
        && bytes.equals(with(producerId, ControlType.ABORT))
        && !matchesCrc(producerId, ControlType.COMMIT);
  }

  private boolean matchesCrc(long producerId, ControlType type) {
    RecordBatch mended = RecordBatch.at(with(producerId, type), 0);
    return mended.isControl() && mended.crc() == mended.computeCrc();
  }

  private ByteBuffer with(long producerId, ControlType type) {
    ByteBuffer copy = ByteBuffer.allocate(SIZE_BYTES).put(bytes.duplicate());
    copy.putLong(RecordBatch.PRODUCER_ID_AT, producerId);
    copy.position(RecordBatch.HEADER_BYTES).put(BEFORE_KEY).put(type.key()).put(AFTER_KEY);
    return copy.clear();
  }
}
