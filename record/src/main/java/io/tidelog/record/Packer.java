package io.tidelog.record;

import java.nio.ByteBuffer;

/** Compresses the records of one batch at a time. Not thread-safe. */
public interface Packer {

  /** The most bytes that {@link #pack} writes for an input of this size. */
  long maxPackedBytes(int unpackedBytes);

  /**
   * Compresses the bytes between the source's position and limit into the target, and advances both
   * positions. Both buffers must be direct, and the target must have space for {@link
   * #maxPackedBytes}.
   */
  void pack(ByteBuffer source, ByteBuffer target);
}
