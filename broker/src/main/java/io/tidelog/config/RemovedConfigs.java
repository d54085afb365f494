package io.tidelog.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.ConfigurationsImage;

/**
 * Finds configs that Kafka 4.0 removed in the metadata of an older Kafka. They stay in the metadata
 * log, so that the older Kafka can use the directory again.
 */
public final class RemovedConfigs {
  private static final int MAX_NAMED_RESOURCES = 10;
  private static final List<String> NAMES =
      List.of(
          "message.format.version",
          "message.downconversion.enable",
          "message.timestamp.difference.max.ms",
          "log.message.format.version",
          "log.message.downconversion.enable",
          "log.message.timestamp.difference.max.ms");

  private RemovedConfigs() {}

  /** One warning for each removed config that is set, with the resources that have it. */
  public static List<String> warnings(ConfigurationsImage image) {
    Map<String, Set<String>> resourcesByName = new TreeMap<>();
    for (var resource : image.resourceData().entrySet()) {
      for (String name : NAMES) {
        if (resource.getValue().data().containsKey(name)) {
          resourcesByName.computeIfAbsent(name, n -> new TreeSet<>()).add(label(resource.getKey()));
        }
      }
    }
    List<String> warnings = new ArrayList<>();
    for (var found : resourcesByName.entrySet()) {
      Set<String> resources = found.getValue();
      int more = resources.size() - MAX_NAMED_RESOURCES;
      warnings.add(
          "Config %s was removed in Kafka 4.0 and has no effect. It is set on %s%s."
              .formatted(
                  found.getKey(),
                  String.join(", ", resources.stream().limit(MAX_NAMED_RESOURCES).toList()),
                  more > 0 ? " and " + more + " more" : ""));
    }
    return warnings;
  }

  private static String label(ConfigResource resource) {
    if (resource.type() == ConfigResource.Type.TOPIC) {
      return "topic " + resource.name();
    }
    return resource.isDefault() ? "all brokers" : "broker " + resource.name();
  }
}
