package io.tidelog.record.compress;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import io.tidelog.record.Unpacker;
import java.nio.ByteBuffer;

/**
 * Reads consecutive zstd frames. Memory use is the frame's window, up to 128 MiB, of which zstd
 * touches only the part that the data fills. The context is discarded after a large frame.
 */
final class ZstdUnpacker implements Unpacker, NativeState {
  private static final long RETAINED_BYTES = 8 << 20;

  private final Scratch input = new Scratch();
  private ZstdDecompressCtx zstd = new ZstdDecompressCtx();
  private ByteBuffer in;
  private boolean isWithinFrame;
  private long unpackedBytes;

  /** The bytes still expected, if the frame header declares a content size. */
  private long owedBytes;

  private boolean hasSize;

  @Override
  public void open(ByteBuffer packed) {
    if (unpackedBytes > RETAINED_BYTES) {
      zstd.close();
      zstd = new ZstdDecompressCtx();
    } else {
      zstd.reset();
    }
    in = input.directViewOf(packed);
    isWithinFrame = false;
    unpackedBytes = 0;
  }

  @Override
  public void read(ByteBuffer target) {
    int start = target.position();
    try {
      while (target.hasRemaining() && (in.hasRemaining() || isWithinFrame)) {
        step(target);
      }
    } catch (ZstdException e) {
      throw Damage.of("zstd", e.getMessage());
    }
    unpackedBytes += target.position() - start;
  }

  @Override
  public void free() {
    zstd.close();
  }

  private void step(ByteBuffer target) {
    int targetBefore = target.position();
    int inBefore = in.position();
    if (!isWithinFrame) {
      owedBytes = Zstd.getDirectByteBufferFrameContentSize(in, inBefore, in.remaining());
      hasSize = owedBytes >= 0;
    }
    isWithinFrame = !zstd.decompressDirectByteBufferStream(target, in);
    owedBytes -= target.position() - targetBefore;
    // zstd skips the size check after an empty last block, unless the whole output fits the target.
    if (!isWithinFrame && hasSize && owedBytes != 0) {
      throw Damage.of("zstd", "the frame size does not match its header");
    }
    boolean stuck = target.position() == targetBefore && in.position() == inBefore;
    if (stuck && isWithinFrame) {
      throw Damage.of("zstd", "the frame is truncated");
    }
  }
}
