package io.tidelog.simulation;

import io.tidelog.health.Finding;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What must hold of {@code tidelog health} under any fault, whichever broker is asked: if a client
 * has failed for longer than a failover takes, health is not all ok. Once the clients work, it has
 * no failure. The oracle asks only while a client waits, and seldom changes the course of a seed.
 */
final class HealthOracle {
  /** A session, the lag limit of a follower, and two timeouts of a client. */
  static final long FAILOVER_MS = Scenario.SESSION_MS + 1000 + 2 * Client.TIMEOUT_MS;

  private static final long INTERVAL_MS = 1000;

  private final Simulation sim;
  private final Events events;

  /** By the broker that is asked: since when every run has been all ok. */
  private final Map<Machine, Long> okSinceMs = new HashMap<>();

  private final Set<Machine> asked = new HashSet<>();

  HealthOracle(Simulation sim) {
    this.sim = sim;
    this.events = sim.events;
  }

  void start() {
    events.aside(() -> events.after(INTERVAL_MS, this::sample));
  }

  private void sample() {
    events.after(INTERVAL_MS, this::sample);
    long startMs = events.nowMs();
    if (sim.health.failingSince(startMs - 2 * INTERVAL_MS).isEmpty()) {
      okSinceMs.clear();
      return;
    }
    for (Machine machine : sim.machines) {
      if (asked.add(machine)) {
        HealthRun.through(sim, machine, findings -> check(machine, startMs, findings));
      }
    }
  }

  private void check(Machine machine, long startMs, List<Finding> findings) {
    asked.remove(machine);
    if (findings.stream().anyMatch(one -> one.status() != Finding.Status.OK)) {
      events.count("failing client that health accounts for");
      okSinceMs.remove(machine);
      return;
    }
    long sinceMs = okSinceMs.computeIfAbsent(machine, first -> startMs);
    if (startMs - sinceMs >= limitMs()) {
      sim.health
          .failingSince(startMs - limitMs())
          .ifPresent(client ->
              events.check(
                  false,
                  "%s, but health through broker %d has been all ok since %d",
                  client,
                  machine.id,
                  sinceMs));
    }
  }

  /** Health gives a store or a disk 10 s, which the simulation does not shorten. */
  private long limitMs() {
    boolean mayBeSlow = sim.workload != Workload.NONE || sim.scenario.has(Scenario.Extra.HANGS);
    return FAILOVER_MS + (mayBeSlow ? 10_000 : 0);
  }

  /** For when the clients work and the replicas are in sync. */
  void awaitNoFailure() {
    await(
        "no failure",
        findings -> findings.stream().noneMatch(one -> one.status() == Finding.Status.FAILED));
  }

  /** Runs health through each broker until it has this result. */
  void await(String result, Predicate<List<Finding>> isExpected) {
    Map<Integer, List<Finding>> pending = new HashMap<>();
    for (Machine machine : sim.machines) {
      pending.put(machine.id, List.of());
      events.aside(() -> repeat(machine, isExpected, pending));
    }
    sim.await(
        () -> "health to report " + result + ", but by the broker asked it reports " + pending,
        pending::isEmpty);
  }

  private void repeat(
      Machine machine, Predicate<List<Finding>> isExpected, Map<Integer, List<Finding>> pending) {
    HealthRun.through(
        sim,
        machine,
        findings -> {
          if (isExpected.test(findings)) {
            pending.remove(machine.id);
          } else {
            pending.put(
                machine.id,
                findings.stream().filter(one -> one.status() != Finding.Status.OK).toList());
            events.after(INTERVAL_MS, () -> repeat(machine, isExpected, pending));
          }
        });
  }
}
