package io.tidelog.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The variables of Kafka's scripts, which only Tidelog's scripts of the same names read. */
final class KafkaVariables {
  /** Set by {@code kafka-server-start.sh} and by the image's entry script. */
  static final String APPLIED = "TIDELOG_KAFKA_SCRIPT";

  private static final List<String> FOR_THE_JVM =
      List.of(
          "KAFKA_HEAP_OPTS",
          "KAFKA_JVM_PERFORMANCE_OPTS",
          "KAFKA_OPTS",
          "KAFKA_JMX_OPTS",
          "JMX_PORT");

  private KafkaVariables() {}

  /** One line for each kind of variable that is set and has no effect. */
  static List<String> warnings(Map<String, String> environment) {
    List<String> ignored = new ArrayList<>();
    for (String name : FOR_THE_JVM) {
      if (!environment.containsKey(APPLIED) && !environment.getOrDefault(name, "").isBlank()) {
        ignored.add(name);
      }
    }
    List<String> warnings = new ArrayList<>();
    if (!ignored.isEmpty()) {
      warnings.add(
          "Ignoring "
              + String.join(", ", ignored)
              + " in the environment. Use TIDELOG_JAVA_OPTS, or start the node with the package's kafka-server-start.sh.");
    }
    if (!environment.getOrDefault("KAFKA_LOG4J_OPTS", "").isBlank()
        || System.getProperty("log4j.configuration") != null
        || System.getProperty("log4j2.configurationFile") != null) {
      warnings.add(
          "Tidelog reads no Log4j file. Set the levels with TIDELOG_LOG_LEVEL, such as warn,kafka.authorizer.logger=debug.");
    }
    return warnings;
  }
}
