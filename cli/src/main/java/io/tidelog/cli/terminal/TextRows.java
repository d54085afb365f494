package io.tidelog.cli.terminal;

import io.tidelog.storage.text.Escape;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Rows for people: the kind, then {@code name=value} for each field; a flag is its name alone. What
 * belongs to the row before it is indented.
 */
public final class TextRows implements Rows {
  private final PrintStream out;
  private final boolean isQuoting;

  public TextRows(PrintStream out) {
    this(out, false);
  }

  private TextRows(PrintStream out, boolean isQuoting) {
    this.out = out;
    this.isQuoting = isQuoting;
  }

  /** Rows in which a text that could pass for further fields is a JSON string. */
  static TextRows quoting(PrintStream out) {
    return new TextRows(out, true);
  }

  @Override
  public void row(Row row) {
    StringBuilder line = new StringBuilder("  ".repeat(row.depth())).append(row.kind());
    row.fields().forEach((name, value) -> append(line.append(' '), name, value));
    out.println(line);
  }

  private void append(StringBuilder line, String name, Object value) {
    if (value instanceof Boolean) {
      line.append(name);
    } else {
      line.append(name).append('=').append(text(value));
    }
  }

  private String text(Object value) {
    if (value == null || value instanceof ByteBuffer) {
      return Payload.forPeople((ByteBuffer) value);
    }
    if (value instanceof Map<?, ?>) {
      return JsonLine.of(value);
    }
    if (value instanceof List<?> items && !items.stream().allMatch(Row.class::isInstance)) {
      return items.stream().map(this::text).collect(Collectors.joining(",", "[", "]"));
    }
    if (value instanceof List<?> rows) {
      return rows.stream()
          .map(row -> fieldsOf((Row) row))
          .collect(Collectors.joining(", ", "[", "]"));
    }
    String text = value.toString();
    return Escape.ofData(isQuoting && needsQuotes(text) ? JsonLine.of(text) : text);
  }

  private static boolean needsQuotes(String text) {
    return text.isEmpty()
        || text.equals("null")
        || text.chars().anyMatch(c -> c == ' ' || c == '"' || Escape.isNeededInData((char) c));
  }

  private String fieldsOf(Row row) {
    StringBuilder text = new StringBuilder();
    row.fields()
        .forEach((name, value) -> append(text.append(text.length() == 0 ? "" : " "), name, value));
    return text.toString();
  }
}
