package io.tidelog.schemas.format;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.avro.JsonProperties;
import org.apache.avro.Schema;

/** Sorts the aliases, properties and defaults in the JSON that Avro prints for a schema. */
final class AvroNormalizer {
  private static final List<String> DECIMAL_PROPERTIES =
      List.of("logicalType", "precision", "scale");

  private AvroNormalizer() {}

  /** Changes the JSON in place. */
  static void normalize(Schema type, JsonNode json) {
    for (int i = 0; json.isArray() && i < json.size(); i++) {
      normalize(type.getTypes().get(i), json.get(i));
    }
    if (!(json instanceof ObjectNode object)) {
      return;
    }
    switch (type.getType()) {
      case ARRAY -> normalize(type.getElementType(), json.get("items"));
      case MAP -> normalize(type.getValueType(), json.get("values"));
      case RECORD ->
          type.getFields().forEach(field -> field(field, json.get("fields").get(field.pos())));
      default -> {}
    }
    boolean isDecimal = json.path("logicalType").asText().equals("decimal");
    sortProperties(type, object, isDecimal ? DECIMAL_PROPERTIES : List.of("logicalType"));
    sortAliases(
        object,
        alias ->
            alias.contains(".") || type.getNamespace() == null
                ? alias
                : type.getNamespace() + "." + alias);
  }

  private static void field(Schema.Field field, JsonNode json) {
    ObjectNode object = (ObjectNode) json;
    normalize(field.schema(), json.get("type"));
    if (json.has("default")) {
      object.set("default", withFractions(field.schema(), JsonValue.sorted(json.get("default"))));
    }
    sortAliases(object, alias -> alias);
    sortProperties(field, object, List.of());
  }

  /** Also moves them to the end. */
  private static void sortProperties(JsonProperties owner, ObjectNode json, List<String> leading) {
    Stream<String> names =
        Stream.concat(leading.stream(), json.propertyStream().map(Map.Entry::getKey).sorted());
    for (String name : names.distinct().filter(owner::propsContainsKey).toList()) {
      json.set(name, JsonValue.sorted(json.remove(name)));
    }
  }

  /** Also moves them to the end. */
  private static void sortAliases(ObjectNode json, Function<String, String> fullName) {
    if (json.remove("aliases") instanceof ArrayNode aliases) {
      aliases
          .valueStream()
          .map(JsonNode::asText)
          .sorted(Comparator.comparing(fullName))
          .forEach(json.putArray("aliases")::add);
    }
  }

  /** Writes the floats and doubles of a default as 1.0 rather than 1. */
  private static JsonNode withFractions(Schema declared, JsonNode value) {
    Schema type =
        declared.isUnion() && !declared.getTypes().isEmpty()
            ? declared.getTypes().get(0)
            : declared;
    Schema.Type kind = type.getType();
    if (value.isIntegralNumber() && (kind == Schema.Type.FLOAT || kind == Schema.Type.DOUBLE)) {
      return DoubleNode.valueOf(value.doubleValue());
    } else if (kind == Schema.Type.ARRAY && value instanceof ArrayNode items) {
      for (int i = 0; i < items.size(); i++) {
        items.set(i, withFractions(type.getElementType(), items.get(i)));
      }
    }
    for (Map.Entry<String, JsonNode> entry : value.properties()) {
      if (kind == Schema.Type.MAP) {
        entry.setValue(withFractions(type.getValueType(), entry.getValue()));
      } else if (kind == Schema.Type.RECORD && type.getField(entry.getKey()) != null) {
        entry.setValue(withFractions(type.getField(entry.getKey()).schema(), entry.getValue()));
      }
    }
    return value;
  }
}
