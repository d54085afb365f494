package io.tidelog.cli;

import java.io.InputStream;
import java.util.Map;
import java.util.Properties;
import org.slf4j.LoggerFactory;

/**
 * Starts SLF4J's simple logger without opening a jar. Otherwise SLF4J searches every jar for
 * providers, and the logger reads {@code simplelogger.properties}, which together take more than a
 * tenth of startup.
 */
final class SimpleLogging {
  static final String PREFIX = "org.slf4j.simpleLogger.";

  /** The contents of {@code simplelogger.properties}, without the prefix. A test compares them. */
  static final Map<String, String> DEFAULTS =
      Map.ofEntries(
          Map.entry("logFile", "System.err"),
          Map.entry("showThreadName", "false"),
          Map.entry("showLogName", "false"),
          Map.entry("showShortLogName", "false"),
          Map.entry("defaultLogLevel", "warn"),
          Map.entry("log.io.tidelog", "info"),
          Map.entry("log.org.apache.kafka", "warn"),
          Map.entry("log.kafka.authorizer.logger", "info"),
          Map.entry("log.org.apache.kafka.coordinator.group.GroupMetadataManager", "info"),
          Map.entry("log.org.apache.kafka.clients", "off"),
          Map.entry("log.org.apache.kafka.common.telemetry", "error"));

  private SimpleLogging() {}

  /** System properties that are already set take precedence. */
  static void start() {
    Properties system = System.getProperties();
    system.putIfAbsent("slf4j.provider", "org.slf4j.simple.SimpleServiceProvider");
    system.putIfAbsent("slf4j.internal.verbosity", "WARN");
    DEFAULTS.forEach((key, value) -> system.putIfAbsent(PREFIX + key, value));
    Thread thread = Thread.currentThread();
    ClassLoader usual = thread.getContextClassLoader();
    thread.setContextClassLoader(new WithoutResources(usual));
    try {
      LoggerFactory.getILoggerFactory();
    } finally {
      thread.setContextClassLoader(usual);
    }
  }

  /** The simple logger asks the context class loader for its file. */
  private static final class WithoutResources extends ClassLoader {
    WithoutResources(ClassLoader parent) {
      super(parent);
    }

    @Override
    public InputStream getResourceAsStream(String name) {
      return null;
    }
  }
}
