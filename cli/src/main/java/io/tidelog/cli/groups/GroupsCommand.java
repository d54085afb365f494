package io.tidelog.cli.groups;

import io.tidelog.cli.terminal.Streams;
import java.time.InstantSource;
import picocli.CommandLine;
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
  public static CommandLine commandLine(InstantSource clock, Streams streams) {
    return new CommandLine(new GroupsCommand())
        .addSubcommand(new GroupsListCommand(streams))
        .addSubcommand(new GroupsDescribeCommand(streams))
        .addSubcommand(new GroupsResetCommand(clock, streams))
        .addSubcommand(new GroupsDeleteCommand(streams))
        .addSubcommand(new GroupsInFlightCommand(clock, streams))
        .addSubcommand(new GroupsReplayCommand(streams));
  }
}
