package io.tidelog.storage.scan;

import io.tidelog.disk.DiskFile;
import io.tidelog.disk.PerThread;
import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.zip.Checksum;

/**
 * A buffered range of one file, for walks over it. A lookup borrows its thread's window, so it
 * allocates no buffer and its steps read nothing twice. A nested borrow gets another window. Not
 * thread-safe.
 */
public final class WalkWindow implements AutoCloseable {
  private static final int FIRST_BYTES = 4096;
  private static final int MOST_KEPT_BYTES = 256 << 10;
  private static final PerThread<WalkWindow[]> IDLE = new PerThread<>(() -> new WalkWindow[1]);

  /** Virtual threads are too many, and too short-lived, to keep a direct buffer each. */
  private static final Queue<WalkWindow> SHARED = new ArrayBlockingQueue<>(64);

  private ByteBuffer bytes;
  private DiskFile file;
  private int at;
  private int aheadBytes;
  private int aheadTo;

  private WalkWindow(ByteBuffer bytes) {
    this.bytes = bytes.limit(0);
  }

  /** Creates a window with a heap buffer. */
  static WalkWindow heap(int sizeBytes) {
    return new WalkWindow(ByteBuffer.allocate(sizeBytes));
  }

  /** Creates a window with a direct buffer. */
  public static WalkWindow direct(int sizeBytes) {
    return new WalkWindow(ByteBuffer.allocateDirect(sizeBytes));
  }

  /** Borrows the thread's window, which is empty, until it is closed. */
  public static WalkWindow borrow() {
    if (Thread.currentThread().isVirtual()) {
      WalkWindow shared = SHARED.poll();
      return shared != null ? shared : direct(FIRST_BYTES);
    }
    WalkWindow[] slot = IDLE.get();
    WalkWindow idle = slot[0];
    if (idle == null) {
      return direct(FIRST_BYTES);
    }
    slot[0] = null;
    return idle;
  }

  /** Returns the window to its thread. */
  @Override
  public void close() {
    forget();
    if (bytes.capacity() > MOST_KEPT_BYTES) {
      return;
    }
    if (Thread.currentThread().isVirtual()) {
      SHARED.offer(this);
    } else {
      IDLE.get()[0] = this;
    }
  }

  /** Empties the window. */
  public void forget() {
    file = null;
    bytes.limit(0);
  }

  /** Makes walks read this many bytes at once, as far as they lie before a position. */
  public void readAhead(int sizeBytes, int to) {
    aheadBytes = sizeBytes;
    aheadTo = to;
  }

  /** How many bytes a walk should read at a position, even if it needs fewer. */
  public int aheadBytesAt(int position) {
    return Math.min(aheadBytes, aheadTo - position);
  }

  int capacity() {
    return bytes.capacity();
  }

  /** The bytes held. */
  public ByteBuffer bytes() {
    return bytes;
  }

  /** Where a byte of the file is in {@link #bytes}. */
  public int indexOf(int position) {
    return position - at;
  }

  /** A view of the batch at a position, whose header is held. */
  public RecordBatch batchAt(int position) {
    return RecordBatch.at(bytes, indexOf(position));
  }

  /** Adds held bytes to a checksum without allocating a view. */
  public void update(Checksum checksum, int position, int length) {
    int limit = bytes.limit();
    checksum.update(bytes.limit(indexOf(position) + length).position(indexOf(position)));
    bytes.position(0).limit(limit);
  }

  /** How many bytes are held from a position on. */
  public int heldFrom(DiskFile from, int position) {
    return file == from && position >= at ? Math.max(0, at + bytes.limit() - position) : 0;
  }

  /** Like {@link #fill}, unless the window has the {@code least} bytes already. */
  public void hold(DiskFile from, int position, int least, int most) throws IOException {
    if (heldFrom(from, position) < least) {
      if (most > capacity()) {
        grow(most);
      }
      fill(from, position, least, most);
    }
  }

  /** A walk that has looked at the next header returns to its batch, and reads only that again. */
  private void stepBack(int count, int sizeBytes) throws IOException {
    DiskFile held = file;
    file = null;
    at -= count;
    bytes.clear().put(count, bytes, 0, sizeBytes - count);
    TruncatedFileException.readFully(held, bytes.limit(count), at);
    bytes.limit(sizeBytes).position(0);
    file = held;
  }

  /** Grows the buffer to this size and discards its contents. */
  void grow(int toBytes) {
    bytes = ByteBuffer.allocateDirect(toBytes).limit(0);
  }

  /**
   * Reads up to {@code most} bytes from a position on.
   *
   * @throws IOException if there are fewer than {@code least}
   */
  public void fill(DiskFile from, int position, int least, int most) throws IOException {
    int before = at - position;
    if (file == from && 0 < before && before < most && most - before <= bytes.limit()) {
      stepBack(before, most);
      return;
    }
    int kept = Math.min(heldFrom(from, position), most); // The start of a batch is not read twice.
    if (kept > 0) {
      bytes.put(0, bytes, indexOf(position), kept);
    }
    file = null;
    at = position;
    from.read(bytes.limit(most).position(kept), (long) position + kept);
    int read = bytes.flip().limit();
    if (read < least) {
      throw new TruncatedFileException(
          from.path(), (long) position + read, (long) position + least);
    }
    file = from;
  }
}
