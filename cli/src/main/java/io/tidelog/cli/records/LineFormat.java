package io.tidelog.cli.records;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * How a record stands on a line: its value alone or, with a separator, its key before the first
 * separator and its value after it. Bytes pass unchanged, but for the one text that may stand for
 * null.
 */
final class LineFormat {
  private final String separatorText;
  private final byte[] separator;
  private final byte[] nullText;

  private LineFormat(String separator, byte[] nullText) {
    this.separatorText = separator;
    this.separator = separator == null ? null : Separator.bytes(separator);
    this.nullText = nullText;
  }

  /**
   * A format.
   *
   * @param separator null for the value alone
   * @param nullText null if there is no such text
   */
  static LineFormat of(String separator, String nullText) {
    return new LineFormat(separator, utf8(nullText));
  }

  /** Null for the value alone. */
  byte[] separator() {
    return separator;
  }

  /** The record on a line. */
  Input parse(byte[] line) throws InvalidLineException {
    if (separator == null) {
      return new Input(null, orNull(line), List.of(), null, null);
    }
    int at = indexOf(line, separator);
    if (at < 0) {
      throw new InvalidLineException(
          "has no \"%s\" between key and value".formatted(separatorText));
    }
    return new Input(
        orNull(Arrays.copyOf(line, at)),
        orNull(Arrays.copyOfRange(line, at + separator.length, line.length)),
        List.of(),
        null,
        null);
  }

  /** Whether the value on a line is the text for null. */
  boolean hasNullValue(byte[] line) {
    try {
      return nullText != null && parse(line).value() == null;
    } catch (InvalidLineException noSeparator) {
      return false;
    }
  }

  private byte[] orNull(byte[] bytes) {
    return Arrays.equals(bytes, nullText) ? null : bytes;
  }

  private static int indexOf(byte[] line, byte[] wanted) {
    for (int i = 0; i <= line.length - wanted.length; i++) {
      if (line[i] == wanted[0]
          && Arrays.equals(line, i, i + wanted.length, wanted, 0, wanted.length)) {
        return i;
      }
    }
    return -1;
  }

  private static byte[] utf8(String text) {
    return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
  }
}
