package io.tidelog.bench.result;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Draws the ratios to Kafka that have an upper target, from result tables, as an SVG bar chart. */
public final class Chart {
  private static final int LABEL_WIDTH = 290;
  private static final int PLOT_WIDTH = 480;
  private static final int MARGIN = 56;
  private static final int ROW_HEIGHT = 20;
  private static final int TICKS = 4;
  private static final String TARGET = "at most ";

  /** One row of a table. */
  record Bar(String label, double ratio, double least, double most, double target) {}

  private Chart() {}

  /** Draws, and returns the exit code. A later file replaces the same figure of an earlier one. */
  public static int run(Path picture, List<Path> results) throws IOException {
    Map<String, Bar> bars = new LinkedHashMap<>();
    for (Path result : results) {
      bars(Files.readAllLines(result)).forEach(bar -> bars.put(bar.label(), bar));
    }
    if (bars.isEmpty()) {
      System.err.println("expected .md files from bench/results that have targets beside Kafka");
      return 2;
    }
    Files.writeString(picture, svg(List.copyOf(bars.values())));
    return 0;
  }

  /** Reads the rows that {@link Table} wrote. */
  static List<Bar> bars(List<String> lines) {
    List<Bar> bars = new ArrayList<>();
    for (String line : lines) {
      String[] cells = line.split(" *\\| *", -1);
      if (cells.length > 9 && cells[5].equals("kafka") && cells[8].startsWith(TARGET)) {
        String[] spread = cells[7].split(" to |;", -1);
        bars.add(
            new Bar(
                cells[1] + ": " + cells[2].substring(0, cells[2].lastIndexOf(',')),
                Double.parseDouble(cells[6]),
                Double.parseDouble(spread[0]),
                Double.parseDouble(spread[1]),
                Double.parseDouble(cells[8].substring(TARGET.length()))));
      }
    }
    return bars;
  }

  private static String svg(List<Bar> bars) {
    int bottom = MARGIN + bars.size() * ROW_HEIGHT;
    StringBuilder svg = new StringBuilder();
    add(
        svg,
        "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' font-family='sans-serif'"
            + " font-size='12'><rect width='100%%' height='100%%' fill='white'/>",
        LABEL_WIDTH + PLOT_WIDTH + MARGIN,
        bottom + ROW_HEIGHT);
    add(
        svg,
        "<text x='12' y='20' font-size='13'>Tidelog divided by Kafka; less is better. Bar: median"
            + " (orange if missed). Line: spread. Black mark: target.</text>");
    for (int i = 0; i <= TICKS; i++) {
      double ratio = i / (double) TICKS;
      add(svg, "<path d='M%d %dV%d' stroke='#ddd'/>", x(ratio), MARGIN - 6, bottom);
      add(
          svg,
          "<text x='%d' y='%d' text-anchor='middle'>%.2f</text>",
          x(ratio),
          MARGIN - 12,
          ratio);
    }
    for (int i = 0; i < bars.size(); i++) {
      draw(svg, bars.get(i), MARGIN + i * ROW_HEIGHT + ROW_HEIGHT / 2);
    }
    return svg.append("</svg>\n").toString();
  }

  private static void draw(StringBuilder svg, Bar bar, int y) {
    String label = bar.label().replace("&", "&amp;").replace("<", "&lt;");
    add(svg, "<text x='%d' y='%d' text-anchor='end'>%s</text>", LABEL_WIDTH - 8, y + 4, label);
    add(
        svg,
        "<path d='M%d %dH%d' stroke='%s' stroke-width='13'/>",
        x(0),
        y,
        x(bar.ratio()),
        bar.ratio() <= bar.target() ? "#5aa9d6" : "#f0a04b");
    add(svg, "<path d='M%d %dH%d' stroke='#444'/>", x(bar.least()), y, x(bar.most()));
    add(svg, "<path d='M%d %dv16' stroke='black' stroke-width='2'/>", x(bar.target()), y - 8);
    add(svg, "<text x='%d' y='%d'>%.3f</text>", x(1) + 10, y + 4, bar.ratio());
  }

  private static int x(double ratio) {
    return LABEL_WIDTH + (int) Math.round(Math.min(ratio, 1) * PLOT_WIDTH);
  }

  @SuppressWarnings("AnnotateFormatMethod") // the annotation's library is not a dependency
  private static void add(StringBuilder svg, String format, Object... values) {
    svg.append(String.format(Locale.ROOT, format, values)).append('\n');
  }
}
