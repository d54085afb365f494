package io.tidelog.cli.terminal;

import io.tidelog.protocol.PeerFaults;
import io.tidelog.storage.text.Escape;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Formats the events that slf4j-simple prints, as text or JSON, with the time in UTC. The logger's
 * own date format loads the calendars of all countries, which took a sixth of the startup time.
 *
 * <p>The logger prints {@code LEVEL name - message} as a string, then the lines of a stack trace as
 * objects, and then flushes. Text from clients is escaped, so it cannot forge an event.
 *
 * <p>Kafka's classes log whole requests and the names in them, as often as a client likes. So their
 * events at INFO and above are limited in length and rate.
 */
public final class StampedLog extends PrintStream {
  private static final List<String> LEVELS = List.of("TRACE", "DEBUG", "INFO", "WARN", "ERROR");
  private static final String SEPARATOR = " - ";

  private static final String KAFKA = "org.apache.kafka.";
  private static final int MAX_KAFKA_CHARS = 2_000;

  /** For each logger and level in ten seconds. */
  private static final int MAX_KAFKA_EVENTS = 500;

  private final InstantSource clock;
  private boolean isJson;

  /** The JSON event that waits for its stack trace, or null. */
  private Map<String, Object> pending;

  private final List<String> stackTrace = new ArrayList<>();
  private Thread pendingThread;

  /** Null until Kafka logs. */
  private PeerFaults kafkaEvents;

  /** The thread whose current event is Kafka's, or null, and whether that event is left out. */
  private Thread kafkaThread;

  private boolean isSuppressed;

  public StampedLog(OutputStream target, InstantSource clock) {
    super(target, true, StandardCharsets.UTF_8);
    this.clock = clock;
  }

  /** Replaces {@link System#err}. Call it before the first logger is created. */
  public static void install(InstantSource clock) {
    System.setProperty("org.slf4j.simpleLogger.showLogName", "true");
    System.setErr(new StampedLog(System.err, clock));
  }

  /** From now on, prints one JSON object per line. */
  public synchronized void useJson() {
    isJson = true;
  }

  /** From now on, a target that hangs stops no thread that logs. End with {@link #drain}. */
  public synchronized void writeInBackground() {
    out = BackgroundOutput.start(out);
  }

  /** Returns when the target has all lines. */
  public void drain() {
    if (out instanceof BackgroundOutput background) {
      background.drain();
    }
  }

  /** Starts an event. */
  @Override
  public synchronized void println(String line) {
    printPending();
    kafkaThread = null;
    String text = String.valueOf(line);
    int space = text.indexOf(' ');
    int separator = text.indexOf(SEPARATOR);
    if (space < 0 || !LEVELS.contains(text.substring(0, space))) {
      printForeign(text);
      return;
    }
    String level = text.substring(0, space);
    boolean hasLogger = separator > space && text.indexOf(' ', space + 1) == separator;
    String message = text.substring(hasLogger ? separator + SEPARATOR.length() : space + 1);
    String logger = hasLogger ? text.substring(space + 1, separator) : "";
    if (logger.startsWith(KAFKA) && LEVELS.indexOf(level) >= LEVELS.indexOf("INFO")) {
      message = limited(level, logger, message);
      if (isSuppressed) {
        return;
      }
    }
    if (isJson) {
      pending = event(level, logger, message);
      pendingThread = Thread.currentThread();
    } else {
      printLine(time(' ') + " " + level + " " + escaped(message));
    }
  }

  private String limited(String level, String logger, String message) {
    if (kafkaEvents == null) {
      kafkaEvents =
          new PeerFaults(this::println, () -> clock.millis() * 1_000_000, MAX_KAFKA_EVENTS);
    }
    long suppressed = kafkaEvents.admit(logger, level);
    kafkaThread = Thread.currentThread();
    isSuppressed = suppressed < 0;
    return shortened(message)
        + (suppressed > 0 ? " (" + suppressed + " messages of this logger were suppressed)" : "");
  }

  private static String shortened(String text) {
    return text.length() > MAX_KAFKA_CHARS ? text.substring(0, MAX_KAFKA_CHARS) + "..." : text;
  }

  /** A line of a stack trace. */
  @Override
  public synchronized void println(Object line) {
    String text = String.valueOf(line);
    if (Thread.currentThread().equals(kafkaThread)) {
      if (isSuppressed) {
        return;
      }
      text = shortened(text);
    }
    if (!isJson) {
      printLine(escaped(text));
    } else if (pending != null && Thread.currentThread().equals(pendingThread)) {
      stackTrace.add(text);
    } else {
      printForeign(text);
    }
  }

  /** The JVM prints the first words about an uncaught exception with this method. */
  @Override
  public synchronized void print(String text) {
    if (isJson) {
      printForeign(String.valueOf(text));
    } else {
      super.print(text);
    }
  }

  /** Ends an event. */
  @Override
  public synchronized void flush() {
    if (Thread.currentThread().equals(pendingThread)) {
      printPending();
    }
    if (Thread.currentThread().equals(kafkaThread)) {
      kafkaThread = null;
    }
    super.flush();
  }

  /** Text that does not come from a logger. */
  private void printForeign(String text) {
    printLine(
        isJson ? JsonLine.of(event("WARN", "stderr", text)) : time(' ') + " " + escaped(text));
  }

  private void printPending() {
    if (pending != null) {
      Map<String, Object> event = pending;
      if (!stackTrace.isEmpty()) {
        event.put("exception", String.join("\n", stackTrace));
      }
      pending = null;
      pendingThread = null;
      stackTrace.clear();
      printLine(JsonLine.of(event));
    }
  }

  private Map<String, Object> event(String level, String logger, String message) {
    Map<String, Object> event = new LinkedHashMap<>();
    event.put("time", time('T'));
    event.put("level", level);
    event.put("logger", logger);
    event.put("thread", Thread.currentThread().getName());
    event.put("message", message);
    return event;
  }

  private void printLine(String line) {
    byte[] bytes = (line + "\n").getBytes(StandardCharsets.UTF_8);
    write(bytes, 0, bytes.length);
  }

  private static String escaped(String text) {
    StringBuilder result = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '\n') {
        result.append("\\n");
      } else if (c != '\t' && Escape.isNeeded(c)) {
        result.append(Escape.of(c));
      } else {
        result.append(c);
      }
    }
    return result.toString();
  }

  /** RFC 3339 with milliseconds. A DateTimeFormatter is slow to load. */
  private String time(char separator) {
    long millis = clock.millis();
    LocalDateTime time =
        LocalDateTime.ofEpochSecond(Math.floorDiv(millis, 1000), 0, ZoneOffset.UTC);
    return time.toLocalDate().toString()
        + separator
        + padded(time.getHour(), 100)
        + ":"
        + padded(time.getMinute(), 100)
        + ":"
        + padded(time.getSecond(), 100)
        + "."
        + padded(Math.floorMod(millis, 1000), 1000)
        + "Z";
  }

  private static String padded(int number, int powerOfTen) {
    return Integer.toString(powerOfTen + number).substring(1);
  }
}
