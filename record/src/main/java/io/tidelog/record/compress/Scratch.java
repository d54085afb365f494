package io.tidelog.record.compress;

import java.nio.ByteBuffer;

/** A reusable direct buffer. It grows on demand and shrinks again after a large request. */
final class Scratch {
  private static final int SMALLEST_BYTES = 64 << 10;
  private static final int RETAINED_BYTES = 4 << 20;

  private ByteBuffer buffer;

  /** The buffer, empty, with this limit. */
  ByteBuffer ofBytes(int sizeBytes) {
    int wanted = Math.max(sizeBytes, SMALLEST_BYTES);
    if (buffer == null
        || buffer.capacity() < wanted
        || (buffer.capacity() > RETAINED_BYTES && wanted <= RETAINED_BYTES)) {
      buffer = ByteBuffer.allocateDirect(wanted);
    }
    return buffer.clear().limit(sizeBytes);
  }

  /**
   * Returns the remaining bytes in a direct buffer: a view if the source is direct, else a copy.
   */
  ByteBuffer directViewOf(ByteBuffer source) {
    if (source.isDirect()) {
      return source.duplicate();
    }
    return ofBytes(source.remaining()).put(source.duplicate()).flip();
  }
}
