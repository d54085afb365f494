package io.tidelog.record.compress;

import io.tidelog.record.Unpacker;
import java.nio.ByteBuffer;

/** Decompresses data that consists of blocks, one whole block at a time. */
abstract class BlockUnpacker implements Unpacker {
  private ByteBuffer block;

  /** Discards the current block. */
  final void clear() {
    block = null;
  }

  /**
   * Returns the next decompressed block, which may be empty, or null after the last one. The block
   * is valid until the next call.
   */
  abstract ByteBuffer nextBlock();

  @Override
  public final void read(ByteBuffer target) {
    while (target.hasRemaining()) {
      if (block == null || !block.hasRemaining()) {
        block = nextBlock();
        if (block == null) {
          return;
        }
      }
      int count = Math.min(block.remaining(), target.remaining());
      target.put(target.position(), block, block.position(), count);
      target.position(target.position() + count);
      block.position(block.position() + count);
    }
  }
}
