package io.tidelog.released;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Records a {@link RegistryNode} with all formats, references, metadata and deletions. */
final class RecordRegistry {
  private static final String AVRO_MONEY =
      """
      {"type": "record", "name": "Money", "namespace": "shop", "doc": "In €", "z": 1, "a": 2, "fields": [
        {"name": "amount", "type": {"type": "bytes", "logicalType": "decimal", "scale": 2, "precision": 9}}]}
      """;
  private static final String AVRO_ORDER =
      """
      {"type": "record", "name": "Order", "fields": [{"name": "price", "type": "shop.Money"}]}
      """;
  private static final String PROTOBUF_MONEY =
      """
      syntax = "proto3"; package shop; message Money { int64 cents = 1; }
      """;
  private static final String PROTOBUF_PAYMENT =
      """
      syntax = "proto3";
      import "money.proto";
      import "google/protobuf/timestamp.proto";
      // A field follows the oneof, and a nested message follows the map.
      message Payment {
        oneof method { string card = 3; string account = 2; }
        shop.Money amount = 1;
        map<string, Note> notes = 4;
        message Note { google.protobuf.Timestamp time = 1; }
      }
      """;
  private static final String JSON_MONEY =
      """
      {"type": "number", "minimum": 0.10}
      """;
  private static final String JSON_REFUND =
      """
      {"type": "object", "properties": {"sum": {"$ref": "money.json"}}, "additionalProperties": false}
      """;

  private final RegistryNode registry;
  private final List<String> registrations = new ArrayList<>();

  private RecordRegistry(RegistryNode registry) {
    this.registry = registry;
  }

  static void record(Release release, Facts facts, Path data) throws Exception {
    try (RegistryNode registry = new RegistryNode(data)) {
      RecordRegistry recorder = new RecordRegistry(registry);
      recorder.fill();
      facts.once("registry-registrations.txt", recorder.registrations);
    }
    release.compress(data, "registry.zip");
    try (RegistryNode registry = new RegistryNode(data)) {
      facts.once("registry-stored.txt", registry.stored());
      registry.exercise(facts);
    }
  }

  private void fill() throws Exception {
    registerFormat("AVRO", "shop.Money", AVRO_MONEY, "orders", AVRO_ORDER);
    registerFormat("PROTOBUF", "money.proto", PROTOBUF_MONEY, "payments", PROTOBUF_PAYMENT);
    registerFormat("JSON", "money.json", JSON_MONEY, "refunds", JSON_REFUND);
    registry.send("PUT /config {\"compatibility\": \"BACKWARD_TRANSITIVE\"}");
    registry.send("PUT /config/orders-value {\"compatibility\": \"FULL\"}");
    registry.send("PUT /mode/imported {\"mode\": \"IMPORT\"}");
    registry.send(
        "POST /subjects/imported/versions "
            + schema("AVRO", "\"int\"").put("id", 100).put("version", 7));
    registry.send("POST /subjects/deleted/versions " + schema("AVRO", "\"long\""));
    registry.send("DELETE /subjects/deleted");
    // The highest id, which no later schema may get.
    registry.send("POST /subjects/purged/versions " + schema("AVRO", "\"float\""));
    registry.send("DELETE /subjects/purged");
    registry.send("DELETE /subjects/purged?permanent=true");
  }

  /** Registers a schema with a reference: as it is, normalized, and with metadata. */
  private void registerFormat(
      String type, String reference, String referencedText, String topic, String text)
      throws Exception {
    register(reference + "/versions", schema(type, referencedText));
    ObjectNode schema = schema(type, text);
    schema
        .putArray("references")
        .addObject()
        .put("name", reference)
        .put("subject", reference)
        .put("version", 1);
    register(topic + "-value/versions", schema);
    register(topic + "-normalized/versions?normalize=true", schema);
    ObjectNode metadata = schema.putObject("metadata");
    metadata.putObject("properties").put("owner", "billing").put("contact", "ops");
    metadata.putObject("tags").putArray("**.amount").add("PRIVATE");
    metadata.putArray("sensitive").add("contact");
    register(topic + "-key/versions", schema);
    metadata.putObject("properties").put("owner", "sales");
    register(topic + "-key/versions", schema);
  }

  private void register(String path, ObjectNode schema) throws Exception {
    String request = "POST /subjects/" + path + " " + schema;
    registrations.add(registry.send(request).get("id") + " " + request);
  }

  static ObjectNode schema(String type, String text) {
    return new ObjectMapper().createObjectNode().put("schemaType", type).put("schema", text);
  }
}
