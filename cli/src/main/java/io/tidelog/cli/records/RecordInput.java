package io.tidelog.cli.records;

import io.tidelog.text.Escape;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.CharacterCodingException;

/**
 * Reads the records of one input file, and warns about bytes that are probably not meant as data.
 */
final class RecordInput {
  private final String name;
  private final Lines lines;
  private final boolean isText;
  private final LineFormat lineFormat;
  private final PrintStream err;
  private boolean hasWarned;

  /**
   * Starts reading.
   *
   * @param name the file's name in messages
   * @param isText whether to convert byte order marks, UTF-16 and CRLF
   * @param lineFormat null for JSON
   */
  RecordInput(String name, InputStream in, boolean isText, LineFormat lineFormat, PrintStream err)
      throws IOException {
    this.name = name;
    this.lines = new Lines(isText ? TextInput.decoded(in) : in, ProduceCommand.MAX_LINE_BYTES);
    this.isText = isText;
    this.lineFormat = lineFormat;
    this.err = err;
  }

  /** Where the last record came from. */
  String place() {
    return name + " line " + lines.number();
  }

  /**
   * The next record; null at the end.
   *
   * @throws InvalidLineException with a message that starts with the place
   */
  Input next() throws IOException, InvalidLineException {
    byte[] line = nextLine();
    while (lineFormat == null && line != null && isBlank(line)) {
      line = nextLine();
    }
    if (line == null) {
      return null;
    }
    try {
      return lineFormat == null ? JsonFormat.parse(line) : lineFormat.parse(line);
    } catch (InvalidLineException invalid) {
      String place = place();
      if (isBlank(line) && onlyBlankLinesFollow()) {
        return null;
      }
      throw new InvalidLineException(place + " " + invalid.getMessage());
    }
  }

  private boolean onlyBlankLinesFollow() throws IOException, InvalidLineException {
    for (byte[] line = nextLine(); line != null; line = nextLine()) {
      if (!isBlank(line)) {
        return false;
      }
    }
    return true;
  }

  private byte[] nextLine() throws IOException, InvalidLineException {
    byte[] line;
    try {
      line = lines.next();
    } catch (Lines.TooLongException tooLong) {
      throw new InvalidLineException(name + " " + tooLong.getMessage());
    } catch (CharacterCodingException invalid) {
      throw new InvalidLineException(
          "%s line %d is not valid UTF-16".formatted(name, lines.number() + 1));
    }
    if (line == null) {
      return null;
    } else if (isText) {
      return TextInput.withoutCarriageReturn(line);
    }
    inspect(line);
    return line;
  }

  /** Binary data ends in a carriage return now and then, so only clear signs get a warning. */
  private void inspect(byte[] line) throws InvalidLineException {
    if (lineFormat == null) {
      if (lines.number() == 1 && TextInput.isUtf16(line)) {
        throw new InvalidLineException(name + " is UTF-16, expected UTF-8 (--text converts it)");
      }
    } else if (lines.number() == 1) {
      TextInput.peculiarity(line).ifPresent(found -> warn(name + " " + found));
    } else if (TextInput.endsWithCarriageReturn(line)
        && lineFormat.hasNullValue(TextInput.withoutCarriageReturn(line))) {
      warn(place() + " ends in CRLF, so its value is not null");
    }
  }

  private void warn(String finding) {
    if (!hasWarned) {
      err.println(
          "tidelog produce: warning: %s. These bytes are sent unchanged; add --text to convert them."
              .formatted(Escape.of(finding)));
      hasWarned = true;
    }
  }

  private static boolean isBlank(byte[] line) {
    for (byte b : line) {
      if (b != ' ' && b != '\t' && b != '\r') {
        return false;
      }
    }
    return true;
  }
}
