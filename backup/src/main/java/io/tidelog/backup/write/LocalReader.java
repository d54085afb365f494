package io.tidelog.backup.write;

import io.tidelog.replica.Partition;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.txn.Filler;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Reads the local segments of partitions into one buffer. For one thread. */
final class LocalReader {
  static final int READ_BYTES = 1 << 20;

  private final ByteBuffer buffer = ByteBuffer.allocateDirect(READ_BYTES);

  /**
   * Offsets that are lost for good come as a {@link Filler}, so that they do not stop the backup.
   */
  ByteBuffer read(Partition partition, long offset, int maxBytes) throws IOException {
    long end = partition.offsets().highWatermark();
    try {
      ByteBuffer bytes = take(partition.read(offset, maxBytes, ReadUpTo.HIGH_WATERMARK));
      if (bytes.hasRemaining()
          || offset >= end
          || !(LogHealing.of(partition.log()).isSole() || partition.isLostEverywhere(offset))) {
        return bytes;
      }
    } catch (LostOffsetsException lost) {
      end = Math.min(end, lost.stretch().part().endOffset());
      if (offset >= end || !partition.isLostEverywhere(offset)) {
        throw lost;
      }
    }
    return Filler.of(offset, Math.min(end, offset + Integer.MAX_VALUE), partition.epochAt(offset))
        .buffer();
  }

  /** Releases the slice. The result is valid until the next call. */
  ByteBuffer take(LogSlice slice) throws IOException {
    try {
      ByteBuffer bytes =
          slice.sizeBytes() > READ_BYTES
              ? ByteBuffer.allocate(slice.sizeBytes())
              : buffer.clear().limit(slice.sizeBytes());
      if (bytes.hasRemaining()) {
        slice.read(bytes, 0);
      }
      return bytes.flip();
    } finally {
      slice.release();
    }
  }
}
