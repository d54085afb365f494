package io.tidelog.schemas.format;

import com.networknt.schema.regex.RegularExpressions;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.NullMarked;

/**
 * A JavaScript pattern that RE2 cannot run, such as one with a lookahead. The JDK's matcher can
 * take exponential time and has no limit, so its work is counted through its calls to the text.
 */
@NullMarked
final class BacktrackingPattern {
  private static final int MAX_CHARS = 10_000;
  private static final int CALLS_PER_STEP = 16;

  /** Asks for the length of the text. It stands wherever matching could branch without a read. */
  private static final String COUNTED = "(?=)";

  private static final String ESCAPE =
      "\\\\(?:[pP]\\{[\\w=]++}|c[A-Za-z]|[dDsSwWfnrtvux0]|[^A-Za-z0-9])";

  private static final Pattern TOKEN =
      Pattern.compile(
          "(?<set>\\[(?:"
              + ESCAPE
              + "|[^]\\\\])*+])"
              + "|(?<branch>\\||\\((?:\\?(?:[ims]*+[:)]|<?[=!]|<\\w++>))?)"
              + "|(?<empty>[$^]|\\\\(?:[bBAzZ]|[1-9]\\d*+|k<\\w++>))"
              + "|(?<repeat>(?:[*+?]|\\{\\d++,?\\d*+})\\??)"
              + "|"
              + ESCAPE
              + "|[^\\\\\\[]");

  private static final Pattern IN_SET = Pattern.compile("(?s)\\\\.|([\\[&])");

  private final Pattern pattern;

  private BacktrackingPattern(Pattern pattern) {
    this.pattern = pattern;
  }

  /** Empty if the pattern is invalid or too long, or has a syntax that is not supported. */
  static Optional<BacktrackingPattern> of(String regex) {
    if (regex.length() > MAX_CHARS) {
      return Optional.empty();
    }
    StringBuilder java = new StringBuilder(COUNTED);
    Matcher token = TOKEN.matcher(regex);
    boolean mayRepeat = false;
    for (int at = 0; at < regex.length(); at = token.end()) {
      if (!token.region(at, regex.length()).lookingAt()
          || (token.group("repeat") != null && !mayRepeat)) {
        return Optional.empty();
      }
      mayRepeat = token.group("repeat") == null && token.group("branch") == null;
      java.append(translated(token));
    }
    try {
      String named = RegularExpressions.replaceLongformCharacterProperties(java.toString());
      return Optional.of(new BacktrackingPattern(Pattern.compile(named)));
    } catch (PatternSyntaxException _) {
      return Optional.empty();
    }
  }

  private static String translated(Matcher token) {
    return switch (token.group()) {
      case "[]" -> "[^\\s\\S]";
      case "[^]" -> "[\\s\\S]";
      case "{" -> "\\{";
      // The JDK's $ also matches before a final line break.
      case "$" -> "(?:" + COUNTED + "\\z)";
      case String text when token.group("empty") != null -> "(?:" + COUNTED + text + ")";
      case String text when token.group("branch") != null -> text + COUNTED;
      // Only the JDK nests and intersects sets.
      case String text when token.group("set") != null ->
          "["
              + IN_SET
                  .matcher(text.substring(1))
                  .replaceAll(part -> part.group(1) == null ? "$0" : "\\\\$0");
      case String text -> text;
    };
  }

  boolean isFoundIn(String text, JsonPatterns.Steps steps) throws SchemaException {
    try {
      return pattern.matcher(new CountedText(text, steps)).useTransparentBounds(true).find();
    } catch (AtLimit e) {
      throw e.reason;
    }
  }

  /** Passes through the matcher. */
  private static final class AtLimit extends RuntimeException {
    private static final long serialVersionUID = 1L;
    final SchemaException reason;

    AtLimit(SchemaException reason) {
      super(null, null, false, false);
      this.reason = reason;
    }
  }

  private static final class CountedText implements CharSequence {
    private final String text;
    private final JsonPatterns.Steps steps;
    private int calls;

    CountedText(String text, JsonPatterns.Steps steps) {
      this.text = text;
      this.steps = steps;
    }

    private String counted() {
      try {
        steps.take(calls++ % CALLS_PER_STEP == 0 ? 1 : 0);
        return text;
      } catch (SchemaException e) {
        throw new AtLimit(e);
      }
    }

    @Override
    public int length() {
      return counted().length();
    }

    @Override
    public char charAt(int index) {
      return counted().charAt(index);
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return text.subSequence(start, end);
    }

    @Override
    public String toString() {
      return text;
    }
  }
}
