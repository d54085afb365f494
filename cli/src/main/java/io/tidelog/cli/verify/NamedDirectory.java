package io.tidelog.cli.verify;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;

/** Validates a directory argument. */
public final class NamedDirectory {
  private NamedDirectory() {}

  /**
   * Requires an existing directory.
   *
   * @throws CommandException if it is not, or is a file
   */
  public static void require(Disk disk, Path directory) {
    if (!disk.exists(directory)) {
      throw CommandException.unreachable(directory + " does not exist");
    }
    if (!disk.isDirectory(directory)) {
      try {
        disk.sizeBytes(directory);
      } catch (IOException noFileEither) {
        throw CommandException.unreachable(noFileEither.getMessage());
      }
      throw CommandException.usage(
          directory + " is a file. Pass its directory, or use tidelog dump for a single file.");
    }
  }
}
