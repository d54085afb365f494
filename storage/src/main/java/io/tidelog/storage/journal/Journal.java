package io.tidelog.storage.journal;

import io.tidelog.disk.GuardedBy;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.JournaledLog.Tail;
import io.tidelog.storage.pace.Backoff;
import io.tidelog.storage.pace.Gathering;
import io.tidelog.storage.runtime.Scheduler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.NullMarked;

/**
 * Makes the small tails of the logs in one data directory durable with one sync. Appends still go
 * to the segments, and only a replay after a crash reads the journal. Thread-safe.
 *
 * <p>A <i>round</i> collects the waiting logs, copies their tails, writes and syncs them, and
 * acknowledges them. A <i>lap</i> fills one of two files with rounds. While the next lap fills the
 * other file, the logs of this one sync their segments, and its file is free again. The invariants:
 *
 * <ol>
 *   <li>An acknowledged byte is synced in its segment or here, and the entries of a log continue
 *       its synced bytes without a hole.
 *   <li>A file is reused or removed only after the segments of its entries are synced, and after
 *       that fact is durable.
 *   <li>Replay never revives. Before a log changes bytes that it has written, or a new log takes
 *       its name, its entries are durably {@linkplain #voidEntries voided}.
 *   <li>After a failure nothing more is written. A journal that is full or has failed keeps its
 *       entries, and the logs take their ordinary flushes.
 * </ol>
 *
 * <p>The files are created when small flushes become frequent. They are removed after an idle
 * period, after a failure, and at a clean shutdown.
 */
@NullMarked
public final class Journal {
  /** A larger tail is cheaper to sync in its segment than to write twice. */
  private static final int MAX_TAIL_BYTES = 64 << 10;

  /** So many small flushes in one period start the journal. A small file needs fewer. */
  private static final int FLUSHES_TO_START = 256;

  /**
   * A lap ends with a sync of each of its logs. Larger laps save little more CPU, and raise the
   * p99.
   */
  private static final long LAP_BYTES_PER_LOG = 256 << 10;

  private static final long MIN_LAP_BYTES = 8 << 20;

  /** More flushes at once would delay the rounds on a volume that limits its operations. */
  private static final int FLUSHES_AT_ONCE = 4;

  /** The flushes of a lap take half as long as its rounds did, but no longer than this. */
  private static final long MAX_SPREAD_MS = 10_000;

  /** Barriers fail until these flushes are done, and there are no rounds to delay. */
  private static final int FLUSHES_AFTER_FAILURE = 32;

  /** A request has ended if no log arrives for so long. */
  private static final long PAUSE_NS = 200_000;

  private static final long MAX_LINGER_NS = 5_000_000;
  private static final long FIRST_RETRY_MS = 1000;
  private static final long MAX_RETRY_MS = 60_000;

  /** What a journal needs from its store. */
  public interface Host {
    Scheduler scheduler();

    long elapsedMs();

    long randomId();

    /** Acknowledgements have waited for a sync from this time until now. */
    void awaited(long begunMs);

    void noticed(String sentence);
  }

  private enum State {
    /** There are no files. */
    OFF,
    ON,
    /** No more tails are taken. The files are removed when the logs have synced their segments. */
    ENDING,
    /** Like {@link #ENDING}, and nothing more may be written. */
    FAILED,
    CLOSED
  }

  private final JournalFiles files;
  private final Host host;
  private final int maxFileBytes;
  private final AtomicInteger smallFlushes = new AtomicInteger();
  private final LongAdder roundCount = new LongAdder();
  private final LongAdder tailCount = new LongAdder();
  private final LongAdder byteCount = new LongAdder();
  private final LongAdder fallbackCount = new LongAdder();
  private final LongAdder lapCount = new LongAdder();

  /** Held for a moment, to add or take waiting logs. */
  private final ReentrantLock queueLock = new ReentrantLock();

  /** Held from copying a round until it is synced. Its holder takes no lock of a log. */
  private final ReentrantLock writeLock = new ReentrantLock(/* fair= */ true);

  /** The logs whose barriers wait for {@link #writeLock}, once for each barrier. */
  private final Queue<TopicPartition> toVoid = new ConcurrentLinkedQueue<>();

  @GuardedBy("queueLock")
  private final Gathering gathering = new Gathering(queueLock.newCondition());

  @GuardedBy("queueLock")
  private Set<JournaledLog> waiting = new LinkedHashSet<>();

  @GuardedBy("queueLock")
  private boolean isRunning;

  /** How long a round waits at most while logs keep arriving: half of the last sync. */
  @GuardedBy("queueLock")
  private long lingerNs;

  @GuardedBy("writeLock")
  private Optional<JournalWriter> writer = Optional.empty();

  @GuardedBy("writeLock")
  private final Backoff backoff = new Backoff(FIRST_RETRY_MS);

  @GuardedBy("writeLock")
  private long lapBegunMs;

  // These change under writeLock, and are read without it.
  private volatile State state = State.OFF;
  private volatile Laps laps = new Laps();
  private volatile int maxTailBytes = MAX_TAIL_BYTES;

  private volatile OptionalLong busySinceMs = OptionalLong.empty();

  /**
   * Touches no file. A journal of the last run must have been {@linkplain JournalReplay replayed}.
   *
   * @param maxFileBytes the limit of each of its two files
   */
  public Journal(JournalFiles files, Host host, int maxFileBytes) {
    this.files = files;
    this.host = host;
    this.maxFileBytes = maxFileBytes;
  }

  // ---- Collect

  /** Whether it takes tails now. */
  public boolean isOn() {
    return state == State.ON;
  }

  /**
   * Adds a log to the next round, and returns false if it must take its ordinary flush instead.
   *
   * @param appends how many of its appends wait for their acknowledgement
   */
  public boolean offer(JournaledLog log, int tailBytes, int appends) {
    if (tailBytes > maxTailBytes) {
      return false;
    }
    if (state != State.ON) {
      startIfNeeded();
      return false;
    }
    boolean mustRun;
    queueLock.lock();
    try {
      waiting.add(log);
      gathering.add(appends);
      mustRun = !isRunning;
      isRunning = true;
    } finally {
      queueLock.unlock();
    }
    if (mustRun) {
      busySinceMs = OptionalLong.of(host.elapsedMs());
      inBackground(this::runRounds);
    }
    return true;
  }

  /** The logs of a round, and how many appends wait for it. */
  private record Collected(Queue<JournaledLog> logs, int appends) {}

  private Optional<Collected> collect() {
    queueLock.lock();
    try {
      if (waiting.isEmpty()) {
        isRunning = false;
        busySinceMs = OptionalLong.empty();
        return Optional.empty();
      }
      awaitRestOfRequest();
      int appends = gathering.await(nanoTime());
      Collected next = new Collected(new ArrayDeque<>(waiting), appends);
      waiting = new LinkedHashSet<>();
      return Optional.of(next);
    } finally {
      queueLock.unlock();
    }
  }

  /** The logs of a request arrive one by one, and all but the first would wait for two syncs. */
  @GuardedBy("queueLock")
  private void awaitRestOfRequest() {
    long untilNs = nanoTime() + lingerNs;
    int seen = 0;
    while (waiting.size() > seen && untilNs - nanoTime() > PAUSE_NS) {
      seen = waiting.size();
      queueLock.unlock();
      LockSupport.parkNanos(PAUSE_NS);
      queueLock.lock();
    }
  }

  private void runRounds() {
    try {
      for (Optional<Collected> next = collect(); next.isPresent(); next = collect()) {
        while (!next.get().logs.isEmpty()) {
          runRound(next.get());
        }
      }
    } catch (RuntimeException | Error e) {
      inBackground(this::runRounds); // The other logs still wait.
      throw e;
    }
  }

  // ---- Write, sync and acknowledge

  private void runRound(Collected collected) {
    long begunMs = host.elapsedMs();
    long begunNs = nanoTime();
    busySinceMs = OptionalLong.of(begunMs);
    long roundsBefore = roundCount.sum();
    List<Runnable> outcomes = writeRound(collected.logs);
    queueLock.lock();
    try {
      gathering.synced(collected.appends, begunNs, nanoTime());
      lingerNs = outcomes.size() > 1 ? Math.min((nanoTime() - begunNs) / 2, MAX_LINGER_NS) : 0;
    } finally {
      queueLock.unlock();
    }
    if (roundCount.sum() > roundsBefore) { // A round without a sync would make the disk look fast.
      host.awaited(begunMs);
    }
    for (Runnable outcome : outcomes) {
      try {
        outcome.run();
      } catch (RuntimeException e) { // One listener must not keep the other logs waiting.
        host.noticed("a log in %s failed after its sync: %s".formatted(files.directory(), e));
      }
    }
  }

  /** Takes as many logs as fit into one round, and returns what to tell each of them. */
  private List<Runnable> writeRound(Queue<JournaledLog> logs) {
    List<JournaledLog> taken = new ArrayList<>();
    List<Runnable> outcomes = new ArrayList<>();
    writeLock.lock();
    try {
      if (state != State.ON || !makeRoom()) {
        return flushInstead(logs);
      }
      ByteBuffer round = writer.orElseThrow().begin();
      int tails = 0;
      long bytes = 0;
      while (!logs.isEmpty()
          && round.remaining() >= JournalRound.MAX_ENTRY_OVERHEAD_BYTES + maxTailBytes) {
        JournaledLog log = logs.remove();
        taken.add(log);
        Optional<Tail> tail = log.takeTail(this, () -> list(log)).filter(one -> copy(one, round));
        if (tail.isEmpty()) {
          outcomes.add(() -> fallBack(log));
        } else {
          outcomes.add(tail.get()::acknowledge);
          tails += Integer.signum(tail.get().sizeBytes());
          bytes += tail.get().sizeBytes();
        }
      }
      if (tails > 0) {
        writer.orElseThrow().write(laps.oldest(), true);
        roundCount.increment();
        tailCount.add(tails);
        byteCount.add(bytes);
      }
      return outcomes;
    } catch (IOException | RuntimeException | VirtualMachineError e) {
      fail(e);
      logs.addAll(taken);
      return flushInstead(logs);
    } finally {
      writeLock.unlock();
    }
  }

  private void list(JournaledLog log) {
    laps.current().logs.put(log.topicPartition(), log);
  }

  /** Adds an entry, unless the tail has grown too large, cannot be read, or is corrupt. */
  private boolean copy(Tail tail, ByteBuffer round) {
    if (tail.sizeBytes() == 0 || tail.sizeBytes() > maxTailBytes) {
      return tail.sizeBytes() == 0;
    }
    int entryAt = round.position();
    JournalRound.putPlace(round, tail.place(), tail.position(), tail.sizeBytes());
    int batchesAt = round.position();
    boolean isCopied;
    try {
      tail.copyTo(round.limit(batchesAt + tail.sizeBytes()));
      isCopied = !round.hasRemaining() && JournalRound.areBatches(round, batchesAt);
    } catch (IOException _) {
      isCopied = false; // The ordinary flush reports it.
    }
    round.limit(round.capacity()).position(isCopied ? round.position() : entryAt);
    return isCopied;
  }

  private List<Runnable> flushInstead(Queue<JournaledLog> logs) {
    List<Runnable> outcomes = logs.stream().<Runnable>map(log -> () -> fallBack(log)).toList();
    logs.clear();
    return outcomes;
  }

  private void fallBack(JournaledLog log) {
    fallbackCount.increment();
    log.flushInstead();
  }

  // ---- The barrier

  /** Whether a replay might write to a log of this name. */
  public boolean hasEntries(TopicPartition partition) {
    return laps.lists(partition);
  }

  /**
   * Durably voids the entries of logs that are deleted, or that have synced their segments and ask
   * for no round.
   */
  public void voidEntries(Collection<TopicPartition> partitions) throws IOException {
    List<TopicPartition> listed = partitions.stream().filter(this::hasEntries).toList();
    if (listed.isEmpty()) {
      return;
    }
    toVoid.addAll(listed);
    writeLock.lock();
    try {
      while (listed.stream().anyMatch(this::hasEntries)) {
        writeVoidings();
      }
    } finally {
      listed.forEach(toVoid::remove); // Under the lock, or a later round could void new entries.
      writeLock.unlock();
    }
  }

  /** One round serves all barriers that wait, as after a change of many leaders. */
  @GuardedBy("writeLock")
  private void writeVoidings() throws IOException {
    ByteBuffer round = usableWriter().begin();
    List<TopicPartition> voided = new ArrayList<>();
    for (TopicPartition partition : toVoid) {
      if (hasEntries(partition) && round.remaining() >= JournalRound.MAX_ENTRY_OVERHEAD_BYTES) {
        JournalRound.putVoiding(round, partition);
        voided.add(partition);
      }
    }
    writeOrFail(laps.oldest());
    laps.all().forEach(lap -> voided.forEach(lap.logs::remove));
  }

  @GuardedBy("writeLock")
  private JournalWriter usableWriter() throws IOException {
    if (state != State.ON && state != State.ENDING) {
      throw new IOException(
          "The journal in %s has failed, and still has entries of this partition. If this lasts, restart the node"
              .formatted(files.directory()));
    }
    return writer.orElseThrow();
  }

  /** Writes a round without batches. It needs no free space until the file is full. */
  @GuardedBy("writeLock")
  private void writeOrFail(long oldest) throws IOException {
    try {
      writer.orElseThrow().write(oldest, false);
    } catch (IOException e) {
      fail(e);
      throw e;
    }
  }

  // ---- Reuse the space

  /** Begins the next lap if that is due, and returns whether another round fits. */
  @GuardedBy("writeLock")
  private boolean makeRoom() throws IOException {
    JournalWriter out = writer.orElseThrow();
    int logs = laps.current().logs.size();
    long lapBytes = Math.max(MIN_LAP_BYTES, LAP_BYTES_PER_LOG * logs);
    boolean hasRoom = out.hasRoom();
    // Without logs, a lap may be new on a disk that has no space, or its entries may be voided.
    boolean isDue = logs == 0 ? out.isFull() : !hasRoom || out.position() >= lapBytes;
    if (laps.previous().isPresent() || !isDue) {
      return hasRoom;
    }
    endLap();
    return out.hasRoom();
  }

  @GuardedBy("writeLock")
  private void endLap() {
    long spreadMs = Math.min((host.elapsedMs() - lapBegunMs) / 2, MAX_SPREAD_MS);
    JournalWriter out = writer.orElseThrow();
    out.turn();
    lapBegunMs = host.elapsedMs();
    laps = laps.next(out.sequence());
    lapCount.increment();
    inBackground(() -> syncSegments(spreadMs));
  }

  /**
   * Flushes the logs of the previous lap. A log that fails keeps the lap, and a closed one does so
   * until the next startup.
   */
  private void syncSegments(long spreadMs) {
    List<JournaledLog> logs = laps.previous().map(Laps.Lap::unsynced).orElse(List.of());
    int atOnce = state == State.FAILED ? FLUSHES_AFTER_FAILURE : FLUSHES_AT_ONCE;
    CompletableFuture<Void> _ =
        LapFlush.run(host, logs, atOnce, () -> state == State.ON ? spreadMs : 0)
            .thenAccept(isSynced -> inBackground(() -> freeLap(isSynced)));
  }

  /** Says durably that the previous lap is not needed, before anything relies on that. */
  private void freeLap(boolean isSynced) {
    writeLock.lock();
    try {
      if (state == State.CLOSED) {
        return;
      }
      if (!isSynced) {
        later(() -> syncSegments(0));
      } else if (state != State.ON) {
        removeWhenSynced();
      } else {
        writer.orElseThrow().begin();
        writer.orElseThrow().write(laps.current().first, false);
        laps = laps.withoutPrevious();
        backoff.reset();
      }
    } catch (IOException e) {
      fail(e);
      later(() -> syncSegments(0));
    } finally {
      writeLock.unlock();
    }
  }

  /** Call it periodically. It ends a slow lap, so that recovery points advance. */
  public void endPeriod() {
    smallFlushes.set(0);
    if (state != State.ON) {
      return;
    }
    inBackground(() -> {
      writeLock.lock();
      try {
        if (state == State.ON && laps.previous().isEmpty()) {
          state = laps.current().logs.isEmpty() ? State.ENDING : State.ON;
          endLap();
        }
      } finally {
        writeLock.unlock();
      }
    });
  }

  // ---- Start and end

  private void startIfNeeded() {
    int needed = Math.min(FLUSHES_TO_START, maxFileBytes / (16 * JournalRound.BLOCK_BYTES));
    if (state == State.OFF && smallFlushes.incrementAndGet() == Math.max(1, needed)) {
      inBackground(this::start);
    }
  }

  private void start() {
    writeLock.lock();
    try {
      if (state == State.OFF) {
        writer = Optional.of(new JournalWriter(files, host.randomId(), maxFileBytes));
        maxTailBytes = Math.min(MAX_TAIL_BYTES, writer.get().maxRoundBytes() / 2);
        lapBegunMs = host.elapsedMs();
        state = State.ON;
      }
    } catch (IOException e) {
      host.noticed(
          "%s has no journal for now, so each partition is synced alone: %s"
              .formatted(files.directory(), e.getMessage()));
    } finally {
      writeLock.unlock();
    }
  }

  @GuardedBy("writeLock")
  private void fail(Throwable cause) {
    if (state == State.FAILED || state == State.CLOSED) {
      return;
    }
    state = State.FAILED;
    host.noticed(
        "The journal in %s has failed, so each partition is synced alone for now: %s"
            .formatted(files.directory(), cause));
    if (laps.previous().isEmpty()) {
      endLap();
    }
  }

  /** No lap gets more entries, so the current one only has to follow the previous one. */
  @GuardedBy("writeLock")
  private void removeWhenSynced() throws IOException {
    if (!laps.current().logs.isEmpty()) {
      laps = laps.merged();
      inBackground(() -> syncSegments(0));
      return;
    }
    state = State.FAILED; // Nothing may be written while the files go, or after that has failed.
    removeFiles();
    state = State.OFF;
  }

  @GuardedBy("writeLock")
  private void removeFiles() throws IOException {
    Optional<JournaledLog> unsynced =
        laps.all().stream().flatMap(lap -> lap.unsynced().stream()).findFirst();
    if (unsynced.isPresent()) {
      throw new IOException(
          "The journal in %s is kept for the next startup, because %s is not synced"
              .formatted(files.directory(), unsynced.get().topicPartition()));
    }
    closeFiles();
    files.end();
    laps = new Laps();
    files.removeIfUnused();
  }

  @GuardedBy("writeLock")
  private void closeFiles() throws IOException {
    if (writer.isPresent()) {
      writer.get().close();
    }
  }

  /** Takes no more tails, and leaves the files as they are. */
  public void close() {
    writeLock.lock();
    try {
      state = State.CLOSED;
      closeFiles();
    } catch (IOException _) {
      // Every round was synced or has failed.
    } finally {
      writeLock.unlock();
    }
  }

  /** For a clean shutdown, after the logs are closed. */
  public void remove() throws IOException {
    writeLock.lock();
    try {
      state = State.CLOSED;
      removeFiles();
    } finally {
      writeLock.unlock();
    }
  }

  // ---- Helpers

  private void inBackground(Runnable work) {
    try {
      host.scheduler().lane(Scheduler.Lane.SYNCS).execute(work);
    } catch (OutOfMemoryError _) { // The process has reached its limit of threads.
      host.scheduler().after(FIRST_RETRY_MS, () -> inBackground(work));
    }
  }

  @GuardedBy("writeLock")
  private void later(Runnable work) {
    host.scheduler().after(backoff.nextMs(MAX_RETRY_MS), () -> inBackground(work));
  }

  private long nanoTime() {
    return host.scheduler().platform().nanoTime();
  }

  public JournalCounts counts() {
    return new JournalCounts(
        roundCount.sum(), tailCount.sum(), byteCount.sum(), fallbackCount.sum(), lapCount.sum());
  }

  /** Since when acknowledgements have waited for the current round, if there is one. */
  public OptionalLong busySinceMs() {
    return busySinceMs;
  }
}
