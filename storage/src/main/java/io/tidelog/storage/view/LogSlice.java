package io.tidelog.storage.view;

import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.PrefetchBuffer;
import io.tidelog.storage.segment.Segment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Consecutive whole batches in one segment file, or on the heap. The segment stays readable until
 * the slice is released, even if the log deletes it. If the log truncates the segment, reads end at
 * that position. For one thread at a time.
 */
public final class LogSlice {
  /** No batches; needs no release. */
  public static final LogSlice EMPTY = new LogSlice(null, 0, 0, List.of());

  private static final int MAX_HEAP_WRITE_BYTES = 256 << 10;

  private Segment segment;

  /** Null unless the lookup has read these bytes already. */
  private PrefetchBuffer prefetched;

  /** Null unless the batches are on the heap and the slice is not released. */
  private Heap heap;

  private boolean hasMore;
  private final int position;
  private final int sizeBytes;
  private final List<AbortedTransaction> aborted;

  private LogSlice(Segment segment, int position, int sizeBytes, List<AbortedTransaction> aborted) {
    this.segment = segment;
    this.position = position;
    this.sizeBytes = sizeBytes;
    this.aborted = aborted;
  }

  private record Heap(ByteBuffer bytes, AtomicInteger slices, Runnable released) {}

  /**
   * Creates a slice of batches that are not in a local segment.
   *
   * @param released runs when it and all its {@linkplain #share shares} are released
   */
  public static LogSlice onHeap(
      ByteBuffer batches, List<AbortedTransaction> aborted, Runnable released) {
    LogSlice slice = new LogSlice(null, 0, batches.remaining(), aborted);
    slice.heap = new Heap(batches.slice(), new AtomicInteger(1), released);
    return slice;
  }

  /** The same batches with a release of their own. Only for an empty slice or one on the heap. */
  public LogSlice share() {
    if (sizeBytes == 0) {
      return EMPTY;
    }
    LogSlice other = new LogSlice(null, 0, sizeBytes, aborted);
    heap.slices.incrementAndGet();
    other.heap = heap;
    return other;
  }

  /** Creates a slice that takes over the caller's pin on the segment. */
  public static LogSlice pinned(
      Segment segment, int position, int sizeBytes, List<AbortedTransaction> aborted) {
    return new LogSlice(segment, position, sizeBytes, aborted);
  }

  /**
   * The aborted transactions that a read_committed consumer must skip in this slice, by ascending
   * marker offset. Each begins before the slice's end and ends at or after its first offset. Empty
   * unless the slice was read up to the last stable offset.
   */
  public List<AbortedTransaction> aborted() {
    return aborted;
  }

  /** Whether the log had further readable records, beyond the size limit or in the next segment. */
  public boolean hasMore() {
    return hasMore;
  }

  public void setHasMore(boolean hasMore) {
    this.hasMore = hasMore;
  }

  /** Takes ownership of a buffer if it holds the whole slice; returns whether it does. */
  public boolean adopt(PrefetchBuffer buffer) {
    prefetched = sizeBytes > 0 && buffer.holds(segment, position, sizeBytes) ? buffer : null;
    return prefetched != null;
  }

  /** Null if the slice is empty or released. */
  public Segment segment() {
    return segment;
  }

  /** The slice's start position in its segment. */
  int position() {
    return position;
  }

  /** Length in bytes, a whole number of batches; 0 for the empty slice. */
  public int sizeBytes() {
    return sizeBytes;
  }

  /**
   * Sends up to {@code count} bytes from {@code from} within the slice to a channel, without a copy
   * through the heap.
   *
   * @return how many bytes the channel took
   */
  public long transferTo(long from, long count, WritableByteChannel target) throws IOException {
    Objects.checkFromIndexSize(from, count, sizeBytes);
    releasePrefetched();
    if (heap != null) { // The JDK copies what it is given to a direct buffer.
      return target.write(
          heap.bytes.slice((int) from, (int) Math.min(count, MAX_HEAP_WRITE_BYTES)));
    }
    return count == 0 ? 0 : segment.transferTo(position + from, count, target);
  }

  /** Reads from {@code from} within the slice until the buffer is full or the slice ends. */
  public int read(ByteBuffer target, long from) throws IOException {
    Objects.checkIndex(from, sizeBytes + 1L);
    int limit = target.limit();
    target.limit((int) Math.min(limit, target.position() + sizeBytes - from));
    try {
      if (!target.hasRemaining()) {
        return 0;
      }
      if (heap != null) {
        int count = target.remaining();
        target.put(heap.bytes.slice((int) from, count));
        return count;
      }
      return prefetched == null
          ? segment.read(target, position + from)
          : prefetched.copyTo(target, position + (int) from);
    } finally {
      target.limit(limit);
      releasePrefetched(); // A slow client may hold the slice for long.
    }
  }

  /**
   * The bytes if the lookup has read them, otherwise null. The view is valid until the next call
   * that reads, sends or releases.
   */
  public ByteBuffer prefetched() {
    return prefetched == null ? null : prefetched.view(position, sizeBytes);
  }

  /** Later reads use the file. */
  public void releasePrefetched() {
    if (prefetched != null) {
      prefetched.release();
      prefetched = null;
    }
  }

  /** Unpins the segment. Calling it again has no effect. */
  public void release() {
    releasePrefetched();
    if (heap != null) {
      Heap shared = heap;
      heap = null;
      if (shared.slices.decrementAndGet() == 0) {
        shared.released.run();
      }
    }
    Segment held = segment;
    segment = null;
    if (held != null) {
      try {
        held.unpin();
      } catch (IOException e) {
        throw new UncheckedIOException("Could not close a segment file", e);
      }
    }
  }
}
