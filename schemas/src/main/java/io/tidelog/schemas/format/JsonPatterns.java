package io.tidelog.schemas.format;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The regular expressions of a JSON Schema, matched in linear time where RE2 can. Not thread-safe.
 */
final class JsonPatterns {
  private static final int MAX_PATTERN_CHARS = 1000;
  private static final int MAX_PATTERN_SIZE = 50_000;

  /** Of all compiled patterns that are kept. */
  private static final int MAX_KEPT_SIZE = 10_000;

  private static final Pattern REPEAT = Pattern.compile("\\{(?:\\d+,)?(\\d+),?\\}");

  /** Counts work, and throws at a limit. */
  interface Steps {
    void take(long count) throws SchemaException;
  }

  private record Compiled(int size, Compatibility.Test<String> search) {}

  private final Map<String, Compiled> patterns = new HashMap<>();
  private final Steps steps;
  private int keptSize;

  JsonPatterns(Steps steps) {
    this.steps = steps;
  }

  /** Empty if the pattern is invalid or too large, or has a syntax that is not supported. */
  Optional<Boolean> matches(String regex, String text) throws SchemaException {
    Compiled pattern = patterns.get(regex);
    if (pattern == null) {
      steps.take(regex.length());
      pattern = linear(regex).or(() -> backtracking(regex)).orElse(null);
      if (pattern == null) {
        return Optional.empty();
      }
      steps.take(pattern.size);
      if (keptSize + pattern.size + regex.length() <= MAX_KEPT_SIZE) {
        keptSize += pattern.size + regex.length();
        patterns.put(regex, pattern);
      }
    }
    return Optional.of(pattern.search.holds(text));
  }

  private Optional<Compiled> linear(String regex) {
    if (sizeBound(regex) > MAX_PATTERN_SIZE) {
      return Optional.empty();
    }
    try {
      Pattern pattern = Pattern.compile(regex);
      return Optional.of(
          new Compiled(
              pattern.programSize(),
              text -> {
                steps.take(1 + (long) pattern.programSize() * text.length() / 16);
                return pattern.matcher(text).find();
              }));
    } catch (PatternSyntaxException _) {
      return Optional.empty();
    }
  }

  private Optional<Compiled> backtracking(String regex) {
    return BacktrackingPattern.of(regex)
        .map(pattern -> new Compiled(regex.length(), text -> pattern.isFoundIn(text, steps)));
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
