package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.CsvRecordHandler;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import de.siegmar.fastcsv.reader.FieldModifier;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Splits CSV into rows of cells, and knows the line of each. */
@NullMarked
final class CsvRows {
  static final String SEPARATORS = ",;\t|";
  private static final int MAX_INSPECTED_CHARS = 64 * 1024;

  private final String name;
  private final BufferedReader text;
  private final int skippedLines;
  private @Nullable String separator;
  private @Nullable Iterator<CsvRecord> rows;

  /** Whether the header has a space after each separator, as people type it. */
  private boolean isSpaced;

  private long line;
  private long nextLine = 1;

  /**
   * @param separator null for the one that the first row has
   */
  CsvRows(
      String name, InputStream in, Charset encoding, @Nullable String separator, int skippedLines)
      throws IOException {
    this.name = name;
    this.text = new BufferedReader(new InputStreamReader(TextInput.decoded(in, encoding), UTF_8));
    this.separator = separator;
    this.skippedLines = skippedLines;
  }

  /** Where the last row starts. */
  Place place() {
    return new Place(name, line);
  }

  boolean isSeparatedBy(String candidate) {
    return candidate.equals(separator);
  }

  /** The next row, which may be empty; null at the end. */
  @Nullable List<String> next() throws IOException, InvalidLineException {
    line = nextLine;
    try {
      if (rows == null) {
        rows = open();
      }
      if (!rows.hasNext()) {
        return null;
      }
      List<String> cells = rows.next().getFields();
      nextLine++;
      for (String cell : cells) {
        nextLine += cell.indexOf('\n') < 0 && cell.indexOf('\r') < 0 ? 0 : lineBreaks(cell);
      }
      return cells;
    } catch (UncheckedIOException e) {
      throw located(Objects.requireNonNull(e.getCause()));
    } catch (TextInput.NotTextException e) {
      throw located(e);
    } catch (CsvParseException e) {
      String message = String.valueOf(e.getMessage());
      throw invalid(
          message.contains("closing quote")
              ? "has text after a closing quote (a quote inside a cell must be doubled)"
              : message.contains("Unclosed")
                  ? "has a quote that is never closed"
                  : "is too large for a row, or has a quote that is never closed");
    }
  }

  private static long lineBreaks(String cell) {
    return (cell + ".").lines().count() - 1;
  }

  private InvalidLineException located(IOException failure) throws IOException {
    if (failure instanceof TextInput.NotTextException invalid) {
      return invalid.at(place().toString());
    }
    throw failure;
  }

  private Iterator<CsvRecord> open() throws IOException, InvalidLineException {
    while (nextLine <= skippedLines && text.readLine() != null) {
      line = ++nextLine;
    }
    if (separator == null) {
      separator = separatorOfFirstRow();
    }
    FieldModifier unspaced =
        new FieldModifier() {
          @Override
          public String modify(long row, int index, boolean isQuoted, String cell) {
            return isSpaced && index > 0 && !isQuoted ? cell.stripLeading() : cell;
          }
        };
    return CsvReader.builder()
        .fieldSeparator(separator)
        .allowUnclosedQuote(false)
        .skipEmptyLines(false)
        .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
        .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
        .trimWhitespacesAroundQuotes(isSpaced)
        .build(CsvRecordHandler.of(handler -> handler.fieldModifier(unspaced)), text)
        .iterator();
  }

  private String separatorOfFirstRow() throws IOException, InvalidLineException {
    SortedSet<String> found = new TreeSet<>();
    boolean isQuoted = false;
    boolean isBlank = true;
    boolean wasSeparator = false;
    boolean isTight = false;
    text.mark(MAX_INSPECTED_CHARS);
    for (int i = 0; i < MAX_INSPECTED_CHARS; i++) {
      int next = text.read();
      isTight |= wasSeparator && next != ' ';
      wasSeparator = !isQuoted && SEPARATORS.indexOf(next) >= 0;
      if (next < 0 || (!isQuoted && !isBlank && (next == '\n' || next == '\r'))) {
        break;
      } else if (wasSeparator) {
        found.add(Character.toString(next));
      }
      isQuoted ^= next == '"';
      isBlank &= next <= ' ';
    }
    text.reset();
    isSpaced = !found.isEmpty() && !isTight;
    if (found.size() > 1) {
      throw invalid(
          "has both '%s' and '%s' (name one with --csv-separator; if the line is a title, add --skip-lines)"
              .formatted(found.first().replace("\t", "\\t"), found.last()));
    }
    return found.isEmpty() ? "," : found.first();
  }

  /** One wrong row casts doubt on the separator or the header, and so on the earlier rows. */
  InvalidLineException invalid(String problem) {
    return InvalidLineException.ofWholeInput(place() + " " + problem);
  }
}
