package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Reads a record from each line, and objects to input that is probably not meant that way. */
final class LineInput implements RecordInput {
  /** A JSON object or array that goes on in the next line. */
  private static final Pattern OPEN_JSON =
      Pattern.compile(
          "(?s)(\u00ef\u00bb\u00bf)?\\s*+[\\[{][\\[{\\s]*+(\"[^\"]*+\"\\s*+:.*[,{\\[]\\s*)?");

  private static final int MAX_INSPECTED_BYTES = 1_024;

  private final String name;
  private final LineFormat format;
  private final Rules rules;
  private final Encoding encoding;
  private final Consumer<String> warnings;
  private final Set<String> advised = new HashSet<>();
  private final MisreadLines misread;
  private Lines lines;
  private boolean hasContent;

  /**
   * How to treat the bytes.
   *
   * @param text the encoding of text, whose marks and line ends are removed; null for any bytes
   * @param isRaw whether to send what looks like a mistake without a word
   */
  record Rules(Charset text, boolean isRaw, boolean skipsEmpty) {}

  LineInput(
      String name,
      InputStream in,
      LineFormat format,
      Rules rules,
      Encoding encoding,
      Consumer<String> warnings)
      throws IOException {
    this.name = name;
    this.lines =
        new Lines(
            rules.text() == null ? in : TextInput.decoded(in, rules.text()),
            ProduceCommand.MAX_LINE_BYTES);
    this.format = format;
    this.misread = new MisreadLines(name, format.separator());
    this.rules = rules;
    this.encoding = encoding;
    this.warnings = warnings;
  }

  @Override
  public Place place() {
    return new Place(name, lines.number());
  }

  @Override
  public Input next() throws IOException, InvalidLineException {
    for (byte[] line = nextLine(); line != null; line = nextLine()) {
      boolean isBlank = isBlank(line);
      if (isBlank && (rules.skipsEmpty() || encoding.has(Side.VALUE))) {
        continue;
      }
      try {
        Input record = format.parse(line);
        if (!rules.isRaw() && MisreadLines.isPartOfJson(record.key())) {
          throw InvalidLineException.ofWholeInput(
              "is JSON that the key separator would split (--key-field takes the key from a field, and --raw splits the lines as they are)");
        }
        if (line.length == 0 && record.value() != null) {
          warn("is empty", "It is sent as an empty record; add --skip-empty to leave it out.");
        }
        return new Input(
            encoding.ofText(Side.KEY, record.key()),
            encoding.ofText(Side.VALUE, record.value()),
            record.headers(),
            null,
            null);
      } catch (InvalidLineException invalid) {
        if (!isBlank) {
          throw invalid.at(place().toString());
        }
      }
    }
    return null;
  }

  private byte[] nextLine() throws IOException, InvalidLineException {
    byte[] line;
    try {
      line = lines.next();
    } catch (Lines.TooLongException tooLong) {
      throw new InvalidLineException(name + " " + tooLong.getMessage());
    } catch (TextInput.NotTextException invalid) {
      throw invalid.at(name + " line " + (lines.number() + 1));
    }
    if (line == null) {
      return null;
    } else if (rules.text() != null && isOnlyLineWithBreaks(line)) {
      byte[] withLineFeeds = new String(line, ISO_8859_1).replace('\r', '\n').getBytes(ISO_8859_1);
      lines = new Lines(new ByteArrayInputStream(withLineFeeds), ProduceCommand.MAX_LINE_BYTES);
      return nextLine();
    }
    if (!rules.isRaw()) {
      inspect(line);
    }
    return rules.text() == null ? line : TextInput.withoutCarriageReturn(line);
  }

  private boolean isOnlyLineWithBreaks(byte[] line) {
    return lines.number() == 1 && lines.isAtEnd() && TextInput.hasCarriageReturnLines(line);
  }

  /** Binary data ends in a carriage return now and then, so only clear signs count. */
  private void inspect(byte[] line) throws InvalidLineException {
    if (lines.number() == 1) {
      inspectEncoding(line);
    }
    if (!hasContent && !isBlank(line)) {
      hasContent = true;
      inspectJson(
          new String(line, 0, Math.min(line.length, MAX_INSPECTED_BYTES), ISO_8859_1), line);
    }
    inspectCsv(line);
    if (rules.text() != null) {
      return;
    }
    String unchanged = "These bytes are sent unchanged; add --text to convert them.";
    Optional<String> found = lines.number() == 1 ? TextInput.peculiarity(line) : Optional.empty();
    if (found.isPresent() && advised.add(unchanged)) {
      warnings.accept("warning: %s %s. %s".formatted(name, found.get(), unchanged));
    } else if (TextInput.endsWithCarriageReturn(line)
        && format.hasNullValue(TextInput.withoutCarriageReturn(line))) {
      warn("ends in CRLF, so its value is not null", unchanged);
    }
    if (TextInput.isOtherText(line)) {
      warn(
          "is not UTF-8",
          "These bytes are sent unchanged; to convert them, name the encoding, such as --encoding windows-1252.");
    }
  }

  private void inspectEncoding(byte[] line) throws InvalidLineException {
    Optional<String> marked =
        TextInput.markedEncoding(line).filter(found -> !found.equals("UTF-8"));
    Optional<String> unmarked = TextInput.unmarkedEncoding(line);
    if (marked.isPresent()) {
      throw misread("is " + marked.get(), "--text converts it");
    } else if (unmarked.isPresent()) {
      throw misread(
          "looks like " + unmarked.get(), "--encoding " + unmarked.get() + " converts it");
    } else if (isOnlyLineWithBreaks(line)) {
      throw misread("has CR line endings", "--text splits it at them");
    }
  }

  private void inspectCsv(byte[] line) throws InvalidLineException {
    boolean showsHeader = misread.showsHeader(lines.number(), line);
    Optional<String> broken = misread.brokenQuotes(line, encoding.has(Side.KEY));
    if (broken.isPresent()) {
      throw misread(
          "line " + lines.number() + " " + broken.get(),
          "--csv reads CSV, --key-field names the column of the keys");
    } else if (showsHeader) {
      warnings.accept(
          "warning: %s starts like the header of a CSV file. That line is sent as a record too; add --csv to send each row as JSON."
              .formatted(name));
    }
  }

  private void inspectJson(String start, byte[] line) throws InvalidLineException {
    if (start.length() == line.length && OPEN_JSON.matcher(start).matches()) {
      throw misread(
          "is JSON that spans lines",
          "--format json-value sends each JSON value as a record, --format json reads objects with key and value");
    } else if (start.startsWith("{\"kind\":\"record\",") || JsonFormat.isOfKcat(start)) {
      warn("describes a record", "The whole line is sent as a value; add --json to replay it.");
    }
  }

  private InvalidLineException misread(String finding, String remedy) {
    return InvalidLineException.ofWholeInput(
        "%s %s (%s, and --raw sends the lines as they are)".formatted(name, finding, remedy));
  }

  private void warn(String finding, String advice) {
    if (!rules.isRaw() && advised.add(advice)) {
      warnings.accept("warning: %s %s. %s".formatted(place(), finding, advice));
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
