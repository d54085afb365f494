package io.tidelog.schemas.format;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.AbsoluteIri;
import com.networknt.schema.Error;
import com.networknt.schema.ExecutionConfig;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.InputFormat;
import com.networknt.schema.OutputFormat;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.SpecificationVersion;
import com.networknt.schema.path.NodePath;
import com.networknt.schema.resource.InputStreamSource;
import com.networknt.schema.resource.SchemaLoader;
import com.networknt.schema.serialization.NodeReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * Validates values with networknt's library, within a limit on its work. A value is valid, invalid
 * or unchecked. It is unchecked if the validation reaches a part that it cannot apply, such as a
 * missing reference.
 */
final class JsonValidation {
  /**
   * The address of an imported document, before its number. Nothing is fetched from any address.
   */
  static final String IMPORTED = "https://imported.invalid/";

  private static final Pattern IMPORT =
      Pattern.compile(Pattern.quote(IMPORTED) + "(\\d{1,4})#(.*)");
  private static final String META_SCHEMA = "https?://json-schema\\.org/draft[\\w/-]+";

  private static final int FREE_STEPS = 100_000;
  private static final int STEPS_PER_BYTE = 100;
  private static final int FAILURE_STEPS = 10;
  private static final int MAX_ERRORS = 10_000;

  /** Passes through the library, which logs exceptions of other types than its own. */
  private static final class TooMuchWork extends com.networknt.schema.SchemaException {
    private static final long serialVersionUID = 1L;

    TooMuchWork() {
      super("its validation takes too many steps");
    }
  }

  /**
   * The result for a value in which no error was found.
   *
   * @param unchecked why the validation did not finish; null if the value is valid
   */
  record Outcome(long steps, @Nullable String unchecked) {}

  private final List<JsonNode> documents;

  /** Of each document. */
  private final List<String> addresses = new ArrayList<>();

  private final SpecificationVersion draft;
  private final SchemaRegistry library;
  private final boolean hasFormats;
  private final JsonPatterns patterns = new JsonPatterns(this::step);
  private com.networknt.schema.Schema root;
  private long maxSteps;
  private long steps;

  /**
   * @param documents the schema, and then those that it imports. Their drafts, ids and references
   *     are spelled anew.
   */
  JsonValidation(List<JsonNode> documents) {
    this.documents = documents;
    this.draft = draftOf(documents.get(0), SpecificationVersion.DRAFT_7);
    this.hasFormats = documents.stream().anyMatch(document -> document.findValue("format") != null);
    for (JsonNode document : documents) {
      if (document instanceof ObjectNode object) {
        object.put("$schema", draftOf(document, draft).getDialectId());
      }
      if (draftOf(document, draft) != SpecificationVersion.DRAFT_4) {
        dropOldIds(document);
      }
      addresses.add(assignAddress(document));
    }
    documents.forEach(this::referByAddress);
    SchemaRegistryConfig config =
        SchemaRegistryConfig.builder()
            .preloadSchema(false)
            .locale(Locale.ENGLISH)
            .schemaIdValidator((id, isRoot, location, resolved, context) -> true)
            .regularExpressionFactory(regex -> text -> matches(regex, text))
            .build();
    this.library =
        SchemaRegistry.withDefaultDialect(
            draft,
            builder ->
                builder
                    .schemaRegistryConfig(config)
                    .schemaLoader(new Imports())
                    .nodeReader(new Documents()));
  }

  /**
   * The library finds a document and its anchors only by its id, and confuses documents that share
   * one. So the id is the address, unless it is taken or is no URI.
   */
  private String assignAddress(JsonNode document) {
    String numbered = IMPORTED + addresses.size();
    String keyword = draftOf(document, draft) == SpecificationVersion.DRAFT_4 ? "id" : "$id";
    String id = document.path(keyword).asText().replaceFirst("#$", "");
    if (!(document instanceof ObjectNode object)
        || id.startsWith("#")
        || (document.has(keyword) && !document.get(keyword).isTextual())) {
      return numbered;
    }
    String named = JsonSchema.resolve(numbered, id);
    boolean isUsable =
        named.matches("[\\w+.-]+:[^#\\s]+")
            && !named.matches(Pattern.quote(IMPORTED) + "\\d*|" + META_SCHEMA)
            && !addresses.contains(named);
    object.put(keyword, isUsable ? named : numbered);
    return isUsable ? named : numbered;
  }

  /** After draft 4 an "id" means nothing, but the library throws at it. */
  private static void dropOldIds(JsonNode node) {
    if (node instanceof ObjectNode object && object.path("id").isTextual()) {
      object.remove("id");
    }
    node.forEachEntry((name, part) -> {
      if (!name.equals("const") && !name.equals("enum")) {
        dropOldIds(part);
      }
    });
    if (node.isArray()) {
      node.forEach(JsonValidation::dropOldIds);
    }
  }

  private void referByAddress(JsonNode node) {
    Matcher imported = IMPORT.matcher(node.path("$ref").asText());
    if (imported.matches() && Integer.parseInt(imported.group(1)) < addresses.size()) {
      String fragment = imported.group(2).isEmpty() ? "" : "#" + imported.group(2);
      ((ObjectNode) node)
          .put("$ref", addresses.get(Integer.parseInt(imported.group(1))) + fragment);
    }
    node.forEach(this::referByAddress);
  }

  /** Without a known $schema, the keywords decide. */
  private static SpecificationVersion draftOf(JsonNode document, SpecificationVersion usual) {
    String named = document.path("$schema").asText();
    for (SpecificationVersion draft : SpecificationVersion.values()) {
      if (named.contains(draft.getDialectId().replaceAll(".*(draft[-/][\\d-]+).*", "$1"))) {
        return draft;
      }
    }
    if (Stream.of("exclusiveMinimum", "exclusiveMaximum")
        .flatMap(name -> document.findValues(name).stream())
        .anyMatch(JsonNode::isBoolean)) {
      return SpecificationVersion.DRAFT_4;
    }
    return Stream.of("prefixItems", "unevaluatedProperties", "dependentRequired")
            .anyMatch(name -> document.findValue(name) != null)
        ? SpecificationVersion.DRAFT_2020_12
        : usual;
  }

  /** Has only the imports, and the library's copies of the meta-schemas. */
  private final class Imports extends SchemaLoader {
    Imports() {
      super(List.of(), List.of());
    }

    @Override
    public InputStreamSource getSchemaResource(AbsoluteIri iri) {
      String address = iri.toString();
      if (addresses.contains(address)) {
        byte[] text =
            documents.get(addresses.indexOf(address)).toString().getBytes(StandardCharsets.UTF_8);
        return () -> new ByteArrayInputStream(text);
      } else if (address.matches(META_SCHEMA)) {
        return super.getSchemaResource(iri);
      }
      throw new com.networknt.schema.SchemaException(
          "the $ref %s was not found".formatted(address.replace(IMPORTED, "")));
    }
  }

  /** Parses what {@link Imports} has, so that its numbers are like those of the schema itself. */
  @NullMarked
  private static final class Documents implements NodeReader {
    @Override
    public tools.jackson.databind.JsonNode readTree(String text, InputFormat format) {
      return readTree(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)), format);
    }

    @Override
    public tools.jackson.databind.JsonNode readTree(InputStream text, InputFormat format) {
      try {
        return toJackson3(JsonValue.parse(text.readAllBytes()).node);
      } catch (IOException | SchemaException e) {
        throw new IllegalArgumentException(e.getMessage(), e);
      }
    }
  }

  private boolean matches(String regex, String text) {
    try {
      return patterns
          .matches(regex, text)
          .orElseThrow(() ->
              new com.networknt.schema.SchemaException(
                  "the pattern %.200s is not supported".formatted(regex)));
    } catch (SchemaException _) {
      throw new TooMuchWork();
    }
  }

  private void step(long count) {
    steps += count;
    if (steps > maxSteps) {
      throw new TooMuchWork();
    }
  }

  /** Validators need not check formats, so a value is valid if it passes with or without them. */
  synchronized Outcome check(JsonValue value) throws SchemaException {
    steps = 0;
    maxSteps = FREE_STEPS + (long) STEPS_PER_BYTE * value.text.length;
    if (hasHugeNumber(value.node)) {
      return new Outcome(0, "a number has more than " + JsonValue.MAX_DIGITS + " digits");
    }
    List<Error> errors;
    try {
      errors = errorsOf(root(), value.node, false);
      if (!errors.isEmpty() && hasFormats && errorsOf(root(), value.node, true).isEmpty()) {
        errors = List.of();
      }
    } catch (TooMuchWork | StackOverflowError _) {
      throw new SchemaException("its validation takes too many steps");
    } catch (RuntimeException e) {
      // The library throws many types for a schema that it cannot apply.
      String reason = Objects.requireNonNullElse(e.getMessage(), e.toString());
      return new Outcome(steps, SchemaException.shorten(reason.replaceFirst("^: ", ""), 400));
    }
    if (!errors.isEmpty()) {
      throw problemOf(errors, value);
    }
    return new Outcome(steps, null);
  }

  private com.networknt.schema.Schema root() {
    if (root == null) {
      if (documents.stream().anyMatch(JsonValidation::hasHugeNumber)) {
        throw new IllegalArgumentException(
            "a number of the schema has more than " + JsonValue.MAX_DIGITS + " digits");
      }
      root =
          library.getSchema(SchemaLocation.of(addresses.getFirst()), toJackson3(documents.get(0)));
    }
    return root;
  }

  /** Only the library uses Jackson 3. Parsing and its limits stay in {@link JsonValue}. */
  private static tools.jackson.databind.JsonNode toJackson3(JsonNode node) {
    JsonNodeFactory nodes = JsonNodeFactory.instance;
    return switch (node.getNodeType()) {
      case OBJECT -> {
        var object = nodes.objectNode();
        node.forEachEntry((name, field) -> object.set(name, toJackson3(field)));
        yield object;
      }
      case ARRAY -> {
        var array = nodes.arrayNode(node.size());
        node.forEach(element -> array.add(toJackson3(element)));
        yield array;
      }
      case NUMBER ->
          switch (node.numberType()) {
            // With an int or a long as its bound, the library compares 0.5 as 0, and fails on 1e30.
            case INT, LONG, BIG_INTEGER -> nodes.numberNode(node.bigIntegerValue());
            case BIG_DECIMAL -> nodes.numberNode(node.decimalValue());
            case FLOAT, DOUBLE -> nodes.numberNode(node.doubleValue());
          };
      case STRING -> nodes.stringNode(node.textValue());
      case BOOLEAN -> nodes.booleanNode(node.booleanValue());
      case NULL -> nodes.nullNode();
      case BINARY, MISSING, POJO -> throw new AssertionError("not JSON: " + node.getNodeType());
    };
  }

  /** Dividing one would take hours. */
  private static boolean hasHugeNumber(JsonNode node) {
    return node.isBigDecimal()
        ? Math.abs((long) node.decimalValue().scale()) > JsonValue.MAX_DIGITS
        : node.valueStream().anyMatch(JsonValidation::hasHugeNumber);
  }

  /** Checks the schema itself against that of its draft. */
  synchronized void checkSchema(JsonValue schema) throws SchemaException {
    steps = 0;
    maxSteps = FREE_STEPS + (long) STEPS_PER_BYTE * schema.text.length;
    JsonNode checked = documents.get(0).deepCopy();
    dropHarmlessMistakes(checked);
    List<Error> errors =
        errorsOf(library.getSchema(SchemaLocation.of(draft.getDialectId())), checked, false);
    if (!errors.isEmpty()) {
      throw problemOf(errors, schema);
    }
  }

  /** The drafts forbid these, but generators write them and Confluent's registry accepts them. */
  private static void dropHarmlessMistakes(JsonNode node) {
    node.properties()
        .removeIf(entry ->
            switch (entry.getKey()) {
              case "examples" -> true;
              case "$id" -> entry.getValue().isTextual();
              case "enum" -> entry.getValue().isArray();
              case "required" ->
                  entry.getValue().isArray()
                      && entry.getValue().valueStream().allMatch(JsonNode::isTextual);
              default -> false;
            });
    node.forEach(JsonValidation::dropHarmlessMistakes);
  }

  private List<Error> errorsOf(
      com.networknt.schema.Schema schema, JsonNode value, boolean checksFormats) {
    ExecutionConfig config =
        ExecutionConfig.builder()
            .locale(Locale.ENGLISH)
            .failFast(true)
            .formatAssertionsEnabled(checksFormats)
            .build();
    ExecutionContext counting =
        new ExecutionContext(config) {
          @Override
          public void evaluationPathAddLast(String keyword) {
            step(getEvaluationSchema().size() > 3 * Decoding.MAX_DEPTH ? maxSteps : 1);
            super.evaluationPathAddLast(keyword);
          }

          @Override
          public void addError(Error error) {
            step(getErrors().size() > MAX_ERRORS ? maxSteps : FAILURE_STEPS);
            super.addError(error);
          }
        };
    return schema.validate(counting, toJackson3(value), OutputFormat.DEFAULT);
  }

  private static SchemaException problemOf(List<Error> errors, JsonValue whole) {
    Error error =
        errors.stream()
            .max(Comparator.comparingInt(one -> one.getInstanceLocation().getNameCount()))
            .orElseThrow();
    JsonValue value = whole;
    NodePath path = error.getInstanceLocation();
    for (int i = 0; i < path.getNameCount(); i++) {
      value =
          path.getElement(i) instanceof Integer index
              ? value.element(index)
              : value.field(path.getName(i));
    }
    return value.problem("is invalid: " + error.getMessage());
  }
}
