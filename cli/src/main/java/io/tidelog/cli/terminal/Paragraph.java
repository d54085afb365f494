package io.tidelog.cli.terminal;

import io.tidelog.storage.text.Escape;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;

/** Wraps text for a terminal. A word, such as a path, is never split. */
public final class Paragraph {
  /** The line width of paragraphs, tables and help. */
  public static final int WIDTH = 100;

  private Paragraph() {}

  /** Prints wrapped text. */
  public static void print(PrintStream out, String text) {
    print(out, "", text);
  }

  /** Prints wrapped text after a prefix, and indents the following lines to the same column. */
  public static void print(PrintStream out, String prefix, String text) {
    String start = prefix;
    for (String line : wrap(Escape.of(text), WIDTH - prefix.length())) {
      out.println(start + line);
      start = " ".repeat(prefix.length());
    }
  }

  static List<String> wrap(String text, int width) {
    List<String> lines = new ArrayList<>();
    int start = 0;
    while (text.length() - start > width) {
      int space = text.lastIndexOf(' ', start + width);
      if (space <= start) {
        space = text.indexOf(' ', start + 1);
      }
      if (space < 0) {
        break;
      }
      lines.add(text.substring(start, space));
      start = space + 1;
    }
    lines.add(text.substring(start));
    return lines;
  }
}
