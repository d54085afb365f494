package io.tidelog.config;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.regex.Matcher;
import org.apache.kafka.common.errors.InvalidRegularExpression;

/**
 * Compiles the regular expressions that clients send. RE2/J matches in linear time, but it expands
 * counted repeats without a limit, so the size of the program is estimated from the text first.
 */
public final class ClientPattern {
  /** About one for each character of the pattern, with its counted repeats written out. */
  public static final int MAX_SIZE = 4_000;

  /** Each group deepens the compiler's recursion, and enlarges every state of a match. */
  private static final int GROUP_SIZE = 10;

  private static final java.util.regex.Pattern TOKEN =
      java.util.regex.Pattern.compile(
          String.join(
              "|",
              "(?s)(?<ignored>\\\\Q\\\\E|\\(\\?[a-zA-Z-]*\\))",
              "\\\\Q(?<quoted>.*?)(?:\\\\E|\\z)",
              "\\\\[xpP]\\{[^}]*+}",
              "\\\\.",
              "\\[\\^?+]?+(?:\\[:\\^?[a-z]+:]|\\\\.|[^\\]])*+]?",
              "\\{(?<min>[0-9]+)(?:,(?<max>[0-9]*))?}",
              "."));

  private static final java.util.regex.Pattern IGNORES_CASE =
      java.util.regex.Pattern.compile("\\(\\?[a-zA-Z-]*i");

  private static final java.util.regex.Pattern BEYOND_ASCII =
      java.util.regex.Pattern.compile("\\P{ASCII}|\\\\[xpP]");

  private ClientPattern() {}

  /**
   * Compiles a pattern in RE2's syntax, which is Kafka's. It may take several milliseconds.
   *
   * @throws InvalidRegularExpression if the pattern is invalid or too large
   */
  public static Pattern compile(String regex) {
    check(regex);
    try {
      return Pattern.compile(regex);
    } catch (PatternSyntaxException e) {
      throw new InvalidRegularExpression(
          "The pattern \"%s\" is not a valid regular expression: %s."
              .formatted(regex, e.getDescription()));
    } catch (StackOverflowError e) {
      // The parser recurses once for each element that two alternatives have in common.
      throw tooLarge();
    }
  }

  /** Throws InvalidRegularExpression if compiling the pattern could take much memory or time. */
  static void check(String regex) {
    // In a class, "-[:" is the end of a range or a named class, which the estimate cannot tell.
    if (regex.length() > MAX_SIZE || regex.contains("-[:") || size(regex) > MAX_SIZE) {
      throw tooLarge();
    }
    // RE2/J loops for ever on the cases of some letters, such as U+1C80.
    if (IGNORES_CASE.matcher(regex).find() && BEYOND_ASCII.matcher(regex).find()) {
      throw new InvalidRegularExpression(
          "A pattern that ignores case may contain only ASCII, without \\x, \\p and \\P.");
    }
  }

  /** At least the size of the program, or any number above the limit. */
  static long size(String regex) {
    Deque<Long> groupStarts = new ArrayDeque<>();
    long total = 0;
    long last = 0; // What a repeat would apply to.
    Matcher token = TOKEN.matcher(regex);
    while (total <= MAX_SIZE && token.find()) {
      char first = regex.charAt(token.start());
      if (token.group("ignored") != null) {
        continue;
      }
      if (token.group("quoted") != null) {
        total += token.group("quoted").length();
        last = 1;
      } else if (token.group("min") != null) {
        long repeated = repeated(last, token.group("min"), token.group("max"));
        total += repeated - last;
        last = repeated;
      } else if (first == '(') {
        groupStarts.push(total);
        total += GROUP_SIZE;
      } else if (first == ')' && !groupStarts.isEmpty()) {
        last = total - groupStarts.pop();
      } else if ("*+?|".indexOf(first) >= 0) {
        total += 2;
        last += 2;
      } else {
        total++;
        last = 1;
      }
    }
    return total;
  }

  /** Each optional copy needs a branch. RE2/J reads a malformed count, such as 01, as text. */
  private static long repeated(long size, String min, String max) {
    long required = count(min);
    long optional = max == null ? 0 : Math.max(1, count(max) - required);
    int text = min.length() + (max == null ? 0 : max.length()) + "{,}".length();
    return Math.max(size, required * size + optional * (size + 1)) + text;
  }

  private static long count(String digits) {
    return digits.length() > 4 ? MAX_SIZE : Long.parseLong("0" + digits);
  }

  private static InvalidRegularExpression tooLarge() {
    return new InvalidRegularExpression(
        "The pattern is too complex. With its counted repeats written out, it may have about %d characters."
            .formatted(MAX_SIZE));
  }
}
