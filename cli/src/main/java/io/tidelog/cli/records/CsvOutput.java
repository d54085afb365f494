package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import de.siegmar.fastcsv.writer.CsvWriter;
import de.siegmar.fastcsv.writer.LineDelimiter;
import de.siegmar.fastcsv.writer.QuoteStrategies;
import io.tidelog.cli.terminal.CommandException;
import java.io.PrintStream;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The format of {@code --csv}: a header, and a row with the named fields of each record. */
@NullMarked
final class CsvOutput implements RecordFormat {
  static final String DEFAULT_FIELDS = "topic,partition,offset,time,key,value";

  /** A comma in a quoted name separates nothing. */
  private static final Pattern FIELD = Pattern.compile("(?:" + RecordFields.QUOTED + "|[^,])++");

  /** Some spreadsheets skip leading spaces, and some take the full-width forms of these signs. */
  private static final Pattern FORMULA = Pattern.compile("[\t\r\n]|\\s*+[-=+@－＝＋＠]");

  private static final Pattern NUMBER =
      Pattern.compile("[-+](?:\\d++(?:[.,]\\d++)*+|\\.\\d++)(?:[eE][-+]?\\d++)?");

  private final PrintStream out;
  private final boolean keepsFormulas;
  private final String nullText;
  private final Warnings warnings;
  private final List<String> names;
  private final BitSet filledColumns = new BitSet();
  private final List<Function<Consumed, byte[]>> columns;
  private final StringWriter pending = new StringWriter();
  private final CsvWriter csv;

  CsvOutput(
      PrintStream out, Display display, String fields, boolean keepsFormulas, Warnings warnings) {
    this.names =
        FIELD.matcher(fields).results().map(MatchResult::group).map(String::strip).toList();
    if (names.isEmpty()) {
      throw CommandException.usage("--fields is empty, expected a list such as key,value.status");
    }
    this.out = out;
    this.nullText = display.nullText();
    this.warnings = warnings;
    this.keepsFormulas = keepsFormulas;
    this.columns =
        names.stream()
            .map(new RecordFields(display, "--fields has the unknown field %s")::named)
            .toList();
    this.csv =
        CsvWriter.builder()
            .lineDelimiter(LineDelimiter.LF)
            // Readers skip an empty line.
            .quoteStrategy(names.size() == 1 ? QuoteStrategies.EMPTY : QuoteStrategies.REQUIRED)
            .bufferSize(0)
            .build(pending);
    // A field of the value goes by its own name, which is how produce --csv reads it.
    List<String> titles = names.stream().map(RecordFields::nameInValue).toList();
    List<String> header = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      boolean isUnique = Collections.frequency(titles, titles.get(i)) == 1;
      header.add(asText(isUnique ? titles.get(i) : names.get(i)));
    }
    csv.writeRecord(header);
  }

  @Override
  public void write(Consumed record) {
    List<String> cells = new ArrayList<>(columns.size());
    for (int i = 0; i < columns.size(); i++) {
      String cell = new String(columns.get(i).apply(record), UTF_8);
      if (!cell.equals(nullText)) {
        filledColumns.set(i);
      }
      cells.add(asText(cell));
    }
    csv.writeRecord(cells);
    writePending();
  }

  @Override
  public void finish(long count) {
    writePending();
    for (int i = 0; i < names.size() && count > 0; i++) {
      // Only the records can show that a path is mistyped.
      if (!filledColumns.get(i) && names.get(i).matches(".*[.\\[].*")) {
        warnings.print("warning: %s is missing or empty in every record".formatted(names.get(i)));
      }
    }
  }

  /** The header waits for the first row, so that a command that cannot read prints nothing. */
  private void writePending() {
    out.writeBytes(pending.toString().getBytes(UTF_8));
    pending.getBuffer().setLength(0);
  }

  private String asText(String cell) {
    boolean isFormula = FORMULA.matcher(cell).lookingAt() && !NUMBER.matcher(cell).matches();
    return isFormula && !keepsFormulas ? "'" + cell : cell;
  }
}
