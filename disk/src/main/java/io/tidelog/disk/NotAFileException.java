package io.tidelog.disk;

import java.nio.file.FileSystemException;
import java.nio.file.Path;

/** Where a file or a directory should be there is something else. */
public final class NotAFileException extends FileSystemException {
  private static final long serialVersionUID = 1L;

  private final String found;

  private NotAFileException(Path path, String found, String advice) {
    super(path.toString(), null, "is " + found + advice);
    this.found = found;
  }

  /** A directory in the place of a file. */
  public static NotAFileException directory(Path path) {
    return insteadOfFile(path, "a directory");
  }

  /** A pipe or the like in the place of a file; who opens one may wait for ever. */
  public static NotAFileException device(Path path) {
    return insteadOfFile(path, "a pipe, socket or device");
  }

  private static NotAFileException insteadOfFile(Path path, String found) {
    return new NotAFileException(
        path, found, ", expected a file; move it away and restore the file");
  }

  /** A file in the place of a directory. */
  public static NotAFileException file(Path path) {
    return new NotAFileException(
        path, "a file", ", expected a directory; move it away and restore the directory");
  }

  /** A symbolic link that leads nowhere. */
  public static NotAFileException link(Path path) {
    return new NotAFileException(
        path,
        "a broken symbolic link",
        "; restore its target, or replace the link with the original");
  }

  /** What is there, with its article. */
  public String found() {
    return found;
  }

  /** Which one, and what to do. */
  @Override
  public String getMessage() {
    return getFile() + " " + getReason();
  }
}
