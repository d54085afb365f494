package io.tidelog.schemas.format;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The regular expressions of a JSON Schema, matched in linear time. Not thread-safe. */
final class JsonPatterns {
  private static final int MAX_PATTERN_CHARS = 1000;
  private static final int MAX_PATTERN_SIZE = 50_000;

  /** The most compiled patterns that are kept, and the largest. */
  private static final int KEPT = 100;

  private static final Pattern REPEAT = Pattern.compile("\\{(?:\\d+,)?(\\d+),?\\}");

  /** Counts work, and throws at a limit. */
  interface Steps {
    void take(long count) throws SchemaException;
  }

  private final Map<String, Pattern> patterns = new HashMap<>();
  private final Steps steps;

  JsonPatterns(Steps steps) {
    this.steps = steps;
  }

  /** Empty if RE2 does not support the pattern's syntax, or the pattern is too large. */
  Optional<Boolean> matches(String regex, String text) throws SchemaException {
    Pattern pattern = patterns.get(regex);
    if (pattern == null) {
      steps.take(regex.length());
      if (sizeBound(regex) > MAX_PATTERN_SIZE) {
        return Optional.empty();
      }
      try {
        pattern = Pattern.compile(regex);
      } catch (PatternSyntaxException e) {
        return Optional.empty();
      }
      steps.take(pattern.programSize());
      if (pattern.programSize() <= KEPT && patterns.size() < KEPT) {
        patterns.put(regex, pattern);
      }
    }
    steps.take(1 + (long) pattern.programSize() * text.length() / 16);
    return Optional.of(pattern.matcher(text).find());
  }

  /** RE2 expands counted repeats. Those of groups may nest, so they multiply. */
  private static double sizeBound(String regex) {
    double size = regex.length() > MAX_PATTERN_CHARS ? Double.MAX_VALUE : regex.length();
    double longest = 1;
    for (Matcher repeat = REPEAT.matcher(regex); size <= MAX_PATTERN_SIZE && repeat.find(); ) {
      double count = Math.max(1, Double.parseDouble(repeat.group(1)));
      if (")}?*+".indexOf(regex.charAt(Math.max(0, repeat.start() - 1))) >= 0) {
        size *= count;
      } else {
        longest = Math.max(longest, count);
      }
    }
    return size * longest;
  }
}
