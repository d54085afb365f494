package io.tidelog.handler.fetch;

import java.time.InstantSource;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.protocol.Errors;

/**
 * The cache of fetch sessions. When all slots are taken, a new session evicts one that has been
 * idle for two minutes. Failing that, it evicts the smallest session that is older than two
 * minutes, if the new one is larger. Otherwise the client gets no session and keeps sending full
 * fetches. Thread-safe.
 */
final class FetchSessions {
  /** The session id of a fetch without a session. */
  static final int NONE = 0;

  private static final long EVICTION_AGE_MS = 120_000;

  /** Kafka divides session ids among this many cache shards, and rejects ids outside of them. */
  private static final int SHARDS = 8;

  private static final int IDS_PER_SHARD = Integer.MAX_VALUE / SHARDS;

  private final int slots;
  private final InstantSource clock;
  private final RandomGenerator random;
  private final Map<Integer, Slot> byLastUse = new LinkedHashMap<>(16, 0.75f, true);
  private final TreeSet<Slot> evictable =
      new TreeSet<>(Comparator.comparingInt(Slot::size).thenComparingInt(Slot::id));

  /**
   * @param slots max.incremental.fetch.session.cache.slots
   * @param random generates session ids; must not be shared
   */
  FetchSessions(int slots, InstantSource clock, RandomGenerator random) {
    this.slots = slots;
    this.clock = clock;
    this.random = random;
  }

  private static final class Slot {
    private final FetchSession session;
    private final long openedMs;
    private long usedMs;
    private int size;

    Slot(FetchSession session, int size, long nowMs) {
      this.session = session;
      this.size = size;
      this.openedMs = nowMs;
      this.usedMs = nowMs;
    }

    int id() {
      return session.id();
    }

    int size() {
      return size;
    }
  }

  /**
   * Rejects an id that no session can have.
   *
   * @throws org.apache.kafka.common.errors.UnknownServerException as Kafka does
   */
  static void check(int id) {
    int shard = id / IDS_PER_SHARD;
    if (shard < 0 || shard >= SHARDS) {
      throw Errors.UNKNOWN_SERVER_ERROR.exception();
    }
  }

  /** The session of this id; null if there is none. */
  synchronized FetchSession find(int id) {
    Slot slot = byLastUse.get(id);
    return slot == null ? null : slot.session;
  }

  /** Opens a session and returns its id, or {@link #NONE} if no slot is available. */
  int open(FetchSession.Naming naming, FetchedPartitions partitions) {
    int size = partitions.count();
    Slot evicted = null;
    FetchSession opened;
    synchronized (this) {
      long nowMs = clock.millis();
      if (byLastUse.size() >= slots) {
        evicted = evictionCandidate(size, nowMs);
        if (evicted == null) {
          return NONE;
        }
        remove(evicted);
      }
      opened = new FetchSession(unusedId(), naming, partitions);
      byLastUse.put(opened.id(), new Slot(opened, size, nowMs));
    }
    release(evicted);
    return opened.id();
  }

  private Slot evictionCandidate(int size, long nowMs) {
    if (byLastUse.isEmpty()) {
      return null;
    }
    Slot leastUsed = byLastUse.values().iterator().next();
    if (nowMs - leastUsed.usedMs > EVICTION_AGE_MS) {
      return leastUsed;
    }
    boolean isLarger = !evictable.isEmpty() && evictable.first().size < size;
    return isLarger ? evictable.first() : null;
  }

  private int unusedId() {
    int id;
    do {
      id = random.nextInt(1, SHARDS * IDS_PER_SHARD);
    } while (byLastUse.containsKey(id));
    return id;
  }

  /**
   * Records a use of the session.
   *
   * @param size its current number of partitions
   */
  synchronized void used(FetchSession session, int size) {
    Slot slot = byLastUse.get(session.id());
    if (slot == null) {
      return;
    }
    slot.usedMs = clock.millis();
    if (slot.size != size) {
      evictable.remove(slot);
      slot.size = size;
    }
    if (slot.usedMs - slot.openedMs > EVICTION_AGE_MS) {
      evictable.add(slot);
    }
  }

  /** Ends a session; no effect if there is none of this id. */
  void close(int id) {
    Slot slot;
    synchronized (this) {
      slot = byLastUse.get(id);
      if (slot != null) {
        remove(slot);
      }
    }
    release(slot);
  }

  private void remove(Slot slot) {
    byLastUse.remove(slot.id());
    evictable.remove(slot);
  }

  /** Call this without the cache lock, because it may wait for a read of the partitions. */
  private static void release(Slot slot) {
    if (slot != null) {
      slot.session.partitions().release();
    }
  }

  synchronized int count() {
    return byLastUse.size();
  }
}
