package io.tidelog.cli;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.storage.text.Escape;
import java.io.PrintStream;
import java.nio.file.InvalidPathException;

/**
 * Turns a command's exception into a line on standard error and an exit code. Only an internal
 * error gets a stack trace.
 */
final class Failures {
  private final PrintStream err;

  Failures(PrintStream err) {
    this.err = err;
  }

  /**
   * Prints the failure and returns the exit code.
   *
   * @param command its full name, such as "tidelog topics list"
   */
  int exitCode(String command, Throwable thrown) {
    if (thrown instanceof CommandException expected) {
      err.println(command + ": " + Escape.of(expected.getMessage()));
      return expected.exitCode();
    }
    if (thrown instanceof InvalidPathException path) {
      err.println(
          command
              + ": "
              + Escape.of(
                  "this system cannot hold the path %s: %s"
                      .formatted(path.getInput(), path.getReason())));
      return ExitCode.USAGE;
    }
    err.println(command + ": internal error. Please report it with this stack trace:");
    thrown.printStackTrace(err);
    return ExitCode.FAILED;
  }
}
