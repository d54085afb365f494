package io.tidelog.record;

import io.tidelog.record.InvalidBatchException.Reason;
import java.nio.ByteBuffer;

/**
 * The decompressed part of a batch's records that is in memory. For an uncompressed batch this is
 * all records, in place. For a compressed batch it is a sliding window over the decompressed
 * stream, which grows only when bytes that were actually decompressed do not fit.
 */
final class RecordWindow {
  private static final int INITIAL_BYTES = 64 << 10;
  private static final int LARGEST_BYTES = Integer.MAX_VALUE - 8;
  private static final int RETAINED_BYTES = 4 << 20;
  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  private final Codecs codecs;
  private ByteBuffer own;
  private ByteBuffer bytes = EMPTY;
  private Unpacker unpacker;
  private boolean ended = true;
  private long unpackedBytes;
  private long maxUnpackedBytes;

  RecordWindow(Codecs codecs) {
    this.codecs = codecs;
  }

  void open(RecordBatch batch, UnpackLimits limits) {
    bytes = EMPTY;
    ended = true;
    Compression compression = batch.compression();
    if (compression == Compression.NONE) {
      bytes = batch.packedRecords();
      return;
    }
    unpacker = codecs.unpacker(compression);
    unpacker.open(batch.packedRecords());
    if (own == null || own.capacity() > RETAINED_BYTES) {
      own = ByteBuffer.allocateDirect(INITIAL_BYTES);
    }
    bytes = own.clear().limit(0);
    ended = false;
    unpackedBytes = 0;
    maxUnpackedBytes = limits.batchBytes();
  }

  /** The bytes in memory, between position and limit. {@link #fill} may move or replace them. */
  ByteBuffer bytes() {
    return bytes;
  }

  /** Makes this many bytes available; returns false if the records end first. */
  boolean fill(int wantedBytes) {
    while (bytes.remaining() < wantedBytes && !ended) {
      makeRoom();
      unpack();
    }
    return bytes.remaining() >= wantedBytes;
  }

  /** Whether no bytes remain, in memory or still compressed. */
  boolean isAtEnd() {
    return !fill(1);
  }

  private void makeRoom() {
    if (own.remaining() < own.capacity()) {
      own.compact();
      return;
    }
    if (own.capacity() == LARGEST_BYTES) {
      throw new InvalidBatchException(
          Reason.TOO_LARGE,
          "a record has more than the " + LARGEST_BYTES + " bytes that a buffer can hold");
    }
    int doubledBytes = (int) Math.min(2L * own.capacity(), LARGEST_BYTES);
    own = ByteBuffer.allocateDirect(doubledBytes).put(own);
  }

  private void unpack() {
    int before = own.position();
    unpacker.read(own);
    unpackedBytes += own.position() - before;
    if (unpackedBytes > maxUnpackedBytes) {
      throw new InvalidBatchException(
          Reason.TOO_LARGE,
          "the records decompress to more than "
              + maxUnpackedBytes
              + " bytes; send smaller batches or raise the limit");
    }
    ended = own.hasRemaining();
    bytes = own.flip();
  }
}
