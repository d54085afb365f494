package io.tidelog.backup.restore;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.Run;
import io.tidelog.store.Platform;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;

/** Reads runs in order, and downloads the next ones in parallel. For one thread. */
final class Download implements AutoCloseable {
  private static final int THREADS = 8;
  private static final int AHEAD_RUNS = 64;
  private static final long AHEAD_BYTES = 64 << 20;

  private record Ahead(Run run, Future<ByteBuffer> bytes) {}

  private final Archive archive;
  private final Iterator<Run> runs;
  private final ExecutorService pool = Platform.SYSTEM.newPool("tidelog-restore-", THREADS);
  private final Deque<Ahead> ahead = new ArrayDeque<>();
  private long aheadBytes;

  /** The array of the last result. New arrays of this size would keep the collector busy. */
  private byte[] spare = new byte[0];

  Download(Archive archive, List<Run> runs) {
    this.archive = archive;
    this.runs = runs.iterator();
  }

  /** The checked bytes of the next run, which are valid until the next call. */
  ByteBuffer next(Run expected) throws IOException {
    while (runs.hasNext() && ahead.size() < AHEAD_RUNS && aheadBytes < AHEAD_BYTES) {
      Run run = runs.next();
      byte[] target = arrayFor(run.sizeBytes());
      ahead.add(new Ahead(run, pool.submit(() -> archive.read(run, target))));
      aheadBytes += run.sizeBytes();
    }
    Ahead first = ahead.remove();
    if (!first.run.equals(expected)) {
      throw new IllegalStateException("Downloaded " + first.run + ", expected " + expected);
    }
    aheadBytes -= expected.sizeBytes();
    try {
      ByteBuffer bytes = first.bytes.get();
      spare = bytes.array();
      return bytes;
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }

  private byte[] arrayFor(int sizeBytes) {
    if (spare.length < sizeBytes || spare.length > sizeBytes + sizeBytes / 4) {
      return new byte[sizeBytes + sizeBytes / 16];
    }
    byte[] reused = spare;
    spare = new byte[0];
    return reused;
  }

  @Override
  public void close() {
    pool.shutdownNow();
  }
}
