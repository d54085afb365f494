package io.tidelog.cli.terminal;

import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.function.Supplier;

/**
 * Puts the local time before each event that the logger prints. The logger's own date format loads
 * the calendars of all countries, which took a sixth of a start.
 */
public final class StampedLog extends PrintStream {
  private final Supplier<LocalDateTime> now;

  public StampedLog(OutputStream target, Supplier<LocalDateTime> now) {
    super(target, true, StandardCharsets.UTF_8);
    this.now = now;
  }

  /** An event; the lines of a stack trace come as objects, and stay as they are. */
  @Override
  public void println(String event) {
    super.println(Stamp.FORMAT.format(now.get()) + event);
  }

  /** Loaded with the first event. */
  private static final class Stamp {
    static final DateTimeFormatter FORMAT =
        DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSS ", Locale.ROOT);
  }
}
