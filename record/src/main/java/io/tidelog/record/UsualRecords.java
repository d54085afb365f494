package io.tidelog.record;

import io.tidelog.record.BatchRules.KeyRule;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/**
 * The quick part of validating a batch: one loop over local variables, which takes a fraction of
 * the time of a {@link RecordCursor} for a small record. Not thread-safe.
 *
 * <p>It never rejects. It passes a record only if the cursor and {@link BatchValidator} would have
 * no objection, and stops at any other. It also stops at a varint of more than three bytes, and
 * near the end of the buffer. The cursor then reads that record.
 */
@NullMarked
final class UsualRecords {
  /** The fields up to the key are read before their end is checked, each with a whole int. */
  private static final int SLACK_BYTES = 16;

  /** Every record that is passed is shorter, so this size or position is beyond its end. */
  private static final int TOO_LONG = 1 << 21;

  private long maxTimestamp;

  /** The largest timestamp that the last call has passed, or {@link RecordBatch#NO_TIMESTAMP}. */
  long maxTimestamp() {
    return maxTimestamp;
  }

  /**
   * Moves the buffer's position past the usual records of a batch with create times.
   *
   * @param bytes big-endian, and positioned at the record with the index {@code first}
   * @return the index of the first record that it has not passed
   */
  int pass(ByteBuffer bytes, int first, RecordBatch batch, BatchRules rules, long nowMs) {
    int count = batch.recordCount();
    long baseTimestamp = batch.baseTimestamp();
    int minKeyBytes = rules.keys() == KeyRule.REQUIRED ? 0 : -1;
    int maxBodyBytes = rules.sizes().unpacked().memoryBytes();
    int lastEnd = bytes.limit() - SLACK_BYTES;
    int start = bytes.position();
    int index = first;
    long allowedDelta = Long.MAX_VALUE;
    maxTimestamp = RecordBatch.NO_TIMESTAMP;
    for (; index < count && start < lastEnd; index++) {
      int word = bytes.getInt(start);
      int bodyBytes = value(word);
      // Positions count from the record's start, so that they cannot overflow.
      int body = size(word);
      int end = body + bodyBytes;
      if (bodyBytes <= 0 || bodyBytes > maxBodyBytes || end >= TOO_LONG || end > lastEnd - start) {
        break;
      }
      word = bytes.getInt(start + body + 1);
      int timestampDelta = value(word);
      int at = body + 1 + size(word);
      if (at >= end) {
        break;
      }
      word = bytes.getInt(start + at);
      if (value(word) != index) {
        break;
      }
      at = skip(bytes, start, at + size(word), end, minKeyBytes);
      at = skip(bytes, start, at, end, -1);
      if (at >= end || skipHeaders(bytes, start, at, end) != end) {
        break;
      }
      if (timestampDelta != allowedDelta) {
        if (!rules.timestamps().allows(baseTimestamp + timestampDelta, nowMs)) {
          break;
        }
        allowedDelta = timestampDelta;
        maxTimestamp = Math.max(maxTimestamp, baseTimestamp + timestampDelta);
      }
      start += end;
    }
    bytes.position(start);
    return index;
  }

  private static int skipHeaders(ByteBuffer bytes, int start, int from, int end) {
    int word = bytes.getInt(start + from);
    int at = from + size(word);
    int left = value(word);
    for (; left > 0 && at < end; left--) {
      at = skip(bytes, start, skip(bytes, start, at, end, 0), end, -1);
    }
    return left == 0 ? at : TOO_LONG;
  }

  /** Returns the position after a length and its payload, which is beyond the end if it is bad. */
  private static int skip(ByteBuffer bytes, int start, int at, int end, int minLength) {
    if (at >= end) {
      return TOO_LONG;
    }
    int word = bytes.getInt(start + at);
    int length = value(word);
    return length < minLength ? TOO_LONG : at + size(word) + Math.max(length, 0);
  }

  /** The size of the {@link Varint} that begins with these four bytes. */
  private static int size(int word) {
    if (word >= 0) {
      return 1;
    }
    return word << 8 >= 0 ? 2 : word << 16 >= 0 ? 3 : TOO_LONG;
  }

  /** Its value, unless it is too long. */
  private static int value(int word) {
    int raw = word >>> 24;
    if (word < 0) {
      raw = (raw & 0x7f) | (word >>> 9 & 0x3f80);
      if (word << 8 < 0) {
        raw |= word << 6 & 0x1fc000;
      }
    }
    return (raw >>> 1) ^ -(raw & 1);
  }
}
