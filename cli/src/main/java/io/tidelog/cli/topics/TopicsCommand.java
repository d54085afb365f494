package io.tidelog.cli.topics;

import io.tidelog.cli.terminal.CommandFamily;
import io.tidelog.cli.terminal.Streams;
import java.time.InstantSource;
import java.util.List;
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
  public static CommandFamily family(InstantSource clock, Streams streams) {
    return new CommandFamily(
        new TopicsCommand(),
        List.of(
            new TopicsListCommand(streams),
            new TopicsCreateCommand(streams),
            new TopicsDescribeCommand(streams),
            new TopicsAlterCommand(streams),
            new TopicsDeleteCommand(streams),
            new TopicsDeleteRecordsCommand(clock, streams)));
  }
}
