package io.tidelog.inspect;

import io.tidelog.member.GroupMember;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordSerde;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupCurrentMemberAssignmentKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupCurrentMemberAssignmentValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.GroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.GroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.LegacyOffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.LegacyOffsetCommitValue;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataKey;

/**
 * The groups that the records of {@code __consumer_offsets} describe: their committed offsets, and
 * the members that they had when the last record was written.
 */
public final class StoredGroups {
  private static final String CLASSIC = "classic";
  private static final String CONSUMER = "consumer";
  private static final String STREAMS = "streams";

  private final GroupCoordinatorRecordSerde serde = new GroupCoordinatorRecordSerde();
  private final Map<String, Group> groups = new HashMap<>();
  private final Function<Uuid, String> topicNames;

  private static final class Group {
    /** Null if only committed offsets are known. */
    private String type;

    private String protocol = "";
    private final Map<String, GroupMember> members = new TreeMap<>();
    private final Map<String, List<TopicPartition>> assignments = new HashMap<>();
    private final Map<TopicPartition, Long> offsets = new HashMap<>();

    /** A group that changes its protocol gets a tombstone for the old type, in either order. */
    void setType(String recordType, String recordProtocol, boolean isTombstone) {
      if (!isTombstone) {
        type = recordType;
        protocol = recordProtocol;
      } else if (recordType.equals(type)) {
        type = null;
        protocol = "";
        members.clear();
        assignments.clear();
      }
    }
  }

  /**
   * @param topicNames gives the name of the topic with an id; null if there is none
   */
  public StoredGroups(Function<Uuid, String> topicNames) {
    this.topicNames = topicNames;
  }

  /**
   * Applies the next record of a partition. Skips one that cannot be decoded. The caller leaves out
   * the records of open and aborted transactions.
   */
  public void add(ByteBuffer key, ByteBuffer value) {
    CoordinatorRecord record;
    try {
      record = serde.deserialize(key, value);
    } catch (RuntimeException undecodable) {
      return;
    }
    apply(record.key(), record.value() == null ? null : record.value().message());
  }

  private void apply(ApiMessage key, ApiMessage value) {
    if (key instanceof OffsetCommitKey k) {
      commit(
          k.group(),
          new TopicPartition(k.topic(), k.partition()),
          value instanceof OffsetCommitValue v ? v.offset() : -1);
    } else if (key instanceof LegacyOffsetCommitKey k) {
      commit(
          k.group(),
          new TopicPartition(k.topic(), k.partition()),
          value instanceof LegacyOffsetCommitValue v ? v.offset() : -1);
    } else if (key instanceof GroupMetadataKey k) {
      applyClassic(group(k.group()), (GroupMetadataValue) value);
    } else if (key instanceof ConsumerGroupMetadataKey k) {
      group(k.groupId()).setType(CONSUMER, CONSUMER, value == null);
    } else if (key instanceof StreamsGroupMetadataKey k) {
      group(k.groupId()).setType(STREAMS, STREAMS, value == null);
    } else if (key instanceof ConsumerGroupMemberMetadataKey k) {
      group(k.groupId())
          .members
          .compute(
              k.memberId(),
              (id, old) ->
                  value instanceof ConsumerGroupMemberMetadataValue v
                      ? new GroupMember(id, v.instanceId(), v.clientId(), v.clientHost(), List.of())
                      : null);
    } else if (key instanceof StreamsGroupMemberMetadataKey k) {
      group(k.groupId())
          .members
          .compute(
              k.memberId(),
              (id, old) ->
                  value instanceof StreamsGroupMemberMetadataValue v
                      ? new GroupMember(id, v.instanceId(), v.clientId(), v.clientHost(), List.of())
                      : null);
    } else if (key instanceof ConsumerGroupCurrentMemberAssignmentKey k) {
      group(k.groupId())
          .assignments
          .compute(
              k.memberId(),
              (id, old) ->
                  value instanceof ConsumerGroupCurrentMemberAssignmentValue v
                      ? assigned(v)
                      : null);
    }
  }

  private Group group(String id) {
    return groups.computeIfAbsent(id, unused -> new Group());
  }

  private void commit(String groupId, TopicPartition partition, long offset) {
    group(groupId).offsets.compute(partition, (unused, old) -> offset < 0 ? null : offset);
  }

  private static void applyClassic(Group group, GroupMetadataValue value) {
    group.setType(CLASSIC, value == null ? "" : value.protocolType(), value == null);
    if (value != null) {
      group.members.clear();
      group.assignments.clear();
      for (GroupMetadataValue.MemberMetadata member : value.members()) {
        String id = member.memberId();
        group.members.put(
            id,
            new GroupMember(
                id, member.groupInstanceId(), member.clientId(), member.clientHost(), List.of()));
        group.assignments.put(
            id, GroupMember.classicAssignment(value.protocolType(), member.assignment()));
      }
    }
  }

  private List<TopicPartition> assigned(ConsumerGroupCurrentMemberAssignmentValue value) {
    List<TopicPartition> partitions = new ArrayList<>();
    for (var topic : value.assignedPartitions()) {
      String name = topicNames.apply(topic.topicId());
      if (name != null) {
        topic.partitions().forEach(index -> partitions.add(new TopicPartition(name, index)));
      }
    }
    return partitions;
  }

  /** The log does not record rebalances in progress, so a group is either Empty or Stable. */
  public List<GroupSummary> all() {
    List<GroupSummary> all = new ArrayList<>();
    groups.forEach((id, group) -> {
      if (group.type != null || !group.offsets.isEmpty()) {
        all.add(
            new GroupSummary(
                id,
                group.type == null ? CLASSIC : group.type,
                group.protocol,
                group.members.isEmpty() ? "Empty" : "Stable"));
      }
    });
    return all;
  }

  public List<GroupMember> members(String groupId) {
    Group group = groups.getOrDefault(groupId, new Group());
    return group.members.values().stream()
        .map(m ->
            new GroupMember(
                m.id(),
                m.instanceId(),
                m.clientId(),
                m.host(),
                group.assignments.getOrDefault(m.id(), List.of())))
        .toList();
  }

  public Map<TopicPartition, Long> committed(String groupId) {
    return Map.copyOf(groups.getOrDefault(groupId, new Group()).offsets);
  }
}
