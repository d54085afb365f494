package io.tidelog.storage.append;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.record.Codecs;
import io.tidelog.record.Compression;
import io.tidelog.record.Packer;
import io.tidelog.record.Packing;
import io.tidelog.record.Unpacker;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Codecs that count what they decompress, and stop at a {@link DecompressionLimit} or at the end of
 * a {@link WorkBudget}. The size of a compressed batch says little about either. For one thread.
 */
final class MeteredCodecs implements Codecs, Unpacker {
  private final Codecs codecs;
  private final AtomicBoolean isZstdQuick;
  private WorkBudget budget;
  private DecompressionLimit limit;
  private Compression codec;
  private Unpacker unpacker;
  private long batchBytes;
  private int largestBufferBytes;

  /**
   * @param isZstdQuick false until a thread without a budget has loaded zstd, if that takes long
   */
  MeteredCodecs(Codecs codecs, AtomicBoolean isZstdQuick) {
    this.codecs = codecs;
    this.isZstdQuick = isZstdQuick;
  }

  /** Starts to count for another batch. Either argument may be null. */
  void begin(WorkBudget nextBudget, DecompressionLimit nextLimit) {
    budget = nextBudget;
    limit = nextLimit;
    batchBytes = 0;
  }

  /** What the current batch has decompressed to so far. */
  long batchBytes() {
    return batchBytes;
  }

  /** About the size of the largest buffer that decompression has ever needed. */
  int largestBufferBytes() {
    return largestBufferBytes;
  }

  /** Charges the batch to its limit, and lets go of its request. */
  void end() {
    if (limit != null) {
      limit.take(batchBytes);
    }
    begin(null, null);
  }

  @Override
  public Unpacker unpacker(Compression compression) {
    if (limit != null) {
      limit.check(1);
    }
    boolean loadsZstd = compression == Compression.ZSTD && !isZstdQuick.get();
    if (loadsZstd && budget != null) {
      throw new WouldBlockException();
    }
    unpacker = codecs.unpacker(compression);
    if (loadsZstd) {
      isZstdQuick.set(true);
    }
    codec = compression;
    return this;
  }

  @Override
  public void open(ByteBuffer packed) {
    batchBytes = 0; // Recompression reads a batch twice, and it counts once.
    unpacker.open(packed);
  }

  @Override
  public void read(ByteBuffer target) {
    int before = target.position();
    unpacker.read(target);
    int bytes = target.position() - before;
    batchBytes += bytes;
    // A snappy batch may be a single block, which the codec holds whole.
    long blockBytes = codec == Compression.SNAPPY ? Math.min(batchBytes, Integer.MAX_VALUE) : 0;
    largestBufferBytes =
        Math.max(largestBufferBytes, Math.max(target.capacity(), (int) blockBytes));
    if (limit != null) {
      limit.check(batchBytes);
    }
    if (budget != null && !budget.takeDecompressed(codec, bytes, batchBytes)) {
      batchBytes = 0; // The next attempt counts them again.
      throw new WouldBlockException();
    }
  }

  @Override
  public Packer packer(Packing packing) {
    return codecs.packer(packing);
  }

  @Override
  public void close() {
    codecs.close();
  }
}
