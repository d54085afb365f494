package io.tidelog.metrics;

import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;

/** The share partitions of one broker. Thread-safe, and not called on an event loop. */
public interface ShareProbe {
  /** Counts records since startup. */
  final class Counters {
    public final LongAdder acquired = new LongAdder();
    public final LongAdder accepted = new LongAdder();
    public final LongAdder released = new LongAdder();
    public final LongAdder rejected = new LongAdder();
    public final LongAdder renewed = new LongAdder();
    public final LongAdder expired = new LongAdder();
    public final LongAdder exhausted = new LongAdder();
    public final LongAdder deadLetters = new LongAdder();

    /** Failed attempts, not records. */
    public final LongAdder deadLetterErrors = new LongAdder();

    /** Failed writes to the share coordinator. */
    public final LongAdder stateWriteErrors = new LongAdder();
  }

  /**
   * The share partitions that this broker leads and has loaded.
   *
   * @param maxRanges for each partition; those with the lowest offsets are returned
   */
  List<ShareWindow> windows(Predicate<String> groups, int maxRanges);

  int sessions();

  Counters counters();
}
