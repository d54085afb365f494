package io.tidelog.cli.groups;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerCalls;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.lag.GroupAges;
import io.tidelog.lag.Lag;
import io.tidelog.member.GroupMember;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidelog groups describe}. */
@Command(
    name = "describe",
    description = {
      "Print the committed offsets, the lag per partition and the members of groups.",
      "",
      "The lag in time is how long the oldest uncommitted record has waited. Kafka does not report it. Deleted offsets are a part of the lag that can no longer be read.",
      "",
      "A share group has a start offset instead: that of its first unfinished record.",
      ""
    },
    footer = {"", "Example:", "  tidelog groups describe billing"})
final class GroupsDescribeCommand implements Callable<Integer> {
  private final Streams streams;

  @Parameters(arity = "0..*", paramLabel = "NAME", description = "The groups (default: all).")
  private List<String> names;

  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  GroupsDescribeCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    Output output = format.open(streams);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      Groups groups = new Groups(admin);
      Set<String> wanted = names == null ? groups.names() : new TreeSet<>(names);
      wanted.forEach(groups::requireExisting);
      Map<String, List<GroupMember>> members = groups.members(wanted);
      Map<String, Map<TopicPartition, Long>> committed = groups.committed(wanted);
      Set<TopicPartition> consumed = new HashSet<>();
      committed.values().forEach(offsets -> consumed.addAll(offsets.keySet()));
      members.values().forEach(all -> all.forEach(member -> consumed.addAll(member.partitions())));
      Map<TopicPartition, Long> ends = new Partitions(admin).availableEndOffsets(consumed);
      Map<TopicPartition, Long> starts =
          new Partitions(admin)
              .available(ends.keySet(), OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED);
      Map<String, GroupAges> ages = ages(admin, wanted);
      for (String group : wanted) {
        Map<TopicPartition, GroupMember> owners = new HashMap<>();
        for (GroupMember member : members.get(group)) {
          member.partitions().forEach(partition -> owners.put(partition, member));
        }
        SortedSet<TopicPartition> partitions = new TreeSet<>(Partitions.ORDER);
        partitions.addAll(owners.keySet());
        partitions.addAll(committed.get(group).keySet());
        Lag lag = groups.lag(group, committed.get(group), ends);
        Backlog backlog =
            new Backlog(lag, groups.isShare(group) ? Map.of() : starts, ages.get(group), output);
        output.table(
            List.of(backlog.addTotals(groups.row(group, members.get(group).size(), lag, output))));
        if (groups.isShare(group)) {
          output.table(
              partitions.stream().map(p -> shareRow(group, p, lag, members.get(group))).toList(),
              "group",
              "committedOffset");
        } else {
          output.table(
              partitions.stream()
                  .map(p -> backlog.add(partitionRow(group, p, lag, owners.get(p)), p))
                  .toList(),
              "group",
              "memberId");
        }
        output.table(
            members.get(group).stream()
                .sorted(Comparator.comparing(GroupMember::id))
                .map(member -> memberRow(group, member))
                .toList(),
            "group");
      }
      if (wanted.isEmpty()) {
        output.noteIfEmpty(List.of(), "There are no groups.");
      }
    }
    return ExitCode.OK;
  }

  /** By group. Kafka and earlier versions report none. */
  private Map<String, GroupAges> ages(BrokerAdmin admin, Set<String> groups) {
    Map<String, GroupAges> ages = new HashMap<>();
    try (BrokerCalls calls = new BrokerCalls(broker, admin)) {
      Deque<List<String>> batches = new ArrayDeque<>(BrokerAdmin.batches(groups));
      while (!batches.isEmpty()) {
        List<String> some = batches.remove();
        var responses =
            calls.ask(
                GroupAges.CALL,
                new GroupAges.Query(some),
                all ->
                    all.stream().mapToInt(one -> one.groups().size() + one.postponed().size()).sum()
                        >= some.size());
        for (GroupAges.Result result : responses.results().values()) {
          result.groups().forEach(one -> ages.put(one.group(), one));
          if (!result.postponed().isEmpty() && result.postponed().size() < some.size()) {
            batches.add(result.postponed());
          }
        }
      }
    }
    return ages;
  }

  private static Row partitionRow(
      String group, TopicPartition partition, Lag lag, GroupMember owner) {
    Row row =
        Row.under("partition")
            .with("group", group)
            .with("topic", partition.topic())
            .with("partition", partition.partition())
            .with("committedOffset", lag.committed().get(partition))
            .with("endOffset", lag.ends().get(partition))
            .with("lag", lag.of(partition));
    return owner == null
        ? row
        : row.with("clientId", owner.clientId()).with("memberId", owner.id());
  }

  /** Any number of members share a partition. */
  private static Row shareRow(
      String group, TopicPartition partition, Lag lag, List<GroupMember> members) {
    return partitionRow(group, partition, lag, null)
        .with("startOffset", lag.committed().get(partition))
        .with(
            "members",
            members.stream().filter(one -> one.partitions().contains(partition)).count());
  }

  private static Row memberRow(String group, GroupMember member) {
    Row row = Row.under("member").with("group", group).with("memberId", member.id());
    if (member.instanceId() != null) {
      row.with("instanceId", member.instanceId());
    }
    return row.with("clientId", member.clientId())
        .with("host", member.host())
        .with("partitions", member.partitions().size());
  }
}
