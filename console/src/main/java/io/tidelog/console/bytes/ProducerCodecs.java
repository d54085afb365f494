package io.tidelog.console.bytes;

import io.tidelog.record.Codecs;
import io.tidelog.record.Compression;
import io.tidelog.record.Packer;
import io.tidelog.record.Packing;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.Unpacker;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Locale;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;

/**
 * Compresses with the streams of Kafka's Java producer. The broker's own gzip and zstd frames are
 * equivalent but differ in their headers, and the playground shows what a producer sends.
 */
final class ProducerCodecs implements Codecs {
  private static final int FRAME_BYTES = 1024;

  @Override
  public Packer packer(Packing packing) {
    String name = packing.compression().name().toLowerCase(Locale.ROOT);
    return new Packer() {
      @Override
      public long maxPackedBytes(int unpackedBytes) {
        return FRAME_BYTES + unpackedBytes + unpackedBytes / 4L;
      }

      @Override
      public void pack(ByteBuffer source, ByteBuffer target) {
        byte[] plain = new byte[source.remaining()];
        source.get(plain);
        ByteBufferOutputStream compressed = new ByteBufferOutputStream(FRAME_BYTES);
        try (OutputStream out =
            org.apache.kafka.common.compress.Compression.of(name)
                .build()
                .wrapForOutput(compressed, RecordBatch.MAGIC)) {
          out.write(plain);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
        target.put(compressed.buffer().flip());
      }
    };
  }

  @Override
  public Unpacker unpacker(Compression compression) {
    throw new UnsupportedOperationException("A producer does not decompress.");
  }

  @Override
  public void close() {}
}
