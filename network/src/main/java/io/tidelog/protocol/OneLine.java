package io.tidelog.protocol;

import io.tidelog.storage.text.Escape;

/** Makes text that a peer has sent fit for a log line: no control characters, and not too long. */
public final class OneLine {
  private static final int MAX_CHARS = 300;

  private OneLine() {}

  public static String of(String text) {
    return Escape.of(text, MAX_CHARS, null);
  }
}
