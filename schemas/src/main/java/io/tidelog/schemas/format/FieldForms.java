package io.tidelog.schemas.format;

import static com.fasterxml.jackson.databind.node.JsonNodeType.ARRAY;
import static com.fasterxml.jackson.databind.node.JsonNodeType.BOOLEAN;
import static com.fasterxml.jackson.databind.node.JsonNodeType.NULL;
import static com.fasterxml.jackson.databind.node.JsonNodeType.NUMBER;
import static com.fasterxml.jackson.databind.node.JsonNodeType.OBJECT;
import static com.fasterxml.jackson.databind.node.JsonNodeType.STRING;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.avro.Schema;
import org.jspecify.annotations.NullMarked;

/**
 * The kinds of JSON that a top-level field accepts, for input that has no types, such as CSV. Each
 * format has its own class, so that only its library is loaded.
 */
@NullMarked
final class FieldForms {
  private FieldForms() {}

  static final class OfAvro {
    private OfAvro() {}

    static Set<JsonNodeType> field(Schema root, String name) {
      return types(root, name)
          .flatMap(type ->
              isTimestamp(type) ? Stream.of(STRING, NUMBER) : Stream.of(AvroForms.form(type)))
          .collect(Collectors.toSet());
    }

    static Optional<TimeUnit> timestampUnit(Schema root, String name) {
      return types(root, name)
          .filter(OfAvro::isTimestamp)
          .map(type -> AvroForms.unit(AvroForms.logicalName(type)))
          .findFirst();
    }

    private static Stream<Schema> types(Schema root, String name) {
      return branches(root)
          .filter(branch -> branch.getType() == Schema.Type.RECORD && branch.getField(name) != null)
          .flatMap(record -> branches(record.getField(name).schema()));
    }

    /** A number in the cell of a date is more likely 20240531 than a count of days. */
    private static boolean isTimestamp(Schema type) {
      return type.getLogicalType() != null && type.getLogicalType().getName().contains("timestamp");
    }

    private static Stream<Schema> branches(Schema type) {
      return type.isUnion() ? type.getTypes().stream() : Stream.of(type);
    }
  }

  static final class OfProtobuf {
    private OfProtobuf() {}

    static Set<JsonNodeType> field(Descriptor type, String name) {
      return type.getFields().stream()
          .filter(field -> field.getName().equals(name) || field.getJsonName().equals(name))
          .flatMap(field -> Stream.concat(Stream.of(NULL), forms(field)))
          .collect(Collectors.toSet());
    }

    private static Stream<JsonNodeType> forms(FieldDescriptor field) {
      if (field.isRepeated()) {
        return Stream.of(field.isMapField() ? OBJECT : ARRAY);
      }
      return switch (field.getJavaType()) {
        case BOOLEAN -> Stream.of(BOOLEAN);
        case STRING, BYTE_STRING -> Stream.of(STRING);
        case INT, LONG, FLOAT, DOUBLE, ENUM -> Stream.of(NUMBER);
        case MESSAGE ->
            ProtobufSchema.wellKnownName(field.getMessageType()).equals("wrapper")
                ? forms(field.getMessageType().findFieldByNumber(1))
                : Stream.of(OBJECT, ARRAY);
      };
    }
  }

  static final class OfJsonSchema {
    private static final Map<String, JsonNodeType> TYPES =
        Map.of(
            "null", NULL, "boolean", BOOLEAN, "integer", NUMBER, "number", NUMBER, "string", STRING,
            "array", ARRAY, "object", OBJECT);

    private OfJsonSchema() {}

    /**
     * @param targets the target of each schema that has a $ref
     */
    static Set<JsonNodeType> field(JsonNode root, String name, Map<JsonNode, JsonNode> targets) {
      Set<JsonNodeType> forms = EnumSet.noneOf(JsonNodeType.class);
      for (JsonNode object : parts(root, targets)) {
        JsonNode named = object.path("properties").path(name);
        JsonNode field = named.isMissingNode() ? object.path("additionalProperties") : named;
        for (JsonNode part : parts(field, targets)) {
          Stream.concat(Stream.of(part.path("type")), part.path("type").valueStream())
              .filter(type -> TYPES.containsKey(type.asText()))
              .forEach(type -> forms.add(TYPES.get(type.asText())));
          Stream.concat(Stream.ofNullable(part.get("const")), part.path("enum").valueStream())
              .forEach(value -> forms.add(value.getNodeType()));
        }
      }
      return forms;
    }

    /** A schema, and all that it refers to or combines. */
    private static Set<JsonNode> parts(JsonNode schema, Map<JsonNode, JsonNode> targets) {
      Set<JsonNode> parts = Collections.newSetFromMap(new IdentityHashMap<>());
      Deque<JsonNode> left = new ArrayDeque<>();
      for (JsonNode part = schema; part != null; part = left.poll()) {
        if (parts.add(part)) {
          left.add(targets.getOrDefault(part, part));
          for (String keyword : List.of("allOf", "anyOf", "oneOf")) {
            part.path(keyword).forEach(left::add);
          }
        }
      }
      return parts;
    }
  }
}
