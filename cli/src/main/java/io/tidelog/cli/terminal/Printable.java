package io.tidelog.cli.terminal;

/**
 * Makes text from a broker, a file or a user safe to print: it cannot move the cursor, start a new
 * line or reverse the writing direction.
 */
public final class Printable {
  private Printable() {}

  /** The text with each control character replaced by its JSON escape. */
  public static String of(String text) {
    StringBuilder safe = null;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (isControl(c)) {
        safe = safe == null ? new StringBuilder(text.substring(0, i)) : safe;
        safe.append(String.format("\\u%04x", (int) c));
      } else if (safe != null) {
        safe.append(c);
      }
    }
    return safe == null ? text : safe.toString();
  }

  /** Control codes, line and paragraph separators, and bidirectional overrides and isolates. */
  static boolean isControl(char c) {
    return Character.isISOControl(c)
        || (c >= 0x2028 && c <= 0x202e)
        || (c >= 0x2066 && c <= 0x2069);
  }
}
