package io.tidelog.cli.terminal;

import io.tidelog.storage.text.Escape;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Prints a command's rows as tables on a terminal, as {@code key=value} lines on a pipe, or as
 * JSON.
 */
public final class Output {
  /** Numbers that people copy into other commands get no thousands separators. */
  private static final Pattern IDENTIFIER =
      Pattern.compile("(?i).*(offset|id|epoch|port|partition|leader|broker)");

  private final Streams streams;
  private final boolean isJson;
  private final Rows lines;
  private boolean hasPrinted;

  public Output(Streams streams, boolean isJson) {
    this.streams = streams;
    this.isJson = isJson;
    this.lines = isJson ? new JsonRows(streams.out()) : TextRows.quoting(streams.out());
  }

  /** Whether {@code --json} was given. */
  public boolean isJson() {
    return isJson;
  }

  /** Whether a person reads the output, rather than a program. */
  public boolean isForReading() {
    return streams.isOutTerminal() && !isJson;
  }

  /**
   * Prints rows of one kind. On a terminal each field is a column.
   *
   * @param omitted fields that the table leaves out, because they are long or already shown
   */
  public void table(List<Row> rows, String... omitted) {
    if (!isForReading()) {
      rows.forEach(lines::row);
    } else if (!rows.isEmpty()) {
      List<String> fields = fieldsOf(rows);
      fields.removeAll(List.of(omitted));
      Table table = new Table(fields.stream().map(Output::heading).toArray(String[]::new));
      for (Row row : rows) {
        table.row(fields.stream().map(field -> cell(field, row.fields().get(field))).toArray());
      }
      separate();
      table.print(streams.out());
    }
  }

  /** Like {@link #table}, for released rows, whose values are never quoted on a pipe. */
  public void unquotedTable(List<Row> rows, String... omitted) {
    if (isJson || isForReading()) {
      table(rows, omitted);
    } else {
      rows.forEach(new TextRows(streams.out())::row);
    }
  }

  /** Reports one change: as a row with {@code --json}, otherwise as a sentence. */
  public void result(Row row, String sentence) {
    if (isJson) {
      lines.row(row);
    } else {
      streams.out().println(Escape.of(sentence));
    }
  }

  /** Prints a remark for people. It goes to standard error if a program reads the output. */
  public void note(String text) {
    if (isForReading()) {
      separate();
      Paragraph.print(streams.out(), text);
    } else {
      streams.out().flush();
      streams.err().println(Escape.of(text));
    }
  }

  /** Tells a person that a list is empty. A program sees that there are no rows. */
  public void noteIfEmpty(List<Row> rows, String text) {
    if (rows.isEmpty() && isForReading()) {
      note(text);
    }
  }

  /** Shows what is printed so far, before a wait. */
  public void flush() {
    streams.out().flush();
  }

  private void separate() {
    if (hasPrinted) {
      streams.out().println();
    }
    hasPrinted = true;
  }

  /** All fields. One that the first rows lack goes after its predecessor in the row that has it. */
  private static List<String> fieldsOf(List<Row> rows) {
    List<String> fields = new ArrayList<>();
    for (Row row : rows) {
      int next = 0;
      for (String field : row.fields().keySet()) {
        if (!fields.contains(field)) {
          fields.add(next, field);
        }
        next = fields.indexOf(field) + 1;
      }
    }
    return fields;
  }

  private static String heading(String field) {
    return field.replaceAll("(?<=[a-z])(?=[A-Z])", " ").toUpperCase(Locale.ROOT);
  }

  private static Object cell(String field, Object value) {
    if (value instanceof Number) {
      return IDENTIFIER.matcher(field).matches() ? value.toString() : value;
    } else if (value instanceof Boolean) {
      return "yes";
    } else if (value instanceof Instant time) {
      return time.truncatedTo(ChronoUnit.SECONDS);
    } else if (value instanceof List<?> list) {
      return list.isEmpty()
          ? null
          : list.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
    return value;
  }
}
