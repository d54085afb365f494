package io.tidelog.storage.checkpoint;

import io.tidelog.storage.text.Escape;
import java.io.IOException;
import java.nio.file.Path;

/** A checkpoint or metadata file does not match its format. The file was not changed. */
public final class MalformedFileException extends IOException {
  private static final long serialVersionUID = 1L;
  private static final int SHOWN_CHARS = 80;

  private final transient Path file;
  private final String finding;
  private final int line;

  /**
   * @param line the line number, from 1
   * @param found what the line holds
   * @param expected what it should hold
   * @param advice what an operator can do about it
   */
  public MalformedFileException(Path file, int line, String found, String expected, String advice) {
    super("%s %s. %s".formatted(file, sentence(line, found, expected), advice));
    this.finding = sentence(line, found, expected);
    this.file = file;
    this.line = line;
  }

  private static String sentence(int line, String found, String expected) {
    return "line %d: found %s, expected %s".formatted(line, shown(found), expected);
  }

  private static String shown(String found) {
    String escaped = Escape.of(found);
    boolean fits = escaped.length() <= SHOWN_CHARS;
    return '"' + (fits ? escaped : escaped.substring(0, SHOWN_CHARS) + "…") + '"';
  }

  public Path file() {
    return file;
  }

  /** What is wrong, without the file's name and without advice. */
  public String finding() {
    return finding;
  }

  /** The line number, from 1. */
  public int line() {
    return line;
  }
}
