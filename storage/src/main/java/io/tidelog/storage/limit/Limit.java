package io.tidelog.storage.limit;

import io.tidelog.storage.pace.LogInterval;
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
 * <p>A kind of stored state is charged to a <i>pool</i>, which is a limit in bytes. Unless it has a
 * maximum of its own, it may take fifteen sixteenths of what the other kinds leave. So the largest
 * kind is rejected first, while the smaller ones can still grow.
 *
 * <p>Thread-safe.
 */
public final class Limit {
  private static final long LOG_INTERVAL_MS = 10_000;

  private static final long RECENT_NANOS = 600_000_000_000L;

  /** A kind leaves one part in this many for the others. */
  private static final int SPARE_DIVISOR = 16;

  /** Each kind may take one part of the pool in this many, whatever the others hold. */
  private static final int FLOOR_DIVISOR = 100;

  /** The reserve for other clients is an eighth of the limit, but at most a 64th of the pool. */
  private static final int RESERVE_DIVISOR = 8;

  private static final int POOL_RESERVE_DIVISOR = 64;

  private final String name;
  private final String setting;
  private final String advice;
  private final Reporting reporting;
  private final Shares shares = new Shares();

  /** Null unless this is a kind of stored state. */
  private final Limit pool;

  private final int unitBytes;
  private final AtomicLong used = new AtomicLong();
  private final AtomicLong rejections = new AtomicLong();
  private final LogInterval logLines = new LogInterval(LOG_INTERVAL_MS);
  private volatile long loggedRejections;
  private volatile long ceiling;
  private volatile boolean followsPool;

  /** The part of the use and of the ceiling that other nodes hold. */
  private volatile long elsewhere;

  /** Guarded by this. The pool is charged this times the weight. */
  private long heapBytes;

  private volatile double weight = 1;
  private volatile long chargedBytes;

  /** Null before the first. */
  private volatile Rejection lastRejection;

  private record Rejection(long nanos, long ceiling, long free) {}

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
    this(name, setting, max, advice, reporting, null, 0);
  }

  private Limit(
      String name,
      String setting,
      long max,
      String advice,
      Reporting reporting,
      Limit pool,
      int unitBytes) {
    this.name = name;
    this.setting = setting;
    this.ceiling = max;
    this.advice = advice;
    this.reporting = reporting;
    this.pool = pool;
    this.unitBytes = unitBytes;
    this.followsPool = pool != null;
  }

  /**
   * A kind of stored state that has this limit as its pool.
   *
   * @param unitBytes the heap for each unit of the kind
   */
  public Limit newKind(String name, String setting, String advice, int unitBytes) {
    return new Limit(name, setting, Long.MAX_VALUE, advice, reporting, this, unitBytes);
  }

  public String name() {
    return name;
  }

  public String setting() {
    return setting;
  }

  public String advice() {
    return advice;
  }

  /** The limit now. In a pool it falls as the other kinds grow. */
  public long max() {
    if (!followsPool) {
      return ceiling;
    }
    long own = chargedBytes;
    long left = pool.ceiling - Math.max(0, pool.used() - own);
    long allowed =
        Math.max((long) (weight * pool.ceiling / FLOOR_DIVISOR), left - left / SPARE_DIVISOR);
    long free = (long) Math.floor((allowed - own) / (weight * unitBytes));
    return Math.min(ceiling, Math.max(1, used() + free));
  }

  /** What {@link #max} never exceeds, however empty the pool is. */
  public long ceiling() {
    return ceiling;
  }

  public boolean isStoredState() {
    return pool != null;
  }

  /** What is charged to the pool. */
  public long bytes() {
    return chargedBytes;
  }

  /** Whether the pool decides the limit now, and not the limit's own setting. */
  public boolean isBoundByPool() {
    return max() < ceiling;
  }

  /** Always 0 for a limit that applies to each request alone. */
  public long used() {
    return used.get();
  }

  public long rejections() {
    return rejections.get();
  }

  /** Sets a limit that does not depend on the pool. The use is still charged to the pool. */
  public void setMax(long max) {
    ceiling = max;
    elsewhere = 0;
    followsPool = false;
  }

  /**
   * Lets the pool decide the limit, up to a ceiling.
   *
   * @param elsewhere how much of the use other nodes hold; the ceiling is for the rest
   */
  public void followPool(long ceiling, long elsewhere) {
    followsPool = true;
    this.elsewhere = elsewhere;
    this.ceiling = ceiling + elsewhere;
  }

  /** Whether the use may grow by this amount. What does not grow it always fits. */
  public boolean hasRoomFor(long amount) {
    return amount <= 0 || amount <= max() - used.get();
  }

  /** Like {@link #hasRoomFor(long)}, but a known client may also borrow from the reserve. */
  public boolean hasRoomFor(long amount, String client) {
    return hasRoomFor(amount)
        || (client != null && shares.mayBorrow(client, amount, used(), max(), reserve()));
  }

  private long reserve() {
    long reserve = -Math.floorDiv(-max(), RESERVE_DIVISOR);
    return followsPool
        ? Math.min(reserve, (long) (pool.ceiling / (weight * POOL_RESERVE_DIVISOR * unitBytes)))
        : reserve;
  }

  /**
   * Whether the use is so far beyond the limit that even the work of existing clients must not add
   * to it: by half of its ceiling, or by an eighth of the pool.
   */
  public boolean isOverrun() {
    return used() - ceiling > ceiling / 2
        || (followsPool
            && used() > max()
            && pool.used() - pool.ceiling > pool.ceiling / RESERVE_DIVISOR);
  }

  /** Whether four fifths are used. */
  public boolean isNear() {
    long max = max();
    return used() > 0 && max - used() <= (max - elsewhere) / 5;
  }

  /**
   * Whether less than a hundredth is free, or no more than at a recent rejection near the limit.
   */
  public boolean isReached() {
    long max = max();
    long free = max - used();
    return isNear()
        && (free <= (max - elsewhere - 1) / 100
            || (hasRejectedRecently() && free <= lastRejection.free));
  }

  /** Whether something was rejected in the last ten minutes, and the limit is no higher now. */
  public boolean hasRejectedRecently() {
    Rejection last = lastRejection;
    return last != null
        && ceiling <= last.ceiling
        && reporting.nanoTime().getAsLong() - last.nanos < RECENT_NANOS;
  }

  /** A sentence for operators, with a space before it; empty if no holder is known. */
  public String describeHolder() {
    return shares.describe(used());
  }

  /**
   * Records whose state the last {@link #add} has counted.
   *
   * @param client for a negative delta, what an earlier call returned
   * @return the holder, for the state to keep; null for an unknown client
   */
  public String charge(String client, long delta) {
    return client == null || delta == 0 ? client : shares.add(client, delta, used() - max(), true);
  }

  /** Like {@link #charge}, for state that existed without a known holder. It is no loan. */
  public String adopt(String client, long amount) {
    return client == null ? null : shares.add(client, amount, used() - max(), false);
  }

  /** Changes the use, also beyond the limit. */
  public void add(long delta) {
    if (delta != 0) {
      used.addAndGet(delta);
      addBytes(delta * unitBytes);
    }
  }

  /** Corrects the pool's charge for units that take more or less heap than usual. */
  public void addBytes(long delta) {
    if (delta != 0) {
      recharge(delta);
    }
  }

  /** Charges the pool this many times the heap in use, to reserve space for state that may come. */
  public synchronized void setWeight(double weight) {
    this.weight = weight;
    recharge(0);
  }

  private synchronized void recharge(long deltaBytes) {
    heapBytes += deltaBytes;
    long growth = (long) (heapBytes * weight) - chargedBytes;
    chargedBytes += growth;
    pool.add(growth);
  }

  /** Sets the use, for an owner that counts everything itself. */
  public void setUsed(long total) {
    addBytes((total - used.getAndSet(total)) * unitBytes);
  }

  /** The setting that decides the limit now, and its value. */
  public String describeMax() {
    return isBoundByPool()
        ? "the part of " + pool.describeMax() + " that is left for " + name + " (" + max() + ")"
        : setting + " (" + ceiling + ")";
  }

  /**
   * Counts a rejection, and logs it unless another was logged in the last ten seconds.
   *
   * @param what the object of "Rejected", with clients' text made printable
   * @return the message for the client
   */
  public String reject(String what) {
    return report("Rejected " + what + ": it would exceed " + describeMax() + ". " + advice);
  }

  /** Like {@link #reject(String)}, and names the client if it is known. */
  public String reject(String what, String client) {
    return reject(client == null ? what : what + " from " + client);
  }

  /** Like {@link #reject}, with a message of the caller's that names the setting. */
  public String report(String message) {
    long count = rejections.incrementAndGet();
    long now = reporting.nanoTime().getAsLong();
    lastRejection = new Rejection(now, ceiling, max() - used());
    if (logLines.tryLog(Math.floorDiv(now, 1_000_000))) {
      long suppressed = count - loggedRejections - 1;
      loggedRejections = count;
      // Only the log names the largest holder: a client must not learn of other principals.
      String line = message + describeHolder();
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
