package io.tidelog.released;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Records subjects whose versions differ only in their metadata. A release after 0.4 continues the
 * directory of 0.4, and repeats its requests in subjects of its own.
 */
final class RecordSchemaMetadata {
  static final String ZIP = "registry-metadata.zip";
  static final String REGISTRATIONS = "registry-metadata-registrations.txt";

  private static final SortedMap<String, String> TEXTS =
      new TreeMap<>(
          Map.of(
              "AVRO", "{'type': 'record', 'name': '%s', 'fields': []}",
              "JSON", "{'type': 'object', 'title': '%s'}",
              "PROTOBUF",
                  "syntax = 'proto3'; message %s { oneof how { bool b = 2; } bool a = 1; }"));

  private static final SortedMap<String, List<String>> METADATA =
      new TreeMap<>(
          Map.of(
              "Owners",
                  List.of(
                      "null",
                      "{'properties': {'owner': 'ann'}}",
                      "{'properties': {'owner': 'bob'}}"),
              "Types",
                  List.of("{}", "{'properties': {'major': 1}}", "{'properties': {'major': '1'}}"),
              "Lists", List.of("{'sensitive': ['z', 'a']}", "{'sensitive': ['a', 'z']}")));

  private RecordSchemaMetadata() {}

  static void record(Release release, Facts facts, Path data) throws Exception {
    if (!release.equals(Release.CFA99913)) {
      Release.CFA99913.extract(ZIP, data.getParent());
    }
    List<String> lines = new ArrayList<>();
    try (RegistryNode registry = new RegistryNode(data)) {
      registry.send("PUT /config {\"compatibility\": \"NONE\"}");
      beginSubjects(registry, release.commit());
      for (String type : TEXTS.keySet()) {
        for (var versions : METADATA.entrySet()) {
          for (String metadata : versions.getValue()) {
            ObjectNode schema = schema(type, versions.getKey());
            schema.set("metadata", new ObjectMapper().readTree(metadata.replace('\'', '"')));
            String request = request(release.commit(), type, versions.getKey(), schema);
            lines.add(registry.send(request).get("id") + " " + request);
          }
        }
      }
    }
    facts.once(REGISTRATIONS, lines);
    release.compress(data, ZIP);
  }

  /** Gives each subject with this prefix a first version that no other release has stored. */
  static void beginSubjects(RegistryNode registry, String prefix) throws Exception {
    for (String type : TEXTS.keySet()) {
      for (String name : METADATA.keySet()) {
        registry.send(request(prefix, type, name, schema(type, "First_" + prefix)));
      }
    }
  }

  /** Whether a registration's metadata means the same as that of the registration before it. */
  static boolean isSecondSpelling(String line) {
    return line.contains("\"major\":\"1\"") || line.contains("[\"a\",\"z\"]");
  }

  private static String request(String prefix, String type, String name, ObjectNode schema) {
    return "POST /subjects/%s-%s-%s/versions %s".formatted(prefix, type, name, schema);
  }

  private static ObjectNode schema(String type, String name) {
    return RecordRegistry.schema(type, TEXTS.get(type).formatted(name).replace('\'', '"'));
  }
}
