package io.tidelog.cli.topics;

import io.tidelog.cli.terminal.Streams;
import java.time.InstantSource;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code tidelog topics}. */
@Command(
    name = "topics",
    synopsisSubcommandLabel = "COMMAND",
    description = {
      "List, create, describe, alter or delete topics, or delete their oldest records.",
      ""
    },
    footer = {"", "Example:", "  tidelog topics create orders --partitions 3"})
public final class TopicsCommand {
  private TopicsCommand() {}

  /** This command with its subcommands. */
  public static CommandLine commandLine(InstantSource clock, Streams streams) {
    return new CommandLine(new TopicsCommand())
        .addSubcommand(new TopicsListCommand(streams))
        .addSubcommand(new TopicsCreateCommand(streams))
        .addSubcommand(new TopicsDescribeCommand(streams))
        .addSubcommand(new TopicsAlterCommand(streams))
        .addSubcommand(new TopicsDeleteCommand(streams))
        .addSubcommand(new TopicsDeleteRecordsCommand(clock, streams));
  }
}
