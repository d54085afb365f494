package io.tidelog.protocol;

import io.tidelog.storage.runtime.Platform;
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

  /** The pools for the appends to one data directory. They divide the work as the others do. */
  public record Appends(WorkerPool disk, WorkerPool compute) {}

  private final Platform platform;
  private final Map<Path, Appends> appends = new ConcurrentHashMap<>();
  private final WorkerPool markers;
  private final WorkerPool disk;
  private final WorkerPool compute;

  public Workers(Platform platform) {
    this.platform = platform;
    disk = new WorkerPool(platform, "tidelog-disk-", LEAST_IO_THREADS, DISK_SLICE_NANOS);
    markers = new WorkerPool(platform, "tidelog-disk-marker-", LEAST_IO_THREADS, DISK_SLICE_NANOS);
    compute = new WorkerPool(platform, "tidelog-compute-", computeThreads(LEAST_IO_THREADS), 0);
  }

  /** Applies num.io.threads. */
  public synchronized void resize(int ioThreads) {
    int threads = Math.max(LEAST_IO_THREADS, ioThreads);
    disk.resize(threads);
    markers.resize(threads);
    for (Appends pools : appends.values()) {
      pools.disk.resize(threads);
      pools.compute.resize(Math.max(2, computeThreads(threads) / appends.size()));
    }
    compute.resize(computeThreads(threads));
  }

  /** Each may hold the buffers for the largest batch, and the loops need processors too. */
  private static int computeThreads(int ioThreads) {
    return Math.max(2, Math.min(ioThreads, Runtime.getRuntime().availableProcessors() / 2));
  }

  /** For reads and other work that waits for the disk. */
  public WorkerPool disk() {
    return disk;
  }

  public Appends appends(Path dataDirectory) {
    Appends pools = appends.get(dataDirectory);
    return pools == null ? addAppends(dataDirectory) : pools;
  }

  private synchronized Appends addAppends(Path dataDirectory) {
    Appends pools = appends.get(dataDirectory);
    if (pools == null) {
      pools =
          new Appends(
              new WorkerPool(platform, "tidelog-disk-append-", disk.threads(), DISK_SLICE_NANOS),
              new WorkerPool(platform, "tidelog-compute-append-", compute.threads(), 0));
      appends.put(dataDirectory, pools);
      resize(disk.threads()); // The directories share the number of compute threads.
    }
    return pools;
  }

  /** For the requests of transactions that wait for the locks of logs in any directory. */
  public WorkerPool markers() {
    return markers;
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
    return Stream.concat(
        appends.values().stream().flatMap(pools -> Stream.of(pools.disk, pools.compute)),
        Stream.of(markers, disk, compute));
  }

  @Override
  public void close() {
    all().forEach(WorkerPool::close);
  }
}
