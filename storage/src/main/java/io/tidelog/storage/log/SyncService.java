package io.tidelog.storage.log;

import io.tidelog.disk.GuardedBy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Gives the logs of a store threads for their syncs, so that no log waits for the sync of another.
 * Each {@link LogSyncs} takes one place at most, and goes to the end of its queue after each job.
 * Thread-safe.
 *
 * <p>A data directory has a queue for each {@link Urgency}.
 */
public final class SyncService {
  /** The jobs of one queue that run at once. Most volumes serve that many in the time of one. */
  public static final int PLACES = 32;

  /** A job that is pending for this long is reported. */
  public static final long STALLED_MS = 10_000;

  /** The queue of a log's next job. */
  enum Urgency {
    /** An acknowledgement waits for a log that syncs all the time, and so has little to write. */
    FREQUENT(PLACES),
    /** The flush may be large, as after an abort or a roll, or only readers wait for it. */
    OCCASIONAL(PLACES),
    /** Nobody waits. With few places, more records share a sync, and the disk stays free. */
    UNAWAITED(4);

    final int places;

    Urgency(int places) {
      this.places = places;
    }
  }

  private final Executor threads;
  private final LongSupplier elapsedMs;
  private final LongSupplier nanoTime;

  @GuardedBy("this")
  private final Map<Path, Directory> directories = new HashMap<>();

  private record Directory(
      AwaitedSyncs awaited, WriteBack writeBack, Map<Urgency, Places> queues) {}

  /** Never a key: a record's generated hashCode would delay the first acknowledgement by 20 ms. */
  private record Turn(LogSyncs log, long sinceMs) {}

  /**
   * Both collections are in the order of arrival, and a turn waits only if all places are taken.
   */
  private static final class Places {
    final Urgency urgency;
    final SequencedMap<LogSyncs, Turn> running = new LinkedHashMap<>();
    final SequencedMap<LogSyncs, Turn> waiting = new LinkedHashMap<>();

    Places(Urgency urgency) {
      this.urgency = urgency;
    }
  }

  /**
   * @param threads should start a thread whenever none is idle
   * @param elapsedMs measures how long a sync has been pending
   * @param nanoTime measures how long a sync takes
   */
  public SyncService(Executor threads, LongSupplier elapsedMs, LongSupplier nanoTime) {
    this.threads = threads;
    this.elapsedMs = elapsedMs;
    this.nanoTime = nanoTime;
  }

  long nanoTime() {
    return nanoTime.getAsLong();
  }

  private Directory directoryOf(LogSyncs log) {
    return directoryAt(log.dataDirectory());
  }

  private synchronized Directory directoryAt(Path dataDirectory) {
    return directories.computeIfAbsent(
        dataDirectory,
        first -> new Directory(new AwaitedSyncs(), new WriteBack(), new EnumMap<>(Urgency.class)));
  }

  /** Appends are left to the kernel, unless their write-back would delay the syncs of clients. */
  void appended(LogSyncs log, long mib) {
    Directory directory = directoryOf(log);
    if (directory.awaited.areRegular(elapsedMs.getAsLong())) {
      directory.writeBack.appended(log, mib);
    }
  }

  void trackFlush(LogSyncs log, boolean isAwaited, LogHandle.Change<IOException> flush)
      throws IOException {
    Directory directory = directoryOf(log);
    directory.writeBack.forget(log);
    long begunMs = elapsedMs.getAsLong();
    flush.run();
    if (isAwaited) {
      directory.awaited.add(begunMs, elapsedMs.getAsLong());
    }
  }

  /** Acknowledgements have waited for a sync of a directory's journal, which has just ended. */
  public void awaited(Path dataDirectory, long begunMs) {
    directoryAt(dataDirectory).awaited.add(begunMs, elapsedMs.getAsLong());
  }

  /** How long a sync usually takes in each data directory where clients wait for syncs. */
  public synchronized Map<Path, Long> usualMs() {
    long nowMs = elapsedMs.getAsLong();
    Map<Path, Long> usual = new TreeMap<>();
    directories.forEach(
        (path, directory) -> directory.awaited.usualMs(nowMs).ifPresent(ms -> usual.put(path, ms)));
    return usual;
  }

  /** Runs the next job of a log that has no turn. */
  void add(LogSyncs log) {
    Turn turn = new Turn(log, elapsedMs.getAsLong());
    Places places;
    synchronized (this) {
      Urgency urgency = log.urgency(); // Under the lock, or hurry could miss the turn.
      places = placesOf(log, urgency);
      if (places.running.size() == urgency.places) {
        places.waiting.put(log, turn);
        return;
      }
      places.running.put(log, turn);
    }
    start(places, turn);
  }

  /** Moves a turn that nobody waited for to the queue that it needs now. */
  void hurry(LogSyncs log) {
    synchronized (this) {
      if (placesOf(log, Urgency.UNAWAITED).waiting.remove(log) == null) {
        return;
      }
    }
    add(log);
  }

  private synchronized Places placesOf(LogSyncs log, Urgency urgency) {
    return directoryOf(log).queues.computeIfAbsent(urgency, Places::new);
  }

  private void start(Places places, Turn turn) {
    try {
      threads.execute(() -> run(places, turn));
    } catch (OutOfMemoryError noThread) { // The process has reached its limit of threads.
      turn.log.runLater(() -> start(places, turn));
    }
  }

  private void run(Places places, Turn turn) {
    try {
      turn.log.runJob();
    } finally {
      passOn(places, turn).ifPresent(next -> start(places, next));
      turn.log.endTurn();
    }
    long tookMs = elapsedMs.getAsLong() - turn.sinceMs;
    if (tookMs >= STALLED_MS) {
      turn.log.reportStall(tookMs);
    }
  }

  private synchronized Optional<Turn> passOn(Places places, Turn ended) {
    places.running.remove(ended.log);
    Optional<Turn> next =
        Optional.ofNullable(places.waiting.pollFirstEntry()).map(Map.Entry::getValue);
    if (places.urgency == Urgency.UNAWAITED) { // A long wait in this queue is no stall.
      next = next.map(turn -> new Turn(turn.log, elapsedMs.getAsLong()));
    }
    next.ifPresent(turn -> places.running.put(turn.log, turn));
    return next;
  }

  /** How long the oldest unfinished job of each busy data directory has been pending. */
  public synchronized Map<Path, Long> pendingMs() {
    long nowMs = elapsedMs.getAsLong();
    Map<Path, Long> longest = new TreeMap<>();
    directories.forEach((path, directory) -> {
      for (Places places : directory.queues.values()) {
        if (!places.running.isEmpty()) {
          longest.merge(path, nowMs - places.running.firstEntry().getValue().sinceMs, Math::max);
        }
      }
    });
    return longest;
  }
}
