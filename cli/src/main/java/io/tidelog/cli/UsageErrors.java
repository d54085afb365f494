package io.tidelog.cli;

import static java.util.Map.entry;

import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.storage.text.Escape;
import io.tidelog.storage.text.Suggestion;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Reports a command line that does not parse: the reason, then the accepted form. */
final class UsageErrors {
  /** An unquoted JAAS line falls apart into arguments, which picocli's message repeats. */
  private static final Pattern SECRET =
      Pattern.compile("(?is)((?:password|secret|jaas\\.config)\\s*[=:]).*");

  /** Our options, and their names in Kafka's scripts, kcat, rpk and kafkactl. */
  private static final Map<String, String> OF_OTHER_TOOLS =
      Map.ofEntries(
          entry("--bootstrap-server", "--brokers --broker-list --bootstrap-servers"),
          entry("--command-config", "--consumer.config --producer.config -F"),
          entry("--client", "--consumer-property --producer-property --command-property -X"),
          entry("--profile", "--context"),
          entry("--count", "--max-messages --num --limit -c"),
          entry("--from", "--offset --from-timestamp --since -o"),
          entry("--to", "--until --to-timestamp --to-datetime --to-offset"),
          entry("--to beginning", "--to-earliest --oldest"),
          entry("--to end", "--to-latest --newest"),
          entry("--exit-at-end", "--exit"),
          entry("--idle-timeout", "--timeout-ms"),
          entry("--template", "-f"),
          entry("--json", "-J"),
          entry("--key-separator", "--separator -K"),
          entry("--compression", "--compression-codec -z"),
          entry("--registry", "--schema-registry --schema-registry-url"));

  private UsageErrors() {}

  /** Prints the error and returns the exit code. */
  static int report(ParameterException error) {
    CommandLine command = error.getCommandLine();
    PrintWriter err = command.getErr();
    err.println(Escape.of(SECRET.matcher(error.getMessage()).replaceFirst("$1[hidden]")));
    Optional<String> option = unknownOption(error);
    Optional<String> meant = option.flatMap(name -> meant(name, command.getCommandSpec()));
    if (meant.isPresent()) {
      err.println("Did you mean: " + meant.get() + "?");
    } else if (option.isPresent() || !UnmatchedArgumentException.printSuggestions(error, err)) {
      if (command.getSubcommands().isEmpty()) {
        err.print(command.getHelp().fullSynopsis());
        err.println(
            "Run `%s` for details and examples."
                .formatted(command.getCommandSpec().qualifiedName().replaceFirst(" ", " help ")));
      } else {
        command.usage(err, command.getColorScheme());
      }
    }
    err.flush();
    return ExitCode.USAGE;
  }

  private static Optional<String> unknownOption(ParameterException error) {
    return error instanceof UnmatchedArgumentException unmatched && unmatched.isUnknownOption()
        ? Optional.of(unmatched.getUnmatched().get(0).split("=", 2)[0])
        : Optional.empty();
  }

  /** Picocli suggests every option with the same first two letters, which is often wrong. */
  private static Optional<String> meant(String unknown, CommandSpec command) {
    Set<String> options = command.optionsMap().keySet();
    for (Map.Entry<String, String> foreign : OF_OTHER_TOOLS.entrySet()) {
      if (List.of(foreign.getValue().split(" ")).contains(unknown)
          && options.contains(foreign.getKey().split(" ", 2)[0])) {
        return Optional.of(foreign.getKey());
      }
    }
    if ((unknown.equals("--topic") || unknown.equals("-t") || unknown.equals("--group"))
        && !command.positionalParameters().isEmpty()) {
      String label = command.positionalParameters().get(0).paramLabel();
      if (label.equals("NAME") || label.equals(unknown.equals("--group") ? "GROUP" : "TOPIC")) {
        return Optional.of("%s %s, without %s".formatted(command.qualifiedName(), label, unknown));
      }
    }
    List<String> longer = options.stream().filter(name -> name.startsWith(unknown)).toList();
    return longer.isEmpty()
        ? Suggestion.closest(unknown, options)
        : Optional.of(String.join(" or ", longer));
  }
}
