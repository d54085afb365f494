package io.tidelog.cli;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tidelog help}. Picocli's own help command cannot name a subcommand's subcommand. */
@Command(
    name = "help",
    description = {"Print the options and examples of a command.", ""},
    footer = {"", "Example:", "  tidelog help groups reset"})
final class HelpCommand implements Callable<Integer> {
  @Parameters(arity = "0..*", paramLabel = "COMMAND", description = "The command's name.")
  private List<String> names = List.of();

  @Spec private CommandSpec spec;

  @Override
  public Integer call() {
    CommandLine command = spec.root().commandLine();
    for (String name : names) {
      Map<String, CommandLine> known = command.getSubcommands();
      if (!known.containsKey(name)) {
        throw CommandException.usage(
            "%s has no command \"%s\"%s"
                .formatted(
                    command.getCommandSpec().qualifiedName(),
                    name,
                    known.isEmpty()
                        ? ""
                        : ", expected one of " + String.join(", ", known.keySet())));
      }
      command = known.get(name);
    }
    command.usage(command.getOut(), command.getColorScheme());
    return ExitCode.OK;
  }
}
