package io.tidelog.cli.cluster;

import io.tidelog.cli.terminal.CommandFamily;
import io.tidelog.cli.terminal.Streams;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code tidelog cluster}. */
@Command(
    name = "cluster",
    synopsisSubcommandLabel = "COMMAND",
    description = {"Start and describe a cluster, change its nodes, and move its partitions.", ""},
    footer = {"", "Examples:", "  tidelog cluster up --nodes 3", "  tidelog cluster describe"})
public final class ClusterCommand {
  private ClusterCommand() {}

  /** This command with its subcommands. */
  public static CommandFamily family(Streams streams) {
    return new CommandFamily(
        new ClusterCommand(),
        List.of(
            new ClusterDescribeCommand(streams),
            new FeaturesCommand(streams),
            new CanStopCommand(streams),
            new AddNodeCommand(streams),
            new RemoveNodeCommand(streams),
            new ReplaceDiskCommand(streams),
            new ElectLeadersCommand(streams),
            new RebalanceCommand(streams),
            new DrainCommand(streams),
            new CancelMovesCommand(streams),
            new AcceptReusedCommand(streams),
            new GiveUpCommand(streams),
            new RelistCommand(streams)));
  }
}
