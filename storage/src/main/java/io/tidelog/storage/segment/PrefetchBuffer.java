package io.tidelog.storage.segment;

import io.tidelog.disk.DiskFile;
import io.tidelog.disk.PerThread;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.WalkWindow;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The bytes of a short read and the batch header after them. One file read then serves both the
 * search for the last whole batch and the response. Each thread that asks has a few of these
 * buffers, and any thread may release one.
 */
public final class PrefetchBuffer {
  /**
   * A slice up to this size is copied to the socket anyway. A longer one leaves by sendfile, which
   * costs less than a copy of bytes that are not in the processor's cache.
   */
  private static final int MAX_BYTES = 32 << 10;

  private static final int PER_THREAD = 8;
  private static final PerThread<PrefetchBuffer[]> OF_THREAD =
      new PerThread<>(() -> new PrefetchBuffer[PER_THREAD]);

  private final WalkWindow window = WalkWindow.direct(MAX_BYTES + RecordBatch.HEADER_BYTES);
  private volatile boolean isInUse;

  private PrefetchBuffer() {}

  /** Returns null if the read is too long, or if all buffers of this thread are in use. */
  public static PrefetchBuffer tryAcquire(int sizeBytes) {
    if (sizeBytes > MAX_BYTES) {
      return null;
    }
    PrefetchBuffer[] buffers = OF_THREAD.get();
    for (int i = 0; i < buffers.length; i++) {
      if (buffers[i] == null) {
        buffers[i] = new PrefetchBuffer();
      }
      if (!buffers[i].isInUse) {
        buffers[i].isInUse = true;
        return buffers[i];
      }
    }
    return null;
  }

  /** The window for a lookup. Its first read also gets a range of this size, up to {@code end}. */
  WalkWindow forLookup(int sizeBytes, int end) {
    window.readAhead(Math.max(0, sizeBytes) + RecordBatch.HEADER_BYTES, end);
    return window;
  }

  /** Reads a range and the header after it, but nothing beyond {@code end}. */
  WalkWindow fill(DiskFile file, int from, int to, int end) throws IOException {
    int sizeBytes = Math.min(Math.max(0, to - from) + RecordBatch.HEADER_BYTES, end - from);
    window.readAhead(0, 0);
    if (window.heldFrom(file, from) < sizeBytes) {
      window.fill(file, from, sizeBytes, sizeBytes);
    }
    return window;
  }

  /** Whether it has all of this range of a segment. */
  public boolean holds(Segment segment, int position, int sizeBytes) {
    return window.heldFrom(segment.file(), position) >= sizeBytes;
  }

  /** Fills the target with the bytes from a position of the segment on, which it must hold. */
  public int copyTo(ByteBuffer target, int position) {
    int count = target.remaining();
    target.put(target.position(), window.bytes(), window.indexOf(position), count);
    target.position(target.limit());
    return count;
  }

  /** A view of a range that it holds, valid until {@link #release}. */
  public ByteBuffer view(int position, int sizeBytes) {
    return window.bytes().slice(window.indexOf(position), sizeBytes);
  }

  /** Call this once. The buffer must not be used afterwards. */
  public void release() {
    window.forget();
    isInUse = false;
  }
}
