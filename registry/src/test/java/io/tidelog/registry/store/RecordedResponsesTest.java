package io.tidelog.registry.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.schemas.source.Registry;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Replays requests with this project's own schemas. Confluent Schema Registry 8.3.1 responded.
 *
 * <p>Each line of the resource is a case with steps. A step's "expect" has the status and some
 * fields of the response; "value", "items" and "ids" stand for a whole response. A letter stands
 * for one id within its case. "or" is accepted too, where Confluent missed an equal schema.
 */
class RecordedResponsesTest {
  private static final JsonNode DEFAULTS =
      Nodes.parse(
          "{\"schemaType\":\"AVRO\",\"references\":[],\"deleted\":false,\"metadata\":null}");

  private final Map<Integer, String> letters = new HashMap<>();

  @Test
  void every_response_is_that_of_confluents_server() throws IOException {
    List<String> differences = new ArrayList<>();
    try (TestRegistry registry = new TestRegistry();
        InputStream resource = getClass().getResourceAsStream("/confluent-8.3.1.jsonl")) {
      List<JsonNode> cases =
          new String(resource.readAllBytes(), UTF_8).lines().map(Nodes::parse).toList();
      assertThat(cases).hasSize(186);
      for (JsonNode recorded : cases) {
        letters.clear();
        for (JsonNode step : recorded.get("steps")) {
          differences.addAll(replay(registry, step));
        }
      }
    }
    assertThat(differences).isEmpty();
  }

  private List<String> replay(TestRegistry registry, JsonNode step) throws IOException {
    String path = step.get("path").asText();
    for (var id : letters.entrySet()) {
      path = path.replace("{" + id.getValue() + "}", id.getKey().toString());
    }
    Registry.Response response = registry.send(step.get("method").asText(), path, step.get("body"));
    JsonNode expected =
        step.get(step.at("/or/status").asInt() == response.status() ? "or" : "expect");
    List<String> differences = new ArrayList<>();
    for (var field : expected.properties()) {
      JsonNode actual = actual(response, field.getKey(), field.getValue());
      if (!actual.equals(field.getValue())) {
        differences.add("%s: expected %s, got %s%n".formatted(path, field, actual));
      }
    }
    return differences;
  }

  private JsonNode actual(Registry.Response response, String name, JsonNode expected) {
    JsonNode body = response.body();
    if (name.equals("id") && expected.isTextual() && body.has("id")) {
      if (!letters.containsValue(expected.asText())) {
        letters.putIfAbsent(body.get("id").asInt(), expected.asText());
      }
      return Nodes.of(letterOf(body.get("id")));
    }
    return switch (name) {
      case "status" -> Nodes.of(response.status());
      case "value", "items" -> body;
      case "ids" -> Nodes.of(body.valueStream().map(this::letterOf).sorted().toList());
      default -> (body.has(name) ? body : DEFAULTS).path(name);
    };
  }

  private String letterOf(JsonNode id) {
    return letters.getOrDefault(id.asInt(), "a new id");
  }
}
