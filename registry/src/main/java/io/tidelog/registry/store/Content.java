package io.tidelog.registry.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tidelog.schemas.format.JsonValue;
import io.tidelog.schemas.source.Guids;
import io.tidelog.schemas.source.Registered;
import io.tidelog.schemas.source.Registered.Reference;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The schema that an id identifies.
 *
 * @param type AVRO, PROTOBUF or JSON, unless another registry has stored it
 * @param metadata null if there is none, like the rule set
 */
public record Content(
    String type, String text, List<Reference> references, JsonNode metadata, JsonNode ruleSet) {

  /** From a request or a stored value. */
  static Content of(JsonNode json) {
    Registered plain =
        Registered.of(json, 0)
            .orElseThrow(
                () -> RegistryException.invalidSchema("the request has no \"schema\" string"));
    return new Content(
        json.hasNonNull("schemaType") ? plain.type() : "AVRO",
        plain.text(),
        plain.references(),
        json.path("metadata").isObject() ? partOf(json, "metadata") : null,
        Nodes.isSet(json.path("ruleSet")) ? partOf(json, "ruleSet") : null);
  }

  private static JsonNode partOf(JsonNode json, String name) {
    ObjectNode part = Nodes.object();
    json.get(name)
        .propertyStream()
        .filter(field -> Nodes.isSet(field.getValue()))
        .forEach(field -> part.set(field.getKey(), field.getValue()));
    return JsonValue.sorted(part);
  }

  Content with(String newText, List<Reference> newReferences) {
    return new Content(type, newText, newReferences, metadata, ruleSet);
  }

  /** Another registry may have stored their subjects with the prefix of the default context. */
  List<Reference> plainReferences() {
    return references.stream()
        .map(stored ->
            new Reference(stored.name(), View.unqualified(stored.subject()), stored.version()))
        .toList();
  }

  Content with(JsonNode newMetadata) {
    return new Content(type, text, references, newMetadata, ruleSet);
  }

  /** Adds the fields that responses and stored values share. The type is left out for Avro. */
  ObjectNode addTo(ObjectNode json) {
    if (!type.equals("AVRO")) {
      json.put("schemaType", type);
    }
    if (!references.isEmpty()) {
      ArrayNode list = json.putArray("references");
      references.forEach(one ->
          list.addObject()
              .put("name", one.name())
              .put("subject", one.subject())
              .put("version", one.version()));
    }
    if (metadata != null) {
      json.set("metadata", metadata);
    }
    if (ruleSet != null) {
      json.set("ruleSet", ruleSet);
    }
    return json.put("schema", text);
  }

  /** A fingerprint for record headers. Equal content is found by comparing, never by this. */
  String guid() {
    return Guids.of(addTo(Nodes.object()));
  }

  /** The GUIDs that Confluent's registry and release 0.4 compute for it. */
  List<String> guids() {
    return List.of(guid(), guidOfRelease04());
  }

  String guidOfRelease04() {
    return Guids.ofRelease04(addTo(Nodes.object()));
  }

  /** About the bytes of heap that it takes. */
  long weight() {
    return 200L
        + text.length()
        + references.stream()
            .mapToLong(one -> 300L + one.name().length() + one.subject().length())
            .sum()
        + Stream.of(metadata, ruleSet)
            .filter(Objects::nonNull)
            .mapToLong(part -> 10L * part.toString().length())
            .sum();
  }
}
