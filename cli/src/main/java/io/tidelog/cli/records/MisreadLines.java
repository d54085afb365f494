package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Recognizes CSV and JSON that plain lines and a key separator would split in the wrong place. */
@NullMarked
final class MisreadLines {
  private static final int MAX_HEADER_BYTES = 1_024;
  private static final String SEPARATORS = ",;\t";
  private static final String NAME = "\"?[A-Za-z_][\\w .()-]*+\"?";
  private static final Pattern HEADER =
      Pattern.compile("(?:\u00ef\u00bb\u00bf)?" + NAME + "(?:[,;\t]" + NAME + ")++\r?");

  private final boolean isNamedCsv;
  private final boolean splitsCells;

  /** The key separator if it separates cells, or else all that do. */
  private final String separators;

  private boolean hasHeader;

  /**
   * @param keySeparator null for none
   */
  MisreadLines(String file, byte @Nullable [] keySeparator) {
    this.isNamedCsv = file.toLowerCase(Locale.ROOT).endsWith(".csv");
    int separator = keySeparator != null && keySeparator.length == 1 ? keySeparator[0] : -1;
    this.splitsCells = SEPARATORS.indexOf(separator) >= 0;
    this.separators = splitsCells ? Character.toString(separator) : SEPARATORS;
  }

  /**
   * Whether this line shows that the first one is a header. Needs the first two lines. Names in
   * both of them may as well be keys and values.
   */
  boolean showsHeader(long number, byte[] line) {
    if (number == 1) {
      hasHeader = isHeader(line);
      return hasHeader && isNamedCsv;
    }
    return number == 2 && hasHeader && splitsCells && line.length > 0 && !isHeader(line);
  }

  private static boolean isHeader(byte[] line) {
    return line.length <= MAX_HEADER_BYTES
        && HEADER.matcher(new String(line, ISO_8859_1)).matches();
  }

  /** How CSV quotes would be split or kept in a key; empty if they would not. */
  Optional<String> brokenQuotes(byte[] line, boolean isKeyJson) {
    if (!isNamedCsv && !hasHeader && !splitsCells) {
      return Optional.empty();
    } else if (splitsCells
        && !isKeyJson
        && line.length > 0
        && line[0] == '"'
        && !hasJsonValue(line)) {
      return Optional.of("has a key in CSV quotes, which would be stored with them");
    }
    return endsInQuotedCell(line)
        ? Optional.of("ends inside a quoted CSV cell, which would split its row")
        : Optional.empty();
  }

  /** CSV would quote the JSON too, so the key before it is a JSON string. */
  private boolean hasJsonValue(byte[] line) {
    for (int i = 1; i + 1 < line.length; i++) {
      if (isSeparator(line[i])) {
        return line[i - 1] == '"' && (line[i + 1] == '{' || line[i + 1] == '[');
      }
    }
    return false;
  }

  private boolean endsInQuotedCell(byte[] line) {
    boolean isOpen = false;
    boolean mayOpen = true;
    for (byte b : line) {
      if (b == '"' && (isOpen || mayOpen)) {
        isOpen = !isOpen;
        mayOpen = true; // A doubled quote closes the cell and opens it again.
      } else if (!isOpen && mayOpen && (b == '{' || b == '[')) {
        return false; // JSON has its own rules for quotes.
      } else {
        mayOpen = isSeparator(b);
      }
    }
    return isOpen;
  }

  private boolean isSeparator(byte b) {
    return separators.indexOf(b) >= 0;
  }

  /** Whether a key is the start of a JSON object that the separator has split. */
  static boolean isPartOfJson(byte @Nullable [] key) {
    if (key == null || key.length == 0 || (key[0] != '{' && key[0] != (byte) 0xef)) {
      return false;
    }
    String text = new String(key, ISO_8859_1).replace("\u00ef\u00bb\u00bf", "").strip();
    return text.startsWith("{")
        && text.substring(1).stripLeading().startsWith("\"")
        && !text.endsWith("}");
  }
}
