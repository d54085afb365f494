package io.tidelog.handler.share;

import io.tidelog.protocol.Peer;
import io.tidelog.share.PartitionId;
import io.tidelog.share.SharePartition;
import io.tidelog.share.SharePartitions;
import io.tidelog.storage.limit.Limit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.apache.kafka.common.errors.ShareSessionLimitReachedException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareRequestMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The share sessions of a broker: one for each member, with the partitions that it fetches. A
 * session ends with the connection that opened it. Thread-safe.
 */
final class ShareSessions {
  static final int MAX_PER_CONNECTION = 100;

  /** When all sessions are taken, one that was unused for this long gives way. */
  static final long EVICTABLE_MS = 120_000;

  /** A long group id counts against the limit of partitions. */
  private static final int CHARS_PER_PARTITION = 256;

  /** Comparable, because a client can choose equal hashes. */
  private record Key(String group, String member) implements Comparable<Key> {
    @Override
    public int compareTo(Key other) {
      int order = group.compareTo(other.group);
      return order != 0 ? order : member.compareTo(other.member);
    }
  }

  /** The session of one member. */
  final class Session {
    private final Key key;
    private final Peer peer;
    private final Runnable onDisconnect = () -> close(this);
    private final SharePartitions.Group group;
    private final AtomicLong fetches = new AtomicLong();
    private volatile List<PartitionId> partitions = List.of();
    private volatile boolean isOpen = true;
    private int epoch = 1;
    private long usedMs;

    private Session(Key key, Peer peer) {
      this.key = key;
      this.peer = peer;
      this.group = shares.join(key.group);
    }

    String groupId() {
      return key.group;
    }

    String member() {
      return key.member;
    }

    SharePartitions.Group group() {
      return group;
    }

    /**
     * Each fetch begins with another partition, so that none starves. The epoch cannot choose it,
     * because acknowledgements advance that too.
     */
    List<PartitionId> partitionsOfNextFetch() {
      List<PartitionId> ids = new ArrayList<>(partitions);
      Collections.rotate(ids, -Math.floorMod(fetches.getAndIncrement(), Math.max(1, ids.size())));
      return ids;
    }

    boolean isOpen() {
      return isOpen;
    }
  }

  private final SharePartitions shares;
  private final Limit limit;
  private final IntSupplier maxSessions;
  private final LongSupplier nowMs;

  /** The least recently used comes first. */
  private final Map<Key, Session> sessions = new LinkedHashMap<>(16, 0.75f, true);

  ShareSessions(SharePartitions shares, Limit limit, IntSupplier maxSessions, LongSupplier nowMs) {
    this.shares = shares;
    this.limit = limit;
    this.maxSessions = maxSessions;
    this.nowMs = nowMs;
  }

  /** Opens a session. As in Kafka, the member keeps the locks of the one that it replaces. */
  Session open(String group, String member, Peer peer, Collection<PartitionId> partitions) {
    Key key = new Key(group, member);
    Session evicted = evictableFor(key);
    if (evicted != null) {
      close(evicted);
    }
    Session session = new Session(key, peer);
    Session replaced = null;
    try {
      synchronized (this) {
        Session old = sessions.get(key);
        if (old == null && sessions.size() >= maxSessions.getAsInt()) {
          throw new ShareSessionLimitReachedException(
              "The broker has group.share.max.share.sessions (%d) sessions."
                  .formatted(maxSessions.getAsInt()));
        }
        if (peer.closeActions() >= MAX_PER_CONNECTION && (old == null || old.peer != peer)) {
          throw new ShareSessionLimitReachedException(
              "The connection has " + MAX_PER_CONNECTION + " share sessions.");
        }
        long weight = weightOf(key, partitions);
        requireRoom(weight - (old == null ? 0 : weightOf(key, old.partitions)));
        replaced = old != null && remove(old) ? old : null;
        limit.add(weight);
        session.partitions = List.copyOf(partitions);
        session.usedMs = nowMs.getAsLong();
        sessions.put(key, session);
      }
    } catch (ShareSessionLimitReachedException full) {
      session.group.leave();
      throw full;
    }
    if (replaced != null) {
      replaced.group.leave();
    }
    peer.whenClosed(session.onDisconnect);
    return session;
  }

  private synchronized Session evictableFor(Key key) {
    if (sessions.isEmpty()
        || sessions.size() < maxSessions.getAsInt()
        || sessions.containsKey(key)) {
      return null;
    }
    Session oldest = sessions.values().iterator().next();
    return nowMs.getAsLong() - oldest.usedMs >= EVICTABLE_MS ? oldest : null;
  }

  /** Checks the epoch of a later request, and applies its changes. The last request has none. */
  synchronized Session advance(
      String group,
      String member,
      int epoch,
      Collection<PartitionId> added,
      Collection<PartitionId> forgotten) {
    Session session = sessions.get(new Key(group, member));
    if (session == null) {
      throw Errors.SHARE_SESSION_NOT_FOUND.exception();
    }
    if (epoch == ShareRequestMetadata.FINAL_EPOCH) {
      return session;
    }
    if (epoch != session.epoch) {
      throw Errors.INVALID_SHARE_SESSION_EPOCH.exception();
    }
    if (!added.isEmpty() || !forgotten.isEmpty()) {
      Set<PartitionId> partitions = new LinkedHashSet<>(session.partitions);
      partitions.addAll(added);
      forgotten.forEach(partitions::remove);
      int growth = partitions.size() - session.partitions.size();
      requireRoom(growth);
      limit.add(growth);
      session.partitions = List.copyOf(partitions);
    }
    session.epoch = ShareRequestMetadata.nextEpoch(epoch);
    session.usedMs = nowMs.getAsLong();
    return session;
  }

  /** The partitions of a member's session; none if it has no session. */
  synchronized List<PartitionId> partitionsOf(@Nullable String group, @Nullable String member) {
    Session session = group == null || member == null ? null : sessions.get(new Key(group, member));
    return session == null ? List.of() : session.partitions;
  }

  private static long weightOf(Key key, Collection<PartitionId> partitions) {
    return partitions.size() + key.group.length() / CHARS_PER_PARTITION;
  }

  /** Each new partition will also be loaded. */
  private void requireRoom(long growth) {
    if (!limit.hasRoomFor(2 * growth)) {
      throw new ShareSessionLimitReachedException(limit.reject("partitions of a share session"));
    }
  }

  private synchronized boolean remove(Session session) {
    if (!session.isOpen) {
      return false;
    }
    session.isOpen = false;
    sessions.remove(session.key);
    limit.add(-weightOf(session.key, session.partitions));
    session.peer.forgetWhenClosed(session.onDisconnect);
    return true;
  }

  /** Ends a session and releases its member's records. Returns the writes that this began. */
  List<CompletableFuture<?>> close(Session session) {
    List<CompletableFuture<?>> writes = new ArrayList<>();
    if (remove(session)) {
      for (PartitionId id : session.partitions) {
        SharePartition partition = session.group.find(id);
        if (partition != null) {
          writes.add(partition.release(session.member()));
        }
      }
      session.group.leave();
    }
    return writes;
  }
}
