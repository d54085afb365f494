package io.tidelog.schemas.source;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A schema as a registry has it.
 *
 * @param type AVRO, PROTOBUF or JSON; empty if the registry does not say
 */
public record Registered(int id, String type, String text, List<Reference> references) {
  /** The most JSON for one schema. */
  static final int MAX_BYTES = (int) Math.min(8 << 20, Runtime.getRuntime().maxMemory() / 128);

  private static final ObjectMapper MAPPER =
      new ObjectMapper(
          JsonFactory.builder()
              .streamReadConstraints(StreamReadConstraints.builder().maxTokenCount(100_000).build())
              .build());

  /** Another schema, which this one knows by a name. */
  public record Reference(String name, String subject, int version) {}

  /** A missing node if the bytes are null or not JSON. */
  public static JsonNode tree(byte[] json) {
    try {
      return json == null || json.length > MAX_BYTES
          ? MissingNode.getInstance()
          : MAPPER.readTree(json);
    } catch (IOException notJson) {
      return MissingNode.getInstance();
    }
  }

  /** A registry's responses and the values in its topic have the same fields. */
  public static Optional<Registered> of(JsonNode json, int usualId) {
    if (!json.path("schema").isTextual()) {
      return Optional.empty();
    }
    return Optional.of(
        new Registered(
            json.path("id").asInt(usualId),
            json.path("schemaType").asText(""),
            json.get("schema").textValue(),
            json.path("references")
                .valueStream()
                .map(reference ->
                    new Reference(
                        reference.path("name").asText(),
                        reference.path("subject").asText(),
                        reference.path("version").asInt(SchemaSource.LATEST)))
                .toList()));
  }

  /**
   * Equal for two spellings of one schema that differ in white space or the order of references.
   */
  public List<Object> essence() {
    return List.of(
        type.isEmpty() ? "AVRO" : type,
        text.replaceAll("\\s+", ""),
        references.stream()
            .map(to -> List.of(to.name, to.subject.replaceFirst("^:\\.:", ""), to.version))
            .collect(Collectors.toSet()));
  }

  /** About how much memory it takes, in characters. */
  public long weight() {
    return 200L
        + type.length()
        + text.length()
        + references.stream().mapToLong(r -> 100L + r.name.length() + r.subject.length()).sum();
  }
}
