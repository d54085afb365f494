package io.tidelog.cli.cluster;

import io.tidelog.cli.terminal.Streams;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code tidelog cluster}. */
@Command(
    name = "cluster",
    synopsisSubcommandLabel = "COMMAND",
    description = {"Start, grow and describe a cluster, and move its partitions.", ""},
    footer = {"", "Examples:", "  tidelog cluster up --nodes 3", "  tidelog cluster describe"})
public final class ClusterCommand {
  private ClusterCommand() {}

  /** This command with its subcommands. */
  public static CommandLine commandLine(Streams streams) {
    return new CommandLine(new ClusterCommand())
        .addSubcommand(new ClusterDescribeCommand(streams))
        .addSubcommand(new RebalanceCommand(streams))
        .addSubcommand(new DrainCommand(streams))
        .addSubcommand(new GiveUpCommand(streams));
  }
}
