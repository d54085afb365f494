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
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * Validates values with networknt's library, within a limit on its work. If the result depends on
 * something that cannot be checked, such as a missing reference or a lookahead, the value is valid.
 */
final class JsonValidation {
  /**
   * The address of an imported document, before its number. Nothing is fetched from any address.
   */
  static final String IMPORTED = "https://imported.invalid/";

  private static final int FREE_STEPS = 100_000;
  private static final int STEPS_PER_BYTE = 100;
  private static final int FAILURE_STEPS = 10;
  private static final int MAX_ERRORS = 10_000;

  /** Passes through the library. */
  private static final class TooMuchWork extends RuntimeException {
    private static final long serialVersionUID = 1L;

    TooMuchWork() {
      super(null, null, false, false);
    }
  }

  private final List<JsonNode> documents;
  private final SpecificationVersion draft;
  private final SchemaRegistry library;
  private final boolean hasFormats;
  private final JsonPatterns patterns = new JsonPatterns(this::step);
  private com.networknt.schema.Schema root;
  private long maxSteps;
  private long steps;

  /**
   * @param documents the schema, and then those that it imports. Their drafts are spelled anew.
   */
  JsonValidation(List<JsonNode> documents) {
    this.documents = documents;
    this.draft = draftOf(documents.get(0), SpecificationVersion.DRAFT_7);
    this.hasFormats = documents.stream().anyMatch(document -> document.findValue("format") != null);
    for (JsonNode document : documents) {
      if (document instanceof ObjectNode object) {
        object.put("$schema", draftOf(document, draft).getDialectId());
      }
    }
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
      if (address.startsWith(IMPORTED)) {
        byte[] text =
            documents
                .get(Integer.parseInt(address.substring(IMPORTED.length())))
                .toString()
                .getBytes(StandardCharsets.UTF_8);
        return () -> new ByteArrayInputStream(text);
      }
      return address.matches("https?://json-schema\\.org/draft[\\w/-]+")
          ? super.getSchemaResource(iri)
          : null;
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
      return patterns.matches(regex, text).orElseThrow();
    } catch (SchemaException e) {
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
  synchronized long check(JsonValue value, int sizeBytes) throws SchemaException {
    steps = 0;
    maxSteps = FREE_STEPS + (long) STEPS_PER_BYTE * sizeBytes;
    List<Error> errors = List.of();
    try {
      if (!hasHugeNumber(value.node)) {
        errors = errorsOf(root(), value.node, false);
        errors =
            !errors.isEmpty() && hasFormats && errorsOf(root(), value.node, true).isEmpty()
                ? List.of()
                : errors;
      }
    } catch (TooMuchWork | StackOverflowError e) {
      throw new SchemaException("its validation takes too many steps");
    } catch (RuntimeException unchecked) {
      return steps;
    }
    if (!errors.isEmpty()) {
      throw problemOf(errors, value);
    }
    return steps;
  }

  private com.networknt.schema.Schema root() {
    if (root == null) {
      if (documents.stream().anyMatch(JsonValidation::hasHugeNumber)) {
        throw new IllegalArgumentException(
            "a number has more than " + JsonValue.MAX_DIGITS + " digits");
      }
      root = library.getSchema(SchemaLocation.of(IMPORTED + 0), toJackson3(documents.get(0)));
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
