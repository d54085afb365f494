package io.tidelog.limit;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The limit and the current use of one resource. Its owner asks {@link #hasRoomFor} before it
 * creates something for a client, and counts everything that exists with {@link #add}. The use can
 * therefore exceed the limit, for example in a directory that was written with a larger heap.
 *
 * <p>State that outlives its connection is also {@link #charge charged} to a client, so that one
 * client cannot take it all from the others: see {@link Shares}. A client is a short, printable
 * name, or null if it is not known.
 *
 * <p>Thread-safe.
 */
public final class Limit {
  private static final long LOG_INTERVAL_NANOS = 10_000_000_000L;

  private final String name;
  private final String setting;
  private final String advice;
  private final Reporting reporting;
  private final Shares shares;
  private final AtomicLong used = new AtomicLong();
  private final AtomicLong rejections = new AtomicLong();
  private final AtomicLong nextLogNanos;
  private volatile long loggedRejections;
  private volatile long max;

  /**
   * Where rejections are logged.
   *
   * @param nanoTime a monotonic clock
   */
  public record Reporting(Consumer<String> log, LongSupplier nanoTime) {}

  /**
   * @param name the label in metrics, in snake case
   * @param setting the setting that changes the limit
   * @param advice a sentence that says what to do about a rejection
   */
  public Limit(String name, String setting, long max, String advice, Reporting reporting) {
    this.name = name;
    this.setting = setting;
    this.max = max;
    this.advice = advice;
    this.reporting = reporting;
    this.shares = new Shares(max);
    this.nextLogNanos = new AtomicLong(reporting.nanoTime().getAsLong());
  }

  public String name() {
    return name;
  }

  public String setting() {
    return setting;
  }

  public long max() {
    return max;
  }

  /** Always 0 for a limit that applies to each request alone. */
  public long used() {
    return used.get();
  }

  public long rejections() {
    return rejections.get();
  }

  /** Follows a dynamic config. Only for a limit that is not charged to clients. */
  public void setMax(long max) {
    this.max = max;
  }

  /** Whether the use may grow by this amount. What does not grow it always fits. */
  public boolean hasRoomFor(long amount) {
    return amount <= 0 || amount <= max - used.get();
  }

  /** Like {@link #hasRoomFor(long)}, but a known client may also borrow from the reserve. */
  public boolean hasRoomFor(long amount, String client) {
    return hasRoomFor(amount) || (client != null && shares.mayBorrow(client, amount, used.get()));
  }

  /**
   * Records whose state the last {@link #add} has counted.
   *
   * @param client for a negative delta, what an earlier call returned
   * @return the holder, for the state to keep; null for an unknown client
   */
  public String charge(String client, long delta) {
    return client == null || delta == 0 ? client : shares.add(client, delta, used.get(), true);
  }

  /** Like {@link #charge}, for state that existed without a known holder. It is no loan. */
  public String adopt(String client, long amount) {
    return client == null ? null : shares.add(client, amount, used.get(), false);
  }

  /** Changes the use, also beyond the limit. */
  public void add(long delta) {
    if (delta != 0) {
      used.addAndGet(delta);
    }
  }

  /**
   * Counts a rejection, and logs it unless another was logged in the last ten seconds.
   *
   * @param what the object of "Rejected", with clients' text made printable
   * @return the message for the client
   */
  public String reject(String what) {
    return report(
        "Rejected " + what + ": it would exceed " + setting + " (" + max + "). " + advice);
  }

  /** Like {@link #reject(String)}, and names the client if it is known. */
  public String reject(String what, String client) {
    return reject(client == null ? what : what + " from " + client);
  }

  /** Like {@link #reject}, with a message of the caller's that names the setting. */
  public String report(String message) {
    long count = rejections.incrementAndGet();
    long now = reporting.nanoTime().getAsLong();
    long due = nextLogNanos.get();
    if (now - due >= 0 && nextLogNanos.compareAndSet(due, now + LOG_INTERVAL_NANOS)) {
      long suppressed = count - loggedRejections - 1;
      loggedRejections = count;
      // Only the log names the largest holder: a client must not learn of other principals.
      String line = message + shares.describe(used.get());
      reporting
          .log()
          .accept(
              suppressed > 0
                  ? line + " (" + suppressed + " similar messages were suppressed)"
                  : line);
    }
    return message;
  }
}
