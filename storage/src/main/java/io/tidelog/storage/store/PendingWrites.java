package io.tidelog.storage.store;

import io.tidelog.disk.GuardedBy;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Finds a write or sync of a store that takes long, without reading a clock for each of them.
 * Thread-safe.
 */
@NullMarked
public final class PendingWrites {
  private final LongSupplier elapsedMs;
  private final Map<Path, Calls> byDirectory = new LinkedHashMap<>();
  private final Calls elsewhere = new Calls();

  private record Mark(Calls calls, long sinceMs) {}

  private final List<Mark> blocked = new CopyOnWriteArrayList<>();

  /** The calls to one data directory. */
  public static final class Calls {
    private volatile AtomicInteger newer = new AtomicInteger();

    @GuardedBy("this")
    private AtomicInteger older = new AtomicInteger();

    @GuardedBy("this")
    private long olderThanMs;

    /** The caller must decrement the result when its call to the disk has ended. */
    public AtomicInteger begin() {
      AtomicInteger calls = newer;
      calls.incrementAndGet();
      return calls;
    }

    private synchronized long sample(long nowMs) {
      if (older.get() == 0) {
        AtomicInteger drained = older;
        older = newer;
        newer = drained;
        olderThanMs = nowMs;
      }
      return nowMs - olderThanMs;
    }
  }

  PendingWrites(List<Path> directories, LongSupplier elapsedMs) {
    this.elapsedMs = elapsedMs;
    directories.forEach(directory -> byDirectory.put(directory, new Calls()));
  }

  /** The calls to the data directory that has this path. */
  public Calls in(Path path) {
    for (Map.Entry<Path, Calls> directory : byDirectory.entrySet()) {
      if (path.startsWith(directory.getKey())) {
        return directory.getValue();
      }
    }
    return elsewhere;
  }

  /** Marks the data directory that has this path as blocked, until the result is run. */
  Runnable markBlocked(Path path) {
    Mark mark = new Mark(in(path), elapsedMs.getAsLong());
    blocked.add(mark);
    return () -> blocked.remove(mark);
  }

  boolean isBlocked(Path path) {
    return !blocked.isEmpty() && marksOf(in(path)).findAny().isPresent();
  }

  private Stream<Mark> marksOf(Calls calls) {
    return blocked.stream().filter(mark -> mark.calls.equals(calls));
  }

  /** How long the oldest call to each directory has waited since a sample or a mark found it. */
  public Map<Path, Long> sampleMs() {
    long nowMs = elapsedMs.getAsLong();
    Map<Path, Long> waitedMs = new LinkedHashMap<>();
    byDirectory.forEach((directory, calls) -> {
      long markedMs = marksOf(calls).mapToLong(mark -> nowMs - mark.sinceMs).max().orElse(0);
      waitedMs.put(directory, Math.max(markedMs, calls.sample(nowMs)));
    });
    return waitedMs;
  }
}
