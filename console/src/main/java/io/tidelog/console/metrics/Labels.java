package io.tidelog.console.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.storage.text.Escape;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * The labels of a series, escaped and encoded once for all families that share them. This is the
 * only way for a user's text into a scrape. Immutable.
 */
final class Labels implements Comparable<Labels> {
  static final Labels EMPTY = new Labels(new byte[0], null, List.of());
  private static final String LINE_FEED = Escape.of('\n');

  private final byte[] text;
  private final String topic;

  /** Names and values in turn, unescaped. */
  private final List<String> pairs;

  private Labels(byte[] text, String topic, List<String> pairs) {
    this.pairs = pairs;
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
    List<String> all = new ArrayList<>(pairs.size() + 2);
    all.addAll(pairs);
    Collections.addAll(all, name, value);
    return new Labels(joined, name.equals("topic") ? value : topic, all);
  }

  /** Passes on each name and its unescaped value, in order. */
  void forEach(BiConsumer<String, String> action) {
    for (int i = 0; i < pairs.size(); i += 2) {
      action.accept(pairs.get(i), pairs.get(i + 1));
    }
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Labels that && Arrays.equals(text, that.text);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(text);
  }

  /** Keeps lookups fast when a client chooses topics with equal hash codes. */
  @Override
  public int compareTo(Labels other) {
    return Arrays.compare(text, other.text);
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
