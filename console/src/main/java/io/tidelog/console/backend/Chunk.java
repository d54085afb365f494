package io.tidelog.console.backend;

import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.DamagedStretch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The result of one read from a partition. */
public sealed interface Chunk {
  /** No batch holds the offset or a later one. */
  Chunk END = new Batches(List.of());

  /** Whole batches that match their CRC. */
  record Batches(List<RecordBatch> batches) implements Chunk {}

  /**
   * Offsets whose records cannot be shown.
   *
   * @param corrupt false if the bytes are valid, but beyond a limit or in an old format
   * @param segment the base offset of the segment; null if it is unknown
   * @param position the byte of the segment at which the range starts; null if it is unknown
   */
  record Unreadable(
      long offset, long nextOffset, boolean corrupt, String reason, Long segment, Long position)
      implements Chunk {

    /** A batch that matches its CRC, but whose records a cursor rejected. */
    public static Unreadable of(RecordBatch batch, InvalidBatchException rejection) {
      // A cursor reports one record over the limit as invalid, which is what a producer must hear.
      boolean isOverLimit =
          rejection.reason() == InvalidBatchException.Reason.TOO_LARGE
              || rejection.getMessage().contains("decompresses to");
      return of(
          batch,
          !isOverLimit,
          isOverLimit
              ? "the batch or one of its records decompresses to more than the console reads"
              : rejection.getMessage());
    }

    private static Unreadable of(RecordBatch batch, boolean corrupt, String reason) {
      return new Unreadable(batch.baseOffset(), batch.nextOffset(), corrupt, reason, null, null);
    }

    static Unreadable missing(long offset, long nextOffset) {
      return new Unreadable(
          offset, nextOffset, true, "the records are missing from the files", null, null);
    }

    static Unreadable tooLarge(RecordBatch header) {
      return of(
          header,
          false,
          "the batch has %d bytes, and the console reads at most %d"
              .formatted(header.sizeBytes(), PartitionData.MAX_BATCH_BYTES));
    }

    static Unreadable of(DamagedStretch range, long endOffset) {
      return new Unreadable(
          range.part().firstOffset(),
          Math.min(range.part().endOffset(), endOffset),
          true,
          range.finding(),
          segmentOf(range.file()),
          (long) range.part().from());
    }

    static Unreadable of(CorruptLogException found, long offset, long nextOffset) {
      Long segment = segmentOf(found.file());
      return new Unreadable(
          offset,
          nextOffset,
          true,
          found.finding(),
          segment,
          segment == null ? null : found.position());
    }

    private static Long segmentOf(Path file) {
      var base = SegmentFiles.baseOffset(file.getFileName().toString(), SegmentFiles.LOG);
      return base.isPresent() ? base.getAsLong() : null;
    }
  }

  /**
   * What a read at this offset has returned.
   *
   * @param bytes begin with a whole batch
   */
  static Chunk of(ByteBuffer bytes, long offset, long endOffset) {
    long next = offset;
    int at = 0;
    while (at + RecordBatch.MAGIC_AT < bytes.limit()
        && bytes.get(at + RecordBatch.MAGIC_AT) < RecordBatch.MAGIC
        && bytes.getInt(at + RecordBatch.BATCH_LENGTH_AT) > 0
        && bytes.getInt(at + RecordBatch.BATCH_LENGTH_AT) < bytes.limit() - at) {
      next = Math.max(next, bytes.getLong(at) + 1); // In these formats it is the last offset.
      at += RecordBatch.LOG_OVERHEAD_BYTES + bytes.getInt(at + RecordBatch.BATCH_LENGTH_AT);
    }
    if (next > offset || bytes.limit() < RecordBatch.HEADER_BYTES) {
      next = Math.max(offset + 1, Math.min(next, endOffset));
      return new Unreadable(offset, next, false, "messages in format 0 or 1", null, null);
    }
    return ofBatches(bytes, offset, endOffset);
  }

  /** Like {@link #of}, for a log that has only the current format. */
  static Chunk ofBatches(ByteBuffer bytes, long offset, long endOffset) {
    RecordBatch first = RecordBatch.at(bytes, 0);
    if (first.isComplete() && first.sizeBytes() > PartitionRecords.MAX_BATCH_BYTES) {
      return Unreadable.tooLarge(first);
    }
    Batches valid = validPrefix(bytes);
    if (!valid.batches().isEmpty()) {
      return valid;
    }
    // A log does not check batches that it wrote since startup. Their header may be corrupt too.
    long next = Math.max(offset + 1, Math.min(first.nextOffset(), endOffset));
    return new Unreadable(
        Math.min(first.baseOffset(), next - 1),
        next,
        true,
        "the batch does not match its CRC",
        null,
        null);
  }

  /** The batches in a buffer, up to the first that is incomplete or does not match its CRC. */
  static Batches validPrefix(ByteBuffer bytes) {
    List<RecordBatch> batches = new ArrayList<>();
    for (int at = 0; at + RecordBatch.HEADER_BYTES <= bytes.limit(); ) {
      RecordBatch batch = RecordBatch.at(bytes, at);
      if (!batch.isComplete() || batch.crc() != batch.computeCrc()) {
        break;
      }
      batches.add(batch);
      at += batch.sizeBytes();
    }
    return new Batches(batches);
  }
}
