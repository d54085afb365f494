package io.tidelog.storage.tools.repair;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.BaseOffsetRule;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.segment.OffsetWitness;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.zip.CRC32C;

/**
 * A correction of base offset, length or magic, which a batch's CRC does not cover. If the CRC
 * matches all bytes up to the next valid batch, the records are intact and these fields can be
 * derived.
 *
 * @param position where the batch starts
 * @param before the first bytes of the header as they are
 * @param after the same bytes, corrected
 */
record HeaderFix(int position, ByteBuffer before, ByteBuffer after) {
  private static final int OUTSIDE_CRC_BYTES = RecordBatch.CRC_AT;
  private static final int MOST_BYTES = 64 << 20;

  /** The correction that makes a corrupt range, or its first batch, valid; if there is one. */
  static Optional<HeaderFix> of(DiskFile log, DamagedStretch stretch, OffsetWitness witness)
      throws IOException {
    Optional<HeaderFix> whole = of(log, stretch.part(), witness);
    Optional<LogPart> first = whole.isEmpty() ? firstBatch(log, stretch.part()) : Optional.empty();
    return first.isEmpty() ? whole : of(log, first.get(), witness);
  }

  /** The first batch of a longer range, if the header after it confirms its offsets. */
  private static Optional<LogPart> firstBatch(DiskFile log, LogPart part) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
    log.read(bytes, part.from());
    RecordBatch header = RecordBatch.at(bytes.clear(), 0);
    long to = (long) part.from() + header.sizeBytes();
    if (to <= part.from() || to + Long.BYTES > part.to()) {
      return Optional.empty();
    }
    long nextOffset = part.firstOffset() + header.lastOffsetDelta() + 1;
    ByteBuffer nextBaseOffset = ByteBuffer.allocate(Long.BYTES);
    log.read(nextBaseOffset, to);
    return nextBaseOffset.getLong(0) == nextOffset && nextOffset <= part.endOffset()
        ? Optional.of(new LogPart(part.from(), (int) to, part.firstOffset(), nextOffset))
        : Optional.empty();
  }

  private static Optional<HeaderFix> of(DiskFile log, LogPart part, OffsetWitness witness)
      throws IOException {
    int sizeBytes = part.to() - part.from();
    if (sizeBytes < RecordBatch.HEADER_BYTES || sizeBytes > MOST_BYTES) {
      return Optional.empty();
    }
    ByteBuffer bytes = ByteBuffer.allocate(sizeBytes);
    log.read(bytes, part.from());
    bytes.flip();
    RecordBatch batch = RecordBatch.at(bytes, 0);
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(RecordBatch.ATTRIBUTES_AT, sizeBytes - RecordBatch.ATTRIBUTES_AT));
    if (crc.getValue() != batch.crc() || batch.lastOffsetDelta() < 0) {
      return Optional.empty();
    }
    ByteBuffer before = header(bytes);
    // The witness finds the next batch by this length, so correct it first.
    bytes.putInt(RecordBatch.BATCH_LENGTH_AT, sizeBytes - RecordBatch.LOG_OVERHEAD_BYTES);
    bytes.put(RecordBatch.MAGIC_AT, RecordBatch.MAGIC);
    OptionalLong baseOffset =
        BaseOffsetRule.restore(batch, witness.lastOffset(log, part.from(), batch), part);
    if (baseOffset.isEmpty()) {
      return Optional.empty();
    }
    bytes.putLong(RecordBatch.BASE_OFFSET_AT, baseOffset.getAsLong());
    ByteBuffer after = header(bytes);
    return after.equals(before)
        ? Optional.empty()
        : Optional.of(new HeaderFix(part.from(), before, after));
  }

  private static ByteBuffer header(ByteBuffer batch) {
    return ByteBuffer.allocate(OUTSIDE_CRC_BYTES).put(batch.slice(0, OUTSIDE_CRC_BYTES)).flip();
  }

  /** Which fields change, from what to what. */
  String sentence() {
    StringBuilder text = new StringBuilder();
    RecordBatch.HEADER.fields().stream()
        .filter(field -> field.at() < OUTSIDE_CRC_BYTES)
        .filter(field -> field.valueIn(before, 0) != field.valueIn(after, 0))
        .forEach(field ->
            text.append(text.isEmpty() ? "" : ", ")
                .append(
                    "%s %d becomes %d"
                        .formatted(
                            field.name(), field.valueIn(before, 0), field.valueIn(after, 0))));
    return text.toString();
  }
}
