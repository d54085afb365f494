package io.tidelog.protocol;

import io.tidelog.store.Platform;
import java.io.Closeable;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The worker pools of a broker. They are separate so that a slow disk does not delay decompression,
 * decompression does not delay reads, and blocked appends delay only those of their directory.
 * Close them after the listeners and before the logs.
 */
public final class Workers implements Closeable {
  /** Kafka's default for num.io.threads. With fewer, a few blocked reads would stop all others. */
  private static final int LEAST_IO_THREADS = 8;

  /** Yielding costs two hand-offs, which is more than a step that finds its data cached. */
  private static final long DISK_SLICE_NANOS = 2_000_000;

  private final Platform platform;
  private final Map<Path, WorkerPool> appends = new ConcurrentHashMap<>();
  private final WorkerPool disk;
  private final WorkerPool compute;

  public Workers(Platform platform) {
    this.platform = platform;
    disk = new WorkerPool(platform, "tidelog-disk-", LEAST_IO_THREADS, DISK_SLICE_NANOS);
    compute = new WorkerPool(platform, "tidelog-compute-", computeThreads(LEAST_IO_THREADS), 0);
  }

  /** Applies num.io.threads. */
  public synchronized void resize(int ioThreads) {
    int threads = Math.max(LEAST_IO_THREADS, ioThreads);
    disk.resize(threads);
    appends.values().forEach(pool -> pool.resize(threads));
    compute.resize(computeThreads(threads));
  }

  /** Each may hold the buffers for the largest batch, and the loops need processors too. */
  private static int computeThreads(int ioThreads) {
    return Math.max(2, Math.min(ioThreads, Runtime.getRuntime().availableProcessors() / 2));
  }

  /** For other work that waits: for the disk, or for a partition's lock. */
  public WorkerPool disk() {
    return disk;
  }

  /** For the appends to the logs in this data directory, and their locks. */
  public synchronized WorkerPool appends(Path dataDirectory) {
    return appends.computeIfAbsent(
        dataDirectory,
        key -> new WorkerPool(platform, "tidelog-disk-append-", disk.threads(), DISK_SLICE_NANOS));
  }

  /** For work that needs much processor time or memory. */
  public WorkerPool compute() {
    return compute;
  }

  /** The number of tasks that wait for a thread. */
  public int queued() {
    return all().mapToInt(WorkerPool::queued).sum();
  }

  /** The number of threads that run a task. */
  public int busy() {
    return all().mapToInt(WorkerPool::busy).sum();
  }

  private Stream<WorkerPool> all() {
    return Stream.concat(appends.values().stream(), Stream.of(disk, compute));
  }

  @Override
  public void close() {
    all().forEach(WorkerPool::close);
  }
}
