package io.tidelog.clock;

import io.tidelog.disk.GuardedBy;
import io.tidelog.health.FeatureReport;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding;
import io.tidelog.health.Reporting;
import io.tidelog.log.ClockCheck;
import io.tidelog.store.Surroundings;
import io.tidelog.text.Span;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the wall clock with the monotonic clock, which needs no other broker. The invariant:
 * <b>nothing expires by a step of the wall clock until that step has lasted for {@link
 * #WAIT_MS}.</b> Meanwhile records expire by the time without the step. Thread-safe.
 *
 * <p>The wait is bounded, because the monotonic clock stands still while a machine sleeps, so
 * waking up is a step too. A restart ends the wait, because downtime looks the same. The test API
 * advances both clocks, which is no step.
 */
@NullMarked
public final class ClockSteps implements ClockCheck, Reporting {
  private static final Logger LOG = LoggerFactory.getLogger(ClockSteps.class);
  static final long WAIT_MS = TimeUnit.HOURS.toMillis(1);

  /** An origin is the wall clock minus the monotonic clock. Only a step changes it. */
  private record Step(long originMs, long sinceElapsedMs) {}

  private final Surroundings around;

  @GuardedBy("this")
  private long trustedOriginMs;

  /** Null while the wall clock agrees with the trusted origin. */
  @GuardedBy("this")
  private @Nullable Step step;

  public ClockSteps(Surroundings around) {
    this.around = around;
    this.trustedOriginMs = around.clock().millis() - around.elapsedMs();
  }

  @Override
  public synchronized boolean confirms(long nowMs) {
    return observe(nowMs) == null;
  }

  @Override
  public synchronized long expiryMs(long nowMs) {
    return confirms(nowMs) ? nowMs : Math.min(nowMs, trustedOriginMs + around.elapsedMs());
  }

  @Override
  public long loadMs(long nowMs) {
    return expiryMs(nowMs);
  }

  /** Accepts a reading at once, because other clocks have had that time all along. */
  synchronized void accept(long nowMs) {
    trustedOriginMs = nowMs - around.elapsedMs();
  }

  /** Returns the step that this reading has to wait for, if any. */
  @GuardedBy("this")
  private @Nullable Step observe(long nowMs) {
    long elapsedMs = around.elapsedMs();
    long originMs = nowMs - elapsedMs;
    Step before = step;
    // A further step forward waits for its turn. If it restarted the wait, a laptop that sleeps
    // often would never delete anything.
    Step lasting =
        before == null || originMs < before.originMs - PeerClocks.TOLERANCE_MS
            ? new Step(originMs, elapsedMs)
            : before;
    if (!agrees(originMs) && elapsedMs - lasting.sinceElapsedMs >= WAIT_MS) {
      trustedOriginMs = lasting.originMs;
      lasting = new Step(originMs, elapsedMs);
    }
    step = agrees(originMs) ? null : lasting;
    if (before == null && step != null) {
      LOG.warn("Retention waits: {}", describe(step));
    } else if (before != null && step == null) {
      LOG.info("Retention follows the system clock again");
    }
    return step;
  }

  @GuardedBy("this")
  private boolean agrees(long originMs) {
    return Math.abs(originMs - trustedOriginMs) <= PeerClocks.TOLERANCE_MS;
  }

  @GuardedBy("this")
  private String describe(Step waiting) {
    long stepMs = waiting.originMs - trustedOriginMs;
    return "the system clock has jumped %s %s. The node accepts the new time in %s"
        .formatted(
            Span.of(TimeUnit.MINUTES.toMillis(Math.round(Math.abs(stepMs) / 60_000.0))),
            stepMs > 0 ? "ahead, or the machine has slept" : "back",
            Span.of(Math.max(0, waiting.sinceElapsedMs + WAIT_MS - around.elapsedMs())));
  }

  @Override
  public synchronized FeatureReport report() {
    Step waiting = observe(around.clock().millis());
    if (waiting == null) {
      return FeatureReport.NONE;
    }
    Problem problem =
        new Problem(
            Finding.Kind.RETENTION_WAITS,
            "",
            "retention waits: " + describe(waiting),
            "If the machine's time is right, do nothing. Otherwise correct it before the wait ends, and do not restart the node until then: a restart accepts the new time.");
    return new FeatureReport(Set.of(), List.of(problem), null);
  }
}
