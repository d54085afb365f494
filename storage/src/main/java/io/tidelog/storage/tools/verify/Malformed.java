package io.tidelog.storage.tools.verify;

import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.producer.CorruptSnapshotException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** Turns the exception for a malformed checkpoint or snapshot into a finding. */
final class Malformed {
  private static final String EXPECTED = ", expected ";

  /** Matches a file size in a message, as opposed to a quoted line of the file. */
  private static final Pattern BYTES = Pattern.compile("\"[0-9]+ bytes\"");

  private Malformed() {}

  /** Creates the finding for a malformed file. */
  static Finding finding(FindingKind kind, MalformedFileException damage) {
    return Finding.of(kind, damage.file(), 0, found(damage), expected(damage));
  }

  /** Creates the finding for a corrupt snapshot. */
  static Finding finding(FindingKind kind, Path file, CorruptSnapshotException damage) {
    String text = damage.getMessage();
    int split = text.indexOf(EXPECTED);
    int from = text.indexOf(": found ") + ": found ".length();
    return Finding.of(
        kind,
        file,
        0,
        split < from ? text : text.substring(from, split),
        split < 0 ? "a valid snapshot" : text.substring(split + EXPECTED.length()));
  }

  private static String found(MalformedFileException damage) {
    String text = damage.getMessage();
    int from = text.indexOf(": found ") + ": found ".length();
    int to = text.indexOf(EXPECTED);
    String found = text.substring(from, to);
    return BYTES.matcher(found).matches()
        ? found.replace("\"", "")
        : "line %d: %s".formatted(damage.line(), found);
  }

  private static String expected(MalformedFileException damage) {
    String text = damage.getMessage();
    int from = text.indexOf(EXPECTED) + EXPECTED.length();
    int to = text.indexOf(". ", from);
    return text.substring(from, to < 0 ? text.length() : to);
  }
}
