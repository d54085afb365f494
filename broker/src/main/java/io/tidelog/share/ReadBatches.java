package io.tidelog.share;

import io.tidelog.protocol.RecordsSlice;
import io.tidelog.protocol.SliceRecords;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.view.LogSlice;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A slice of a log with the headers of its first batches. It must end in {@link #records} or {@link
 * #release}.
 *
 * @param offset where it was read
 */
record ReadBatches(long offset, LogSlice slice, List<Batch> batches) {
  private static final int MAX_BATCHES = 10_000;

  /** The headers of batches up to this size are read many at a time. */
  private static final int SMALL_BATCH_BYTES = 4 << 10;

  private static final ThreadLocal<ByteBuffer> HEADERS =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(32 << 10));

  /**
   * Takes over a slice.
   *
   * @param count the number of offsets whose batches are needed
   */
  static ReadBatches of(LogSlice slice, long offset, long count) throws IOException {
    try {
      return new ReadBatches(offset, slice, headers(slice, offset, count));
    } catch (IOException | RuntimeException e) {
      slice.release();
      throw e;
    }
  }

  private static List<Batch> headers(LogSlice slice, long offset, long count) throws IOException {
    Map<Long, TreeMap<Long, Long>> aborted = new HashMap<>();
    for (AbortedTransaction each : slice.aborted()) {
      aborted
          .computeIfAbsent(each.producerId(), id -> new TreeMap<>())
          .put(each.firstOffset(), each.lastOffset());
    }
    List<Batch> batches = new ArrayList<>();
    ByteBuffer window = slice.prefetched();
    int windowAt = 0;
    int previousBytes = Integer.MAX_VALUE;
    for (int position = 0; position < slice.sizeBytes() && batches.size() < MAX_BATCHES; ) {
      if (window == null || position - windowAt + RecordBatch.HEADER_BYTES > window.remaining()) {
        window = HEADERS.get().clear();
        window.limit(previousBytes > SMALL_BATCH_BYTES ? RecordBatch.HEADER_BYTES : window.limit());
        windowAt = position;
        if (slice.read(window, position) < RecordBatch.HEADER_BYTES) {
          throw new EOFException("The segment ends inside a batch after offset " + offset);
        }
        window.flip();
      }
      RecordBatch header = RecordBatch.at(window, window.position() + position - windowAt);
      previousBytes = header.sizeBytes();
      if (previousBytes < RecordBatch.HEADER_BYTES
          || previousBytes > slice.sizeBytes() - position) {
        throw new IOException("A batch after offset " + offset + " has a corrupt length");
      }
      long first = header.baseOffset();
      batches.add(
          new Batch(
              first, header.lastOffset(), position, previousBytes, isAborted(header, aborted)));
      position += previousBytes;
      if (header.nextOffset() - Math.max(offset, batches.get(0).first()) >= count) {
        break;
      }
    }
    return batches;
  }

  private static boolean isAborted(RecordBatch batch, Map<Long, TreeMap<Long, Long>> aborted) {
    if (!batch.isTransactional() || batch.isControl() || !aborted.containsKey(batch.producerId())) {
      return false;
    }
    Map.Entry<Long, Long> latest = aborted.get(batch.producerId()).floorEntry(batch.lastOffset());
    return latest != null && batch.baseOffset() < latest.getValue();
  }

  Batch lastBatch() {
    return batches.get(batches.size() - 1);
  }

  /** The leading batches that fit. */
  List<Batch> within(int maxBytes, boolean needsOne) {
    int count = batches.size();
    while (count > (needsOne ? 1 : 0)
        && batches.get(count - 1).position() + batches.get(count - 1).sizeBytes() > maxBytes) {
      count--;
    }
    return batches.subList(0, count);
  }

  /** Hands the batches with these offsets to a response, still in their file. */
  SliceRecords records(long first, long last) {
    int from = 0;
    int to = 0;
    for (Batch batch : batches) {
      from = batch.first() <= first ? batch.position() : from;
      to = batch.first() <= last ? batch.position() + batch.sizeBytes() : to;
    }
    return new SliceRecords(new Part(slice, from, to - from));
  }

  void release() {
    slice.release();
  }

  private record Part(LogSlice whole, int from, int sizeBytes) implements RecordsSlice {
    @Override
    public long transferTo(long position, long count, WritableByteChannel target)
        throws IOException {
      return whole.transferTo(from + position, count, target);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      int limit = target.limit();
      target.limit((int) Math.min(limit, target.position() + sizeBytes - position));
      try {
        return whole.read(target, from + position);
      } finally {
        target.limit(limit);
      }
    }

    @Override
    public ByteBuffer prefetched() {
      ByteBuffer bytes = whole.prefetched();
      return bytes == null ? null : bytes.slice(bytes.position() + from, sizeBytes);
    }

    @Override
    public void releasePrefetched() {
      whole.releasePrefetched();
    }

    @Override
    public void release() {
      whole.release();
    }
  }
}
