package io.tidelog.schemas.format;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks one value against the keywords of JSON Schema that drafts 4 to 2020-12 share. A keyword
 * that it does not know accepts every value. All work counts as steps, also that of a pattern.
 */
final class JsonValidation {
  private static final int FREE_STEPS = 100_000;
  private static final int STEPS_PER_BYTE = 100;
  private static final int FAILURE_STEPS = 10;
  private static final int MAX_PATTERN_CHARS = 1000;
  private static final int MAX_PATTERN_SIZE = 50_000;

  /** The most compiled patterns that a schema keeps, and the largest. */
  private static final int KEPT = 100;

  private static final Pattern REPEAT = Pattern.compile("\\{(?:\\d+,)?(\\d+),?\\}");
  private static final Comparator<JsonNode> SAME =
      (a, b) ->
          a.isNumber() && b.isNumber()
              ? a.decimalValue().compareTo(b.decimalValue())
              : (a.equals(b) ? 0 : 1);

  /** Passes through the keywords that only try a schema. */
  private static final class TooMuchWork extends RuntimeException {
    private static final long serialVersionUID = 1L;

    TooMuchWork() {
      super(null, null, false, false);
    }
  }

  private final IdentityHashMap<JsonNode, JsonNode> targets;
  private final Map<String, Pattern> patterns;
  private final long maxSteps;
  private long steps;

  JsonValidation(
      IdentityHashMap<JsonNode, JsonNode> targets, Map<String, Pattern> patterns, int sizeBytes) {
    this.patterns = patterns;
    this.targets = targets;
    this.maxSteps = FREE_STEPS + (long) STEPS_PER_BYTE * sizeBytes;
  }

  long steps() {
    return steps;
  }

  void check(JsonNode schema, JsonValue value) throws SchemaException {
    try {
      check(schema, value, 0);
    } catch (TooMuchWork e) {
      throw new SchemaException("its validation takes too many steps");
    }
  }

  private void step(long count) {
    steps += count;
    if (steps > maxSteps) {
      throw new TooMuchWork();
    }
  }

  private boolean fits(JsonNode schema, JsonValue value, int depth) {
    try {
      check(schema, value, depth);
      return true;
    } catch (SchemaException e) {
      step(FAILURE_STEPS);
      return false;
    }
  }

  private void check(JsonNode schema, JsonValue value, int depth) throws SchemaException {
    step(depth > 3 * Decoding.MAX_DEPTH ? maxSteps : 1);
    if (schema.isBoolean() && !schema.booleanValue()) {
      throw value.problem("is not allowed by the schema");
    }
    for (Map.Entry<String, JsonNode> keyword : schema.properties()) {
      JsonNode rule = keyword.getValue();
      step(1 + rule.size() / 8);
      checkAny(keyword.getKey(), rule, schema, value, depth + 1);
      switch (value.node.getNodeType()) {
        case NUMBER -> checkNumber(keyword.getKey(), rule, schema, value);
        case STRING -> checkString(keyword.getKey(), rule, value);
        default -> {}
      }
    }
    if (schema.isObject() && value.node.isObject()) {
      checkObject(schema, value, depth + 1);
    } else if (schema.isObject() && value.node.isArray()) {
      checkArray(schema, value, depth + 1);
    }
  }

  private void checkAny(String keyword, JsonNode rule, JsonNode schema, JsonValue value, int depth)
      throws SchemaException {
    switch (keyword) {
      case "$ref" -> {
        if (targets.containsKey(schema)) {
          check(targets.get(schema), value, depth);
        }
      }
      case "type" -> {
        List<String> types =
            rule.isArray()
                ? rule.valueStream().map(JsonNode::asText).toList()
                : List.of(rule.asText());
        if (types.stream().noneMatch(type -> hasType(value.node, type))) {
          throw value.expected("the type " + String.join(" or ", types));
        }
      }
      case "enum", "const" -> {
        boolean isEnum = keyword.equals("enum");
        if (isEnum
            ? rule.valueStream().noneMatch(allowed -> allowed.equals(SAME, value.node))
            : !rule.equals(SAME, value.node)) {
          String allowed = rule.toString();
          step(allowed.length() / 16);
          throw value.expected(isEnum ? "one of " + allowed : allowed);
        }
      }
      case "allOf" -> {
        for (JsonNode part : rule) {
          check(part, value, depth);
        }
      }
      case "anyOf", "oneOf" -> {
        int fitting = 0;
        List<SchemaException> problems = new ArrayList<>();
        for (JsonNode part : rule) {
          try {
            check(part, value, depth);
            fitting++;
          } catch (SchemaException e) {
            step(FAILURE_STEPS);
            problems.add(e);
          }
        }
        if (fitting == 0 && !problems.isEmpty()) {
          String last = problems.get(problems.size() - 1).getMessage();
          throw value.problem("matches no schema of " + keyword + "; for the last, " + last);
        }
        if (fitting > 1 && keyword.equals("oneOf")) {
          throw value.problem("matches " + fitting + " schemas of oneOf");
        }
      }
      case "not" -> value.require(!fits(rule, value, depth), "what the schema does not exclude");
      case "if" -> check(schema.path(fits(rule, value, depth) ? "then" : "else"), value, depth);
      default -> {}
    }
  }

  private static boolean hasType(JsonNode node, String type) {
    return switch (type) {
      case "null" -> node.isNull();
      case "boolean" -> node.isBoolean();
      case "string" -> node.isTextual();
      case "number" -> node.isNumber();
      case "integer" ->
          node.isIntegralNumber()
              || (node.isNumber()
                  && (node.decimalValue().scale() <= 0
                      || node.decimalValue().stripTrailingZeros().scale() <= 0));
      case "array" -> node.isArray();
      case "object" -> node.isObject();
      default -> true;
    };
  }

  private static void checkNumber(String keyword, JsonNode rule, JsonNode schema, JsonValue value)
      throws SchemaException {
    if (!rule.isNumber()) {
      return;
    }
    BigDecimal bound = rule.decimalValue();
    int order = value.node.decimalValue().compareTo(bound);
    // In draft 4 the exclusive keywords are flags on the others.
    boolean holds =
        switch (keyword) {
          case "minimum" ->
              order > 0 || (order == 0 && !schema.path("exclusiveMinimum").booleanValue());
          case "maximum" ->
              order < 0 || (order == 0 && !schema.path("exclusiveMaximum").booleanValue());
          case "exclusiveMinimum" -> order > 0;
          case "exclusiveMaximum" -> order < 0;
          case "multipleOf" ->
              bound.signum() <= 0
                  || Math.abs((long) bound.scale()) > JsonValue.MAX_DIGITS
                  || value.number("a shorter number").remainder(bound).signum() == 0;
          default -> true;
        };
    if (!holds) {
      throw value.expected("a number with " + keyword + " " + rule);
    }
  }

  private void checkString(String keyword, JsonNode rule, JsonValue value) throws SchemaException {
    String text = value.string();
    if (keyword.equals("pattern") && !matches(rule.asText(), text, true)) {
      throw value.expected("a match of " + rule.asText());
    }
    if (keyword.equals("minLength") || keyword.equals("maxLength")) {
      step(text.length() / 16);
      checkSize(keyword, rule, text.codePointCount(0, text.length()), value);
    }
  }

  private static void checkSize(String keyword, JsonNode rule, int size, JsonValue value)
      throws SchemaException {
    if (rule.isIntegralNumber()
        && (keyword.startsWith("min") ? size < rule.asLong() : size > rule.asLong())) {
      throw value.problem("has the size " + size + ", and " + keyword + " is " + rule);
    }
  }

  private void checkObject(JsonNode schema, JsonValue value, int depth) throws SchemaException {
    for (JsonNode name : schema.path("required")) {
      if (!value.node.has(name.asText())) {
        throw value.field(name.asText()).problem("is missing, and is required");
      }
    }
    for (String keyword : List.of("minProperties", "maxProperties")) {
      checkSize(keyword, schema.path(keyword), value.node.size(), value);
    }
    for (String name : value.names("an object")) {
      JsonValue field = value.field(name);
      boolean isKnown = schema.path("properties").has(name);
      check(schema.path("properties").path(name), field, depth);
      for (Map.Entry<String, JsonNode> pattern : schema.path("patternProperties").properties()) {
        if (matches(pattern.getKey(), name, false)) {
          isKnown = true;
          check(pattern.getValue(), field, depth);
        }
      }
      if (!isKnown) {
        check(schema.path("additionalProperties"), field, depth);
      }
    }
  }

  private void checkArray(JsonNode schema, JsonValue value, int depth) throws SchemaException {
    for (String keyword : List.of("minItems", "maxItems")) {
      checkSize(keyword, schema.path(keyword), value.length(), value);
    }
    boolean isOldTuple = schema.path("items").isArray();
    JsonNode first = schema.path(isOldTuple ? "items" : "prefixItems");
    JsonNode rest = schema.path(isOldTuple ? "additionalItems" : "items");
    Set<String> seen = new HashSet<>();
    for (int i = 0; i < value.length(); i++) {
      JsonValue element = value.element(i);
      check(first.has(i) ? first.get(i) : rest, element, depth);
      if (schema.path("uniqueItems").booleanValue()) {
        String text = element.node.toString();
        step(text.length());
        if (!seen.add(text)) {
          throw element.problem("is a duplicate");
        }
      }
    }
  }

  /**
   * @param otherwise the result for a pattern that RE2 lacks the syntax for, or that is too large
   */
  private boolean matches(String regex, String text, boolean otherwise) {
    Pattern pattern = patterns.get(regex);
    if (pattern == null) {
      step(regex.length());
      if (sizeBound(regex) > MAX_PATTERN_SIZE) {
        return otherwise;
      }
      try {
        pattern = Pattern.compile(regex);
      } catch (PatternSyntaxException e) {
        return otherwise;
      }
      step(pattern.programSize());
      if (pattern.programSize() <= KEPT && patterns.size() < KEPT) {
        patterns.put(regex, pattern);
      }
    }
    step((long) pattern.programSize() * text.length() / 16);
    return pattern.matcher(text).find();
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
