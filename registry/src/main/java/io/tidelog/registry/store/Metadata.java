package io.tidelog.registry.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tidelog.schemas.format.JsonValue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The tags, properties and sensitive names of a schema. No metadata differs from {@code {}}. */
final class Metadata {
  static final String DEFAULT = "defaultMetadata";
  static final String OVERRIDE = "overrideMetadata";
  static final int MAX_CHARS = 20_000;

  private static final String VERSION = "confluent:version";

  private Metadata() {}

  /** The sorted union, in which a later layer's tags and properties win. Null without a layer. */
  static @Nullable JsonNode merged(@Nullable JsonNode... layers) {
    ObjectNode all = Nodes.object();
    boolean hasLayer = false;
    for (JsonNode layer : layers) {
      if (layer != null && layer.isObject()) {
        hasLayer = true;
        layer
            .path("tags")
            .forEachEntry((path, tags) -> all.withObjectProperty("tags").set(path, union(tags)));
        layer
            .path("properties")
            .forEachEntry(
                (key, value) -> all.withObjectProperty("properties").put(key, value.asText()));
        if (!layer.path("sensitive").isEmpty()) {
          all.set("sensitive", union(all.path("sensitive"), layer.get("sensitive")));
        }
      }
    }
    return hasLayer ? JsonValue.sorted(all) : null;
  }

  private static JsonNode union(JsonNode... lists) {
    return Nodes.of(
        Stream.of(lists)
            .flatMap(JsonNode::valueStream)
            .map(JsonNode::asText)
            .distinct()
            .sorted()
            .toList());
  }

  /** About the bytes of heap that the metadata in a config takes. */
  static long weightIn(@Nullable JsonNode config) {
    return config == null
        ? 0
        : 10L
            * (config.path(DEFAULT).toString().length()
                + config.path(OVERRIDE).toString().length());
  }

  static boolean hasVersion(@Nullable JsonNode metadata) {
    return !versionIn(metadata).isEmpty();
  }

  static JsonNode withVersion(@Nullable JsonNode metadata, int number) {
    return merged(metadata, Nodes.object().set("properties", Nodes.object().put(VERSION, number)));
  }

  /** Whether both say the same, apart from the number of their version. */
  static boolean agree(@Nullable JsonNode first, @Nullable JsonNode second) {
    return withVersion(first, 0).equals(withVersion(second, 0));
  }

  static String versionIn(@Nullable JsonNode metadata) {
    return metadata == null ? "" : metadata.path("properties").path(VERSION).asText();
  }
}
