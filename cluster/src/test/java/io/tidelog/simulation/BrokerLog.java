package io.tidelog.simulation;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * Puts the brokers' log lines into the trace of the simulation that runs on the same thread. The
 * logger writes to System.err, so this stream takes its place while any simulation runs.
 */
final class BrokerLog extends PrintStream {
  private static final ThreadLocal<Events> RUNNING = new ThreadLocal<>();

  /** The broker logs these words for a bug that it survives. */
  private static final Pattern BUG = Pattern.compile("internal error|of a coordinator failed");

  /** The frames of a stack trace outside the broker, which depend on who runs the simulation. */
  private static final Pattern OTHER_FRAME =
      Pattern.compile("\\s+at (?!io\\.tidelog\\.(?!simulation\\.)).*");

  private static PrintStream original;
  private static int users;

  private BrokerLog(PrintStream target) {
    super(target, true, StandardCharsets.UTF_8);
  }

  static synchronized void capture(Events events) {
    if (users++ == 0) {
      original = System.err;
      System.setErr(new BrokerLog(original));
    }
    RUNNING.set(events);
  }

  static synchronized void release() {
    RUNNING.remove();
    if (--users == 0) {
      System.setErr(original);
    }
  }

  @Override
  public void println(Object line) {
    println(String.valueOf(line));
  }

  @Override
  public void println(String line) {
    Events events = RUNNING.get();
    if (events == null) {
      super.println(line);
      return;
    }
    BrokerProcess process = events.current;
    if (process != null && process.isAlive() && !OTHER_FRAME.matcher(line).matches()) {
      String text = line.substring(line.startsWith("\t") ? 0 : line.indexOf("] ") + 1).strip();
      events.logged("broker " + process.machine.id + " " + text);
      if (text.startsWith("ERROR") && BUG.matcher(text).find()) {
        events.fail("Broker " + process.machine.id + " logs " + text, null);
      }
    }
  }
}
