package io.tidelog.storage.tools.verify;

import io.tidelog.disk.NotAFileException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;

/**
 * Creates the finding for an unreadable file. Verification reports the file, continues without it,
 * and draws no conclusion from its contents.
 */
final class Unreadable {
  private Unreadable() {}

  /** A finding about the whole file. */
  static Finding finding(Path file, IOException why) {
    return finding(file, 0, why);
  }

  /** A finding about the position from which the file is unreadable. */
  static Finding finding(Path file, long position, IOException why) {
    return Finding.of(FindingKind.UNREADABLE, file, position, reason(why), "a readable file");
  }

  private static String reason(IOException why) {
    if (why instanceof AccessDeniedException) {
      return "a file without read permission";
    }
    return why instanceof NotAFileException other ? other.found() : why.toString();
  }
}
