package io.tidelog.coordinator.group;

import io.tidelog.config.Limits;
import io.tidelog.coordinator.group.OffsetLedger.Commit;
import io.tidelog.storage.limit.Holding;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordSerde;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.GroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.LegacyOffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataKey;
import org.jspecify.annotations.Nullable;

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
  private final OffsetLedger offsets;
  private final Map<Long, Holding> memberBytes = new HashMap<>();

  /** The clients of the latest requests for groups that have no record yet, oldest first. */
  private final Map<Long, String> newGroups = new LinkedHashMap<>();

  private boolean isReleased;

  private static final class Group {
    private final Holding holding = new Holding();

    /** The client of its latest request; null if there was none since it was loaded. */
    private String client;

    /** The timestamp of its latest commit; null if it has none. */
    private @Nullable Long commitMs;

    Group(String client) {
      this.client = client;
    }
  }

  GroupLedger(Limits limits) {
    this.limits = limits;
    this.offsets = new OffsetLedger(limits.committedOffsetBytes());
  }

  /** Counts a batch that was appended. */
  void written(MemoryRecords records) {
    RecordBatch batch = records.firstBatch();
    for (Record record : batch) {
      if (batch.isControlBatch()) {
        endTransaction(
            batch.producerId(), ControlRecordType.parse(record.key()) == ControlRecordType.COMMIT);
      } else {
        count(batch.producerId(), record.key(), record.value());
      }
    }
  }

  synchronized void endTransaction(long producerId, boolean isCommitted) {
    offsets.endTransaction(producerId, isCommitted);
  }

  /**
   * Counts one valid record. The buffers' positions do not change.
   *
   * @param value null for a tombstone
   */
  synchronized void count(long producerId, ByteBuffer key, ByteBuffer value) {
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
      OffsetCommitValue stored = value == null || type != OFFSET ? null : valueIn(value);
      Commit commit = commitIn(key, stored == null ? null : stored.metadata());
      if (stored != null && (group.commitMs == null || stored.commitTimestamp() > group.commitMs)) {
        group.commitMs = stored.commitTimestamp();
      }
      if (value == null) {
        offsets.remove(commit.key());
      } else if (producerId == RecordBatch.NO_PRODUCER_ID) {
        offsets.put(commit, client);
      } else {
        offsets.putPending(producerId, commit, client);
      }
    } else {
      long bytes = 0;
      if (value != null) {
        int size = key.remaining() + value.remaining();
        bytes = isGroup ? 2L * size : memberRecordBytes(size);
      }
      Holding.resize(
          memberBytes, hash(key, start, key.remaining()), limits.groupMemberBytes(), bytes, client);
    }
  }

  /** Subtracts the shard from the limits, and counts nothing more. */
  synchronized void release() {
    isReleased = true;
    groups.values().forEach(group -> group.holding.resize(limits.groups(), 0, null));
    groups.clear();
    offsets.releaseAll();
    memberBytes.values().forEach(holding -> holding.resize(limits.groupMemberBytes(), 0, null));
    memberBytes.clear();
  }

  /** Both types of key have the group id, the topic and the partition. */
  private static Commit commitIn(ByteBuffer key, @Nullable String metadata) {
    ByteBuffer fields = key.duplicate().position(key.position() + Short.BYTES);
    OffsetCommitKey names = new OffsetCommitKey(new ByteBufferAccessor(fields), (short) 0);
    return commitOf(names.group(), names.topic(), names.partition(), metadata);
  }

  private static OffsetCommitValue valueIn(ByteBuffer value) {
    ByteBufferAccessor stored = new ByteBufferAccessor(value.duplicate());
    return new OffsetCommitValue(stored, stored.readShort());
  }

  synchronized Optional<Long> lastCommitMs(String groupId) {
    return Optional.ofNullable(groups.get(hash(groupId))).map(group -> group.commitMs);
  }

  /**
   * @param metadata null counts as empty
   */
  static Commit commitOf(String groupId, String topic, int partition, String metadata) {
    return new Commit(
        new OffsetLedger.Key(31 * hash(groupId) + hash(topic), partition),
        groupId.length() + topic.length(),
        metadata == null ? 0 : metadata.length());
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

  /** How much these commits would add to the estimate. */
  synchronized long growthOf(List<Commit> commits) {
    return offsets.growthOf(commits);
  }

  /** The estimate for a record about a member; 0 if there is none with this key. */
  synchronized long bytesOfRecord(ApiMessage memberKey) {
    ByteBuffer key = ByteBuffer.wrap(SERDE.serializeKey(CoordinatorRecord.tombstone(memberKey)));
    Holding holding = memberBytes.get(hash(key, 0, key.remaining()));
    return holding == null ? 0 : holding.size();
  }

  /** The estimate for a classic group's record, which holds its last assignment. */
  long classicGroupBytes(String groupId) {
    return bytesOfRecord(new GroupMetadataKey().setGroup(groupId));
  }

  private static long hash(String name) {
    byte[] utf8 = name.getBytes(StandardCharsets.UTF_8);
    return hash(ByteBuffer.wrap(utf8), 0, utf8.length);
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
