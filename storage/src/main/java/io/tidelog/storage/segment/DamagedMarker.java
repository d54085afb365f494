package io.tidelog.storage.segment;

import io.tidelog.record.ControlType;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.LogPart;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Recovers an outcome from the bytes of a corrupt marker. If the producer id or the type is
 * corrupt, the CRC identifies the original value. If another field is corrupt, both can be read
 * directly.
 */
public final class DamagedMarker {
  private static final int SIZE_BYTES = 78;

  /** Length, attributes, the deltas of timestamp and offset, and the key's length, as varints. */
  private static final byte[] BEFORE_KEY = {32, 0, 0, 0, 8};

  /** The value's length. */
  private static final byte AFTER_KEY = 12;

  private final ByteBuffer bytes = ByteBuffer.allocate(SIZE_BYTES);

  private DamagedMarker() {}

  /** Whether a corrupt range may be exactly one marker. */
  public static boolean fits(LogPart part) {
    return part.to() - part.from() == SIZE_BYTES && part.firstOffset() < part.endOffset();
  }

  /**
   * The producer whose transaction a corrupt marker aborted, if the bytes identify it.
   *
   * @param open the producers that had an open transaction
   */
  public static Optional<Long> aborted(Segment segment, LogPart part, List<Long> open)
      throws IOException {
    return ended(segment, part, open, ControlType.ABORT);
  }

  /** Like {@link #aborted}, for a marker of either type. */
  public static Optional<Long> ended(
      Segment segment, LogPart part, List<Long> open, ControlType type) throws IOException {
    if (!fits(part)) {
      return Optional.empty();
    }
    ByteBuffer remains = ByteBuffer.allocate(SIZE_BYTES);
    segment.file().read(remains.duplicate(), part.from());
    return ended(remains, open, type);
  }

  /** The same for corrupt bytes in memory. */
  public static Optional<Long> ended(ByteBuffer remains, List<Long> open, ControlType type) {
    if (remains.remaining() != SIZE_BYTES) {
      return Optional.empty();
    }
    DamagedMarker marker = new DamagedMarker();
    marker.bytes.put(remains.duplicate()).clear();
    marker.bytes.putInt(RecordBatch.BATCH_LENGTH_AT, SIZE_BYTES - RecordBatch.LOG_OVERHEAD_BYTES);
    return open.stream()
        .filter(producer -> marker.matchesCrc(producer, type))
        .findFirst()
        .or(() -> open.stream().filter(producer -> marker.readsAs(producer, type)).findFirst());
  }

  private boolean readsAs(long producerId, ControlType type) {
    RecordBatch found = RecordBatch.at(bytes, 0);
    ControlType other = type == ControlType.ABORT ? ControlType.COMMIT : ControlType.ABORT;
    return (found.isControl() || found.baseSequence() == RecordBatch.NO_SEQUENCE)
        && bytes.equals(with(producerId, type))
        && !matchesCrc(producerId, other);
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
