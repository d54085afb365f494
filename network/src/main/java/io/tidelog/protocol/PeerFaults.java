package io.tidelog.protocol;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Limits the log lines that clients cause: so many for each client and kind every ten seconds. The
 * next line has the number of suppressed ones. Remembers at most a thousand entries. Thread-safe.
 */
public final class PeerFaults {
  public static final long INTERVAL_MS = 10_000;

  private static final int MAX_ENTRIES = 1_000;

  private final Consumer<String> sink;
  private final LongSupplier nanoTime;
  private final int maxLines;
  private final Map<Fault, Interval> logged = new LinkedHashMap<>(16, 0.75f, true);

  /** Allows one line in each interval. */
  public PeerFaults(Consumer<String> sink, LongSupplier nanoTime) {
    this(sink, nanoTime, 1);
  }

  /**
   * Allows several lines in each interval.
   *
   * @param sink receives the lines
   * @param nanoTime a clock; a step back starts a new interval
   */
  public PeerFaults(Consumer<String> sink, LongSupplier nanoTime, int maxLines) {
    this.sink = sink;
    this.nanoTime = nanoTime;
    this.maxLines = maxLines;
  }

  private record Fault(String client, String kind) {}

  private static final class Interval {
    private long startNanos;
    private int lines;
    private long suppressed;
  }

  /**
   * Logs a client error, unless the same address caused too many of the same kind recently.
   *
   * @param kind lines of different kinds do not suppress each other
   * @param line called only if the line is logged
   */
  public void log(Peer peer, String kind, Supplier<String> line) {
    long suppressed = admit(peer.remote().getHostString(), kind);
    if (suppressed >= 0) {
      sink.accept(line.get() + suffix(suppressed));
    }
  }

  /** What follows a line that comes after suppressed ones. */
  public static String suffix(long suppressed) {
    return suppressed == 0
        ? ""
        : " (" + suppressed + " similar messages from this client were suppressed)";
  }

  /**
   * Counts a line that the caller writes itself.
   *
   * @param client any printable name, such as an address or a principal
   * @return the number of lines suppressed before this one, or -1 if this one is suppressed too
   */
  public synchronized long admit(String client, String kind) {
    long now = nanoTime.getAsLong();
    Interval interval = logged.computeIfAbsent(new Fault(client, kind), fault -> new Interval());
    if (logged.size() > MAX_ENTRIES) {
      logged.remove(logged.keySet().iterator().next());
    }
    if (interval.lines == 0 || Math.abs(now - interval.startNanos) >= INTERVAL_MS * 1_000_000) {
      interval.startNanos = now;
      interval.lines = 0;
    }
    if (interval.lines == maxLines) {
      interval.suppressed++;
      return -1;
    }
    interval.lines++;
    long suppressed = interval.suppressed;
    interval.suppressed = 0;
    return suppressed;
  }

  /** Logs the counts that no later line has reported. */
  public synchronized void logSuppressed() {
    logged.forEach((fault, interval) -> {
      if (interval.suppressed > 0) {
        sink.accept(
            "Suppressed %d log lines about %s of %s"
                .formatted(interval.suppressed, fault.kind, fault.client));
        interval.suppressed = 0;
      }
    });
  }
}
