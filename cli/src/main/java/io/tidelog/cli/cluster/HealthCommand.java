package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ClusterSurvey;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.health.Diagnosis;
import io.tidelog.health.Facts;
import io.tidelog.health.Finding;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidelog health}. */
@Command(
    name = "health",
    description = {
      "Check the nodes, the quorum, partitions, disks, transactions and certificates.",
      "",
      "Each finding says what to do. A check fails if producers or consumers fail, and warns if they are at risk. The exit code is 0 if no check failed, 1 if one did, and 3 if no broker can be reached. It writes no records, and works without a quorum.",
      ""
    },
    footer = {"", "Example:", "  tidelog health --timeout 5"})
public final class HealthCommand implements Callable<Integer> {
  private final Streams streams;

  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  public HealthCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    Output output = format.open(streams);
    Facts facts;
    try {
      facts = ClusterSurvey.read(broker);
    } catch (CommandException failure) {
      // A monitor that parses the output gets a row in this case too.
      if (output.isJson() && failure.exitCode() != ExitCode.USAGE) {
        output.table(
            List.of(
                row(
                    Finding.of(
                        Finding.Check.BROKERS, Finding.Status.FAILED, failure.getMessage()))));
      }
      throw failure;
    }
    List<Finding> findings = Diagnosis.of(facts);
    output.table(findings.stream().map(HealthCommand::row).toList(), "finding", "advice");
    if (output.isForReading()) {
      findings.stream()
          .filter(finding -> finding.advice() != null)
          .map(finding -> Finding.nameOf(finding.kind()) + ": " + finding.advice())
          .distinct()
          .forEach(output::note);
    }
    if (facts.brokers().stream().allMatch(Facts.Broker::isSilent)) {
      return ExitCode.UNREACHABLE;
    }
    return Finding.worstOf(findings) == Finding.Status.FAILED ? ExitCode.FAILED : ExitCode.OK;
  }

  private static Row row(Finding finding) {
    Row row =
        Row.of("check")
            .with("check", Finding.nameOf(finding.check()))
            .with("status", Finding.nameOf(finding.status()))
            .with("detail", finding.detail());
    return finding.kind() == null
        ? row
        : row.with("finding", Finding.nameOf(finding.kind())).with("advice", finding.advice());
  }
}
