package io.tidelog.cli.explain;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.scan.CorruptLogException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;

/** Runs a command that reads files, and turns I/O failures into messages and exit codes. */
final class Reading {

  /** The command; it returns its exit code. */
  @FunctionalInterface
  interface Work {
    int run() throws IOException;
  }

  private Reading() {}

  /**
   * Returns the exit code of the work.
   *
   * @throws CommandException if a file is corrupt or cannot be read
   */
  static int exitCodeOf(Work work) {
    try {
      return work.run();
    } catch (CorruptLogException | MalformedFileException damage) {
      throw CommandException.failed(damage.getMessage());
    } catch (NoSuchFileException missing) {
      throw CommandException.unreachable(missing.getFile() + " does not exist");
    } catch (AccessDeniedException denied) {
      throw CommandException.unreachable(
          denied.getFile() + ": permission denied; run the command as the user who owns the file");
    } catch (IOException e) {
      throw CommandException.unreachable(e.getMessage());
    }
  }
}
