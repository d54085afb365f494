package io.tidelog.cli;

import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.text.Escape;
import java.io.PrintWriter;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Reports a command line that does not parse: the reason, then the accepted form. */
final class UsageErrors {
  /** An unquoted JAAS line falls apart into arguments, which picocli's message repeats. */
  private static final Pattern SECRET =
      Pattern.compile("(?is)((?:password|secret|jaas\\.config)\\s*[=:]).*");

  private UsageErrors() {}

  /** Prints the error and returns the exit code. */
  static int report(ParameterException error) {
    CommandLine command = error.getCommandLine();
    PrintWriter err = command.getErr();
    err.println(Escape.of(SECRET.matcher(error.getMessage()).replaceFirst("$1[hidden]")));
    if (!UnmatchedArgumentException.printSuggestions(error, err)) {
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
}
