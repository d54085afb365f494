package io.tidelog.cli.serve;

import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.ServiceLoader;
import org.slf4j.LoggerFactory;
import org.slf4j.simple.SimpleLogger;
import org.slf4j.simple.SimpleServiceProvider;
import org.slf4j.spi.SLF4JServiceProvider;

/**
 * Starts SLF4J's simple logger without opening a jar. Otherwise SLF4J searches every jar for
 * providers, and the logger reads {@code simplelogger.properties}, which together take more than a
 * tenth of startup.
 */
public final class SimpleLogging {
  public static final String PREFIX = "org.slf4j.simpleLogger.";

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
    selectProvider();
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

  /** Selects our provider, unless the class path has another one before the simple logger. */
  static void replaceSimpleProvider() {
    if (ServiceLoader.load(SLF4JServiceProvider.class).findFirst().orElse(null)
        instanceof SimpleServiceProvider) {
      selectProvider();
    }
  }

  private static void selectProvider() {
    System.getProperties().putIfAbsent("slf4j.provider", AdjustableLoggers.class.getName());
    System.getProperties().putIfAbsent("slf4j.internal.verbosity", "WARN");
  }

  /** The loggers to which a default or a system property gives a level. */
  static List<String> configuredLoggers() {
    List<String> keys = new ArrayList<>(System.getProperties().stringPropertyNames());
    for (String key : DEFAULTS.keySet()) {
      keys.add(PREFIX + key);
    }
    List<String> loggers = new ArrayList<>();
    for (String key : keys) {
      if (key.startsWith(SimpleLogger.LOG_KEY_PREFIX)) {
        loggers.add(key.substring(SimpleLogger.LOG_KEY_PREFIX.length()));
      }
    }
    return loggers;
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
