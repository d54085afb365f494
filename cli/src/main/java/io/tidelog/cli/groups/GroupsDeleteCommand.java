package io.tidelog.cli.groups;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidelog groups delete}. */
@Command(
    name = "delete",
    description = {
      "Delete groups that have no active members, with their committed offsets.",
      "",
      "Without --execute it only prints the plan.",
      ""
    },
    footer = {"", "Example:", "  tidelog groups delete billing --execute"})
final class GroupsDeleteCommand implements Callable<Integer> {
  private final Streams streams;

  @Parameters(arity = "1..*", paramLabel = "NAME", description = "The groups.")
  private List<String> names;

  @Mixin private ExecuteOption execute;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  GroupsDeleteCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      Groups groups = new Groups(admin);
      names.forEach(groups::requireExisting);
      names.forEach(groups::requireInactive);
      Map<String, Row> plan = new TreeMap<>();
      groups
          .committed(names)
          .forEach((group, offsets) ->
              plan.put(
                  group,
                  groups
                      .row(group)
                      .with(
                          "topics",
                          offsets.keySet().stream().map(TopicPartition::topic).distinct().toList())
                      .with("committedOffsets", offsets.size())));
      execute.report(
          format.open(streams),
          plan,
          group ->
              admin.await(
                  "group " + group + " could not be deleted",
                  groups.isShare(group)
                      ? admin.admin().deleteShareGroups(List.of(group)).all()
                      : admin.admin().deleteConsumerGroups(List.of(group)).all()),
          "delete these groups and their offsets");
    }
    return ExitCode.OK;
  }
}
