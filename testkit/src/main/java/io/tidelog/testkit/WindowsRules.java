package io.tidelog.testkit;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;

/**
 * The rules of Windows for a {@link SimDisk}, from the documentation of {@code MoveFileEx}, {@code
 * DeleteFile}, {@code FlushFileBuffers}, file names, and Java's {@code Files}.
 *
 * <ul>
 *   <li>An open file can be renamed, but not replaced. No directory can be replaced.
 *   <li>A directory cannot be renamed while a file below it is open.
 *   <li>An open file keeps its name when it is deleted. Here its deletion fails.
 *   <li>A directory cannot be synced. The sync of a new file makes the names in its directory
 *       durable.
 *   <li>Names ignore case, and those of devices are reserved, also with an extension.
 * </ul>
 */
final class WindowsRules {
  private static final List<String> DEVICES =
      List.of("CON", "PRN", "AUX", "NUL", "COM1", "COM9", "LPT1", "LPT9");

  private WindowsRules() {}

  static void checkName(Path path) throws IOException {
    for (Path name : path) {
      String stem = name.toString().split("\\.", -1)[0];
      if (DEVICES.stream().anyMatch(stem::equalsIgnoreCase)) {
        throw new FileSystemException(path.toString());
      }
    }
  }

  static void checkRename(SimNode moved, SimNode replaced, Path from) throws IOException {
    deny(
        moved != replaced
            && (replaced instanceof SimDirectory
                || isOpen(replaced)
                || (moved instanceof SimDirectory && isOpen(moved))),
        from);
  }

  static void checkDelete(SimNode node, Path path) throws IOException {
    deny(node instanceof SimContents && isOpen(node), path);
  }

  static void deny(boolean isDenied, Path path) throws IOException {
    if (isDenied) {
      throw new AccessDeniedException(path.toString());
    }
  }

  private static boolean isOpen(SimNode node) {
    return node instanceof SimDirectory directory
        ? directory.entries.values().stream().anyMatch(WindowsRules::isOpen)
        : node instanceof SimContents file && file.isOpen();
  }
}
