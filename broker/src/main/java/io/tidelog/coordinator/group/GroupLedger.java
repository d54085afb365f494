package io.tidelog.coordinator.group;

import io.tidelog.config.Limits;
import io.tidelog.limit.Limit;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordSerde;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.GroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.LegacyOffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataKey;

/**
 * Estimates the heap of one shard of Kafka's group coordinator, which reports none, from the
 * records that it loads and writes: the last record of each key stands for one piece of its state.
 * Every key starts with its type (2 bytes) and the group id (a length of 2 bytes, then UTF-8).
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
  private static final int GROUP_ID_AT = 2 * Short.BYTES;

  private static final GroupCoordinatorRecordSerde SERDE = new GroupCoordinatorRecordSerde();

  private final Limits limits;
  private final Set<Long> groups = ConcurrentHashMap.newKeySet();
  private final Map<Long, Long> offsetBytes = new ConcurrentHashMap<>();
  private final Map<Long, Long> memberBytes = new ConcurrentHashMap<>();
  private boolean isReleased;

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
    long group = hash(key, start + GROUP_ID_AT, key.getShort(start + Short.BYTES));
    boolean isGroup = type == CLASSIC_GROUP || type == CONSUMER_GROUP || type == STREAMS_GROUP;
    if (value != null && groups.add(group)) {
      limits.groups().add(1);
    } else if (value == null && isGroup && groups.remove(group)) {
      limits.groups().add(-1);
    }
    if (type == OFFSET || type == LEGACY_OFFSET) {
      long bytes = value == null ? 0 : offsetBytes(key.remaining(), metadataOf(key, value));
      replace(offsetBytes, hashOfOffset(key), bytes, limits.committedOffsetBytes());
    } else {
      long bytes = 0;
      if (value != null) {
        int size = key.remaining() + value.remaining();
        bytes = isGroup ? 2L * size : memberRecordBytes(size);
      }
      replace(memberBytes, hash(key, start, key.remaining()), bytes, limits.groupMemberBytes());
    }
  }

  /** Subtracts the shard from the limits, and counts nothing more. */
  synchronized void release() {
    isReleased = true;
    limits.groups().add(-groups.size());
    groups.clear();
    release(offsetBytes, limits.committedOffsetBytes());
    release(memberBytes, limits.groupMemberBytes());
  }

  private static void release(Map<Long, Long> counted, Limit limit) {
    limit.add(-counted.values().stream().mapToLong(Long::longValue).sum());
    counted.clear();
  }

  private static void replace(Map<Long, Long> counted, long key, long bytes, Limit limit) {
    Long before = bytes == 0 ? counted.remove(key) : counted.put(key, bytes);
    limit.add(bytes - (before == null ? 0 : before));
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

  /** The estimate for a record about a member of a consumer group or a streams group. */
  static long memberRecordBytes(long recordBytes) {
    return MEMBER_RECORD_BYTES + MEMBER_RECORD_EXPANSION * recordBytes;
  }

  boolean hasGroup(String groupId) {
    byte[] id = groupId.getBytes(StandardCharsets.UTF_8);
    return groups.contains(hash(ByteBuffer.wrap(id), 0, id.length));
  }

  /** How much the commit of one offset would add to the estimate. */
  long growthOfOffset(String groupId, String topic, int partition, String metadata) {
    ByteBuffer key =
        serialize(new OffsetCommitKey().setGroup(groupId).setTopic(topic).setPartition(partition));
    return offsetBytes(key.remaining(), metadata) - offsetBytes.getOrDefault(hashOfOffset(key), 0L);
  }

  /** The estimate for the subscription of a consumer group's member; 0 for an unknown member. */
  long subscriptionBytes(String groupId, String memberId) {
    ByteBuffer key =
        serialize(new ConsumerGroupMemberMetadataKey().setGroupId(groupId).setMemberId(memberId));
    return memberBytes.getOrDefault(hash(key, 0, key.remaining()), 0L);
  }

  private static ByteBuffer serialize(ApiMessage key) {
    return ByteBuffer.wrap(SERDE.serializeKey(CoordinatorRecord.tombstone(key)));
  }

  /** Without the type, because both types of key name the same offset. */
  private static long hashOfOffset(ByteBuffer key) {
    return hash(key, key.position() + Short.BYTES, key.remaining() - Short.BYTES);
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
