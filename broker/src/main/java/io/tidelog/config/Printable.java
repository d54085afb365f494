package io.tidelog.config;

/** Prepares a setting's name or value for a one-line message. */
public final class Printable {
  private static final int MAX_CHARS = 500;

  private Printable() {}

  /** The text with line breaks and invisible characters as escapes, shortened if it is long. */
  public static String of(String text) {
    StringBuilder result = new StringBuilder();
    for (int i = 0; i < Math.min(text.length(), MAX_CHARS); i++) {
      char c = text.charAt(i);
      if (isInvisible(c)) {
        result.append("\\u%04x".formatted((int) c));
      } else {
        result.append(c);
      }
    }
    return text.length() > MAX_CHARS ? result + "..." : result.toString();
  }

  static boolean isInvisible(char c) {
    return Character.isISOControl(c)
        || Character.getType(c) == Character.FORMAT
        || (c != ' ' && Character.isSpaceChar(c));
  }
}
