package io.tidelog.storage.store;

import io.tidelog.disk.GuardedBy;
import io.tidelog.storage.checkpoint.ClockCheckpoint;
import io.tidelog.storage.log.ClockCheck;
import io.tidelog.storage.text.Span;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Compares the wall clock with the monotonic clock, which needs no other broker. The invariant:
 * <b>nothing expires by a step of the wall clock until that step has lasted for {@link
 * #WAIT_MS}.</b> Meanwhile records expire by the time without the step. Thread-safe.
 *
 * <p>The wait is bounded, because the monotonic clock stands still while a machine sleeps, so
 * waking up is a step too. So is downtime: a startup continues from the {@link ClockCheckpoint}.
 */
@NullMarked
public final class ClockSteps implements ClockCheck {
  public static final long TOLERANCE_MS = TimeUnit.MINUTES.toMillis(5);
  public static final long WAIT_MS = TimeUnit.HOURS.toMillis(1);
  private static final long SAVE_INTERVAL_MS = TimeUnit.MINUTES.toMillis(1);

  /** A warning after each maintenance, or each morning, would teach operators to ignore it. */
  private static final long ORDINARY_DOWNTIME_MS = TimeUnit.DAYS.toMillis(1);

  /** An origin is the wall clock minus the monotonic clock. Only a step changes it. */
  private record Step(long originMs, long sinceElapsedMs) {}

  private final Surroundings around;
  private final long startupOriginMs;

  @GuardedBy("this")
  private long trustedOriginMs;

  /** Null while the wall clock agrees with the trusted origin. */
  @GuardedBy("this")
  private @Nullable Step step;

  /** What the files have. Only one thread at a time saves. */
  private volatile Optional<ClockCheckpoint> saved = Optional.empty();

  /** Trusts the present time. */
  public ClockSteps(Surroundings around) {
    this.around = around;
    this.startupOriginMs = around.clock().millis() - around.elapsedMs();
    this.trustedOriginMs = startupOriginMs;
  }

  /** Continues from the last run in these data directories, if it has left a checkpoint. */
  public static ClockSteps resume(Surroundings around, List<Path> directories) {
    ClockSteps steps = new ClockSteps(around);
    if (!around.scheduler().hasTestClock()) {
      directories.stream()
          .flatMap(directory -> ClockCheckpoint.read(around.disk(), directory).stream())
          .max((a, b) -> Long.compare(a.trustedMs(), b.trustedMs()))
          .ifPresent(steps::resume);
    }
    return steps;
  }

  private synchronized void resume(ClockCheckpoint last) {
    long elapsedMs = around.elapsedMs();
    long nowMs = startupOriginMs + elapsedMs;
    saved = Optional.of(last);
    trustedOriginMs = last.trustedMs() - elapsedMs;
    // Downtime counts towards a wait that has begun, or short runs would never delete anything.
    // It confirms only the time that the step has reached by the end of its wait.
    long stepMs = Math.min(nowMs, last.stepMs().orElse(nowMs));
    long waitedMs = Math.min(nowMs - stepMs, WAIT_MS);
    if (waitedMs == WAIT_MS) {
      trustedOriginMs = stepMs + WAIT_MS - elapsedMs;
      waitedMs = 0;
    }
    if (agrees(startupOriginMs)) {
      trustedOriginMs = startupOriginMs; // Or quick restarts would add up to a step.
    } else {
      step = new Step(startupOriginMs, elapsedMs - waitedMs);
      announce(step);
    }
  }

  /** Keeps the checkpoint in the directories of a store up to date, until that closes. */
  public void saveIn(LogStore store) {
    if (!around.scheduler().hasTestClock()) {
      save(store);
      around.scheduler().every(SAVE_INTERVAL_MS, () -> save(store));
    }
  }

  private void save(LogStore store) {
    ClockCheckpoint next = checkpoint();
    if (saved.isPresent()
        && saved.get().stepMs().equals(next.stepMs())
        && Math.abs(next.trustedMs() - saved.get().trustedMs()) < SAVE_INTERVAL_MS / 2) {
      return;
    }
    for (Path directory : store.directories()) {
      try {
        if (!store.health().isOffline(directory)) {
          next.write(around.disk(), directory);
          saved = Optional.of(next);
        }
      } catch (IOException reportedByOtherWrites) {
        // An older checkpoint only makes the next startup wait.
      }
    }
  }

  private synchronized ClockCheckpoint checkpoint() {
    Step waiting = observe(around.clock().millis());
    return new ClockCheckpoint(
        trustedOriginMs + around.elapsedMs(),
        waiting == null
            ? OptionalLong.empty()
            : OptionalLong.of(waiting.originMs + waiting.sinceElapsedMs));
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
  public synchronized void accept(long nowMs) {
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
        before == null || originMs < before.originMs - TOLERANCE_MS
            ? new Step(originMs, elapsedMs)
            : before;
    if (!agrees(originMs) && elapsedMs - lasting.sinceElapsedMs >= WAIT_MS) {
      trustedOriginMs = lasting.originMs;
      lasting = new Step(originMs, elapsedMs);
    }
    step = agrees(originMs) ? null : lasting;
    if (before == null && step != null) {
      announce(step);
    } else if (before != null && step == null) {
      around
          .events()
          .happened(StoreEvents.Kind.DELETED, "Retention follows the system clock again");
    }
    return step;
  }

  @GuardedBy("this")
  private boolean agrees(long originMs) {
    return Math.abs(originMs - trustedOriginMs) <= TOLERANCE_MS;
  }

  @GuardedBy("this")
  private void announce(Step waiting) {
    StoreEvents.Kind kind =
        isOrdinary(waiting.originMs) ? StoreEvents.Kind.DELETED : StoreEvents.Kind.REPAIRED;
    around.events().happened(kind, "Retention waits: " + describe(waiting));
  }

  @GuardedBy("this")
  private boolean isOrdinary(long originMs) {
    long stepMs = originMs - trustedOriginMs;
    boolean isSinceStartup = Math.abs(originMs - startupOriginMs) <= TOLERANCE_MS;
    return isSinceStartup && stepMs > 0 && stepMs <= ORDINARY_DOWNTIME_MS;
  }

  @GuardedBy("this")
  private String describe(Step waiting) {
    long stepMs = waiting.originMs - trustedOriginMs;
    return "the system clock has jumped %s %s. The node accepts the new time in %s"
        .formatted(
            Span.of(TimeUnit.MINUTES.toMillis(Math.round(Math.abs(stepMs) / 60_000.0))),
            stepMs > 0 ? "ahead, or the node was stopped or asleep" : "back",
            Span.of(Math.max(0, waiting.sinceElapsedMs + WAIT_MS - around.elapsedMs())));
  }

  /** Describes the step for which retention waits, unless it looks like ordinary downtime. */
  public synchronized Optional<String> doubt() {
    long nowMs = around.clock().millis();
    long originMs = nowMs - around.elapsedMs();
    Step waiting = observe(nowMs);
    return waiting == null || isOrdinary(originMs)
        ? Optional.empty()
        : Optional.of(describe(new Step(originMs, waiting.sinceElapsedMs)));
  }
}
