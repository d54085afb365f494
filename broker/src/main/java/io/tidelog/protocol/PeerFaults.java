package io.tidelog.protocol;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Logs client errors at a limited rate: one line per client address and kind every ten seconds,
 * with the number of suppressed lines. Remembers at most a thousand entries. Thread-safe.
 */
public final class PeerFaults {
  private static final long INTERVAL_NANOS = 10_000_000_000L;
  private static final int MAX_ENTRIES = 1_000;

  private final Consumer<String> sink;
  private final LongSupplier nanoTime;
  private final Map<Fault, LastLine> logged = new LinkedHashMap<>(16, 0.75f, true);

  /**
   * @param sink receives the lines
   * @param nanoTime a monotonic clock
   */
  public PeerFaults(Consumer<String> sink, LongSupplier nanoTime) {
    this.sink = sink;
    this.nanoTime = nanoTime;
  }

  private record Fault(String address, String kind) {}

  private static final class LastLine {
    private long atNanos;
    private long suppressed;

    LastLine(long atNanos) {
      this.atNanos = atNanos;
    }
  }

  /**
   * Logs a client error, unless the same client caused the same kind recently.
   *
   * @param kind lines of different kinds do not suppress each other
   * @param line called only if the line is logged
   */
  public void log(Peer peer, String kind, Supplier<String> line) {
    long suppressed = takeSuppressedCount(new Fault(peer.remote().getHostString(), kind));
    if (suppressed == 0) {
      sink.accept(line.get());
    } else if (suppressed > 0) {
      sink.accept(
          line.get() + " (" + suppressed + " similar messages from this client were suppressed)");
    }
  }

  /** The number of lines suppressed since the last one; -1 if this one is suppressed too. */
  private synchronized long takeSuppressedCount(Fault fault) {
    long now = nanoTime.getAsLong();
    LastLine before = logged.get(fault);
    if (before == null) {
      logged.put(fault, new LastLine(now));
      if (logged.size() > MAX_ENTRIES) {
        logged.remove(logged.keySet().iterator().next());
      }
      return 0;
    }
    if (now - before.atNanos < INTERVAL_NANOS) {
      before.suppressed++;
      return -1;
    }
    long suppressed = before.suppressed;
    before.atNanos = now;
    before.suppressed = 0;
    return suppressed;
  }
}
