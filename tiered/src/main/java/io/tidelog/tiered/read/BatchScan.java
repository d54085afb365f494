package io.tidelog.tiered.read;

import static io.tidelog.record.RecordBatch.ATTRIBUTES_AT;
import static io.tidelog.record.RecordBatch.HEADER_BYTES;

import io.tidelog.record.RecordBatch;
import io.tidelog.segment.BaseOffsetRule;
import io.tidelog.segment.CorruptLogException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * One read of a remote segment. It returns only valid batches, and skips no offset unless the valid
 * batches on both sides prove the gap. Not thread-safe.
 */
final class BatchScan {
  static final int MAX_BYTES = 4 << 20;

  private static final int SEEK_BYTES = 64 << 10;

  /** Fills a heap buffer from a position of the segment, unless the object ends first. */
  @FunctionalInterface
  interface Source {
    void read(RemoteLogSegmentMetadata segment, ByteBuffer target, long position)
        throws IOException;
  }

  private final RemoteLogSegmentMetadata segment;
  private final Source source;
  private ByteBuffer window = ByteBuffer.allocate(0);
  private long windowStart;
  private long position;
  private long nextOffset;

  /**
   * @param position where a batch starts
   * @param firstOffset the least base offset that this batch can have
   */
  BatchScan(RemoteLogSegmentMetadata segment, Source source, long position, long firstOffset) {
    this.segment = segment;
    this.source = source;
    this.position = position;
    this.nextOffset = firstOffset;
  }

  /** Where the batch after those that were read starts. */
  long position() {
    return position;
  }

  /** See {@link RemoteReader#read}. */
  Batches read(long offset, long endOffset, int maxBytes, boolean atLeastOne) throws IOException {
    RecordBatch first = seek(offset, nextOffset >= offset ? maxBytes : SEEK_BYTES);
    if (first == null) {
      return new Batches(ByteBuffer.allocate(0), Math.max(offset, segment.endOffset() + 1));
    }
    if (first.baseOffset() >= endOffset || (first.sizeBytes() > maxBytes && !atLeastOne)) {
      return new Batches(ByteBuffer.allocate(0), offset);
    }
    int sizeBytes = Math.max(first.sizeBytes(), (int) Math.min(maxBytes, leftBytes()));
    long start = position;
    if (!holds(start, sizeBytes) || window.capacity() > sizeBytes + SEEK_BYTES) {
      // The new bytes are checked again below.
      load(sizeBytes);
      first = batchHere(sizeBytes);
    }
    pass(first);
    while (position + HEADER_BYTES <= start + sizeBytes && holds(position, HEADER_BYTES)) {
      RecordBatch batch = RecordBatch.at(window, (int) (position - windowStart));
      if (!batch.isComplete()
          || position + batch.sizeBytes() > start + sizeBytes
          || batch.baseOffset() >= endOffset
          || faultOf(batch) != null) {
        break; // The next read reports a corrupt batch.
      }
      pass(batch);
    }
    return new Batches(
        window.slice((int) (start - windowStart), (int) (position - start)), nextOffset);
  }

  /** Stops at the first batch that ends at or after the offset. Returns null if there is none. */
  private RecordBatch seek(long offset, int windowBytes) throws IOException {
    CorruptLogException skipped = null;
    boolean isFromIndex = position > 0 && nextOffset < offset;
    boolean followsIndexed = false;
    while (leftBytes() > 0) {
      RecordBatch batch = batchHere(windowBytes, skipped);
      String fault = faultOf(batch);
      if (fault != null && isFromIndex) {
        return seekFromStart(offset);
      }
      if (fault != null) {
        // The wanted offset may still be in a later batch.
        skipped = skipped != null ? skipped : corrupt(fault);
        position += batch.sizeBytes();
        continue;
      }
      if (batch.baseOffset() > offset && (skipped != null || isFromIndex)) {
        throw skipped != null
            ? skipped
            : corrupt("the offset index gives a batch after offset " + offset);
      }
      if (batch.baseOffset() > offset && followsIndexed) {
        return seekFromStart(offset);
      }
      if (batch.lastOffset() >= offset) {
        return batch;
      }
      skipped = null;
      followsIndexed = isFromIndex;
      isFromIndex = false;
      pass(batch);
    }
    if (skipped != null) {
      throw skipped;
    }
    return followsIndexed && offset <= segment.endOffset() ? seekFromStart(offset) : null;
  }

  /**
   * Only the batches before it show whether an indexed batch, or the next one, has a wrong base
   * offset.
   */
  private RecordBatch seekFromStart(long offset) throws IOException {
    position = 0;
    nextOffset = segment.startOffset();
    return seek(offset, MAX_BYTES);
  }

  private void pass(RecordBatch batch) {
    position += batch.sizeBytes();
    nextOffset = batch.nextOffset();
  }

  /** The valid batch at the position. */
  private RecordBatch batchHere(int windowBytes) throws IOException {
    RecordBatch batch = batchHere(windowBytes, null);
    String fault = faultOf(batch);
    if (fault != null) {
      throw corrupt(fault);
    }
    return batch;
  }

  /**
   * Loads the whole batch at the position. Only its length and format are checked.
   *
   * @param earlier the error to report instead, since it may have led here; or null
   */
  private RecordBatch batchHere(int windowBytes, CorruptLogException earlier) throws IOException {
    if (!holds(position, HEADER_BYTES)) {
      load(Math.max(windowBytes, HEADER_BYTES));
    }
    String fault = holds(position, HEADER_BYTES) ? loadRest(windowBytes) : "the object ends early";
    if (fault != null) {
      throw earlier != null ? earlier : corrupt(fault);
    }
    return RecordBatch.at(window, (int) (position - windowStart));
  }

  private String loadRest(int windowBytes) throws IOException {
    RecordBatch header = RecordBatch.at(window, (int) (position - windowStart));
    int sizeBytes = header.sizeBytes();
    if (header.magic() != RecordBatch.MAGIC) {
      return "the batch has format version " + header.magic() + ", expected " + RecordBatch.MAGIC;
    }
    if (sizeBytes < HEADER_BYTES || sizeBytes > leftBytes()) {
      return "the batch has length %d, but %d bytes remain"
          .formatted(header.batchLength(), leftBytes());
    }
    // A corrupt length must not decide how much is allocated.
    if (sizeBytes > MAX_BYTES && streamedCrc(sizeBytes) != header.crc()) {
      return "the batch has the wrong CRC";
    }
    if (!header.isComplete()) {
      load(Math.max(windowBytes, sizeBytes));
    }
    return holds(position, sizeBytes)
            && RecordBatch.at(window, (int) (position - windowStart)).sizeBytes() == sizeBytes
        ? null
        : "the object ends early";
  }

  private long streamedCrc(int sizeBytes) throws IOException {
    CRC32C crc = new CRC32C();
    ByteBuffer piece = ByteBuffer.allocate(MAX_BYTES);
    for (long at = ATTRIBUTES_AT; at < sizeBytes; at += MAX_BYTES) {
      source.read(
          segment, piece.clear().limit((int) Math.min(MAX_BYTES, sizeBytes - at)), position + at);
      crc.update(piece.flip());
    }
    return crc.getValue();
  }

  /** What is wrong with the complete batch at the position, or null. */
  private String faultOf(RecordBatch batch) throws IOException {
    if (batch.magic() != RecordBatch.MAGIC || batch.computeCrc() != batch.crc()) {
      return "the batch has the wrong CRC";
    }
    // The CRC does not cover the base offset. After a gap, the next batch must confirm it.
    long end = segment.endOffset() + 1;
    if (batch.baseOffset() > nextOffset && leftBytes() >= batch.sizeBytes() + Long.BYTES) {
      end = Math.min(end, longAt(position + batch.sizeBytes()));
    }
    return BaseOffsetRule.fits(batch.baseOffset(), batch.lastOffsetDelta(), nextOffset, end)
        ? null
        : "the batch has offsets %d to %d, expected offsets within %d to %d"
            .formatted(batch.baseOffset(), batch.lastOffset(), nextOffset, end - 1);
  }

  private long longAt(long at) throws IOException {
    if (holds(at, Long.BYTES)) {
      return window.getLong((int) (at - windowStart));
    }
    ByteBuffer value = ByteBuffer.allocate(Long.BYTES);
    source.read(segment, value, at);
    return value.getLong(0);
  }

  private void load(int sizeBytes) throws IOException {
    window = ByteBuffer.allocate((int) Math.min(sizeBytes, leftBytes()));
    windowStart = position;
    source.read(segment, window, position);
    window.flip();
  }

  private boolean holds(long from, int sizeBytes) {
    return from >= windowStart && from + sizeBytes <= windowStart + window.limit();
  }

  private long leftBytes() {
    return segment.segmentSizeInBytes() - position;
  }

  private CorruptLogException corrupt(String finding) {
    return new CorruptLogException(Downloads.nameOf(segment, ".log"), position, finding);
  }
}
