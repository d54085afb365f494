package io.tidelog.handler.config;

import io.tidelog.config.AdjustableLogging;
import io.tidelog.config.ConfigSteps.Step;
import io.tidelog.config.ConfigSteps.Verb;
import io.tidelog.config.ConfigValue;
import io.tidelog.config.DescribedConfig;
import io.tidelog.replica.MetadataCache;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.LogLevelConfig;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Describes and alters the log levels of this process. No level is stored or forwarded. */
record LoggerLevels(MetadataCache cache) {
  private static final Logger LOG = LoggerFactory.getLogger(LoggerLevels.class);

  List<DescribedConfig> describe(String nodeId) {
    checkId(nodeId);
    if (LoggerFactory.getILoggerFactory() instanceof AdjustableLogging logging) {
      return logging.levels().entrySet().stream()
          .map(logger -> config(logger.getKey(), logger.getValue(), /* isReadOnly= */ false))
          .toList();
    }
    return Stream.of("io.tidelog", "org.apache.kafka", AdjustableLogging.ROOT)
        .map(name -> config(name, level(LoggerFactory.getLogger(name)), /* isReadOnly= */ true))
        .toList();
  }

  /** Kafka's tools only list loggers that have this source. */
  private static DescribedConfig config(String name, String level, boolean isReadOnly) {
    ConfigValue value = new ConfigValue(name, level, ConfigSource.DYNAMIC_BROKER_LOGGER_CONFIG);
    return new DescribedConfig(
        name, ConfigDef.Type.STRING, null, level, List.of(value), isReadOnly);
  }

  /** Applies all steps, or throws an API exception and applies none. */
  void alter(ConfigAccess client, String nodeId, List<Step> steps, boolean validateOnly) {
    client.requireAlterLoggers(cache.settings());
    checkId(nodeId);
    if (!(LoggerFactory.getILoggerFactory() instanceof AdjustableLogging logging)) {
      throw new InvalidConfigurationException(
          "This node logs through the logging library of its application. Set the log levels there.");
    }
    Set<String> loggers = logging.levels().keySet();
    steps.forEach(step -> check(step, loggers));
    if (validateOnly) {
      return;
    }
    // The lines come first, because a new level may hide them.
    for (Step step : steps) {
      LOG.warn(
          "{} sets the log level of {} to {}",
          client.request().principal(),
          step.config(),
          step.verb() == Verb.SET ? step.value() : "its default");
    }
    for (Step step : steps) {
      if (step.verb() == Verb.SET) {
        logging.setLevel(step.config(), step.value());
      } else {
        logging.resetLevel(step.config());
      }
    }
  }

  private static void check(Step step, Set<String> loggers) {
    if (step.verb() == Verb.APPEND || step.verb() == Verb.SUBTRACT) {
      throw new InvalidRequestException(step.verb() + " does not apply to a log level.");
    }
    if (!loggers.contains(step.config())) {
      throw new InvalidConfigurationException("Logger " + step.config() + " does not exist.");
    }
    if (step.verb() == Verb.SET && !LogLevelConfig.VALID_LOG_LEVELS.contains(step.value())) {
      throw new InvalidConfigurationException(
          "Invalid log level %s for %s: expected FATAL, ERROR, WARN, INFO, DEBUG or TRACE."
              .formatted(step.value(), step.config()));
    }
    if (step.verb() == Verb.DELETE && step.config().equals(AdjustableLogging.ROOT)) {
      throw new InvalidRequestException("The level of the root logger cannot be deleted.");
    }
  }

  private void checkId(String nodeId) {
    String expected = cache.configs().thisBroker().name();
    if (!nodeId.equals(expected)) {
      throw new InvalidRequestException(
          "Unexpected broker id, expected %s, but received %s.".formatted(expected, nodeId));
    }
  }

  private static String level(Logger logger) {
    if (logger.isTraceEnabled()) {
      return "TRACE";
    }
    if (logger.isDebugEnabled()) {
      return "DEBUG";
    }
    if (logger.isInfoEnabled()) {
      return "INFO";
    }
    if (logger.isWarnEnabled()) {
      return "WARN";
    }
    return logger.isErrorEnabled() ? "ERROR" : "OFF";
  }
}
