package io.tidelog.member;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;

/**
 * A member of a group, and the partitions assigned to it.
 *
 * @param instanceId null unless it is a static member
 */
public record GroupMember(
    String id, String instanceId, String clientId, String host, List<TopicPartition> partitions) {

  /** Decodes a classic member's assignment. Only that of a consumer names partitions. */
  public static List<TopicPartition> classicAssignment(String protocol, byte[] assignment) {
    if (!ConsumerProtocol.PROTOCOL_TYPE.equals(protocol) || assignment.length == 0) {
      return List.of();
    }
    try {
      return ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(assignment)).partitions();
    } catch (RuntimeException malformed) {
      return List.of(); // The group's leader wrote these bytes, and no broker checks them.
    }
  }

  public static List<GroupMember> of(DescribeGroupsResponseData.DescribedGroup group) {
    return group.members().stream()
        .map(m ->
            new GroupMember(
                m.memberId(),
                m.groupInstanceId(),
                m.clientId(),
                m.clientHost(),
                classicAssignment(group.protocolType(), m.memberAssignment())))
        .toList();
  }

  public static List<GroupMember> of(ConsumerGroupDescribeResponseData.DescribedGroup group) {
    List<GroupMember> members = new ArrayList<>();
    for (var m : group.members()) {
      List<TopicPartition> assigned = new ArrayList<>();
      m.assignment()
          .topicPartitions()
          .forEach(topic -> add(assigned, topic.topicName(), topic.partitions()));
      members.add(
          new GroupMember(m.memberId(), m.instanceId(), m.clientId(), m.clientHost(), assigned));
    }
    return members;
  }

  public static List<GroupMember> of(StreamsGroupDescribeResponseData.DescribedGroup group) {
    Map<String, List<String>> inputs = inputTopics(group.topology());
    List<GroupMember> members = new ArrayList<>();
    for (var m : group.members()) {
      List<TopicPartition> assigned = new ArrayList<>();
      for (var tasks : m.assignment().activeTasks()) {
        inputs
            .getOrDefault(tasks.subtopologyId(), List.of())
            .forEach(topic -> add(assigned, topic, tasks.partitions()));
      }
      members.add(
          new GroupMember(m.memberId(), m.instanceId(), m.clientId(), m.clientHost(), assigned));
    }
    return members;
  }

  public static List<GroupMember> of(ShareGroupDescribeResponseData.DescribedGroup group) {
    List<GroupMember> members = new ArrayList<>();
    for (var m : group.members()) {
      List<TopicPartition> assigned = new ArrayList<>();
      m.assignment()
          .topicPartitions()
          .forEach(topic -> add(assigned, topic.topicName(), topic.partitions()));
      members.add(new GroupMember(m.memberId(), null, m.clientId(), m.clientHost(), assigned));
    }
    return members;
  }

  /** The topics that each subtopology reads. */
  static Map<String, List<String>> inputTopics(StreamsGroupDescribeResponseData.Topology topology) {
    Map<String, List<String>> inputs = new HashMap<>();
    if (topology != null && topology.subtopologies() != null) {
      for (var subtopology : topology.subtopologies()) {
        List<String> topics = new ArrayList<>(subtopology.sourceTopics());
        subtopology.repartitionSourceTopics().forEach(topic -> topics.add(topic.name()));
        inputs.put(subtopology.subtopologyId(), topics);
      }
    }
    return inputs;
  }

  private static void add(List<TopicPartition> target, String topic, List<Integer> partitions) {
    partitions.forEach(index -> target.add(new TopicPartition(topic, index)));
  }
}
