package io.tidelog.storage.text;

import java.util.HexFormat;
import java.util.function.IntPredicate;

/**
 * Replaces each character that could start a line, control a terminal or change the writing
 * direction with its JSON escape: a backslash, the letter u and four hexadecimal digits.
 */
public final class Escape {
  private static final char NON_JOINER = 0x200c;
  private static final char JOINER = 0x200d;

  private Escape() {}

  public static String of(String text) {
    return of(text, Integer.MAX_VALUE, null);
  }

  /**
   * Escapes the start of a text, and adds three dots if there is more.
   *
   * @param alsoAt selects further characters by their index; may be null
   */
  public static String of(String text, int maxChars, IntPredicate alsoAt) {
    return escape(
        text, maxChars, at -> isNeeded(text.charAt(at)) || (alsoAt != null && alsoAt.test(at)));
  }

  /** For output that programs read. See {@link #isNeededInData}. */
  public static String ofData(String text) {
    return escape(text, text.length(), at -> isNeededInData(text.charAt(at)));
  }

  private static String escape(String text, int maxChars, IntPredicate isEscapedAt) {
    int end = Math.min(text.length(), maxChars);
    StringBuilder escaped = null;
    for (int i = 0; i < end; i++) {
      char c = text.charAt(i);
      if (isEscapedAt.test(i)) {
        escaped = escaped == null ? new StringBuilder().append(text, 0, i) : escaped;
        escaped.append(of(c));
      } else if (escaped != null) {
        escaped.append(c);
      }
    }
    String head = escaped == null ? text.substring(0, end) : escaped.toString();
    return end < text.length() ? head + "..." : head;
  }

  /** The escape of any character. */
  public static String of(char c) {
    return "\\u" + HexFormat.of().toHexDigits(c);
  }

  /** In data, harmless invisible characters such as a soft hyphen stay as they are. */
  public static boolean isNeededInData(char c) {
    return Character.isISOControl(c)
        || (c >= 0x2028 && c <= 0x202e)
        || (c >= 0x2066 && c <= 0x2069);
  }

  /** The two joiners pass, because emoji and several scripts need them. */
  public static boolean isNeeded(char c) {
    return switch (Character.getType(c)) {
      case Character.CONTROL, Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR -> true;
      case Character.FORMAT -> c != JOINER && c != NON_JOINER;
      default -> false;
    };
  }
}
