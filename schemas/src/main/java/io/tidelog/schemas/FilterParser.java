package io.tidelog.schemas;

import com.fasterxml.jackson.core.JsonParser;
import io.tidelog.schemas.Comparison.Operator;
import java.io.IOException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses a filter.
 *
 * <pre>
 * filter     = all {"or" all}
 * all        = term {"and" term}
 * term       = "not" term | "(" filter ")" | path operator literal | string ":" literal
 * path       = root {"." name | ".." name | "[" (index | "*" | string) "]"}
 * </pre>
 */
final class FilterParser {
  private static final int MAX_CHARS = 2000;
  private static final int MAX_TERMS = 50;
  private static final int MAX_STEPS = 30;

  private static final Pattern NAME = Pattern.compile("[\\p{L}\\p{N}_$@#-]+");
  private static final Pattern HEADER = Pattern.compile("[^\\s=!<>()]+");
  private static final Pattern WORD = Pattern.compile("[^\\s(),=<>!]+");
  private static final Pattern INDEX = Pattern.compile("\\d{1,9}");

  private final String text;
  private final ZoneId zone;
  private int at;
  private int terms;

  FilterParser(String text, ZoneId zone) {
    this.zone = zone;
    this.text = text;
  }

  Filter parse() {
    if (text.length() > MAX_CHARS) {
      throw new IllegalArgumentException("a filter has at most " + MAX_CHARS + " characters");
    }
    Filter filter = any();
    take(",");
    if (!text.substring(at).isBlank()) {
      throw expected("and, or, or the end");
    }
    return filter;
  }

  private Filter any() {
    Filter left = all();
    if (!take("or") && !take("||")) {
      return left;
    }
    Filter right = any();
    return record -> left.matches(record) || right.matches(record);
  }

  private Filter all() {
    Filter left = term();
    if (!take("and") && !take("&&")) {
      return left;
    }
    Filter right = all();
    return record -> left.matches(record) && right.matches(record);
  }

  private Filter term() {
    if (++terms > MAX_TERMS) {
      throw new IllegalArgumentException("a filter has at most " + MAX_TERMS + " terms");
    }
    if (take("not")) {
      return not(term());
    }
    if (take("(")) {
      Filter inner = any();
      require(")");
      return inner;
    }
    if (isAtQuote()) {
      // A line of JSON, as it is copied from a record.
      FieldPath path = new FieldPath(List.of(new FieldPath.Step(quoted(), -1, true)));
      require(":");
      Comparison equal = literal(Operator.EQUAL);
      return record -> path.matches(record.value(), equal);
    }
    return comparison();
  }

  private static Filter not(Filter filter) {
    return record -> !filter.matches(record);
  }

  private Filter comparison() {
    String root = "";
    for (String known :
        List.of("key", "value", "headers", "header", "partition", "offset", "timestamp")) {
      root = root.isEmpty() && take(known) ? known : root;
    }
    if (root.isEmpty()) {
      throw expected("key, value, headers, partition, offset or timestamp");
    }
    String header = root.startsWith("header") ? header() : null;
    FieldPath path = root.equals("key") || root.equals("value") ? path() : null;
    boolean isNegated = take("!=") || take("<>");
    Operator operator = isNegated ? Operator.EQUAL : operator();
    int start = at;
    Comparison test = literal(operator);
    if (header == null && path == null && !test.fitsNumbers(root.equals("timestamp"))) {
      at = start;
      throw expected(root.equals("timestamp") ? "a time such as 2024-05-31T12:00:00Z" : "a number");
    }
    Filter filter =
        switch (root) {
          case "key" -> record -> path.matches(record.key(), test);
          case "value" -> record -> path.matches(record.value(), test);
          case "partition" -> record -> test.holdsFor(record.partition());
          case "offset" -> record -> test.holdsFor(record.offset());
          case "timestamp" -> record -> test.holdsFor(record.timestamp());
          default ->
              record -> {
                var values = record.headers(header);
                return values.isEmpty()
                    ? test.holdsForNull()
                    : values.stream().anyMatch(test::holdsForBytes);
              };
        };
    return isNegated ? not(filter) : filter;
  }

  private String header() {
    if (take("[")) {
      String name = quoted();
      require("]");
      return name;
    }
    require(".");
    return match(HEADER, "a header's name");
  }

  private FieldPath path() {
    List<FieldPath.Step> steps = new ArrayList<>();
    while (steps.size() < MAX_STEPS) {
      boolean isAnyDepth = take("..");
      if (isAnyDepth || take(".")) {
        String name = isAtQuote() ? quoted() : take("*") ? null : match(NAME, "a field's name");
        steps.add(new FieldPath.Step(name, -1, isAnyDepth));
      } else if (take("[")) {
        String name = isAtQuote() ? quoted() : null;
        int index =
            name != null || take("*")
                ? -1
                : Integer.parseInt(match(INDEX, "an index, * or a string"));
        steps.add(new FieldPath.Step(name, index, false));
        require("]");
      } else {
        break;
      }
    }
    return new FieldPath(steps);
  }

  private Operator operator() {
    for (Operator operator : Operator.values()) {
      if (operator.spellings().stream().anyMatch(this::take)) {
        return operator;
      }
    }
    throw expected("=, !=, <, <=, >, >= or contains");
  }

  private Comparison literal(Operator operator) {
    boolean isQuoted = isAtQuote();
    int start = at;
    String literal = isQuoted ? quoted() : match(WORD, "a string, a number, true, false or null");
    Comparison comparison = new Comparison(operator, literal, isQuoted, zone);
    if (comparison.hasInvalidTime()) {
      at = start;
      throw expected("a valid time such as 2024-05-31T12:00:00Z");
    }
    return comparison;
  }

  private boolean isAtQuote() {
    skipSpaces();
    return text.startsWith("\"", at) || text.startsWith("'", at);
  }

  /** In double quotes with JSON's escapes, or in single quotes with none. */
  private String quoted() {
    if (!isAtQuote()) {
      throw expected("a string in quotes");
    }
    char quote = text.charAt(at);
    int end = at + 1;
    while (end < text.length() && text.charAt(end) != quote) {
      end += quote == '"' && text.charAt(end) == '\\' ? 2 : 1;
    }
    if (end >= text.length()) {
      throw expected("a string that ends with " + quote);
    }
    String value = text.substring(at + 1, end);
    if (quote == '"') {
      try (JsonParser parser = FieldPath.JSON.createParser(text.substring(at, end + 1))) {
        value = parser.nextTextValue();
      } catch (IOException e) {
        throw expected("a string with JSON's escapes");
      }
    }
    at = end + 1;
    return value;
  }

  private String match(Pattern pattern, String what) {
    skipSpaces();
    Matcher matcher = pattern.matcher(text).region(at, text.length());
    if (!matcher.lookingAt()) {
      throw expected(what);
    }
    at = matcher.end();
    return matcher.group();
  }

  /** A word must end there, and may be in any case. */
  private boolean take(String token) {
    skipSpaces();
    int end = at + token.length();
    if (!text.regionMatches(true, at, token, 0, token.length())
        || (Character.isLetter(token.charAt(0))
            && end < text.length()
            && Character.isLetterOrDigit(text.charAt(end)))) {
      return false;
    }
    at = end;
    return true;
  }

  private void require(String token) {
    if (!take(token)) {
      throw expected('"' + token + '"');
    }
  }

  private void skipSpaces() {
    while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
      at++;
    }
  }

  private IllegalArgumentException expected(String what) {
    skipSpaces();
    return new IllegalArgumentException(
        "expected %s at column %d; a filter looks like value.status = \"FAILED\""
            .formatted(what, at + 1));
  }
}
