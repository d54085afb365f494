package io.tidelog.bench.result;

import java.util.Collections;
import java.util.List;
import java.util.Locale;

/** The rows as a Markdown table, for a terminal and for a file. */
public final class Table {
  private static final String ROW =
      "| %-19s | %-25s | %8s | %8s | %-6s | %6s | %-15s | %-14s | %-3s |";
  private static final String LINE = "| --- | --- | ---: | ---: | --- | ---: | --- | --- | --- |";

  /** From this many pairs on, the extremes say little, so the median's interval is shown too. */
  private static final int MANY_PAIRS = 20;

  private Table() {}

  /** The names of the columns, and the line below them. */
  public static String head() {
    String names =
        String.format(
            ROW, "load", "figure", "Tidelog", "other", "which", "ratio", "spread", "target", "met");
    return names + '\n' + LINE;
  }

  /** One row. */
  public static String row(Comparison row) {
    return String.format(
        Locale.ROOT,
        ROW,
        row.load(),
        row.figure().key(),
        number(Comparison.median(row.ours())),
        number(Comparison.median(row.theirs())),
        row.figure().against().name().toLowerCase(Locale.ROOT),
        ratio(row.ratio()),
        spread(row),
        row.figure().target(),
        met(row));
  }

  /** The head of a table of Tidelog's values alone. */
  public static String headAlone() {
    return "| load | figure | Tidelog | range | target | met |\n| --- | --- | ---: | --- | --- | --- |";
  }

  /** One row of that table. It shows a target only if that needs no ratio. */
  public static String rowAlone(String load, Figure figure, List<Double> values) {
    double median = Comparison.median(values);
    double most = figure.goal().mostOwn();
    String verdict = median <= most ? "yes" : "NO";
    return "| %s | %s | %s | %s to %s | %s |"
        .formatted(
            load,
            figure.key(),
            number(median),
            number(Collections.min(values)),
            number(Collections.max(values)),
            Double.isFinite(most) ? figure.target() + " | " + verdict : "|");
  }

  private static String spread(Comparison row) {
    String all = ratio(row.leastRatio()) + " to " + ratio(row.mostRatio());
    List<Double> median = row.medianInterval();
    return row.ours().size() < MANY_PAIRS
        ? all
        : all + "; median " + ratio(median.get(0)) + " to " + ratio(median.get(1));
  }

  private static String met(Comparison row) {
    if (!row.hasTarget()) {
      return "";
    }
    return row.isMet() ? "yes" : "NO";
  }

  /** A value as the tables show it. */
  public static String number(double value) {
    return String.format(Locale.ROOT, Math.abs(value) >= 100 ? "%.0f" : "%.2f", value);
  }

  private static String ratio(double value) {
    return String.format(Locale.ROOT, "%.3f", value);
  }
}
