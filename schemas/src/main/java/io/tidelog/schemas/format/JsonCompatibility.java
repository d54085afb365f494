package io.tidelog.schemas.format;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tidelog.schemas.format.Compatibility.Same;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Whether every value that one JSON Schema accepts is valid in another. Whatever it cannot prove
 * counts as incompatible. As in Confluent's registry, formats are ignored, {@code oneOf} counts as
 * {@code anyOf}, and a property with a default may become required.
 *
 * <p>The writer's side is a list of schemas that all hold, without references. An array in that
 * list is a choice of schemas that has not been split into its cases yet.
 */
final class JsonCompatibility {
  private static final List<String> TYPES =
      List.of("null", "boolean", "string", "integer", "number", "array", "object");

  private static final JsonNode ANY_STRING =
      JsonValue.MAPPER.createObjectNode().put("type", "string");

  private final Compatibility check;
  private final Function<JsonNode, JsonNode> targets;
  private final JsonPatterns patterns;
  private final Map<Same, Optional<String>> known = new HashMap<>();
  private final IdentityHashMap<JsonNode, ArrayNode> choices = new IdentityHashMap<>();
  private final IdentityHashMap<JsonNode, Set<JsonNode>> enums = new IdentityHashMap<>();
  private final Map<String, JsonNode> ofType = new HashMap<>();

  /**
   * @param targets of the {@code $ref} of a schema on either side; null if it has none
   */
  JsonCompatibility(Compatibility check, Function<JsonNode, JsonNode> targets) {
    this.check = check;
    this.targets = targets;
    this.patterns = new JsonPatterns(check::step);
  }

  Optional<String> compare(JsonNode reader, List<JsonNode> writers, String path)
      throws SchemaException {
    List<JsonNode> flat = new ArrayList<>();
    for (JsonNode writer : writers) {
      add(writer, flat);
    }
    return compareFlat(reader, flat, path);
  }

  private void add(JsonNode schema, List<JsonNode> flat) throws SchemaException {
    check.step(1L + flat.size());
    if (acceptsAll(schema)
        || schema.isArray()
        || flat.stream().anyMatch(other -> other == schema)) {
      return;
    }
    flat.add(schema);
    if (targets.apply(schema) != null) {
      add(targets.apply(schema), flat);
    }
    for (JsonNode part : schema.path("allOf")) {
      add(part, flat);
    }
    Stream.of(schema.path("anyOf"), schema.path("oneOf"))
        .filter(JsonNode::isArray)
        .forEach(flat::add);
    if (schema.has("const") || schema.path("enum").isArray()) {
      flat.add(choices.computeIfAbsent(schema, JsonCompatibility::literalsOf));
    }
  }

  private static boolean acceptsAll(JsonNode schema) {
    return schema.isBoolean() ? schema.booleanValue() : schema.isEmpty();
  }

  /** A schema for each value of an enum. Its keyword "=" holds the value. */
  private static ArrayNode literalsOf(JsonNode schema) {
    ArrayNode literals = JsonValue.MAPPER.createArrayNode();
    for (JsonNode value : schema.has("const") ? List.of(schema.get("const")) : schema.get("enum")) {
      ObjectNode literal = literals.addObject().set("=", value);
      literal.put(
          "type",
          value.isIntegralNumber()
              ? "integer"
              : value.getNodeType().name().toLowerCase(Locale.ROOT));
      if (value.isNumber()) {
        List.of("minimum", "maximum", "multipleOf").forEach(keyword -> literal.set(keyword, value));
      } else if (value.isTextual()) {
        int length = value.textValue().codePointCount(0, value.textValue().length());
        literal.put("minLength", length).put("maxLength", length);
      }
    }
    return literals;
  }

  private Optional<String> compareFlat(JsonNode reader, List<JsonNode> writer, String path)
      throws SchemaException {
    check.step(5L + writer.size());
    if (acceptsAll(reader) || typesOf(writer).isEmpty()) {
      return Optional.empty();
    }
    Same key = new Same(Stream.concat(Stream.of(reader), writer.stream()).toList());
    Optional<String> problem = known.putIfAbsent(key, Optional.empty());
    if (problem == null) {
      int choice =
          IntStream.range(0, writer.size())
              .filter(i -> writer.get(i).isArray())
              .findFirst()
              .orElse(-1);
      if (choice < 0) {
        problem = Optional.ofNullable(compareCase(reader, writer, path));
      } else {
        List<JsonNode> rest = new ArrayList<>(writer);
        problem = compareEach(reader, rest, rest.remove(choice), path);
      }
      known.put(key, problem);
    }
    return problem;
  }

  private Optional<String> compareEach(
      JsonNode reader, List<JsonNode> writer, Iterable<JsonNode> cases, String path)
      throws SchemaException {
    for (JsonNode each : cases) {
      List<JsonNode> narrowed = new ArrayList<>(writer);
      add(each, narrowed);
      Optional<String> problem = compareFlat(reader, narrowed, path);
      if (problem.isPresent()) {
        return problem;
      }
    }
    return Optional.empty();
  }

  /** Here "number" stands for the numbers that are no integers. */
  private static List<String> typesOf(List<JsonNode> schemas) {
    List<String> types = new ArrayList<>(TYPES);
    for (JsonNode schema : schemas) {
      JsonNode type = schema.path("type");
      List<String> named =
          (type.isArray() ? type.valueStream() : Stream.of(type)).map(JsonNode::asText).toList();
      types.removeIf(one ->
          schema.isBoolean()
              || (!type.isMissingNode()
                  && !named.contains(one)
                  && !(one.equals("integer") && named.contains("number"))));
    }
    return types;
  }

  /** Null if there is no problem, as in the methods below. */
  private String compareCase(JsonNode reader, List<JsonNode> writer, String path)
      throws SchemaException {
    if (reader.isBoolean()) {
      return "%s is possible in %s, but %s does not allow it"
          .formatted(place(path), check.writer, check.reader);
    }
    List<String> types = typesOf(writer);
    List<String> lacking =
        types.stream().filter(Predicate.not(typesOf(List.of(reader))::contains)).toList();
    if (!lacking.isEmpty()) {
      return "%s can have the type %s in %s, but must be %s in %s"
          .formatted(place(path), lacking.get(0), check.writer, reader.get("type"), check.reader);
    }
    String problem = compareCombined(reader, writer, types, path);
    problem = problem != null ? problem : compareValues(reader, writer, types, path);
    if (problem == null && types.contains("object")) {
      problem = compareObjects(reader, writer, path);
    }
    return problem == null && types.contains("array")
        ? compareArrays(reader, writer, path)
        : problem;
  }

  private String compareCombined(
      JsonNode reader, List<JsonNode> writer, List<String> types, String path)
      throws SchemaException {
    for (JsonNode part :
        Stream.concat(Stream.ofNullable(targets.apply(reader)), reader.path("allOf").valueStream())
            .toList()) {
      Optional<String> problem = compareFlat(part, writer, path);
      if (problem.isPresent()) {
        return problem.get();
      }
    }
    for (String keyword : List.of("anyOf", "oneOf")) {
      Optional<String> problem = Optional.empty();
      for (JsonNode branch : reader.path(keyword)) {
        Optional<String> own = compareFlat(branch, writer, path);
        // The deepest problem comes from the branch that fits best.
        problem =
            own.isEmpty() || problem.isEmpty() || depthOf(own.get()) > depthOf(problem.get())
                ? own
                : problem;
        if (own.isEmpty()) {
          break;
        }
      }
      if (problem.isPresent()
          && types.size() > 1
          && ofType.values().stream().noneMatch(writer::contains)) {
        List<JsonNode> each =
            types.stream()
                .map(type ->
                    ofType.computeIfAbsent(
                        type,
                        name ->
                            JsonValue.MAPPER
                                .createObjectNode()
                                .put("type", name)
                                .put("=type", true)))
                .toList();
        return compareEach(reader, writer, each, path).orElse(null);
      } else if (problem.isPresent()) {
        return problem.get();
      }
    }
    if (reader.has("not")) {
      for (JsonNode excluded : all(writer, "not")) {
        if (compare(excluded, List.of(reader.get("not")), path).isEmpty()) {
          return null;
        }
      }
      return stricter(path, "not", reader);
    }
    return null;
  }

  private static long depthOf(String problem) {
    return problem.chars().filter(c -> c == '.' || c == '[').count()
        + (problem.startsWith("the property") ? 1 : 0);
  }

  private String compareValues(
      JsonNode reader, List<JsonNode> writer, List<String> types, String path)
      throws SchemaException {
    JsonNode value = all(writer, "=").stream().findFirst().orElse(null);
    for (Map.Entry<String, JsonNode> entry : reader.properties()) {
      check.step(1);
      String keyword = entry.getKey();
      JsonNode rule = entry.getValue();
      boolean isNumber = types.contains("integer") || types.contains("number");
      boolean holds =
          switch (keyword) {
            case "const" -> rule.equals(value);
            case "enum" ->
                enums
                    .computeIfAbsent(rule, list -> list.valueStream().collect(Collectors.toSet()))
                    .contains(value);
            case "minimum", "exclusiveMinimum" ->
                !isNumber || isWithin(reader, writer, "minimum", "exclusiveMinimum", 1);
            case "maximum", "exclusiveMaximum" ->
                !isNumber || isWithin(reader, writer, "maximum", "exclusiveMaximum", -1);
            case "multipleOf" ->
                !isNumber
                    || all(writer, keyword).stream()
                        .anyMatch(own -> divides(rule.decimalValue(), own.decimalValue()))
                    || (!types.contains("number") && divides(rule.decimalValue(), BigDecimal.ONE));
            case "minLength", "maxLength" ->
                !types.contains("string") || isSizeWithin(keyword, rule, writer);
            case "minItems", "maxItems" ->
                !types.contains("array") || isSizeWithin(keyword, rule, writer);
            case "minProperties", "maxProperties" ->
                !types.contains("object") || isSizeWithin(keyword, rule, writer);
            case "pattern" ->
                !types.contains("string")
                    || all(writer, keyword).contains(rule)
                    || (value != null
                        && patterns.matches(rule.asText(), value.asText()).orElse(false));
            case "uniqueItems" ->
                !types.contains("array")
                    || !rule.booleanValue()
                    || all(writer, keyword).contains(rule);
            case "$ref", "$dynamicRef", "$recursiveRef" ->
                targets.apply(reader) != null || all(writer, keyword).contains(rule);
            case "propertyNames" ->
                !types.contains("object")
                    || all(writer, keyword).contains(rule)
                    || compare(
                            rule,
                            Stream.concat(Stream.of(ANY_STRING), all(writer, keyword).stream())
                                .toList(),
                            path)
                        .isEmpty();
            case "unevaluatedProperties" ->
                !types.contains("object") || hasSame(writer, keyword, rule, path);
            case "contains", "unevaluatedItems" ->
                !types.contains("array") || hasSame(writer, keyword, rule, path);
            case "minContains", "maxContains" ->
                !types.contains("array") || all(writer, keyword).contains(rule);
            case "if" -> hasSame(writer, keyword, rule, path);
            case "then", "else" ->
                !reader.has("if")
                    || Compatibility.any(
                        writer,
                        own ->
                            hasSame(List.of(own), "if", reader.get("if"), path)
                                && accepts(rule, own.path(keyword), path));
            default -> true;
          };
      if (!holds) {
        return value == null
            ? stricter(path, keyword, reader)
            : "%s can be %s in %s, which the keyword %s of %s excludes"
                .formatted(place(path), value, check.writer, keyword, check.reader);
      }
    }
    return null;
  }

  /** Whether the writer has the keyword with a schema that accepts the same values as the rule. */
  private boolean hasSame(List<JsonNode> writer, String keyword, JsonNode rule, String path)
      throws SchemaException {
    return Compatibility.any(
        all(writer, keyword), own -> accepts(rule, own, path) && accepts(own, rule, path));
  }

  private boolean accepts(JsonNode reader, JsonNode writer, String path) throws SchemaException {
    return reader.equals(writer) || compare(reader, List.of(writer), path).isEmpty();
  }

  private static boolean divides(BigDecimal divisor, BigDecimal number) {
    return divisor.signum() != 0
        && Math.abs((long) divisor.scale() - number.scale()) <= JsonValue.MAX_DIGITS
        && number.remainder(divisor).signum() == 0;
  }

  private static boolean isSizeWithin(String keyword, JsonNode rule, List<JsonNode> writer) {
    boolean isLower = keyword.startsWith("min");
    return (isLower && rule.asLong() <= 0)
        || all(writer, keyword).stream()
            .anyMatch(
                own -> isLower ? own.asLong() >= rule.asLong() : own.asLong() <= rule.asLong());
  }

  private record Bound(BigDecimal value, boolean isExclusive) {
    /** In draft 4 the exclusive keyword is a flag on the other one. */
    static Stream<Bound> of(JsonNode schema, String inclusive, String exclusive) {
      return Stream.of(inclusive, exclusive)
          .filter(keyword -> schema.path(keyword).isNumber())
          .map(keyword ->
              new Bound(
                  schema.get(keyword).decimalValue(),
                  keyword.equals(exclusive) || schema.path(exclusive).booleanValue()));
    }
  }

  private static boolean isWithin(
      JsonNode reader, List<JsonNode> writer, String inclusive, String exclusive, int inwards) {
    return Bound.of(reader, inclusive, exclusive)
        .allMatch(bound ->
            writer.stream()
                .flatMap(one -> Bound.of(one, inclusive, exclusive))
                .anyMatch(own -> {
                  int order = own.value.compareTo(bound.value) * inwards;
                  return order > 0 || (order == 0 && (own.isExclusive || !bound.isExclusive));
                }));
  }

  private String compareObjects(JsonNode reader, List<JsonNode> writer, String path)
      throws SchemaException {
    Set<String> required = new HashSet<>();
    all(writer, "required").forEach(names -> names.forEach(name -> required.add(name.asText())));
    check.step(required.size() + (long) reader.path("required").size());
    for (JsonNode name : reader.path("required")) {
      if (!required.contains(name.asText())
          && !reader.path("properties").path(name.asText()).has("default")) {
        return "%s is required in %s, and may be missing in %s"
            .formatted(place(path + "." + name.asText()), check.reader, check.writer);
      }
    }
    for (String name : namesIn(reader, writer, "properties")) {
      List<JsonNode> written = new ArrayList<>();
      for (JsonNode one : writer) {
        written.addAll(rulesFor(one, name));
      }
      for (JsonNode rule : rulesFor(reader, name)) {
        Optional<String> problem = compare(rule, written, path + "." + name);
        if (problem.isPresent()) {
          return !written.stream().allMatch(JsonCompatibility::acceptsAll)
                  || all(writer, "properties").stream().anyMatch(own -> own.has(name))
              ? problem.get()
              : "%s is only in %s. But %s has an open content model, so its data may have this property with any value. With \"additionalProperties\": false, properties can be added under BACKWARD; without it, under FORWARD"
                  .formatted(place(path + "." + name), check.reader, check.writer);
        }
      }
    }
    List<JsonNode> others = all(writer, "additionalProperties");
    for (String pattern : namesIn(reader, writer, "patternProperties")) {
      List<JsonNode> written = all(all(writer, "patternProperties"), pattern);
      JsonNode rule = reader.path("patternProperties").path(pattern);
      Optional<String> problem =
          compare(
              rule.isMissingNode() ? reader.path("additionalProperties") : rule,
              written.isEmpty() ? others : written,
              path + "./" + pattern + "/");
      if (problem.isPresent()) {
        return problem.get();
      }
    }
    for (String keyword : List.of("dependencies", "dependentRequired", "dependentSchemas")) {
      for (Map.Entry<String, JsonNode> rule : reader.path(keyword).properties()) {
        check.step(1L + rule.getValue().size());
        JsonNode needed = rule.getValue();
        if (!Compatibility.any(
            all(all(writer, keyword), rule.getKey()),
            own ->
                needed.isArray()
                    ? own.isArray()
                        && own.valueStream()
                            .collect(Collectors.toSet())
                            .containsAll(needed.valueStream().toList())
                    : accepts(needed, own, path))) {
          return stricter(path, keyword, reader);
        }
      }
    }
    return compare(reader.path("additionalProperties"), others, path + ".*")
        .map(problem -> stricter(path, "additionalProperties", reader))
        .orElse(null);
  }

  private static Set<String> namesIn(JsonNode reader, List<JsonNode> writer, String keyword) {
    Set<String> names = new LinkedHashSet<>();
    Stream.concat(Stream.of(reader), writer.stream())
        .forEach(one -> one.path(keyword).fieldNames().forEachRemaining(names::add));
    return names;
  }

  private List<JsonNode> rulesFor(JsonNode schema, String name) throws SchemaException {
    check.step(1);
    List<JsonNode> rules = new ArrayList<>(all(List.of(schema.path("properties")), name));
    for (Map.Entry<String, JsonNode> pattern : schema.path("patternProperties").properties()) {
      Optional<Boolean> matches = patterns.matches(pattern.getKey(), name);
      if (matches.isEmpty()) {
        check.warn(
            "the pattern %.200s is not supported, so its properties were not compared"
                .formatted(pattern.getKey()));
      } else if (matches.get()) {
        rules.add(pattern.getValue());
      }
    }
    return rules.isEmpty() ? List.of(schema.path("additionalProperties")) : rules;
  }

  private String compareArrays(JsonNode reader, List<JsonNode> writer, String path)
      throws SchemaException {
    int length =
        Stream.concat(Stream.of(reader), writer.stream())
            .mapToInt(one -> tupleOf(one).size())
            .max()
            .orElse(0);
    for (int i = 0; i <= length; i++) {
      int index = i;
      Optional<String> problem =
          compare(
              itemOf(reader, index),
              writer.stream().map(one -> itemOf(one, index)).toList(),
              path + (index < length ? "[" + index + "]" : "[]"));
      if (problem.isPresent()) {
        return problem.get();
      }
    }
    return null;
  }

  private static JsonNode tupleOf(JsonNode schema) {
    return schema.path(schema.path("items").isArray() ? "items" : "prefixItems");
  }

  private static JsonNode itemOf(JsonNode schema, int index) {
    return tupleOf(schema).has(index)
        ? tupleOf(schema).get(index)
        : schema.path(schema.path("items").isArray() ? "additionalItems" : "items");
  }

  private static List<JsonNode> all(List<JsonNode> schemas, String keyword) {
    return schemas.stream().filter(one -> one.has(keyword)).map(one -> one.get(keyword)).toList();
  }

  private String stricter(String path, String keyword, JsonNode reader) {
    JsonNode rule = reader.get(keyword);
    return "%s has %s%s in %s, which %s does not ensure"
        .formatted(
            place(path), keyword, rule.isValueNode() ? " " + rule : "", check.reader, check.writer);
  }

  private static String place(String path) {
    return path.isEmpty()
        ? "the value"
        : path.startsWith(".") ? "the property " + path.substring(1) : "the element " + path;
  }
}
