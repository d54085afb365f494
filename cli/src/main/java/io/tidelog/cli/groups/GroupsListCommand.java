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
import io.tidelog.lag.Cause;
import io.tidelog.lag.Explanation;
import io.tidelog.lag.GroupAges;
import io.tidelog.lag.GroupFacts;
import io.tidelog.lag.Lag;
import io.tidelog.member.GroupMember;
import io.tidelog.storage.text.Plural;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidelog groups list}. */
@Command(
    name = "list",
    description = {
      "Print each group with its state, member count and total lag.",
      "",
      "A group in use also has the cause that `tidelog explain group` finds, and is marked if that is a problem.",
      ""
    },
    footer = {"", "Example:", "  tidelog groups list --json"})
final class GroupsListCommand implements Callable<Integer> {
  private final Streams streams;

  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  GroupsListCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    Output output = format.open(streams);
    List<Row> rows = new ArrayList<>();
    Set<Integer> silent = new TreeSet<>();
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      Groups groups = new Groups(admin);
      Map<String, List<GroupMember>> members = groups.members(groups.names());
      Map<String, Map<TopicPartition, Long>> committed = groups.committed(groups.names());
      Set<TopicPartition> partitions = new HashSet<>();
      committed.values().forEach(offsets -> partitions.addAll(offsets.keySet()));
      Map<TopicPartition, Long> ends = new Partitions(admin).availableEndOffsets(partitions);
      Map<String, Cause.Kind> causes = causes(admin, groups.names(), silent);
      for (String group : groups.names()) {
        Lag lag = groups.lag(group, committed.get(group), ends);
        Row row = groups.row(group, members.get(group).size(), lag, output);
        Cause.Kind cause = causes.get(group);
        rows.add(
            cause == null
                ? row
                : row.with("cause", cause.label()).with("problem", cause.isProblem()));
      }
    }
    output.table(rows);
    output.noteIfEmpty(rows, "There are no groups.");
    if (!silent.isEmpty()) {
      output.note(
          "Some groups may lack their cause, because %s did not respond in time."
              .formatted(Plural.named("broker", silent)));
    }
    return ExitCode.OK;
  }

  /**
   * By group. Kafka and earlier versions report none. It adds the brokers that do not respond to
   * the set.
   */
  private Map<String, Cause.Kind> causes(
      BrokerAdmin admin, Set<String> groups, Set<Integer> silent) {
    Map<String, Cause.Kind> causes = new HashMap<>();
    try (BrokerCalls calls = new BrokerCalls(broker, admin)) {
      Deque<List<String>> batches = new ArrayDeque<>(BrokerAdmin.batches(groups));
      while (!batches.isEmpty()) {
        List<String> some = batches.remove();
        var responses =
            calls.ask(
                GroupFacts.LIST_CALL,
                new GroupAges.Query(some),
                all -> all.stream().mapToInt(GroupFacts.Several::size).sum() >= some.size());
        silent.addAll(responses.silent());
        for (GroupFacts.Several several : responses.results().values()) {
          for (GroupFacts facts : several.groups()) {
            Explanation.headline(facts).ifPresent(one -> causes.put(facts.group(), one.kind()));
          }
          if (!several.postponed().isEmpty() && several.postponed().size() < some.size()) {
            batches.add(several.postponed());
          }
        }
      }
    }
    return causes;
  }
}
