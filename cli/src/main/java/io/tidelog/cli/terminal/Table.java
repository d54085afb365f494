package io.tidelog.cli.terminal;

import io.tidelog.storage.text.Escape;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * An aligned table for a terminal. Whole numbers get thousands separators, and a column that holds
 * one is right-aligned; pass an offset or an id as a string to keep it copyable. A null cell is
 * shown as {@code -}. Text in the last column wraps.
 */
public final class Table {
  private static final String GAP = "  ";
  private static final int MIN_LAST_COLUMN = 30;

  private final List<String[]> rows = new ArrayList<>();
  private final int[] widths;
  private final boolean[] isNumeric;

  /** Starts a table with these column headings. */
  public Table(String... headings) {
    widths = new int[headings.length];
    isNumeric = new boolean[headings.length];
    row((Object[]) headings);
  }

  /** Adds a row with one cell per heading. */
  public Table row(Object... cells) {
    if (cells.length != widths.length) {
      throw new IllegalArgumentException(
          "Expected " + widths.length + " cells, got " + Arrays.toString(cells));
    }
    String[] row = new String[cells.length];
    for (int i = 0; i < cells.length; i++) {
      if (cells[i] instanceof Long || cells[i] instanceof Integer) {
        isNumeric[i] = true;
        row[i] = String.format(Locale.ROOT, "%,d", ((Number) cells[i]).longValue());
      } else {
        row[i] = cells[i] == null ? "-" : Escape.of(cells[i].toString());
      }
      widths[i] = Math.max(widths[i], row[i].length());
    }
    rows.add(row);
    return this;
  }

  /** Prints the headings and the rows; prints nothing if there are no rows. */
  public void print(PrintStream out) {
    if (rows.size() > 1) {
      rows.forEach(row -> print(out, row));
    }
  }

  private void print(PrintStream out, String[] row) {
    StringBuilder line = new StringBuilder();
    int last = row.length - 1;
    for (int i = 0; i < last; i++) {
      line.append(padded(row[i], i)).append(GAP);
    }
    int width = Math.max(MIN_LAST_COLUMN, Paragraph.WIDTH - line.length());
    String start = line.toString();
    for (String part :
        isNumeric[last] ? List.of(padded(row[last], last)) : Paragraph.wrap(row[last], width)) {
      out.println((start + part).stripTrailing());
      start = " ".repeat(start.length());
    }
  }

  private String padded(String cell, int column) {
    String padding = " ".repeat(widths[column] - cell.length());
    return isNumeric[column] ? padding + cell : cell + padding;
  }
}
