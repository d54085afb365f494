package io.tidelog.storage.scan;

import java.io.IOException;
import java.nio.file.Path;

/** A file on disk is corrupt. Says where, what was found and what was expected. */
public class CorruptLogException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient Path file;
  private final long position;
  private final String finding;

  /**
   * @param file the corrupt file
   * @param position the byte position where the corruption starts
   * @param finding what was found and what was expected, as a sentence fragment
   */
  public CorruptLogException(Path file, long position, String finding) {
    super(file + " at byte " + position + ": " + finding);
    this.file = file;
    this.position = position;
    this.finding = finding;
  }

  public Path file() {
    return file;
  }

  public long position() {
    return position;
  }

  /** What was found and what was expected, as a sentence fragment. */
  public String finding() {
    return finding;
  }
}
