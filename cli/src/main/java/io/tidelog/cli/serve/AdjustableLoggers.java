package io.tidelog.cli.serve;

import io.tidelog.config.AdjustableLogging;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.ILoggerFactory;
import org.slf4j.Logger;
import org.slf4j.simple.SimpleLogger;
import org.slf4j.simple.SimpleServiceProvider;

/** Provides SLF4J's simple loggers, with levels that can change while the node runs. */
public final class AdjustableLoggers extends SimpleServiceProvider
    implements ILoggerFactory, AdjustableLogging {
  /** SLF4J numbers its levels in steps of ten. No event is FATAL. */
  private static final List<String> LEVELS =
      List.of("TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL");

  private static final int STEP = 10;

  /** At DEBUG the AWS SDK logs session tokens, so it never follows an ancestor. */
  private static final String AWS_SDK = "software.amazon";

  private final Map<String, AdjustableLogger> loggers = new HashMap<>();
  private final Map<String, Integer> altered = new HashMap<>();

  /** The loggers that had a level of their own at startup. */
  private final Set<String> configured = new HashSet<>(List.of(AWS_SDK));

  /** For SLF4J. */
  public AdjustableLoggers() {
    configured.addAll(SimpleLogging.configuredLoggers());
  }

  @Override
  public ILoggerFactory getLoggerFactory() {
    return this;
  }

  @Override
  public synchronized Logger getLogger(String name) {
    return logger(name);
  }

  private AdjustableLogger logger(String name) {
    AdjustableLogger logger = loggers.get(name);
    if (logger == null) {
      logger = new AdjustableLogger(name);
      update(logger);
      loggers.put(name, logger);
    }
    return logger;
  }

  @Override
  public synchronized Map<String, String> levels() {
    Set<String> names = new HashSet<>(loggers.keySet());
    names.addAll(configured);
    Map<String, String> levels = new TreeMap<>();
    for (String known : names) {
      for (String name = known; !levels.containsKey(name); name = parentOf(name)) {
        levels.put(name, LEVELS.get(logger(name).threshold / STEP));
      }
    }
    return levels;
  }

  @Override
  public synchronized void setLevel(String logger, String level) {
    altered.put(logger, LEVELS.indexOf(level) * STEP);
    loggers.values().forEach(this::update);
  }

  @Override
  public synchronized void resetLevel(String logger) {
    altered.remove(logger);
    loggers.values().forEach(this::update);
  }

  private void update(AdjustableLogger logger) {
    String source = logger.getName();
    while (!altered.containsKey(source) && !configured.contains(source) && !source.equals(ROOT)) {
      source = parentOf(source);
    }
    logger.threshold = altered.getOrDefault(source, logger.startupLevel());
  }

  private static String parentOf(String name) {
    int dot = name.lastIndexOf('.');
    return dot < 0 ? ROOT : name.substring(0, dot);
  }

  private static final class AdjustableLogger extends SimpleLogger {
    private static final long serialVersionUID = 1L;

    private volatile int threshold;

    AdjustableLogger(String name) {
      super(name);
    }

    int startupLevel() {
      return currentLogLevel;
    }

    @Override
    protected boolean isLevelEnabled(int level) {
      return level >= threshold;
    }
  }
}
