package io.tidelog.schemas.format;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.re2j.Pattern;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A JSON Schema. The data is JSON already, so it is only validated and made compact. */
final class JsonSchema extends Schema {
  /** Validation needs a tree, which takes many times the size of the text. */
  private static final int MAX_VALIDATED_BYTES = Decoding.MAX_BYTES / 16;

  private final JsonNode root;

  /** The target of each schema that has a $ref. One that leads nowhere is absent. */
  private final IdentityHashMap<JsonNode, JsonNode> targets = new IdentityHashMap<>();

  private final Map<String, Pattern> patterns = new ConcurrentHashMap<>();

  private record Document(String name, JsonNode root) {}

  private JsonSchema(String text, JsonNode root) {
    super(Type.JSON, text);
    this.root = root;
  }

  /** Whether a text has a keyword or a type that Avro lacks. */
  static boolean isOne(String text) {
    try {
      JsonNode root = tree(text);
      return (Stream.of("$schema", "$ref", "$id", "properties", "oneOf", "anyOf", "allOf")
                  .anyMatch(root::has)
              && !root.has("fields"))
          || Stream.of("object", "integer", "number").anyMatch(root.path("type").asText()::equals);
    } catch (SchemaException e) {
      return false;
    }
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
    Deque<Document> left = new ArrayDeque<>();
    left.add(new Document("", schema.root));
    long chars = text.length();
    while (!left.isEmpty()) {
      Document document = left.remove();
      Deque<JsonNode> nodes = new ArrayDeque<>();
      for (JsonNode node = document.root; node != null; node = nodes.poll()) {
        node.forEach(nodes::add);
        if (!node.path("$ref").isTextual()) {
          continue;
        }
        String[] parts = node.get("$ref").textValue().split("#", 2);
        JsonNode target = document.root;
        if (!parts[0].isEmpty() && !parts[0].equals(target.path("$id").asText())) {
          String beside = resolve(document.name, parts[0]);
          String absolute = resolve(target.path("$id").asText(), parts[0]);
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
            }
            target = target.isMissingNode() ? documents.get(name) : target;
          }
        }
        String pointer = parts.length == 1 ? "" : parts[1];
        if ((pointer.isEmpty() || pointer.startsWith("/")) && !target.at(pointer).isMissingNode()) {
          schema.targets.put(node, target.at(pointer));
        }
      }
    }
    return schema;
  }

  private static String resolve(String base, String name) {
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
      JsonValidation validation = new JsonValidation(targets, patterns, in.limit - start);
      try {
        validation.check(root, JsonValue.parse(Arrays.copyOfRange(in.bytes, start, in.limit)));
      } finally {
        in.addWork(validation.steps());
      }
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
    if (value.text.length > MAX_VALIDATED_BYTES) {
      new JsonValidation(targets, patterns, value.text.length).check(root, value);
    }
    return new Decoding(value.text, 0, false).run(this, null);
  }

  @Override
  public boolean isArray() {
    JsonNode types = targets.getOrDefault(root, root).path("type");
    return Stream.concat(Stream.of(types), types.valueStream())
        .map(JsonNode::asText)
        .anyMatch("array"::equals);
  }
}
