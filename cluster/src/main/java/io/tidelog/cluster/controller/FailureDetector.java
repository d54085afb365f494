package io.tidelog.cluster.controller;

import io.tidelog.cluster.net.PortProbe.Port;
import io.tidelog.storage.pace.Backoff;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * Finds dead brokers before their session times out. A broker is dead if its heartbeat is overdue
 * and its port refuses a connection. A slow or paused process and a silent host may still return,
 * so they get the whole session timeout. Thread-safe.
 */
final class FailureDetector {
  private static final long MIN_OVERDUE_MS = 1000;
  private static final long MAX_OVERDUE_MS = 3000;
  private static final long PROBE_INTERVAL_MS = 500;
  private static final long MAX_PROBE_INTERVAL_MS = 30_000;
  private static final long NEVER = Long.MIN_VALUE;
  private static final int STANDBY = -1;

  private final LongSupplier clockMs;
  private final long sessionMs;
  private final Function<BrokerRegistration, CompletableFuture<Port>> probe;
  private final Consumer<BrokerRegistration> dead;
  private final Map<Integer, Watched> brokers = new HashMap<>();
  private int controllerEpoch = STANDBY;

  /** One broker epoch. */
  private static final class Watched {
    BrokerRegistration registration;

    /** Without this, a refusal may come from a firewall, or from another host at that address. */
    boolean trustsProbe;

    boolean isProbing;
    boolean isReported;
    long heartbeats;
    long heardMs = NEVER;
    long overdueMs = MIN_OVERDUE_MS;
    long nextProbeMs = NEVER;
    final Backoff backoff = new Backoff(PROBE_INTERVAL_MS / 2);
  }

  /**
   * @param probe must not block
   * @param dead gets a broker once after each last heartbeat, and only on the active controller
   */
  FailureDetector(
      LongSupplier clockMs,
      long sessionMs,
      Function<BrokerRegistration, CompletableFuture<Port>> probe,
      Consumer<BrokerRegistration> dead) {
    this.clockMs = clockMs;
    this.sessionMs = sessionMs;
    this.probe = probe;
    this.dead = dead;
  }

  /**
   * Notes a heartbeat. Brokers have different intervals, so the last one sets the next deadline.
   */
  synchronized void heard(int brokerId, long brokerEpoch) {
    Watched broker = brokers.get(brokerId);
    if (broker == null || broker.registration.epoch() != brokerEpoch) {
      return;
    }
    long nowMs = clockMs.getAsLong();
    if (broker.heardMs != NEVER) {
      long intervalMs = nowMs - broker.heardMs;
      broker.overdueMs = Math.max(MIN_OVERDUE_MS, Math.min(MAX_OVERDUE_MS, intervalMs * 3 / 2));
    }
    broker.heardMs = nowMs;
    broker.heartbeats++;
    broker.isReported = false;
  }

  /**
   * Notes that a new process holds the broker's directories, so the old one has most likely ended.
   */
  synchronized void restarted(int brokerId, long oldEpoch) {
    Watched broker = brokers.get(brokerId);
    if (broker != null && broker.registration.epoch() == oldEpoch && !broker.trustsProbe) {
      broker.trustsProbe = true;
      broker.nextProbeMs = NEVER;
    }
  }

  /**
   * Starts the probes that are due. A standby only finds out which ports it can reach.
   *
   * @param epoch in which this controller is active; -1 on a standby
   * @return the time until a probe of a broker that is or may become suspect is due
   */
  synchronized long check(Map<Integer, BrokerRegistration> registered, int epoch) {
    brokers.keySet().retainAll(registered.keySet());
    long nowMs = clockMs.getAsLong();
    boolean isNewEpoch = epoch != controllerEpoch;
    controllerEpoch = epoch;
    long waitMs = Long.MAX_VALUE;
    for (BrokerRegistration registration : registered.values()) {
      Watched broker = brokers.get(registration.id());
      if (broker == null || broker.registration.epoch() != registration.epoch()) {
        broker = new Watched();
        brokers.put(registration.id(), broker);
      }
      broker.registration = registration;
      if (isNewEpoch) {
        broker.heardMs = NEVER;
        broker.isReported = false;
      }
      boolean isDue = broker.trustsProbe ? isSuspect(broker, nowMs) : !registration.fenced();
      if (isDue && !broker.isProbing && nowMs >= broker.nextProbeMs) {
        startProbe(broker);
      }
      if (broker.heardMs != NEVER) {
        long dueMs = Math.max(broker.heardMs + broker.overdueMs + 1, broker.nextProbeMs);
        waitMs = dueMs > nowMs ? Math.min(waitMs, dueMs - nowMs) : waitMs;
      }
    }
    return waitMs;
  }

  /** A new active controller has heard from no broker, and probes them all at once. */
  private boolean isSuspect(Watched broker, long nowMs) {
    if (controllerEpoch == STANDBY || broker.isReported) {
      return false;
    }
    if (broker.heardMs == NEVER) {
      return !broker.registration.fenced();
    }
    long silenceMs = nowMs - broker.heardMs;
    return silenceMs > broker.overdueMs && silenceMs < sessionMs;
  }

  private void startProbe(Watched broker) {
    broker.isProbing = true;
    long heartbeats = broker.heartbeats;
    boolean isTrusted = broker.trustsProbe;
    probe
        .apply(broker.registration)
        .whenComplete((port, failure) -> probed(broker, port, isTrusted, heartbeats));
  }

  private synchronized void probed(Watched broker, Port port, boolean isTrusted, long heartbeats) {
    long nowMs = clockMs.getAsLong();
    broker.isProbing = false;
    broker.trustsProbe |= port == Port.OPEN;
    long backoffMs = broker.backoff.nextMs(MAX_PROBE_INTERVAL_MS);
    broker.nextProbeMs = nowMs + (broker.trustsProbe ? PROBE_INTERVAL_MS : backoffMs);
    if (port == Port.REFUSED
        && isTrusted
        && broker.heartbeats == heartbeats
        && isSuspect(broker, nowMs)) {
      broker.isReported = true;
      dead.accept(broker.registration);
    }
  }
}
