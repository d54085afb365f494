package io.tidelog.cli.groups;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.lag.Lag;
import io.tidelog.member.GroupMember;
import io.tidelog.storage.text.Suggestion;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.clients.admin.StreamsGroupDescription;
import org.apache.kafka.clients.admin.StreamsGroupMemberAssignment;
import org.apache.kafka.clients.admin.StreamsGroupMemberDescription;
import org.apache.kafka.clients.admin.StreamsGroupSubtopologyDescription;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;

/** Reads groups of all protocols, their members and their committed offsets from the broker. */
final class Groups {
  private final BrokerAdmin admin;
  private final SortedMap<String, GroupListing> listings = new TreeMap<>();

  /** By share group, from the last call of {@link #committed}. */
  private final Map<String, Map<TopicPartition, Long>> shareLags = new HashMap<>();

  Groups(BrokerAdmin admin) {
    this.admin = admin;
    admin
        .await("the groups could not be listed", admin.admin().listGroups().all())
        .forEach(listing -> listings.put(listing.groupId(), listing));
  }

  /** The names of all groups, in order. */
  Set<String> names() {
    return listings.keySet();
  }

  void requireExisting(String group) {
    if (!listings.containsKey(group)) {
      throw CommandException.failed(
          "group %s does not exist; `tidelog groups list` prints the groups%s"
              .formatted(group, Suggestion.hint(group, names())));
    }
  }

  boolean isShare(String group) {
    return listings.containsKey(group) && type(group) == GroupType.SHARE;
  }

  void requireShare(String group) {
    requireExisting(group);
    if (!isShare(group)) {
      throw CommandException.failed("group %s is not a share group".formatted(group));
    }
  }

  /** The broker also rejects changes to an active group, but a dry run should already say so. */
  void requireInactive(String group) {
    if (listings.containsKey(group) && !members(List.of(group)).get(group).isEmpty()) {
      throw CommandException.failed(
          "group %s has active members; stop them first (`tidelog groups describe` lists them)"
              .formatted(group));
    }
  }

  /** Starts the row of a group that exists. */
  Row row(String group) {
    return Row.of("group")
        .with("name", group)
        .with("type", type(group).toString().toLowerCase(Locale.ROOT))
        .with("state", state(group).toString());
  }

  /** With its size. A lag that lacks partitions says so. */
  Row row(String group, int members, Lag lag, Output output) {
    int unknown = lag.unknown().size();
    boolean isPartial = unknown > 0 && lag.total() != null;
    Row row =
        row(group)
            .with("members", members)
            .with(
                "lag",
                isPartial && output.isForReading() ? "at least " + lag.total() : lag.total());
    return unknown == 0 ? row : row.with("unknownPartitions", unknown);
  }

  GroupState state(String group) {
    return listings.get(group).groupState().orElse(GroupState.UNKNOWN);
  }

  private GroupType type(String group) {
    return listings.get(group).type().orElse(GroupType.CLASSIC);
  }

  /**
   * The committed offsets of each group, or its start offsets. One that does not exist has none.
   */
  Map<String, Map<TopicPartition, Long>> committed(Collection<String> groups) {
    Map<String, Map<TopicPartition, Long>> committed = new HashMap<>();
    BrokerAdmin.batches(groups).forEach(batch -> readOffsets(batch, committed));
    return committed;
  }

  private void readOffsets(List<String> groups, Map<String, Map<TopicPartition, Long>> committed) {
    Map<String, ListConsumerGroupOffsetsSpec> wanted = new HashMap<>();
    Map<String, ListShareGroupOffsetsSpec> shares = new HashMap<>();
    for (String group : groups) {
      committed.put(group, new TreeMap<>(Partitions.ORDER));
      if (isShare(group)) {
        shares.put(group, new ListShareGroupOffsetsSpec());
      } else if (listings.containsKey(group)) {
        wanted.put(group, new ListConsumerGroupOffsetsSpec());
      }
    }
    ListConsumerGroupOffsetsResult result = admin.admin().listConsumerGroupOffsets(wanted);
    for (String group : wanted.keySet()) {
      admin
          .awaitUnless(
              GroupIdNotFoundException.class,
              "the offsets of group " + group + " could not be listed",
              result.partitionsToOffsetAndMetadata(group))
          .orElse(Map.of())
          .forEach((partition, offset) -> {
            if (offset != null) {
              committed.get(group).put(partition, offset.offset());
            }
          });
    }
    if (!shares.isEmpty()) {
      ListShareGroupOffsetsResult listed = admin.admin().listShareGroupOffsets(shares);
      shares.keySet().forEach(group -> readStartOffsets(group, listed, committed.get(group)));
    }
  }

  private void readStartOffsets(
      String group, ListShareGroupOffsetsResult listed, Map<TopicPartition, Long> target) {
    Map<TopicPartition, Long> lags = new HashMap<>();
    admin
        .awaitUnless(
            GroupIdNotFoundException.class,
            "the offsets of group " + group + " could not be listed",
            listed.partitionsToOffsetInfo(group))
        .orElse(Map.of())
        .forEach((partition, info) -> {
          if (info != null && info.startOffset() >= 0) {
            target.put(partition, info.startOffset());
            info.lag().ifPresent(lag -> lags.put(partition, lag));
          }
        });
    shareLags.put(group, lags);
  }

  /** The lag of a group, from the offsets that {@link #committed} returned. */
  Lag lag(String group, Map<TopicPartition, Long> committed, Map<TopicPartition, Long> ends) {
    return new Lag(committed, ends, shareLags.getOrDefault(group, Map.of()));
  }

  /** The members of groups that exist. */
  Map<String, List<GroupMember>> members(Collection<String> groups) {
    Map<String, List<GroupMember>> members = new HashMap<>();
    groups.forEach(group -> members.put(group, List.of()));
    List<String> active =
        groups.stream().filter(group -> state(group) != GroupState.EMPTY).toList();
    for (List<String> batch : BrokerAdmin.batches(active)) {
      batch.stream()
          .collect(Collectors.groupingBy(this::describedAs))
          .forEach((type, ids) -> members.putAll(describe(type, ids)));
    }
    return members;
  }

  /** Each group protocol has its own API, and Connect's groups are classic but not consumers. */
  private GroupType describedAs(String group) {
    String protocol = listings.get(group).protocol();
    boolean hasConsumers = protocol.isEmpty() || protocol.equals("consumer");
    return type(group) == GroupType.CLASSIC && hasConsumers ? GroupType.CONSUMER : type(group);
  }

  private Map<String, List<GroupMember>> describe(GroupType type, List<String> ids) {
    Admin client = admin.admin();
    return switch (type) {
      case STREAMS ->
          await(client.describeStreamsGroups(ids).describedGroups(), Groups::streamsMembers);
      case SHARE -> await(client.describeShareGroups(ids).describedGroups(), Groups::shareMembers);
      case CONSUMER ->
          await(
              client.describeConsumerGroups(ids).describedGroups(),
              group -> consumers(group.members()));
      default ->
          await(
              client.describeClassicGroups(ids).describedGroups(),
              group -> consumers(group.members()));
    };
  }

  private <T> Map<String, List<GroupMember>> await(
      Map<String, KafkaFuture<T>> responses, Function<T, List<GroupMember>> membersOf) {
    Map<String, List<GroupMember>> members = new HashMap<>();
    for (var response : responses.entrySet()) {
      String what = "group " + response.getKey() + " could not be described";
      admin
          .awaitUnless(GroupIdNotFoundException.class, what, response.getValue())
          .ifPresent(description -> members.put(response.getKey(), membersOf.apply(description)));
    }
    return members;
  }

  private static List<GroupMember> consumers(Collection<MemberDescription> members) {
    return members.stream()
        .map(member ->
            new GroupMember(
                member.consumerId(),
                member.groupInstanceId().orElse(null),
                member.clientId(),
                member.host(),
                List.copyOf(member.assignment().topicPartitions())))
        .toList();
  }

  private static List<GroupMember> shareMembers(ShareGroupDescription group) {
    return group.members().stream()
        .map(member ->
            new GroupMember(
                member.consumerId(),
                null,
                member.clientId(),
                member.host(),
                List.copyOf(member.assignment().topicPartitions())))
        .toList();
  }

  private static List<GroupMember> streamsMembers(StreamsGroupDescription group) {
    Map<String, List<String>> inputs = new HashMap<>();
    for (StreamsGroupSubtopologyDescription subtopology : group.subtopologies()) {
      List<String> topics = new ArrayList<>(subtopology.sourceTopics());
      topics.addAll(subtopology.repartitionSourceTopics().keySet());
      inputs.put(subtopology.subtopologyId(), topics);
    }
    List<GroupMember> members = new ArrayList<>();
    for (StreamsGroupMemberDescription member : group.members()) {
      Set<TopicPartition> partitions = new HashSet<>();
      for (StreamsGroupMemberAssignment.TaskIds tasks : member.assignment().activeTasks()) {
        for (String topic : inputs.getOrDefault(tasks.subtopologyId(), List.of())) {
          tasks.partitions().forEach(number -> partitions.add(new TopicPartition(topic, number)));
        }
      }
      members.add(
          new GroupMember(
              member.memberId(),
              member.instanceId().orElse(null),
              member.clientId(),
              member.clientHost(),
              List.copyOf(partitions)));
    }
    return members;
  }
}
