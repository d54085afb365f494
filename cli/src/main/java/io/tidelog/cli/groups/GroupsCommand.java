package io.tidelog.cli.groups;

import io.tidelog.cli.terminal.CommandFamily;
import io.tidelog.cli.terminal.Streams;
import java.time.InstantSource;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code tidelog groups}. */
@Command(
    name = "groups",
    synopsisSubcommandLabel = "COMMAND",
    description = {
      "Show consumer and share groups and their lag, reset their offsets, or delete them.",
      ""
    },
    footer = {"", "Example:", "  tidelog groups describe billing"})
public final class GroupsCommand {
  private GroupsCommand() {}

  /** This command with its subcommands. */
  public static CommandFamily family(InstantSource clock, Streams streams) {
    return new CommandFamily(
        new GroupsCommand(),
        List.of(
            new GroupsListCommand(streams),
            new GroupsDescribeCommand(streams),
            new GroupsResetCommand(clock, streams),
            new GroupsDeleteCommand(streams),
            new GroupsInFlightCommand(clock, streams),
            new GroupsReplayCommand(streams)));
  }
}
