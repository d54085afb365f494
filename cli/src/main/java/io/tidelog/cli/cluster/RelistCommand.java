package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ClusterSurvey;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.health.Facts;
import io.tidelog.tiered.log.Tier;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidelog cluster relist-remote}. */
@Command(
    name = "relist-remote",
    description = {
      "List the remote segments again that the store has and __remote_log_metadata lacks.",
      "",
      "A broker does this by itself when it finds a gap. Run it after you have put objects back.",
      ""
    },
    footer = {"", "Example:", "  tidelog cluster relist-remote --execute"})
final class RelistCommand implements Callable<Integer> {
  private final Streams streams;

  @Mixin private ExecuteOption execute;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  RelistCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    List<Facts.Broker> brokers;
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      brokers = admin.brokers();
    }
    List<Row> rows = new ArrayList<>();
    List<String> failures = new ArrayList<>();
    try (ClusterSurvey survey = ClusterSurvey.open(broker)) {
      for (Facts.Broker one : brokers) {
        List<String> lines =
            survey
                .send(
                    one,
                    Tier.RELIST.request(one.id(), List.of(execute.isSet() ? "execute" : "plan")))
                .thenApply(Tier.RELIST::results)
                .exceptionally(failure -> List.of("silent"))
                .join();
        if (lines.isEmpty() || !lines.get(0).equals("ok")) {
          failures.add("broker %d %s".formatted(one.id(), whyNot(lines)));
        }
        for (String line : lines.stream().skip(1).toList()) {
          String[] fields = line.split(" ", 4);
          rows.add(
              Row.of("partition")
                  .with("topic", fields[0])
                  .with("partition", Integer.parseInt(fields[1]))
                  .with("unlistedSegments", Integer.parseInt(fields[2]))
                  .with("status", fields[3].isEmpty() ? execute.status() : "failed"));
          if (!fields[3].isEmpty()) {
            failures.add(fields[0] + "-" + fields[1] + ": " + fields[3]);
          }
        }
      }
    }
    Output output = format.open(streams);
    output.table(rows);
    if (!failures.isEmpty()) {
      throw CommandException.failed(String.join("; ", failures));
    }
    output.noteIfEmpty(rows, "No topic is tiered.");
    execute.noteDryRun(output, "list them again");
    return ExitCode.OK;
  }

  private static String whyNot(List<String> lines) {
    if (lines.isEmpty()) {
      return "has no remote store or runs an old release, or you lack Alter on the cluster";
    }
    return lines.get(0).equals("plugin")
        ? "uses a plugin, whose store cannot be listed"
        : "has not responded in time. It continues, so repeat the command";
  }
}
