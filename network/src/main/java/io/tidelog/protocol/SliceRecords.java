package io.tidelog.protocol;

import io.tidelog.storage.view.LogSlice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file slice as the records of a Kafka response: {@code
 * partitionData.setRecords(SliceRecords.of(slice))}. Whoever takes the response releases it; until
 * then its maker does.
 */
public final class SliceRecords implements BaseRecords {
  private static final Logger LOG = LoggerFactory.getLogger(SliceRecords.class);

  /** A fast reader would otherwise keep one sendfile call going for the whole slice. */
  private static final int MAX_TRANSFER_BYTES = 2 << 20;

  private final RecordsSlice slice;
  private final AtomicBoolean released = new AtomicBoolean();

  public SliceRecords(RecordsSlice slice) {
    this.slice = slice;
  }

  /** A slice of a log. */
  public static SliceRecords of(LogSlice slice) {
    return new SliceRecords(
        new RecordsSlice() {
          @Override
          public int sizeBytes() {
            return slice.sizeBytes();
          }

          @Override
          public long transferTo(long position, long count, WritableByteChannel target)
              throws IOException {
            return slice.transferTo(position, count, target);
          }

          @Override
          public int read(ByteBuffer target, long position) throws IOException {
            return slice.read(target, position);
          }

          @Override
          public ByteBuffer prefetched() {
            return slice.prefetched();
          }

          @Override
          public void releasePrefetched() {
            slice.releasePrefetched();
          }

          @Override
          public void release() {
            slice.release();
          }
        });
  }

  @Override
  public int sizeInBytes() {
    return slice.sizeBytes();
  }

  /** Sends some of the bytes from {@code position} on; returns how many the channel took. */
  public long transferTo(long position, WritableByteChannel target) throws IOException {
    return slice.transferTo(
        position, Math.min(slice.sizeBytes() - position, MAX_TRANSFER_BYTES), target);
  }

  /**
   * Copies all of it to the buffer, which has room for it; returns whether it came whole. If not,
   * the buffer's position is as it was.
   */
  public boolean copyTo(ByteBuffer target) throws IOException {
    int start = target.position();
    int read = slice.read(target.slice(start, slice.sizeBytes()), 0);
    boolean isWhole = read == slice.sizeBytes();
    target.position(isWhole ? start + read : start);
    return isWhole;
  }

  /** Reads from {@code position} until the buffer is full or the slice ends; returns the count. */
  public int read(ByteBuffer target, long position) throws IOException {
    int count = (int) Math.min(target.remaining(), slice.sizeBytes() - position);
    int read = Math.max(0, slice.read(target.slice(target.position(), count), position));
    target.position(target.position() + read);
    return read;
  }

  /** See {@link RecordsSlice#prefetched}. */
  public ByteBuffer prefetched() {
    return slice.prefetched();
  }

  public void releasePrefetched() {
    slice.releasePrefetched();
  }

  /** For listeners that send through Kafka's channel layer. */
  @Override
  public SliceSend toSend() {
    return new SliceSend(this);
  }

  /** Lets the file go; only the first call counts. From any thread. */
  public void release() {
    if (released.compareAndSet(false, true)) {
      try {
        slice.release();
      } catch (RuntimeException e) {
        LOG.error("Failed to release a file slice; its segment file may stay open", e);
      }
    }
  }
}
