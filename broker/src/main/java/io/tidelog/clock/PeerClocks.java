package io.tidelog.clock;

import io.tidelog.disk.GuardedBy;
import io.tidelog.health.FeatureReport;
import io.tidelog.health.Views;
import io.tidelog.storage.log.ClockCheck;
import io.tidelog.storage.store.ClockSteps;
import io.tidelog.storage.text.Plural;
import io.tidelog.storage.text.Span;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * What a broker knows of the other brokers' clocks. The invariants:
 *
 * <ol>
 *   <li><b>A time is confirmed only if more than half of the counted clocks agree with it,</b>
 *       including this broker's own.
 *   <li>A reported clock runs on with the monotonic clock. So a step of this broker's clock counts
 *       at once, and a broker that stops or is cut off changes no verdict.
 *   <li>A broker that has not responded since startup counts as disagreeing, but only for {@link
 *       #PATIENCE_MS}. A broker that cannot report its clock does not count.
 *   <li>{@link ClockSteps} must confirm it too, because one time server can step all clocks. A step
 *       to the time that most other brokers had accepted first is a repair, and does not wait.
 * </ol>
 *
 * Thread-safe.
 *
 * <p>Followers adopt their leader's log start offset, so one clock that is days ahead would delete
 * fresh records on all replicas. These simpler rules do not work:
 *
 * <ul>
 *   <li>Compare with the active controller only. One wrong controller would stop retention
 *       everywhere, and would confirm its own broker.
 *   <li>Ask before each deletion. Retention would wait for the network, and stop while a peer is
 *       down.
 *   <li>Forget the clock of a fenced broker. A wrong broker would become the majority when the
 *       others stop.
 *   <li>Wait without a limit after startup. The last running broker would fill its disk.
 * </ul>
 *
 * <p>A wrong clock still expires an offset whose commit has its own retention time (OffsetCommit 2
 * to 4).
 */
@NullMarked
public final class PeerClocks implements ClockCheck {
  static final long TOLERANCE_MS = Views.CLOCK_TOLERANCE_MS;

  /** After a power cut, the other brokers may still be recovering their logs. */
  static final long PATIENCE_MS = TimeUnit.MINUTES.toMillis(15);

  private final int self;
  private final LongSupplier nanoTime;
  private final long metadataMs;
  private final ClockSteps steps;

  @GuardedBy("this")
  private final Set<Integer> peers = new HashSet<>();

  @GuardedBy("this")
  private final Set<Integer> unheard = new HashSet<>();

  /** Each reported clock, minus the monotonic clock. */
  @GuardedBy("this")
  private final Map<Integer, Long> originsMs = new TreeMap<>();

  /** The same for each broker's first report of a time that it has accepted. */
  @GuardedBy("this")
  private final Map<Integer, Long> firstOriginsMs = new TreeMap<>();

  @GuardedBy("this")
  private long patientUntilMs = Long.MAX_VALUE;

  /**
   * @param brokers the registered ones
   * @param metadataMs the active controller's time in the newest metadata at startup
   */
  public PeerClocks(
      int self, Set<Integer> brokers, long metadataMs, LongSupplier nanoTime, ClockSteps steps) {
    this.steps = steps;
    this.self = self;
    this.nanoTime = nanoTime;
    this.metadataMs = metadataMs;
    setBrokers(brokers);
  }

  synchronized void setBrokers(Set<Integer> registered) {
    for (int id : registered) {
      if (id != self && peers.add(id)) {
        unheard.add(id);
      }
    }
    peers.retainAll(registered);
    unheard.retainAll(registered);
    originsMs.keySet().retainAll(registered);
    firstOriginsMs.keySet().retainAll(registered);
  }

  /** This broker's own recovery is over, and does not shorten the patience. */
  synchronized void beginAsking() {
    patientUntilMs = elapsedMs() + PATIENCE_MS;
  }

  /** Whether a broker counts as disagreeing until it responds. */
  synchronized boolean awaits(int broker) {
    return unheard.contains(broker) && elapsedMs() < patientUntilMs;
  }

  /**
   * Takes a response. Without a time it keeps any earlier one, because it may be an error.
   *
   * @param waits whether that broker has yet to accept its own time
   */
  synchronized void heard(int broker, Optional<Long> clockMs, boolean waits) {
    unheard.remove(broker);
    if (peers.contains(broker) && clockMs.isPresent()) {
      long originMs = clockMs.get() - elapsedMs();
      originsMs.put(broker, originMs);
      if (!waits) {
        firstOriginsMs.putIfAbsent(broker, originMs);
      }
    }
  }

  /** Whether this reading waits after a step or downtime, so that it is no evidence for others. */
  synchronized boolean waits(long nowMs) {
    return !stepsAt(nowMs).confirms(nowMs);
  }

  @Override
  public synchronized boolean confirms(long nowMs) {
    return stepsAt(nowMs).confirms(nowMs) && isAgreed(nowMs);
  }

  @Override
  public synchronized long expiryMs(long nowMs) {
    long steadyMs = stepsAt(nowMs).expiryMs(nowMs);
    return isAgreed(nowMs) ? steadyMs : 0;
  }

  /** The check of steps, once it has accepted this reading if that is a repair. */
  @GuardedBy("this")
  private ClockSteps stepsAt(long nowMs) {
    long ownMs = nowMs - elapsedMs();
    long agreeing = firstOriginsMs.values().stream().filter(first -> agree(ownMs, first)).count();
    if (2 * agreeing > originsMs.size() + awaited()) {
      steps.accept(nowMs);
    }
    return steps;
  }

  @GuardedBy("this")
  private boolean isAgreed(long nowMs) {
    assert Collections.disjoint(unheard, originsMs.keySet()) : "a broker counts twice";
    return hasMajority(nowMs - elapsedMs(), awaited());
  }

  /** The brokers that count as disagreeing until they respond. */
  @GuardedBy("this")
  private int awaited() {
    return elapsedMs() < patientUntilMs ? unheard.size() : 0;
  }

  /** Reports a step of the clock, unless the other brokers' clocks already show the fault. */
  synchronized FeatureReport stepReport(long nowMs) {
    return disagreement(nowMs).isEmpty()
        ? new StepReport(stepsAt(nowMs)).report()
        : FeatureReport.NONE;
  }

  @Override
  public long loadMs(long nowMs) {
    return confirms(nowMs) ? nowMs : Math.min(steps.loadMs(nowMs), metadataMs);
  }

  /** How this reading differs from the reported clocks, if they alone keep it unconfirmed. */
  synchronized Optional<String> disagreement(long nowMs) {
    long ownMs = nowMs - elapsedMs();
    if (hasMajority(ownMs, 0)) {
      return Optional.empty();
    }
    Map.Entry<Integer, Long> other =
        originsMs.entrySet().stream()
            .filter(one -> !agree(ownMs, one.getValue()))
            .findFirst()
            .orElseThrow();
    long aheadMinutes = Math.round((ownMs - other.getValue()) / 60_000.0);
    return Optional.of(
        "its clock is %s %s the clock of broker %d, and agrees with %d of %s, so it deletes nothing by time"
            .formatted(
                Span.of(TimeUnit.MINUTES.toMillis(Math.abs(aheadMinutes))),
                aheadMinutes > 0 ? "ahead of" : "behind",
                other.getKey(),
                agreeing(ownMs),
                Plural.count(originsMs.size(), "other broker")));
  }

  @GuardedBy("this")
  private boolean hasMajority(long ownMs, int awaited) {
    return 2 * (1 + agreeing(ownMs)) > 1 + originsMs.size() + awaited;
  }

  @GuardedBy("this")
  private long agreeing(long ownMs) {
    return originsMs.values().stream().filter(otherMs -> agree(ownMs, otherMs)).count();
  }

  private static boolean agree(long oneMs, long otherMs) {
    return Math.abs(oneMs - otherMs) <= TOLERANCE_MS;
  }

  private long elapsedMs() {
    return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
  }
}
