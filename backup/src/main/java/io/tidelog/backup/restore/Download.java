package io.tidelog.backup.restore;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.Run;
import io.tidelog.storage.runtime.Platform;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.IntSummaryStatistics;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;

/**
 * Reads runs in order, and downloads the next ones in parallel into a ring buffer. Consecutive runs
 * that are neighbours in a pack share a request. For one thread.
 */
final class Download implements AutoCloseable {
  /** The order in which runs were written. A pack's name ends in a count without leading zeros. */
  static final Comparator<Run> PACK_ORDER =
      Comparator.<Run>comparingLong(run -> Archive.numberOf(run.pack()))
          .thenComparingInt(run -> run.pack().length())
          .thenComparing(Run::pack)
          .thenComparingInt(Run::position);

  private static final int THREADS = 16;
  private static final long RING_BYTES = Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 3);
  private static final int MAX_SHARED_BYTES = 8 << 20;

  /** A request takes about as long as the transfer of this many bytes that nobody needs. */
  private static final int MAX_GAP_BYTES = 256 << 10;

  /** The part of a pack that one request reads. */
  private record Range(Run first, Run last) {
    int sizeBytes() {
      return last.position() + last.sizeBytes() - first.position();
    }

    boolean mayExtendTo(Run run) {
      long gap = (long) run.position() - last.position() - last.sizeBytes();
      return run.pack().equals(first.pack())
          && gap >= 0
          && gap <= MAX_GAP_BYTES
          && sizeBytes() + gap + run.sizeBytes() <= MAX_SHARED_BYTES;
    }
  }

  /**
   * A range that has its place in the ring.
   *
   * @param start counts on across the laps of the ring
   */
  private record Request(Range range, long start, Future<ByteBuffer> bytes) {}

  private final Archive archive;
  private final Iterator<Run> runs;
  private final ExecutorService pool = Platform.SYSTEM.newPool("tidelog-restore-", THREADS);
  private final Deque<Range> waiting = new ArrayDeque<>();
  private final Deque<Request> requests = new ArrayDeque<>();
  private final byte[] ring;
  private long nextStart;

  Download(Archive archive, List<Run> runs) {
    this.archive = archive;
    this.runs = runs.iterator();
    for (Run run : runs) {
      boolean isShared = !waiting.isEmpty() && waiting.getLast().mayExtendTo(run);
      waiting.add(new Range(isShared ? waiting.removeLast().first : run, run));
    }
    IntSummaryStatistics sizes = waiting.stream().mapToInt(Range::sizeBytes).summaryStatistics();
    ring =
        new byte[Math.max(Math.max(1, sizes.getMax()), (int) Math.min(sizes.getSum(), RING_BYTES))];
  }

  /** The checked bytes of the next run, which are valid until the next call. */
  ByteBuffer next(Run expected) throws IOException {
    Run run = runs.next();
    if (!run.equals(expected)) {
      throw new IllegalStateException("Downloaded " + run + ", expected " + expected);
    }
    requestWhatFits();
    Request request = requests.getFirst();
    if (run.equals(request.range.last)) {
      requests.removeFirst();
    }
    ByteBuffer all = await(request.bytes);
    int from = Math.min(all.limit(), run.position() - request.range.first.position());
    return archive.checked(run, all.slice(from, Math.min(all.limit() - from, run.sizeBytes())));
  }

  private void requestWhatFits() {
    while (!waiting.isEmpty()) {
      Range range = waiting.getFirst();
      long leftInLap = ring.length - nextStart % ring.length;
      long start = range.sizeBytes() <= leftInLap ? nextStart : nextStart + leftInLap;
      long end = start + range.sizeBytes();
      if (!requests.isEmpty() && end - requests.getFirst().start > ring.length) {
        return;
      }
      ByteBuffer target =
          ByteBuffer.wrap(ring).slice((int) (start % ring.length), range.sizeBytes());
      Future<ByteBuffer> bytes =
          pool.submit(() -> archive.read(range.first.pack(), range.first.position(), target));
      requests.add(new Request(waiting.removeFirst(), start, bytes));
      nextStart = end;
    }
  }

  private static ByteBuffer await(Future<ByteBuffer> download) throws IOException {
    try {
      return download.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }

  @Override
  public void close() {
    pool.shutdownNow();
  }
}
