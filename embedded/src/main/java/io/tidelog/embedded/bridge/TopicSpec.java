package io.tidelog.embedded.bridge;

import java.util.Map;
import java.util.Objects;

/** A topic to create. */
public record TopicSpec(String name, int partitions, Map<String, String> configs) {
  public TopicSpec {
    Objects.requireNonNull(name, "name");
    if (partitions < 1) {
      throw new IllegalArgumentException(
          "Invalid partition count " + partitions + " for topic " + name + ": expected 1 or more.");
    }
    configs = Map.copyOf(configs);
  }
}
