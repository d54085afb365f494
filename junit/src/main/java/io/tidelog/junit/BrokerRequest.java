package io.tidelog.junit;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * The parsed {@link TidelogTest} of a class.
 *
 * @param owner the test class that has or inherits the annotation
 * @param topics the partition count of each topic
 */
record BrokerRequest(
    Class<?> owner,
    TidelogTest.Scope scope,
    int nodes,
    Map<String, String> settings,
    Map<String, Integer> topics,
    Map<String, Map<String, String>> groupConfigs) {

  static final String REGISTRY_ADDRESS = "tidelog.registry.address";

  /** Empty if the class has no annotation, even if an enclosing class has one. */
  static Optional<BrokerRequest> of(Class<?> type) {
    return AnnotationSupport.findAnnotation(type, TidelogTest.class)
        .map(annotation ->
            new BrokerRequest(
                type,
                Framework.QUARKUS.runs(type) ? TidelogTest.Scope.RUN : annotation.scope(),
                annotation.nodes(),
                settings(type, annotation),
                topics(type, annotation),
                groupConfigs(type, annotation)));
  }

  /** Requests with equal keys share a broker. */
  Object key() {
    return scope == TidelogTest.Scope.RUN ? List.of(nodes, settings) : owner;
  }

  private static Map<String, String> settings(Class<?> type, TidelogTest annotation) {
    Map<String, String> settings = new LinkedHashMap<>();
    String[] entries = annotation.settings();
    for (int i = 0; i < entries.length; i++) {
      String[] parts = entries[i].split("=", 2);
      if (parts.length < 2 || parts[0].isBlank()) {
        // The entry may hold a password, so the message gives only its position.
        throw invalid(type, "setting " + (i + 1) + " must have the form name=value");
      }
      if (settings.put(parts[0].strip(), parts[1].strip()) != null) {
        throw invalid(type, "setting " + parts[0].strip() + " is given twice");
      }
    }
    if (annotation.schemaRegistry()) {
      settings.putIfAbsent(REGISTRY_ADDRESS, "127.0.0.1:0");
    }
    return settings;
  }

  private static Map<String, Integer> topics(Class<?> type, TidelogTest annotation) {
    Map<String, Integer> topics = new LinkedHashMap<>();
    for (String topic : annotation.topics()) {
      String[] parts = topic.split(":", 2);
      String count = parts.length < 2 ? Integer.toString(annotation.partitions()) : parts[1];
      if (!count.matches("[1-9][0-9]{0,8}")) {
        throw invalid(
            type,
            "topic \"%s\" must have the form name or name:partitions, with at least 1 partition"
                .formatted(topic));
      }
      if (topics.put(parts[0], Integer.valueOf(count)) != null) {
        throw invalid(type, "topic " + parts[0] + " is given twice");
      }
    }
    return topics;
  }

  private static Map<String, Map<String, String>> groupConfigs(
      Class<?> type, TidelogTest annotation) {
    Map<String, Map<String, String>> groups = new LinkedHashMap<>();
    for (String entry : annotation.groupConfigs()) {
      // A group id and a value may both have a colon, as by_duration:PT1H does.
      int equals = entry.indexOf('=');
      int colon = entry.lastIndexOf(':', equals);
      if (colon <= 0) {
        throw invalid(
            type, "group config \"%s\" must have the form group:name=value".formatted(entry));
      }
      groups
          .computeIfAbsent(entry.substring(0, colon), first -> new LinkedHashMap<>())
          .put(entry.substring(colon + 1, equals).strip(), entry.substring(equals + 1).strip());
    }
    return groups;
  }

  private static ExtensionConfigurationException invalid(Class<?> type, String problem) {
    return new ExtensionConfigurationException(
        "@TidelogTest on " + type.getName() + ": " + problem + ".");
  }
}
