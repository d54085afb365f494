package io.tidelog.share;

import io.tidelog.coordinator.share.ShareServices;
import io.tidelog.metrics.ShareProbe;
import io.tidelog.metrics.ShareWindow;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.TopicsListener;
import io.tidelog.storage.limit.Limit;
import io.tidelog.storage.store.Surroundings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;

/**
 * The loaded share partitions of a broker. The first fetch loads one. It is unloaded when the
 * leader changes, or when its group has no session here and it has come to rest. Thread-safe.
 */
public final class SharePartitions implements ShareProbe, TopicsListener {
  private final ShareHost host;
  private final Limit limit;

  /** Guarded by this, as are the changes of each group. */
  private final Map<String, Group> groups = new HashMap<>();

  private int sessions;
  private boolean isClosed;

  /** The share partitions of one group. */
  public final class Group {
    private final String name;
    private final Map<PartitionId, SharePartition> partitions = new ConcurrentHashMap<>();
    private volatile int users;

    private Group(String name) {
      this.name = name;
    }

    /** Null if it is not loaded. */
    public SharePartition find(PartitionId id) {
      return partitions.get(id);
    }

    /** Finds the share partition of this replica, or starts to load it. */
    public SharePartition open(PartitionId id, Partition source) {
      SharePartition known = partitions.get(id);
      if (known != null && known.follow(source)) {
        return known;
      }
      if (source.isFenced()) {
        throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
      }
      if (known != null) {
        known.close();
        unloadIfUnused(known);
      }
      SharePartition created = new SharePartition(host, this, id, source);
      synchronized (SharePartitions.this) {
        if (isClosed || users == 0) {
          throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
        }
        known = partitions.get(id);
        if (known != null) {
          return known;
        }
        if (!limit.hasRoomFor(1)) {
          throw Errors.UNKNOWN_SERVER_ERROR.exception(limit.reject("a share partition"));
        }
        limit.add(1);
        partitions.put(id, created);
      }
      created.load();
      return created;
    }

    String name() {
      return name;
    }

    boolean hasSessions() {
      return users > 0;
    }

    /** Call it without the partition's lock. */
    void unloadIfUnused(SharePartition partition) {
      if (users > 0 && !partition.isClosed()) {
        return;
      }
      synchronized (SharePartitions.this) {
        boolean isUnused = partition.isClosed() || (users == 0 && partition.isAtRest());
        if (!isUnused || !partitions.remove(partition.id(), partition)) {
          return;
        }
        forgetIfEmpty();
      }
      partition.close();
      limit.add(-1); // Last, because it holds its ranges until it is closed.
    }

    private void forgetIfEmpty() {
      if (users == 0 && partitions.isEmpty()) {
        groups.remove(name, this);
      }
    }

    /** A session has ended. */
    public void leave() {
      synchronized (SharePartitions.this) {
        sessions--;
        users = users - 1;
        forgetIfEmpty();
      }
      partitions.values().forEach(this::unloadIfUnused);
    }
  }

  public SharePartitions(MetadataCache cache, ShareServices services, Surroundings around) {
    this.host = new ShareHost(services, around, new Counters(), cache.limits().shareRanges());
    this.limit = cache.limits().sharePartitions();
  }

  /** A session has begun. It must {@link Group#leave} once. */
  public Group join(String name) {
    Group group;
    boolean isFirst;
    synchronized (this) {
      group = groups.computeIfAbsent(name, Group::new);
      isFirst = group.users == 0;
      group.users = group.users + 1;
      sessions++;
    }
    // Only the offsets of a group without members can be altered, but a session can outlive its
    // member: a host that dies closes no connection.
    for (SharePartition partition : group.partitions.values()) {
      if (isFirst || partition.isIdle()) {
        partition.load();
      }
    }
    return group;
  }

  private synchronized List<SharePartition> all(Predicate<String> isWanted) {
    List<SharePartition> all = new ArrayList<>();
    for (Group group : groups.values()) {
      if (isWanted.test(group.name)) {
        all.addAll(group.partitions.values());
      }
    }
    return all;
  }

  @Override
  public void changed(MetadataDelta delta, MetadataImage image) {
    if (delta.topicsDelta() != null) {
      all(name -> true).forEach(SharePartition::closeIfFenced);
    }
  }

  @Override
  public List<ShareWindow> windows(Predicate<String> isWanted, int maxRanges) {
    return all(isWanted).stream()
        .map(partition -> partition.window(maxRanges))
        .filter(Objects::nonNull)
        .toList();
  }

  @Override
  public synchronized int sessions() {
    return sessions;
  }

  @Override
  public Counters counters() {
    return host.counters();
  }

  /** Unloads all, and loads no more. */
  public void close() {
    synchronized (this) {
      isClosed = true;
    }
    all(name -> true).forEach(SharePartition::close);
  }
}
