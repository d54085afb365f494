package io.tidelog.handler.fetch;

import io.tidelog.config.Limits;
import io.tidelog.disk.GuardedBy;
import io.tidelog.storage.limit.Limit;
import io.tidelog.storage.store.LogSelection;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.protocol.Errors;

/**
 * The cache of fetch sessions. When all slots are taken, a new session evicts one that has been
 * idle for two minutes. Failing that, it evicts the smallest session that is older than two
 * minutes, if the new one is larger. Otherwise the client gets no session and keeps sending full
 * fetches. The same happens while the sessions together hold too many partitions.
 *
 * <p>A killed client never closes its session, and the session refers to the logs that it has read,
 * even deleted ones. So {@link #closeIdle} ends idle sessions while there are free slots too.
 *
 * <p>A follower's new session evicts any consumer's, and is itself evicted only when it is idle.
 *
 * <p>Thread-safe. All event loops share the lock, so a session that keeps its size takes it only
 * once a second.
 */
final class FetchSessions {
  /** The session id of a fetch without a session. */
  static final int NONE = 0;

  private static final long EVICTION_AGE_MS = 120_000;
  static final long IDLE_CHECK_INTERVAL_MS = 30_000;

  private static final long USE_PRECISION_MS = 1000;

  /** Kafka divides session ids among this many cache shards, and rejects ids outside of them. */
  private static final int SHARDS = 8;

  private static final int IDS_PER_SHARD = Integer.MAX_VALUE / SHARDS;

  private final int slots;
  private final Limit sessionLimit;
  private final Limit partitionLimit;
  private final LongSupplier elapsedMs;
  private final RandomGenerator random;
  private final Map<Integer, Slot> byLastUse = new LinkedHashMap<>(16, 0.75f, true);

  @GuardedBy("this")
  private long evictions;

  /** The same slots, for reads without the lock. */
  private final Map<Integer, Slot> byId = new ConcurrentHashMap<>();

  private final TreeSet<Slot> evictable =
      new TreeSet<>((a, b) ->
          a.size() != b.size()
              ? Integer.compare(a.size(), b.size())
              : Integer.compare(a.id(), b.id()));

  /**
   * @param slots max.incremental.fetch.session.cache.slots
   * @param elapsedMs a monotonic clock
   * @param random generates session ids; must not be shared
   */
  FetchSessions(int slots, Limits limits, LongSupplier elapsedMs, RandomGenerator random) {
    this.slots = slots;
    this.sessionLimit = limits.fetchSessions();
    this.partitionLimit = limits.fetchSessionPartitions();
    this.elapsedMs = elapsedMs;
    this.random = random;
  }

  private static final class Slot {
    private final FetchSession session;
    private final long openedMs;
    private final boolean isFollower;
    private volatile long usedMs;
    private volatile int size;
    private volatile long auditedMs;

    Slot(FetchSession session, int size, long nowMs, boolean isFollower) {
      this.isFollower = isFollower;
      this.session = session;
      this.size = size;
      this.openedMs = nowMs;
      this.usedMs = nowMs;
      this.auditedMs = nowMs;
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
  FetchSession find(int id) {
    Slot slot = byId.get(id);
    return slot == null ? null : slot.session;
  }

  /** Opens a session and returns its id, or {@link #NONE} if no slot is available. */
  int open(FetchSession.Naming naming, FetchedPartitions partitions, boolean isFollower) {
    int size = partitions.count();
    if (hasImpossibleName(partitions)) {
      return NONE;
    }
    List<Slot> evicted = new ArrayList<>(0);
    int id = NONE;
    synchronized (this) {
      long nowMs = elapsedMs.getAsLong();
      if (makeRoom(size, nowMs, isFollower, evicted)) {
        id = unusedId();
        Slot slot = new Slot(new FetchSession(id, naming, partitions), size, nowMs, isFollower);
        byLastUse.put(id, slot);
        byId.put(id, slot);
        sessionLimit.add(1);
        partitionLimit.add(size);
      }
    }
    evicted.forEach(FetchSessions::release);
    return id;
  }

  private static boolean hasImpossibleName(FetchedPartitions partitions) {
    int[] longest = {0};
    partitions.visit(
        partition -> longest[0] = Math.max(longest[0], partition.key().topic().length()));
    return longest[0] > FetchSession.MAX_TOPIC_NAME_CHARS;
  }

  /** Evicts sessions for a new one, and returns whether it fits. */
  @GuardedBy("this")
  private boolean makeRoom(int size, long nowMs, boolean isFollower, List<Slot> evicted) {
    if (slots == 0) {
      return false;
    }
    while (byLastUse.size() >= slots || !partitionLimit.hasRoomFor(size)) {
      Slot candidate =
          size > partitionLimit.max() ? null : evictionCandidate(size, nowMs, isFollower);
      if (candidate == null) {
        Limit reached = partitionLimit.hasRoomFor(size) ? sessionLimit : partitionLimit;
        reached.reject("a fetch session with " + size + " partition(s)");
        return false;
      }
      remove(candidate);
      evicted.add(candidate);
      evictions++;
    }
    return true;
  }

  private Slot evictionCandidate(int size, long nowMs, boolean isFollower) {
    if (byLastUse.isEmpty()) {
      return null;
    }
    Slot leastUsed = byLastUse.values().iterator().next();
    if (nowMs - leastUsed.usedMs > EVICTION_AGE_MS) {
      return leastUsed;
    }
    if (isFollower) {
      return byLastUse.values().stream().filter(slot -> !slot.isFollower).findFirst().orElse(null);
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
   * Records a use of the session. One that has outgrown the limit ends after this request.
   *
   * @param size its current number of partitions
   */
  void used(FetchSession session, int size) {
    Slot slot = byId.get(session.id());
    if (slot != null
        && slot.size == size
        && elapsedMs.getAsLong() - slot.usedMs < USE_PRECISION_MS) {
      return;
    }
    if (!resize(session, size)) {
      partitionLimit.reject("the growth of a fetch session to " + size + " partition(s)");
      close(session.id());
    } else if (slot != null && slot.usedMs - slot.auditedMs >= LogSelection.WALK_INTERVAL_MS) {
      slot.auditedMs = slot.usedMs;
      session.partitions().audit();
    }
  }

  private synchronized boolean resize(FetchSession session, int size) {
    Slot slot = byLastUse.get(session.id());
    if (slot == null) {
      return true;
    }
    slot.usedMs = elapsedMs.getAsLong();
    if (slot.size != size) {
      if (!partitionLimit.hasRoomFor((long) size - slot.size)) {
        return false;
      }
      partitionLimit.add((long) size - slot.size);
      evictable.remove(slot);
      slot.size = size;
    }
    if (!slot.isFollower && slot.usedMs - slot.openedMs > EVICTION_AGE_MS) {
      evictable.add(slot);
    }
    return true;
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

  /** Ends the sessions that any new one could evict. A client that returns sends a full fetch. */
  void closeIdle() {
    long nowMs = elapsedMs.getAsLong();
    for (Slot slot : byId.values()) {
      if (nowMs - slot.usedMs > EVICTION_AGE_MS) {
        close(slot.id());
      }
    }
  }

  private void remove(Slot slot) {
    sessionLimit.add(-1);
    partitionLimit.add(-slot.size);
    byLastUse.remove(slot.id());
    byId.remove(slot.id());
    evictable.remove(slot);
  }

  /** Call this without the cache lock, because it may wait for a read of the partitions. */
  private static void release(Slot slot) {
    if (slot != null) {
      slot.session.partitions().release();
    }
  }

  synchronized long evictions() {
    return evictions;
  }

  synchronized int count() {
    return byLastUse.size();
  }
}
