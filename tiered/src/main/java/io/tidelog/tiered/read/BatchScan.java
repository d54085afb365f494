package io.tidelog.tiered.read;

import static io.tidelog.record.RecordBatch.ATTRIBUTES_AT;
import static io.tidelog.record.RecordBatch.HEADER_BYTES;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.BaseOffsetRule;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundBatches;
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
  private static final String ENDS_EARLY = "the object ends early";

  /** Fills a heap buffer from a position of the segment, unless the object ends first. */
  @FunctionalInterface
  interface Source {
    void read(RemoteLogSegmentMetadata segment, ByteBuffer target, long position)
        throws IOException;
  }

  /** The last offset of a batch: its own, unless both indexes give another one. */
  @FunctionalInterface
  interface Indexes {
    long lastOffset(RemoteLogSegmentMetadata segment, long position, RecordBatch batch)
        throws IOException;
  }

  private final RemoteLogSegmentMetadata segment;
  private final Source source;
  private final Indexes indexes;
  private ByteBuffer window = ByteBuffer.allocate(0);
  private long windowStart;
  private long position;
  private long nextOffset;

  /**
   * @param position where a batch starts
   * @param firstOffset the least base offset that this batch can have
   */
  BatchScan(
      RemoteLogSegmentMetadata segment,
      Source source,
      Indexes indexes,
      long position,
      long firstOffset) {
    this.indexes = indexes;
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
    if (!holds(start, sizeBytes) || window.capacity() > sizeBytes + SEEK_BYTES + Long.BYTES) {
      // The new bytes are checked again below.
      load(sizeBytes);
      String fault = faultHere(sizeBytes);
      if (fault != null) {
        throw corrupt(fault);
      }
      first = batchHere();
    }
    pass(first);
    while (position + HEADER_BYTES <= start + sizeBytes && holds(position, HEADER_BYTES)) {
      RecordBatch batch = batchHere();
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
    DiskFile file = new RemoteFile(source, segment);
    while (leftBytes() > 0) {
      String fault = faultHere(windowBytes);
      if (ENDS_EARLY.equals(fault)) {
        throw skipped != null ? skipped : corrupt(fault);
      }
      if (fault != null && isFromIndex) {
        return seekFromStart(offset);
      }
      if (fault != null) {
        // The wanted offset may still be in a later batch.
        skipped = skipped != null ? skipped : corrupt(fault);
        LogPart rest =
            new LogPart(
                (int) position, segment.segmentSizeInBytes(), nextOffset, segment.endOffset() + 1);
        position = SoundBatches.after(file, rest);
        continue;
      }
      RecordBatch batch = batchHere();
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

  private RecordBatch batchHere() {
    return RecordBatch.at(window, (int) (position - windowStart));
  }

  /** Loads the whole batch at the position, and returns what is wrong with it, or null. */
  private String faultHere(int windowBytes) throws IOException {
    if (!holds(position, HEADER_BYTES)) {
      load(Math.max(windowBytes, HEADER_BYTES));
    }
    String fault = holds(position, HEADER_BYTES) ? loadRest(windowBytes) : ENDS_EARLY;
    return fault != null ? fault : faultOf(batchHere());
  }

  private String loadRest(int windowBytes) throws IOException {
    RecordBatch header = batchHere();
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
    return holds(position, sizeBytes) && batchHere().sizeBytes() == sizeBytes ? null : ENDS_EARLY;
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
    // The CRC does not cover the base offset. Beside a gap, the next batch and the indexes check
    // it.
    long base = batch.baseOffset();
    int delta = batch.lastOffsetDelta();
    long end = segment.endOffset() + 1;
    long next =
        leftBytes() >= batch.sizeBytes() + Long.BYTES
            ? Math.min(end, longAt(position + batch.sizeBytes()))
            : end;
    end = base > nextOffset ? next : end;
    if (!BaseOffsetRule.fits(base, delta, nextOffset, end)) {
      return "the batch has offsets %d to %d, expected offsets within %d to %d"
          .formatted(base, batch.lastOffset(), nextOffset, end - 1);
    }
    long named =
        BaseOffsetRule.isContiguous(base, delta, nextOffset, next)
            ? batch.lastOffset()
            : indexes.lastOffset(segment, position, batch);
    return BaseOffsetRule.isOverruled(base, delta, named, nextOffset, next)
        ? "the batch ends at offset %d, expected %d according to both indexes"
            .formatted(batch.lastOffset(), named)
        : null;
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
    // With the base offset of the next batch.
    window = ByteBuffer.allocate((int) Math.min((long) sizeBytes + Long.BYTES, leftBytes()));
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
