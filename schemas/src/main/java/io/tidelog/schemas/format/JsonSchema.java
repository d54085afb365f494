package io.tidelog.schemas.format;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A JSON Schema. The data is JSON already, so it is only validated and made compact. */
final class JsonSchema extends Schema {
  /** Validation needs a tree, which takes many times the size of the text. */
  private static final int MAX_VALIDATED_BYTES = Decoding.MAX_BYTES / 16;

  /**
   * Checking a schema copies its tree several times, and an empty object has only two characters.
   */
  private static final int MAX_CONTAINERS = MAX_CHARS / 20;

  private static final List<String> KEYWORDS =
      List.of(
          "$schema $ref $id $defs definitions title description properties oneOf anyOf allOf not enum const format pattern minLength maxLength minItems maxItems uniqueItems"
              .split(" ", -1));

  private final JsonNode root;

  /** The target of each schema that has a $ref. One that leads nowhere is absent. */
  private final IdentityHashMap<JsonNode, JsonNode> targets = new IdentityHashMap<>();

  /**
   * This one and its imports. A $ref to another document is rewritten to name it by its index here.
   */
  private final List<JsonNode> documents = new ArrayList<>();

  /** The references to other documents that lead nowhere. */
  private final Set<String> missing = new TreeSet<>();

  private JsonValidation validation;

  private record Document(String name, JsonNode root) {}

  private JsonSchema(String text, JsonNode root) {
    super(Type.JSON, text);
    this.root = root;
    documents.add(root);
  }

  /** JSON or AVRO, by the schema's keywords; null if it could be either. */
  static Type typeOf(String text) throws SchemaException {
    JsonNode root = tree(text);
    if (root.isArray()
        || root.isTextual()
        || Stream.of("fields", "symbols", "size", "values", "logicalType").anyMatch(root::has)) {
      return Type.AVRO;
    }
    String type = root.path("type").asText();
    if (List.of("int", "long", "float", "double", "bytes").contains(type)) {
      return Type.AVRO;
    } else if (!List.of("null", "boolean", "string", "array").contains(type)
        || KEYWORDS.stream().anyMatch(root::has)) {
      return Type.JSON;
    }
    return root.has("items")
        ? typeOf(root.get("items").toString())
        : type.equals("array") ? Type.JSON : null;
  }

  private static JsonNode tree(String text) throws SchemaException {
    return JsonValue.parse(text.getBytes(StandardCharsets.UTF_8)).node;
  }

  /** A $ref is only ever a name among the imports. Nothing is fetched from it. */
  static Schema of(String text, UnaryOperator<String> imports) throws SchemaException {
    JsonSchema schema = new JsonSchema(text, tree(text));
    if (!schema.root.isObject() && !schema.root.isBoolean()) {
      throw new SchemaException("it is not an object");
    }
    Map<String, JsonNode> documents = new HashMap<>();
    Map<String, Integer> indexes = new HashMap<>();
    Deque<Document> left = new ArrayDeque<>();
    left.add(new Document("", schema.root));
    long chars = text.length();
    while (!left.isEmpty()) {
      Document document = left.remove();
      Map<String, JsonNode> embedded = embeddedIn(document.root);
      Deque<JsonNode> nodes = new ArrayDeque<>();
      for (JsonNode node = document.root; node != null; node = nodes.poll()) {
        node.forEach(nodes::add);
        if (!node.path("$ref").isTextual()) {
          continue;
        }
        String[] parts = node.get("$ref").textValue().split("#", 2);
        String pointer = parts.length == 1 ? "" : parts[1];
        JsonNode target =
            embedded.getOrDefault(
                parts[0], embedded.get(resolve(document.root.path("$id").asText(), parts[0])));
        if (target == null) {
          String beside = resolve(document.name, parts[0]);
          String absolute = resolve(document.root.path("$id").asText(), parts[0]);
          target = MissingNode.getInstance();
          for (String name : Arrays.asList(beside, parts[0], absolute)) {
            if (target.isMissingNode() && !documents.containsKey(name)) {
              String imported = imports.apply(name);
              chars += imported == null ? 0 : imported.length();
              if (chars > MAX_CHARS || documents.size() > 3 * MAX_REFERENCES) {
                throw new SchemaException("it has too many references, or too large ones");
              }
              documents.put(name, imported == null ? target : tree(imported));
              left.add(new Document(name, documents.get(name)));
              if (imported != null) {
                indexes.put(name, schema.documents.size());
                schema.documents.add(documents.get(name));
              }
            }
            if (target.isMissingNode() && indexes.containsKey(name)) {
              target = documents.get(name);
              ((ObjectNode) node)
                  .put("$ref", JsonValidation.IMPORTED + indexes.get(name) + "#" + pointer);
            }
          }
        }
        if (target.isMissingNode() && !parts[0].contains("://json-schema.org/")) {
          schema.missing.add(parts[0]);
        }
        boolean isAnchor = !pointer.isEmpty() && !pointer.startsWith("/");
        JsonNode found =
            isAnchor
                ? embedded.get("#" + pointer)
                : target.at(URLDecoder.decode(pointer.replace("+", "%2B"), StandardCharsets.UTF_8));
        if (found != null && !found.isMissingNode()) {
          schema.targets.put(node, found);
        } else if (!isAnchor && !target.isMissingNode() && embedded.size() <= 3) {
          schema.missing.add(parts[0] + "#" + pointer);
        }
      }
    }
    return schema;
  }

  /** The schemas of a document that have a name, and the document itself as "". */
  private static Map<String, JsonNode> embeddedIn(JsonNode document) {
    Map<String, JsonNode> named = new HashMap<>(Map.of("", document));
    Deque<JsonNode> nodes = new ArrayDeque<>();
    for (JsonNode node = document; node != null; node = nodes.poll()) {
      node.forEach(nodes::add);
      if (node.path("$id").isTextual()) {
        String id = node.get("$id").textValue().replaceFirst("#$", "");
        named.putIfAbsent(id, node);
        named.putIfAbsent(resolve(document.path("$id").asText(), id), node);
      } else if (node.path("$anchor").isTextual()) {
        named.putIfAbsent("#" + node.get("$anchor").textValue(), node);
      }
    }
    return named;
  }

  static String resolve(String base, String name) {
    try {
      return URI.create(base).resolve(name).toString();
    } catch (IllegalArgumentException e) {
      return name;
    }
  }

  @Override
  String read(Decoding in, boolean isPrefixed, String message) throws SchemaException, IOException {
    int start = in.position;
    try (JsonParser parser = JsonValue.MAPPER.createParser(in.bytes, start, in.limit - start)) {
      do {
        JsonToken token = parser.nextToken();
        if (token == null) {
          throw new SchemaException("it is empty, expected JSON");
        }
        if (!token.isStructEnd() && token != JsonToken.FIELD_NAME) {
          in.count();
        }
        int begun = token.isScalarValue() ? in.beginField() : -1;
        if (token.isNumeric()) {
          in.json.writeNumber(parser.getText());
        } else {
          in.json.copyCurrentEvent(parser);
        }
        if (begun >= 0 && parser.currentTokenLocation().getByteOffset() >= 0) {
          int from = start + (int) parser.currentTokenLocation().getByteOffset();
          int to = start + (int) parser.currentLocation().getByteOffset();
          in.endField(begun, from, Math.min(to, in.limit));
        }
      } while (!parser.getParsingContext().inRoot());
      if (parser.nextToken() != null) {
        throw new SchemaException("it has more than one JSON value");
      }
    }
    if (in.limit - start <= MAX_VALIDATED_BYTES) {
      JsonValidation.Outcome outcome =
          validation().check(JsonValue.parse(Arrays.copyOfRange(in.bytes, start, in.limit)));
      in.addWork(outcome.steps());
      in.unchecked = outcome.unchecked();
    } else {
      in.unchecked = "it has more than " + MAX_VALIDATED_BYTES + " bytes";
    }
    return root.path("title").isTextual()
        ? SchemaException.shorten(root.get("title").textValue(), 200)
        : null;
  }

  @Override
  public Writer writer(boolean isPrefixed, String message) {
    return (value, out) -> out.writeBytes(compact(value));
  }

  private byte[] compact(JsonValue value) throws SchemaException {
    Decoding in = new Decoding(value.text, 0, false);
    byte[] compact = in.run(this, null);
    String unchecked =
        value.text.length > MAX_VALIDATED_BYTES
            ? validation().check(value).unchecked()
            : in.unchecked;
    if (unchecked != null) {
      throw new SchemaException("it cannot be validated: " + unchecked);
    }
    return compact;
  }

  @Override
  public Set<JsonNodeType> formsOf(String field, String message) {
    return FieldForms.OfJsonSchema.field(root, field, targets);
  }

  @Override
  public boolean isArray() {
    JsonNode types = targets.getOrDefault(root, root).path("type");
    return Stream.concat(Stream.of(types), types.valueStream())
        .map(JsonNode::asText)
        .anyMatch("array"::equals);
  }

  private synchronized JsonValidation validation() {
    if (validation == null) {
      validation =
          new JsonValidation(documents.stream().<JsonNode>map(JsonNode::deepCopy).toList());
    }
    return validation;
  }

  @Override
  void checkForRegistry() throws SchemaException {
    if (!missing.isEmpty()) {
      throw new SchemaException(
          "the $ref %s is neither in it nor among its references"
              .formatted(missing.iterator().next()));
    }
    if (documents.stream().mapToInt(JsonSchema::containersIn).sum() > MAX_CONTAINERS) {
      throw new SchemaException("it has more than " + MAX_CONTAINERS + " objects and arrays");
    }
    validation().checkSchema(JsonValue.parse(text().getBytes(StandardCharsets.UTF_8)));
  }

  private static int containersIn(JsonNode node) {
    return node.isContainerNode()
        ? 1 + node.valueStream().mapToInt(JsonSchema::containersIn).sum()
        : 0;
  }

  @Override
  String print(boolean isNormalized) throws SchemaException {
    return (isNormalized ? JsonValue.sorted(tree(text())) : tree(text())).toString();
  }

  /** Connect makes columns in the order of the properties, so only normalizing ignores it. */
  @Override
  public List<Key> lookupKeys(boolean isNormalized) {
    return isNormalized ? super.lookupKeys(true) : List.of(Key.PRINTED);
  }

  @Override
  List<String> whyCannotRead(Schema other, Compatibility check) throws SchemaException {
    JsonSchema writer = (JsonSchema) other;
    return new JsonCompatibility(
            check, node -> targets.getOrDefault(node, writer.targets.get(node)))
        .compare(root, List.of(writer.root), "").stream().toList();
  }
}
