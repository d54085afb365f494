package io.tidelog.console.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.text.Escape;
import java.util.Arrays;

/**
 * The labels of a series, escaped and encoded once for all families that share them. This is the
 * only way for a user's text into a scrape. Immutable.
 */
final class Labels {
  static final Labels EMPTY = new Labels(new byte[0], null);
  private static final String LINE_FEED = Escape.of('\n');

  private final byte[] text;
  private final String topic;

  private Labels(byte[] text, String topic) {
    this.text = text;
    this.topic = topic;
  }

  static Labels of(String name, String value) {
    return EMPTY.add(name, value);
  }

  Labels add(String name, String value) {
    // Text that looks like an escape is escaped too, so that two values never share a series.
    String printable = Escape.of(value, Integer.MAX_VALUE, at -> value.startsWith("\\u", at));
    // The text format has escapes of its own for exactly these three characters.
    String escaped =
        printable
            .replace(LINE_FEED, "\n")
            .replace("\\", "\\\\")
            .replace("\"", "\\\"")
            .replace("\n", "\\n");
    byte[] pair = ((isEmpty() ? "" : ",") + name + "=\"" + escaped + '"').getBytes(UTF_8);
    byte[] joined = Arrays.copyOf(text, text.length + pair.length);
    System.arraycopy(pair, 0, joined, text.length, pair.length);
    return new Labels(joined, name.equals("topic") ? value : topic);
  }

  /** The value of the label {@code topic}, or null. */
  String topic() {
    return topic;
  }

  boolean isEmpty() {
    return text.length == 0;
  }

  /** Without the braces. The caller must not change it. */
  byte[] text() {
    return text;
  }
}
