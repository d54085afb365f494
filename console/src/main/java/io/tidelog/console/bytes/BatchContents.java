package io.tidelog.console.bytes;

import io.tidelog.record.Compression;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.Unpacker;
import io.tidelog.record.compress.KafkaCodecs;
import java.nio.ByteBuffer;
import java.util.function.Predicate;

/**
 * The records of a batch that may be corrupt, decompressed as far as possible.
 *
 * @param plain a complete, uncompressed batch: the original header, except for the length and the
 *     codec, then all record bytes that could be obtained
 * @param isCompressed whether the stored batch names a codec
 * @param problem why decompression failed; null if it did not
 * @param isCutShort whether decompression stopped at {@link #MAX_BYTES}
 */
record BatchContents(RecordBatch plain, boolean isCompressed, String problem, boolean isCutShort) {
  /** The most bytes of one batch that a request holds in memory, stored or decompressed. */
  static final int MAX_BYTES = 16 << 20;

  private static final int CHUNK_BYTES = 16 << 10;
  private static final int CODEC_BITS = 0x07;

  /** Reads the batch at the start of a buffer that holds at least a header. */
  static BatchContents of(ByteBuffer bytes) {
    RecordBatch batch = RecordBatch.at(bytes, 0);
    if (batch.compressionCode() == 0 && batch.isComplete()) {
      return new BatchContents(batch, false, null, false);
    }
    int end = batch.isComplete() ? batch.sizeBytes() : bytes.limit();
    if (batch.compressionCode() == 0) {
      ByteBuffer copy = ByteBuffer.allocate(end).put(bytes.slice(0, end));
      return new BatchContents(asPlainBatch(copy), false, null, false);
    }
    return decompress(batch, bytes.slice(RecordBatch.HEADER_BYTES, end - RecordBatch.HEADER_BYTES));
  }

  private static BatchContents decompress(RecordBatch batch, ByteBuffer stored) {
    ByteBuffer plain =
        ByteBuffer.allocate(CHUNK_BYTES).put(batch.buffer().slice(0, RecordBatch.HEADER_BYTES));
    ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK_BYTES);
    try (KafkaCodecs codecs = KafkaCodecs.create()) {
      Unpacker unpacker = codecs.unpacker(Compression.of(batch.compressionCode()));
      unpacker.open(stored);
      do {
        unpacker.read(chunk.clear());
        if (plain.position() + chunk.position() > MAX_BYTES) {
          return new BatchContents(asPlainBatch(plain), true, null, true);
        }
        if (plain.remaining() < chunk.position()) {
          plain = ByteBuffer.allocate(2 * plain.capacity()).put(plain.flip());
        }
        plain.put(chunk.flip());
      } while (chunk.limit() == CHUNK_BYTES);
      return new BatchContents(asPlainBatch(plain), true, null, false);
    } catch (InvalidBatchException corrupt) {
      return new BatchContents(asPlainBatch(plain), true, corrupt.getMessage(), false);
    }
  }

  private static RecordBatch asPlainBatch(ByteBuffer filled) {
    filled.flip();
    filled.putInt(RecordBatch.BATCH_LENGTH_AT, filled.limit() - RecordBatch.LOG_OVERHEAD_BYTES);
    short attributes = filled.getShort(RecordBatch.ATTRIBUTES_AT);
    filled.putShort(RecordBatch.ATTRIBUTES_AT, (short) (attributes & ~CODEC_BITS));
    return RecordBatch.at(filled, 0);
  }

  /**
   * A cursor at the first record that matches, or null.
   *
   * @throws InvalidBatchException if a record up to there is malformed
   */
  RecordCursor find(Predicate<RecordCursor> wanted) {
    try (KafkaCodecs unused = KafkaCodecs.create()) {
      RecordCursor cursor = new RecordCursor(unused);
      cursor.open(plain, UnpackLimits.DEFAULT);
      while (cursor.next()) {
        if (wanted.test(cursor)) {
          return cursor;
        }
      }
      return null;
    }
  }
}
