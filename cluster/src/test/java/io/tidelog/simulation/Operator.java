package io.tidelog.simulation;

import io.tidelog.log.PartitionLog;
import io.tidelog.producer.OffsetRange;
import io.tidelog.replica.Healer;
import java.util.Arrays;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * Does what only a person may decide, after the faults have stopped. The {@link History} still
 * checks which records are skipped.
 */
final class Operator {
  private static final long INTERVAL_MS = 1000;

  /** How long it waits for a running broker that cannot prove that it has the offsets. */
  private static final long PATIENCE_MS = 10_000;

  /** Whether all disks are repaired, so that no more copies can turn up. */
  private boolean mayGiveUp;

  private long patientUntilMs = Long.MAX_VALUE;

  private final Simulation sim;

  Operator(Simulation sim) {
    this.sim = sim;
  }

  void allowGivingUp() {
    mayGiveUp = true;
    patientUntilMs = sim.events.nowMs() + PATIENCE_MS;
  }

  void run() {
    for (History partition : sim.partitions) {
      electIfStuck(partition);
      if (needsDecision(partition) || (mayGiveUp && partition.deletedBelow > 0)) {
        sim.machines.stream()
            .filter(Machine::isServing)
            .forEach(
                machine -> sim.events.after(machine.process, 0, () -> giveUp(machine, partition)));
      }
    }
    sim.events.after(INTERVAL_MS, this::run);
  }

  /**
   * Elsewhere the brokers must heal on their own. If no replica of a compacted log is whole, none
   * can prove its state. Giving up then joins their records, and may skip none.
   */
  private boolean needsDecision(History partition) {
    return (mayGiveUp && !partition.destroyed.isEmpty())
        || (partition.topic.isCompacted()
            && Arrays.stream(sim.controller.state(partition).replicas)
                .allMatch(id -> partition.damagedOn.contains(id) || hasLostRange(id, partition)));
  }

  private boolean hasLostRange(int brokerId, History partition) {
    PartitionLog log = sim.machine(brokerId).log(partition);
    return log != null && !log.lostRanges().isEmpty();
  }

  /** Kafka's controller keeps a removed replica in the ELR, and then waits for it for ever. */
  private void electIfStuck(History partition) {
    PartitionRegistration state = sim.controller.state(partition);
    if (state.leader < 0
        && state.elr.length > 0
        && Arrays.stream(state.elr).noneMatch(id -> Replicas.contains(state.replicas, id))
        && Arrays.stream(state.replicas).allMatch(id -> sim.machine(id).isServing())) {
      sim.events.note("The operator runs an unclean election for " + partition);
      sim.events.count("unclean election");
      partition.staleInElr.addAll(Replicas.toList(state.replicas));
      sim.controller.electUncleanly(partition);
    }
  }

  private void giveUp(Machine machine, History partition) {
    for (Healer.Unavailable report : machine.healer().unavailable()) {
      if (partition.name.equals(report.partition())
          && (report.silent().isEmpty() || sim.events.nowMs() > patientUntilMs)) {
        for (OffsetRange range : report.ranges()) {
          // Only one replica may have applied a DeleteRecords request.
          if (!needsDecision(partition) && range.end() > partition.deletedBelow) {
            continue;
          }
          machine.note("is told to give up " + range.describe() + " of " + partition);
          sim.events.count("given up");
          partition.isGivenUp = true;
          machine.order = machine.healer().giveUp(partition.name, range);
        }
      }
    }
  }
}
