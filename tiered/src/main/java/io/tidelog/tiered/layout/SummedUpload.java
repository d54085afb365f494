package io.tidelog.tiered.layout;

import io.tidelog.objectstore.Content;
import io.tidelog.objectstore.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/** Computes the checksum of an object while a store reads it, which saves a pass over its file. */
@NullMarked
final class SummedUpload extends InputStream {
  private final InputStream source;
  private final CompletableFuture<Long> sum;
  private final CRC32C crc = new CRC32C();
  private long bytesLeft;

  private SummedUpload(Content content, CompletableFuture<Long> sum) throws IOException {
    this.source = content.source().open();
    this.bytesLeft = content.sizeBytes();
    this.sum = sum;
  }

  /** Stores an object, and returns the CRC-32C from the first time that it was read to its end. */
  static long put(ObjectStore store, String key, Content content) throws IOException {
    CompletableFuture<Long> sum = new CompletableFuture<>();
    store.put(key, new Content(content.sizeBytes(), () -> new SummedUpload(content, sum)));
    return sum.isDone() ? sum.join() : crcByReading(content);
  }

  static long crcByReading(Content content) throws IOException {
    CRC32C crc = new CRC32C();
    content.digest(crc::update);
    return crc.getValue();
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    int count = source.read(target, offset, length);
    if (count > 0) {
      crc.update(target, offset, count);
      bytesLeft -= count;
    }
    if (bytesLeft == 0) {
      sum.complete(crc.getValue());
    }
    return count;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public void close() throws IOException {
    source.close();
  }
}
