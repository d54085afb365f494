package io.tidelog.coordinator.group;

import io.tidelog.storage.limit.Holding;
import io.tidelog.storage.limit.Limit;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap for the committed offsets of one shard. The ledger itself takes one bit for an
 * offset without metadata. Guarded by its {@link GroupLedger}.
 */
final class OffsetLedger {
  private static final int OFFSET_BYTES = 128;

  /** The coordinator's map for a topic of a group, and a {@link Block}. */
  private static final int BLOCK_BYTES = 256;

  private static final int METADATA_BYTES = 128;

  /** Shorter metadata counts as this long, so that it can change at the limit. */
  private static final int SHORT_METADATA_CHARS = 64;

  /** What an offset takes in addition until its transaction ends. */
  private static final int PENDING_BYTES = 768;

  private final Limit limit;
  private final Map<Key, Block> blocks = new HashMap<>();
  private final Map<Key, Holding> metadata = new HashMap<>();

  /** The offsets of open transactions, by key and producer id. */
  private final Map<Key, Map<Long, Pending>> pending = new HashMap<>();

  private final Map<Long, Set<Key>> pendingKeys = new HashMap<>();

  /**
   * Identifies an offset.
   *
   * @param names a hash of the group id and the topic
   */
  record Key(long names, int partition) implements Comparable<Key> {
    Key block() {
      return new Key(names, partition & -Long.SIZE);
    }

    long bit() {
      return 1L << partition;
    }

    @Override
    public int compareTo(Key other) {
      return names == other.names
          ? Integer.compare(partition, other.partition)
          : Long.compare(names, other.names);
    }
  }

  /** One offset of a request or a record. */
  record Commit(Key key, int nameChars, int metadataChars) {
    long blockBytes() {
      return BLOCK_BYTES + 3L * nameChars;
    }

    long metadataBytes() {
      return metadataChars == 0
          ? 0
          : METADATA_BYTES + 2L * Math.max(SHORT_METADATA_CHARS, metadataChars);
    }

    long pendingBytes() {
      return PENDING_BYTES + OFFSET_BYTES + blockBytes() + metadataBytes();
    }
  }

  /** The offsets of a group in 64 consecutive partitions of a topic. */
  private static final class Block {
    private final Holding holding = new Holding();
    private long partitions;
  }

  private record Pending(Commit commit, Holding holding) {}

  OffsetLedger(Limit limit) {
    this.limit = limit;
  }

  void put(Commit commit, @Nullable String client) {
    Block block = blocks.computeIfAbsent(commit.key.block(), fresh -> new Block());
    block.partitions |= commit.key.bit();
    block.holding.resize(
        limit, commit.blockBytes() + (long) OFFSET_BYTES * Long.bitCount(block.partitions), client);
    Holding.resize(metadata, commit.key, limit, commit.metadataBytes(), client);
  }

  void putPending(long producerId, Commit commit, @Nullable String client) {
    if (!pendingKeys.computeIfAbsent(producerId, fresh -> new HashSet<>()).add(commit.key)) {
      endPending(commit.key, producerId, false);
    }
    Pending added = new Pending(commit, new Holding());
    pending.computeIfAbsent(commit.key, fresh -> new HashMap<>()).put(producerId, added);
    added.holding.resize(limit, commit.pendingBytes(), client);
  }

  void endTransaction(long producerId, boolean isCommitted) {
    pendingKeys
        .getOrDefault(producerId, Set.of())
        .forEach(key -> endPending(key, producerId, isCommitted));
    pendingKeys.remove(producerId);
  }

  private void endPending(Key key, long producerId, boolean isCommitted) {
    Pending offset = pending.get(key).remove(producerId);
    pending.remove(key, Map.of());
    String client = offset.holding.holder();
    offset.holding.resize(limit, 0, null);
    if (isCommitted) {
      put(offset.commit, client);
    }
  }

  /** As in the coordinator, a tombstone also removes the offset from open transactions. */
  void remove(Key key) {
    for (long producerId : List.copyOf(pending.getOrDefault(key, Map.of()).keySet())) {
      pendingKeys.get(producerId).remove(key);
      endPending(key, producerId, false);
    }
    if (!contains(key)) {
      return;
    }
    Block block = blocks.get(key.block());
    block.partitions &= ~key.bit();
    block.holding.resize(
        limit, block.partitions == 0 ? 0 : block.holding.size() - OFFSET_BYTES, null);
    if (block.partitions == 0) {
      blocks.remove(key.block());
    }
    Holding.resize(metadata, key, limit, 0, null);
  }

  /** How much these commits would add. */
  long growthOf(List<Commit> commits) {
    Set<Key> newBlocks = new HashSet<>();
    long bytes = 0;
    for (Commit commit : commits) {
      if (!blocks.containsKey(commit.key.block()) && newBlocks.add(commit.key.block())) {
        bytes += commit.blockBytes();
      }
      Holding stored = metadata.get(commit.key);
      bytes += Math.max(0, commit.metadataBytes() - (stored == null ? 0 : stored.size()));
      bytes += contains(commit.key) ? 0 : OFFSET_BYTES;
    }
    return bytes;
  }

  private boolean contains(Key key) {
    Block block = blocks.get(key.block());
    return block != null && (block.partitions & key.bit()) != 0;
  }

  void releaseAll() {
    List.copyOf(pendingKeys.keySet()).forEach(producerId -> endTransaction(producerId, false));
    blocks.values().forEach(block -> block.holding.resize(limit, 0, null));
    metadata.values().forEach(holding -> holding.resize(limit, 0, null));
    blocks.clear();
    metadata.clear();
  }
}
