package io.tidelog.simulation;

import io.tidelog.health.Finding;
import io.tidelog.testkit.Sample;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The {@link HealthOracle} under faults that stay until somebody repairs them. */
@Tag("simulated")
class LastingFaultsTest {
  private static final long FAULT_MS = 2 * HealthOracle.FAILOVER_MS;
  private static final long RENEWAL_MS = 500;

  /** What happens to one broker. */
  enum Lasting {
    CUT_OFF,
    CANNOT_CONNECT,
    CANNOT_BE_REACHED_BY_BROKERS,
    CANNOT_REACH_ONE_BROKER,
    CANNOT_REACH_THE_CONTROLLER,
    HEARTBEATS_ARE_LOST,
    GETS_NO_METADATA,
    WRONG_ADDRESS,
    ADDRESS_OF_ANOTHER_BROKER,
    WRONG_CLOCK
  }

  @ParameterizedTest
  @EnumSource
  void health_names_the_broker_or_its_partition_whichever_is_asked_and_nothing_after_the_repair(
      Lasting fault) {
    for (int seed = 0;
        seed < Integer.getInteger("sim.seeds", Sample.isLongRun() ? 30 : 1);
        seed++) {
      Simulation sim =
          new Simulation(
              new Scenario(seed, 3, false, 4000, false, false, -1, 1000, Set.of()), Flaw.NONE);
      sim.run(() -> run(sim, fault));
    }
  }

  private static void run(Simulation sim, Lasting fault) {
    sim.writeTo(sim.partitions);
    for (History partition : sim.partitions) {
      new PlainProducer(sim, partition, -1).run();
      sim.machines.forEach(machine -> new Visitor(sim, machine.id, partition).run());
    }
    sim.oracle.start();
    History first = sim.partitions.get(0);
    Machine victim = sim.machine(sim.controller.state(first).leader);
    Machine other = sim.machine(victim.id % 3 + 1);

    sim.events.note("FAULT: broker " + victim.id + ": " + fault + ", seed " + sim.scenario.seed());
    long untilMs = sim.events.nowMs() + FAULT_MS;
    Events.Event[] renewal = {null};
    keep(sim, () -> inject(sim, fault, victim, other), renewal);
    if (fault == Lasting.CANNOT_REACH_ONE_BROKER || fault == Lasting.GETS_NO_METADATA) {
      sim.controller.elect(first, other.id);
    }
    sim.await("the time to pass", () -> sim.events.nowMs() >= untilMs);
    sim.oracle.await("broker " + victim.id, findings -> name(findings, victim, first));

    renewal[0].cancel();
    sim.network.blocked.clear();
    sim.network.misrouted.clear();
    victim.shiftClock(Duration.ZERO);
    long repairedMs = sim.events.nowMs();
    sim.await(
        "the clients to work",
        () ->
            sim.events.nowMs() > repairedMs
                && sim.health.failingSince(repairedMs).isEmpty()
                && sim.partitions.stream().allMatch(sim::isInSync));
    sim.oracle.await(
        "only ok",
        findings -> findings.stream().allMatch(one -> one.status() == Finding.Status.OK));
  }

  /** A bootstrap address that does not respond is a failure without a kind. */
  private static boolean name(List<Finding> findings, Machine victim, History led) {
    return findings.stream()
        .anyMatch(one ->
            one.kind() == null
                ? one.status() == Finding.Status.FAILED
                : one.nodes().contains(victim.id) || one.detail().contains(led.toString()));
  }

  /** Some faults end by themselves. */
  private static void keep(Simulation sim, Runnable fault, Events.Event[] renewal) {
    fault.run();
    renewal[0] = sim.events.after(RENEWAL_MS, () -> keep(sim, fault, renewal));
  }

  private static void inject(Simulation sim, Lasting fault, Machine victim, Machine other) {
    long untilMs = sim.events.nowMs() + 2 * RENEWAL_MS;
    int id = victim.id;
    List<Integer> brokers = List.of(other.id, other.id % 3 + 1);
    switch (fault) {
      case CUT_OFF -> victim.isolatedUntilMs = untilMs;
      case CANNOT_CONNECT -> {
        brokers.forEach(to -> block(sim, id, to));
        block(sim, id, Network.CONTROLLER);
        victim.deafUntilMs = untilMs;
      }
      case CANNOT_BE_REACHED_BY_BROKERS -> brokers.forEach(from -> block(sim, from, id));
      case CANNOT_REACH_ONE_BROKER -> block(sim, id, other.id);
      case CANNOT_REACH_THE_CONTROLLER -> {
        block(sim, id, Network.CONTROLLER);
        victim.deafUntilMs = untilMs;
      }
      case HEARTBEATS_ARE_LOST -> block(sim, id, Network.CONTROLLER);
      case GETS_NO_METADATA -> victim.deafUntilMs = untilMs;
      case WRONG_ADDRESS -> sim.network.misrouted.put(id, OptionalInt.empty());
      case ADDRESS_OF_ANOTHER_BROKER -> sim.network.misrouted.put(id, OptionalInt.of(other.id));
      case WRONG_CLOCK -> victim.shiftClock(Duration.ofDays(8));
    }
  }

  private static void block(Simulation sim, int from, int to) {
    sim.network.blocked.add(new Network.Link(from, to));
  }
}
