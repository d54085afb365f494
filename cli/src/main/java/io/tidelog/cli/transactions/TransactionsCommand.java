package io.tidelog.cli.transactions;

import io.tidelog.cli.terminal.Streams;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code tidelog transactions}. */
@Command(
    name = "transactions",
    synopsisSubcommandLabel = "COMMAND",
    description = {"List transactions, abort one, or commit a hanging one.", ""},
    footer = {"", "Example:", "  tidelog transactions list --open"})
public final class TransactionsCommand {
  private TransactionsCommand() {}

  /** This command with its subcommands. */
  public static CommandLine commandLine(Streams streams) {
    return new CommandLine(new TransactionsCommand())
        .addSubcommand(new TransactionsListCommand(streams))
        .addSubcommand(new TransactionsAbortCommand(streams))
        .addSubcommand(new TransactionsCommitCommand(streams));
  }
}
