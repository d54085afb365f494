package io.tidelog.embedded.isolated;

import io.tidelog.embedded.bridge.Node;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.ILoggerFactory;
import org.slf4j.IMarkerFactory;
import org.slf4j.Logger;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.BasicMarkerFactory;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.NOPMDCAdapter;
import org.slf4j.spi.MDCAdapter;
import org.slf4j.spi.SLF4JServiceProvider;

/**
 * Passes the log lines of all embedded brokers to {@link System.Logger}, the only logging API that
 * both class loaders share.
 */
public final class LogBridge implements SLF4JServiceProvider, ILoggerFactory {
  private static final String LEVEL_PROPERTY = "tidelog.embedded.log.level";

  /** Keeps the broker's copy of Kafka apart from the user's in a logging configuration. */
  private static final String PREFIX = "tidelog.";

  private static volatile int threshold = Level.WARN.toInt();

  private final Map<String, Logger> loggers = new ConcurrentHashMap<>();
  private final IMarkerFactory markers = new BasicMarkerFactory();
  private final MDCAdapter mdc = new NOPMDCAdapter();

  /** For the service loader. */
  public LogBridge() {}

  /** Reads the level from its system property. */
  static void readLevel() {
    String level = System.getProperty(LEVEL_PROPERTY, "warn").toUpperCase(Locale.ROOT);
    try {
      threshold = level.equals("OFF") ? Integer.MAX_VALUE : Level.valueOf(level).toInt();
    } catch (IllegalArgumentException unknown) {
      throw new IllegalArgumentException(
          "Invalid value \"%s\" for %s: expected off, error, warn, info, debug or trace."
              .formatted(System.getProperty(LEVEL_PROPERTY), LEVEL_PROPERTY),
          unknown);
    }
  }

  @Override
  public Logger getLogger(String name) {
    return loggers.computeIfAbsent(name, Forwarder::new);
  }

  @Override
  public ILoggerFactory getLoggerFactory() {
    return this;
  }

  @Override
  public IMarkerFactory getMarkerFactory() {
    return markers;
  }

  @Override
  public MDCAdapter getMDCAdapter() {
    return mdc;
  }

  @Override
  public String getRequestedApiVersion() {
    return "2.0.99";
  }

  @Override
  public void initialize() {}

  private static final class Forwarder extends LegacyAbstractLogger {
    private static final long serialVersionUID = 1L;

    Forwarder(String name) {
      this.name = name;
    }

    @Override
    public boolean isTraceEnabled() {
      return Level.TRACE.toInt() >= threshold;
    }

    @Override
    public boolean isDebugEnabled() {
      return Level.DEBUG.toInt() >= threshold;
    }

    @Override
    public boolean isInfoEnabled() {
      return Level.INFO.toInt() >= threshold;
    }

    @Override
    public boolean isWarnEnabled() {
      return Level.WARN.toInt() >= threshold;
    }

    @Override
    public boolean isErrorEnabled() {
      return Level.ERROR.toInt() >= threshold;
    }

    @Override
    protected String getFullyQualifiedCallerName() {
      return null;
    }

    @Override
    protected void handleNormalizedLoggingCall(
        Level level, Marker marker, String pattern, Object[] arguments, Throwable thrown) {
      if (BrokerContext.isCurrentMuted()) {
        return;
      }
      String message = MessageFormatter.basicArrayFormat(pattern, arguments);
      Thread thread = Thread.currentThread();
      ClassLoader isolated = thread.getContextClassLoader();
      // The user's logging framework may initialize now, and must find its own configuration.
      thread.setContextClassLoader(Node.class.getClassLoader());
      try {
        System.getLogger(PREFIX + name).log(convert(level), message, thrown);
      } finally {
        thread.setContextClassLoader(isolated);
      }
    }

    private static System.Logger.Level convert(Level level) {
      return switch (level) {
        case ERROR -> System.Logger.Level.ERROR;
        case WARN -> System.Logger.Level.WARNING;
        case INFO -> System.Logger.Level.INFO;
        case DEBUG -> System.Logger.Level.DEBUG;
        case TRACE -> System.Logger.Level.TRACE;
      };
    }
  }
}
