package io.tidelog.config;

import io.tidelog.storage.text.Escape;

/** Prepares a setting's name or value for a one-line message. */
public final class Printable {
  private static final int MAX_CHARS = 500;

  private Printable() {}

  /** The text with line breaks and invisible characters as escapes, shortened if it is long. */
  public static String of(String text) {
    return Escape.of(text, MAX_CHARS, at -> isInvisible(text.charAt(at)));
  }

  /** In a setting, a joiner or a no-break space is a mistake too. */
  static boolean isInvisible(char c) {
    return Escape.isNeeded(c)
        || Character.getType(c) == Character.FORMAT
        || (c != ' ' && Character.isSpaceChar(c));
  }
}
