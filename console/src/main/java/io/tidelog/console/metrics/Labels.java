package io.tidelog.console.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;

/**
 * The labels of a series, escaped and encoded once for all families that share them. This is the
 * only way for a user's text into a scrape. Immutable.
 */
final class Labels {
  static final Labels EMPTY = new Labels(new byte[0]);

  private final byte[] text;

  private Labels(byte[] text) {
    this.text = text;
  }

  static Labels of(String name, String value) {
    return EMPTY.add(name, value);
  }

  Labels add(String name, String value) {
    // The text format escapes exactly these three characters.
    String escaped = value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    byte[] pair = ((isEmpty() ? "" : ",") + name + "=\"" + escaped + '"').getBytes(UTF_8);
    byte[] joined = Arrays.copyOf(text, text.length + pair.length);
    System.arraycopy(pair, 0, joined, text.length, pair.length);
    return new Labels(joined);
  }

  boolean isEmpty() {
    return text.length == 0;
  }

  /** Without the braces. The caller must not change it. */
  byte[] text() {
    return text;
  }
}
