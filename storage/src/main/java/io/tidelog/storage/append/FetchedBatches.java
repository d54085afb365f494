package io.tidelog.storage.append;

import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Splits the records of a fetch response into batches. The leader has validated their records, so
 * only the framing, the order of the offsets and the CRCs are checked.
 */
public final class FetchedBatches {
  private FetchedBatches() {}

  /**
   * The valid batches at the start of a buffer, as views of it. A response may end inside a batch.
   *
   * @param maxEpoch a batch of a later leader epoch ends the list. A leader that resigns while it
   *     sends a response can send what it has meanwhile copied from its successor.
   * @throws InvalidBatchException the first batch is invalid
   */
  public static List<RecordBatch> of(ByteBuffer records, int maxEpoch) {
    requireCurrentFormat(records);
    List<RecordBatch> batches = new ArrayList<>();
    long next = 0;
    for (int at = records.position(); records.limit() - at >= RecordBatch.HEADER_BYTES; ) {
      RecordBatch batch = RecordBatch.at(records, at);
      String problem = headerProblem(batch, next, maxEpoch);
      if (problem == null && !batch.isComplete()) {
        break;
      }
      if (problem == null && batch.crc() != batch.computeCrc()) {
        problem = "its CRC does not match";
      }
      if (problem != null) {
        if (batches.isEmpty()) {
          throw invalid(batch, problem);
        }
        break;
      }
      batches.add(batch);
      next = batch.nextOffset();
      at += batch.sizeBytes();
    }
    return batches;
  }

  /** A message of an older format can be shorter than a batch header. */
  private static void requireCurrentFormat(ByteBuffer records) {
    int at = records.position();
    byte magic =
        records.remaining() > RecordBatch.MAGIC_AT
            ? records.get(at + RecordBatch.MAGIC_AT)
            : RecordBatch.MAGIC;
    if (magic >= 0 && magic < RecordBatch.MAGIC) {
      throw new InvalidBatchException(
          InvalidBatchException.Reason.UNSUPPORTED_MAGIC,
          "The leader has records of message format %d at offset %d, and only format 2 is replicated. Delete those records, or cancel the reassignment"
              .formatted(magic, records.getLong(at)));
    }
  }

  private static String headerProblem(RecordBatch batch, long next, int maxEpoch) {
    if (batch.magic() != RecordBatch.MAGIC) {
      return "its message format is %d, and only format 2 is replicated".formatted(batch.magic());
    }
    if (batch.batchLength() < RecordBatch.HEADER_BYTES - RecordBatch.LOG_OVERHEAD_BYTES) {
      return "its length is " + batch.batchLength();
    }
    if (batch.baseOffset() < next
        || batch.lastOffsetDelta() < 0
        || batch.nextOffset() <= batch.baseOffset()) {
      return "its offsets are out of order";
    }
    if (batch.leaderEpoch() > maxEpoch) {
      return "its leader epoch %d is above the current one, %d"
          .formatted(batch.leaderEpoch(), maxEpoch);
    }
    return null;
  }

  public static InvalidBatchException invalid(RecordBatch batch, String problem) {
    return new InvalidBatchException(
        InvalidBatchException.Reason.CORRUPT,
        "The fetched batch at offset %d is invalid: %s".formatted(batch.baseOffset(), problem));
  }

  /** The bytes of adjacent batches. */
  public static ByteBuffer bytes(RecordBatch first, RecordBatch last) {
    return first
        .buffer()
        .slice(first.position(), last.position() + last.sizeBytes() - first.position());
  }
}
