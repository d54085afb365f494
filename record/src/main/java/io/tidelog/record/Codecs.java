package io.tidelog.record;

/**
 * One caller's codecs, created on first use and then reused. Codec state is expensive and holds
 * native memory, so each thread that compresses or decompresses keeps one instance. Not
 * thread-safe.
 */
public interface Codecs extends AutoCloseable {

  /**
   * Returns the only decompressor of this type. Opening it again ends its current stream.
   *
   * @throws IllegalArgumentException for {@link Compression#NONE}
   */
  Unpacker unpacker(Compression compression);

  /**
   * Returns the compressor for this type and level.
   *
   * @throws IllegalArgumentException for {@link Compression#NONE}
   */
  Packer packer(Packing packing);

  /** Frees native memory. The compressors and decompressors must not be used afterwards. */
  @Override
  void close();
}
