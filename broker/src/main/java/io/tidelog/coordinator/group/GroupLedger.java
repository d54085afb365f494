package io.tidelog.coordinator.group;

import io.tidelog.config.Limits;
import io.tidelog.limit.Holding;
import io.tidelog.limit.Limit;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordSerde;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.GroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.LegacyOffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataKey;

/**
 * Estimates the heap of one shard of Kafka's group coordinator, which reports none, from the
 * records that it loads and writes: the last record of each key stands for one piece of its state.
 * Every key starts with its type (2 bytes) and the group id (a length of 2 bytes, then UTF-8).
 *
 * <p>A record does not name its client, so it is charged to the one whose request for its group
 * came last.
 *
 * <p>Keys are kept as 64-bit hashes. Thread-safe.
 */
final class GroupLedger {
  private static final int OFFSET_BYTES = 320;

  /** Offset metadata up to this length is included in {@link #OFFSET_BYTES}. */
  private static final int SHORT_METADATA_CHARS = 64;

  private static final int MEMBER_RECORD_BYTES = 512;

  /** Four bytes of a record, such as an assigned partition, become an entry of a hash map. */
  private static final int MEMBER_RECORD_EXPANSION = 24;

  private static final short LEGACY_OFFSET = new LegacyOffsetCommitKey().apiKey();
  private static final short OFFSET = new OffsetCommitKey().apiKey();
  private static final short CLASSIC_GROUP = new GroupMetadataKey().apiKey();
  private static final short CONSUMER_GROUP = new ConsumerGroupMetadataKey().apiKey();
  private static final short STREAMS_GROUP = new StreamsGroupMetadataKey().apiKey();
  private static final short SHARE_GROUP = new ShareGroupMetadataKey().apiKey();
  private static final int GROUP_ID_AT = 2 * Short.BYTES;
  private static final int MAX_NEW_GROUPS = 256;

  private static final GroupCoordinatorRecordSerde SERDE = new GroupCoordinatorRecordSerde();

  private final Limits limits;
  private final Map<Long, Group> groups = new HashMap<>();
  private final Map<Long, Holding> offsetBytes = new HashMap<>();
  private final Map<Long, Holding> memberBytes = new HashMap<>();

  /** The clients of the latest requests for groups that have no record yet, oldest first. */
  private final Map<Long, String> newGroups = new LinkedHashMap<>();

  private boolean isReleased;

  private static final class Group {
    private final Holding holding = new Holding();

    /** The client of its latest request; null if there was none since it was loaded. */
    private String client;

    Group(String client) {
      this.client = client;
    }
  }

  GroupLedger(Limits limits) {
    this.limits = limits;
  }

  /** Counts a batch that was appended. */
  void written(MemoryRecords records) {
    if (!records.firstBatch().isControlBatch()) {
      for (Record record : records.records()) {
        count(record.key(), record.value());
      }
    }
  }

  /**
   * Counts one valid record. The buffers' positions do not change.
   *
   * @param value null for a tombstone
   */
  synchronized void count(ByteBuffer key, ByteBuffer value) {
    if (isReleased) {
      return;
    }
    int start = key.position();
    short type = key.getShort(start);
    long id = hash(key, start + GROUP_ID_AT, key.getShort(start + Short.BYTES));
    boolean isGroup =
        type == CLASSIC_GROUP
            || type == CONSUMER_GROUP
            || type == STREAMS_GROUP
            || type == SHARE_GROUP;
    Group group = groups.get(id);
    if (value != null) {
      if (group == null) {
        group = new Group(newGroups.remove(id));
        groups.put(id, group);
      }
      group.holding.resize(limits.groups(), 1, group.client);
    } else if (isGroup && group != null) {
      groups.remove(id).holding.resize(limits.groups(), 0, null);
      writing(id, group.client); // A group changes its type by a tombstone and a new record.
    }
    String client = value == null ? null : group.client;
    if (type == OFFSET || type == LEGACY_OFFSET) {
      long bytes = value == null ? 0 : offsetBytes(key.remaining(), metadataOf(key, value));
      replace(offsetBytes, hashOfOffset(key), bytes, limits.committedOffsetBytes(), client);
    } else {
      long bytes = 0;
      if (value != null) {
        int size = key.remaining() + value.remaining();
        bytes = isGroup ? 2L * size : memberRecordBytes(size);
      }
      replace(
          memberBytes, hash(key, start, key.remaining()), bytes, limits.groupMemberBytes(), client);
    }
  }

  /** Subtracts the shard from the limits, and counts nothing more. */
  synchronized void release() {
    isReleased = true;
    groups.values().forEach(group -> group.holding.resize(limits.groups(), 0, null));
    groups.clear();
    release(offsetBytes, limits.committedOffsetBytes());
    release(memberBytes, limits.groupMemberBytes());
  }

  private static void release(Map<Long, Holding> counted, Limit limit) {
    counted.values().forEach(holding -> holding.resize(limit, 0, null));
    counted.clear();
  }

  private static void replace(
      Map<Long, Holding> counted, Long key, long bytes, Limit limit, String client) {
    counted.computeIfAbsent(key, fresh -> new Holding()).resize(limit, bytes, client);
    if (bytes == 0) {
      counted.remove(key);
    }
  }

  private synchronized long bytesOf(Map<Long, Holding> counted, long key) {
    Holding holding = counted.get(key);
    return holding == null ? 0 : holding.size();
  }

  private static String metadataOf(ByteBuffer key, ByteBuffer value) {
    if (value.remaining() <= SHORT_METADATA_CHARS) {
      return null;
    }
    ApiMessage message = SERDE.deserialize(key.duplicate(), value.duplicate()).value().message();
    return message instanceof OffsetCommitValue commit ? commit.metadata() : null;
  }

  /** The estimate for one committed offset. */
  static long offsetBytes(int keyBytes, String metadata) {
    boolean isShort = metadata == null || metadata.length() <= SHORT_METADATA_CHARS;
    return OFFSET_BYTES + (long) keyBytes + (isShort ? 0 : 2L * metadata.length());
  }

  /** The estimate for a record about a member of a group that is not classic. */
  static long memberRecordBytes(long recordBytes) {
    return MEMBER_RECORD_BYTES + MEMBER_RECORD_EXPANSION * recordBytes;
  }

  synchronized boolean hasGroup(String groupId) {
    return groups.containsKey(hash(groupId));
  }

  /** Charges the group's next records to this client. */
  synchronized void writing(String groupId, String client) {
    writing(hash(groupId), client);
  }

  private void writing(long id, String client) {
    Group group = groups.get(id);
    if (group != null) {
      group.client = client;
    } else if (client != null
        && newGroups.put(id, client) == null
        && newGroups.size() > MAX_NEW_GROUPS) {
      newGroups.remove(newGroups.keySet().iterator().next());
    }
  }

  /** How much the commit of one offset would add to the estimate. */
  long growthOfOffset(String groupId, String topic, int partition, String metadata) {
    ByteBuffer key =
        serialize(new OffsetCommitKey().setGroup(groupId).setTopic(topic).setPartition(partition));
    return offsetBytes(key.remaining(), metadata) - bytesOf(offsetBytes, hashOfOffset(key));
  }

  /** The estimate for a record about a member; 0 if there is none with this key. */
  long bytesOfRecord(ApiMessage memberKey) {
    ByteBuffer key = serialize(memberKey);
    return bytesOf(memberBytes, hash(key, 0, key.remaining()));
  }

  /** The estimate for a classic group's record, which holds its last assignment. */
  long classicGroupBytes(String groupId) {
    ByteBuffer key = serialize(new GroupMetadataKey().setGroup(groupId));
    return bytesOf(memberBytes, hash(key, 0, key.remaining()));
  }

  private static ByteBuffer serialize(ApiMessage key) {
    return ByteBuffer.wrap(SERDE.serializeKey(CoordinatorRecord.tombstone(key)));
  }

  /** Without the type, because both types of key name the same offset. */
  private static long hashOfOffset(ByteBuffer key) {
    return hash(key, key.position() + Short.BYTES, key.remaining() - Short.BYTES);
  }

  private static long hash(String groupId) {
    byte[] id = groupId.getBytes(StandardCharsets.UTF_8);
    return hash(ByteBuffer.wrap(id), 0, id.length);
  }

  private static long hash(ByteBuffer bytes, int from, int length) {
    long hash = length;
    for (int i = from; i < from + length; i++) {
      hash = (hash + bytes.get(i)) * 0x9E3779B97F4A7C15L;
      hash ^= hash >>> 29;
    }
    return hash;
  }
}
