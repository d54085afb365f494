package io.tidelog.cli.serve;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.StampedLog;
import java.io.File;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The log levels and the log format of {@code tidelog serve}.
 *
 * @param properties the system properties that override the default levels
 */
record ServeLogging(Map<String, String> properties, boolean isJson) {
  private static final String PREFIX = SimpleLogging.PREFIX;
  private static final List<String> LEVELS =
      List.of("off", "error", "warn", "info", "debug", "trace");

  /** The loggers whose INFO events an operator needs: ours, denied requests and rebalances. */
  private static final List<String> BROKER_LOGGERS =
      List.of(
          "io.tidelog",
          "kafka.authorizer.logger",
          "org.apache.kafka.coordinator.group.GroupMetadataManager");

  /**
   * Reads the options and the environment.
   *
   * @throws CommandException if a level or the format is unknown
   */
  static ServeLogging of(ServeOptions options, Map<String, String> environment) {
    Map<String, String> properties = new LinkedHashMap<>();
    if (options.env()) {
      for (String variable : List.of("KAFKA_LOG4J_ROOT_LOGLEVEL", "KAFKA_LOG4J_LOGGERS")) {
        addLevels(properties, variable, environment.get(variable));
      }
    }
    addLevels(properties, "TIDELOG_LOG_LEVEL", environment.get("TIDELOG_LOG_LEVEL"));
    addLevels(properties, "--log-level", options.logLevel());
    return new ServeLogging(
        properties,
        options.logFormat() == null
            ? isJson("TIDELOG_LOG_FORMAT", environment.getOrDefault("TIDELOG_LOG_FORMAT", ""))
            : isJson("--log-format", options.logFormat()));
  }

  private static boolean isJson(String origin, String format) {
    if (!format.isEmpty() && !format.equalsIgnoreCase("text") && !format.equalsIgnoreCase("json")) {
      throw CommandException.usage(origin + " is \"" + format + "\", expected text or json");
    }
    return format.equalsIgnoreCase("json");
  }

  /** Reads a list of LEVEL and LOGGER=LEVEL. */
  private static void addLevels(Map<String, String> properties, String origin, String list) {
    if (list == null || list.isBlank()) {
      return;
    }
    Map<String, String> named = new LinkedHashMap<>();
    for (String item : list.split(",", -1)) {
      int equals = item.indexOf('=');
      String level = level(item.substring(equals + 1));
      if (!LEVELS.contains(level)) {
        throw CommandException.usage(
            "%s is \"%s\", expected a list of LEVEL or LOGGER=LEVEL, with the levels %s"
                .formatted(origin, list, String.join(", ", LEVELS)));
      }
      if (equals < 0) {
        setAll(properties, level);
      } else {
        named.put(PREFIX + "log." + item.substring(0, equals).trim(), level);
      }
    }
    properties.putAll(named);
  }

  /** Log4j has two more levels. */
  private static String level(String text) {
    String level = text.trim().toLowerCase(Locale.ROOT);
    return level.equals("fatal") ? "error" : level.equals("all") ? "trace" : level;
  }

  /** From INFO on, the libraries stay one level quieter than the broker. */
  private static void setAll(Map<String, String> properties, String level) {
    int rank = LEVELS.indexOf(level);
    String libraries = rank < LEVELS.indexOf("info") ? level : LEVELS.get(rank - 1);
    properties.clear();
    properties.put(PREFIX + "defaultLogLevel", libraries);
    properties.put(PREFIX + "log.org.apache.kafka", libraries);
    if (libraries.equals("debug")) {
      // At DEBUG the AWS SDK logs each request that it signs, with the session token.
      properties.put(PREFIX + "log.software.amazon", "info");
    }
    for (String logger : BROKER_LOGGERS) {
      properties.put(PREFIX + "log." + logger, level);
    }
  }

  /** Sets the levels and starts logging. Call it before the first logger is created. */
  void apply() {
    System.getProperties().putAll(properties);
    if (System.err instanceof StampedLog log) {
      log.writeInBackground();
      if (isJson) {
        log.useJson();
      }
    }
    // A class path with more than Tidelog's jar may bring another provider, which SLF4J finds.
    if (!System.getProperty("java.class.path", "").contains(File.pathSeparator)) {
      SimpleLogging.start();
    } else {
      SimpleLogging.replaceSimpleProvider();
    }
  }

  /** Waits until the log is written. Call it before the process ends. */
  void drain() {
    if (System.err instanceof StampedLog log) {
      log.drain();
    }
  }
}
