package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Broker 3 is away while the others compact. Afterwards all replicas serve the same values. */
@Tag("simulated")
class MissedTombstonesTest {
  private final Simulation sim =
      new Simulation(new Scenario(1, 3, false, 4000, true, false, -1, 900, Set.of()), Flaw.NONE);
  private History table;
  private PlainProducer producer;

  /** Why the age of its records does not show that the replica is stale. */
  enum Disguise {
    RETENTION_IS_RAISED,
    COMPACTION_IS_TURNED_OFF,
    A_RECORD_IS_DATED_AHEAD
  }

  @ParameterizedTest
  @EnumSource
  void a_replica_that_has_missed_expired_tombstones_serves_no_deleted_key(Disguise disguise) {
    sim.run(() -> {
      begin();
      producer.eventTimeShiftMs = disguise == Disguise.A_RECORD_IS_DATED_AHEAD ? 1_800_000 : 0;
      writeFor(500);
      producer.eventTimeShiftMs = 0;
      writeWithoutBroker3(4 * Scenario.DELETE_RETENTION_MS);
      if (disguise == Disguise.RETENTION_IS_RAISED) {
        sim.controller.configure(table.topic, "delete.retention.ms", "86400000");
      } else if (disguise == Disguise.COMPACTION_IS_TURNED_OFF) {
        sim.controller.configure(table.topic, "cleanup.policy", "delete");
      }

      sim.checkAllReplicas();

      assertThat(newCopies()).isOne();
    });
  }

  @Test
  void a_replica_that_has_missed_only_a_compaction_keeps_its_log() {
    sim.run(() -> {
      begin();
      writeFor(3 * Scenario.DELETE_RETENTION_MS);
      sim.controller.configure(table.topic, "delete.retention.ms", "86400000");
      writeWithoutBroker3(2 * Scenario.DELETE_RETENTION_MS);

      sim.checkAllReplicas();

      assertThat(newCopies()).isZero();
    });
  }

  private void begin() {
    table = sim.partitions.stream().filter(one -> one.topic.isCompacted()).findAny().orElseThrow();
    producer = new PlainProducer(sim, table, -1);
  }

  private void writeWithoutBroker3(long durationMs) {
    sim.machine(3).downUntilMs = sim.events.nowMs() + durationMs + 1000;
    sim.machine(3).shutDown();
    writeFor(durationMs);
  }

  private void writeFor(long durationMs) {
    long untilMs = sim.events.nowMs() + durationMs;
    while (sim.events.nowMs() < untilMs) {
      long nextMs = sim.events.nowMs() + 20;
      sim.events.after(20, () -> {});
      producer.writeOne(() -> {});
      sim.await("a write", () -> producer.pending() == 0 && sim.events.nowMs() >= nextMs);
    }
  }

  private long newCopies() {
    return sim.events.trace().stream().filter(line -> line.contains("copied again")).count();
  }
}
