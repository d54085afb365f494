package io.tidelog.broker;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.ScanGuard;
import io.tidelog.testkit.SyncGuard;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Records every disk call that an event loop must not make. It does not throw, because the broker
 * would turn that into an error response that some tests expect. It includes a {@link SyncGuard}
 * and a {@link ScanGuard}.
 *
 * <p>Its model of the page cache starts empty, and holds the pages of {@code .log} files that any
 * thread has written or that a thread other than a loop has read.
 */
final class LoopGuard implements DiskCalls.Observer {
  /** The calls that docs/internals/fairness.md allows. */
  static final Set<String> ALLOWED =
      Set.of(
          "write",
          "freezeAccessTime",
          "truncate",
          "read",
          "readFirst",
          "transferTo",
          "open",
          "openReadOnly",
          "close",
          "exists",
          "sizeBytes",
          "isCached",
          "usableBytes");

  private static final int PAGE_BYTES = 4096;

  private final Queue<AssertionError> violations = new ConcurrentLinkedQueue<>();
  private final SyncGuard syncs = new SyncGuard();
  private final ScanGuard scans = new ScanGuard();
  private final Map<Path, BitSet> cachedPages = new HashMap<>();

  private Disk watch(Disk disk) {
    return scans.watch(DiskCalls.observe(disk, this));
  }

  Surroundings watch(Surroundings around) {
    return new Surroundings(
        watch(around.disk()), around.clock(), around.random(), around.scheduler(), around.events());
  }

  /** Fails with the stack trace of the first forbidden call. */
  void requireNoViolation() {
    AssertionError first = violations.peek();
    if (first != null) {
      throw new AssertionError("An event loop made a blocking call: " + first.getMessage(), first);
    }
    syncs.requireNoViolation();
    scans.requireNoViolation();
  }

  static boolean isOnLoop() {
    return Thread.currentThread().getName().startsWith("tidelog-loop-");
  }

  @Override
  public void before(String call, Path path, Object[] arguments) {
    if (isOnLoop() && !ALLOWED.contains(call)) {
      report(call + " of " + path);
    }
    if (call.startsWith("sync")) {
      syncs.beforeSync(path);
    }
    if (call.equals("rename")) {
      renamed(path, (Path) arguments[1]);
    } else if (path.getFileName() != null && path.getFileName().toString().contains(".log")) {
      switch (call) {
        case "write" -> cache(path, (long) arguments[1], remaining(arguments[0]));
        case "read" -> read(path, (long) arguments[1], remaining(arguments[0]), 1);
        case "readFirst" -> read(path, 0, (int) arguments[1], 1);
        case "transferTo" ->
            read(path, (long) arguments[0], (long) arguments[1], (long) arguments[1]);
        default -> {}
      }
    }
  }

  static long remaining(Object buffers) {
    return buffers instanceof ByteBuffer one
        ? one.remaining()
        : Arrays.stream((ByteBuffer[]) buffers).mapToLong(ByteBuffer::remaining).sum();
  }

  /**
   * @param neededBytes {@link DiskFile#read} may ask for more than it needs, or than the file has
   */
  private synchronized void read(Path path, long position, long bytes, long neededBytes) {
    if (!isOnLoop()) {
      cache(path, position, bytes);
    } else if (pages(path).nextClearBit(page(position)) <= page(position + neededBytes - 1)) {
      report("cold read of %d bytes at %d of %s".formatted(bytes, position, path));
    }
  }

  private synchronized void cache(Path path, long position, long bytes) {
    if (bytes > 0) {
      pages(path).set(page(position), page(position + bytes - 1) + 1);
    }
  }

  /** An open file keeps its old path, so both names share the pages. */
  private synchronized void renamed(Path from, Path to) {
    for (Path old : List.copyOf(cachedPages.keySet())) {
      if (old.startsWith(from)) {
        pages(to.resolve(from.relativize(old))).or(cachedPages.get(old));
      }
    }
  }

  private BitSet pages(Path path) {
    return cachedPages.computeIfAbsent(path, unused -> new BitSet());
  }

  private static int page(long position) {
    return (int) (position / PAGE_BYTES);
  }

  private void report(String what) {
    violations.add(new AssertionError(what + " on " + Thread.currentThread().getName()));
  }
}
