package io.tidelog.cli.configs;

import io.tidelog.cli.terminal.Streams;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code tidelog configs}. */
@Command(
    name = "configs",
    synopsisSubcommandLabel = "COMMAND",
    description = {"Show or change the configs of a topic, a broker or a group.", ""},
    footer = {"", "Example:", "  tidelog configs set --topic orders retention.ms=86400000"})
public final class ConfigsCommand {
  private ConfigsCommand() {}

  /** This command with its subcommands. */
  public static CommandLine commandLine(Streams streams) {
    return new CommandLine(new ConfigsCommand())
        .addSubcommand(new ConfigsDescribeCommand(streams))
        .addSubcommand(new ConfigsSetCommand(streams))
        .addSubcommand(new ConfigsUnsetCommand(streams));
  }
}
