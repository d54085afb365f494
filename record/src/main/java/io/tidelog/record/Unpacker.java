package io.tidelog.record;

import java.nio.ByteBuffer;

/**
 * Decompresses the records of one batch at a time. It streams, so memory use does not depend on
 * sizes declared in the compressed data. Not thread-safe.
 */
public interface Unpacker {

  /**
   * Starts reading the bytes between position and limit of a heap or direct buffer, without moving
   * its position. The bytes must not change until the stream has been read.
   *
   * @throws InvalidBatchException (INVALID_RECORD) if the bytes do not start in this codec's format
   */
  void open(ByteBuffer packed);

  /**
   * Fills a direct buffer with decompressed bytes. Space remains only if the data has ended.
   *
   * @throws InvalidBatchException (INVALID_RECORD) if the compressed bytes are corrupt or truncated
   */
  void read(ByteBuffer target);
}
