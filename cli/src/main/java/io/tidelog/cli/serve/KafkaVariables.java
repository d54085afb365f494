package io.tidelog.cli.serve;

import io.tidelog.config.ImageEnvironment;
import io.tidelog.config.Printable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds variables without effect: those of Kafka's scripts, which only Tidelog's scripts of the
 * same names read, and unknown ones with Tidelog's prefix.
 */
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

  /** VERSION and HOME are customary in users' own images. The test packages read BIN. */
  private static final String OWN =
      "TIDELOG_(BIN|BOOTSTRAP_SERVER|CLASS_ARCHIVES|COMMAND_CONFIG|COMPILER_TUNING|HEAP|HOME|IMAGE_ROOT"
          + "|JAVA_OPTS|KAFKA_SCRIPT|LOG_FORMAT|LOG_LEVEL|PROFILE|SECRETS_DIR|TEST_API(_URL)?|VERSION)";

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
    if (!environment.getOrDefault("KAFKA_GC_LOG_OPTS", "").isBlank()) {
      warnings.add("Ignoring KAFKA_GC_LOG_OPTS. Put -Xlog:gc:file=... into TIDELOG_JAVA_OPTS.");
    }
    Set<String> unknown = new TreeSet<>();
    for (Map.Entry<String, String> variable : environment.entrySet()) {
      String name = variable.getKey();
      if (name.startsWith("TIDELOG_")
          && !name.matches(OWN)
          && !ImageEnvironment.isServiceLink(name, variable.getValue())) {
        unknown.add(Printable.of(name));
      }
    }
    if (!unknown.isEmpty()) {
      warnings.add(
          "Ignoring "
              + String.join(", ", unknown)
              + " in the environment. The variable of a setting starts with KAFKA_, as in KAFKA_TIDELOG_DURABILITY, and needs --env.");
    }
    return warnings;
  }
}
