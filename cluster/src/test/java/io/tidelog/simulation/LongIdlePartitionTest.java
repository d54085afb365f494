package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replicated partition serves within the same simulated times, however long it was idle. */
@Tag("simulated")
@Tag("long")
class LongIdlePartitionTest {
  /** A few messages, of up to 10 ms each. No periodic task has so short an interval. */
  private static final long AT_ONCE_MS = 100;

  /** A fetch that is under way may first wait for 500 ms, and a fetcher backs off for a second. */
  private static final long NEW_FETCHES_MS = 2000;

  private final Simulation sim =
      new Simulation(
          new Scenario(
              1,
              4,
              false,
              4000,
              false,
              false,
              -1,
              0,
              Set.of(),
              Set.of(Scenario.Extra.DEFAULT_INTERVALS)),
          Flaw.NONE);

  /** Eleven minutes outlast the longest interval of any periodic task. */
  @ParameterizedTest
  @ValueSource(longs = {0, 11})
  void a_record_an_election_and_a_reassignment_take_no_longer(long idleMinutes) {
    long idleMs = TimeUnit.MINUTES.toMillis(idleMinutes);
    sim.run(() -> {
      History partition = sim.partitions.get(0);
      int[] replicas = state(partition).replicas;
      Machine spare =
          sim.machines.stream()
              .filter(machine -> !Replicas.contains(replicas, machine.id))
              .findAny()
              .orElseThrow();
      sim.writeTo(List.of(partition));

      pass(idleMs);
      writeWithin(AT_ONCE_MS, partition);

      pass(idleMs);
      sim.controller.elect(partition, replicas[1]);
      within(
          AT_ONCE_MS, () -> LogReplica.of(sim.machine(replicas[1]).log(partition)).ledEpoch() > 0);
      writeWithin(NEW_FETCHES_MS, partition);

      pass(idleMs);
      sim.controller.reassign(partition, List.of(replicas[1], replicas[2], spare.id));
      within(NEW_FETCHES_MS, () -> !Replicas.contains(state(partition).replicas, replicas[0]));
      within(NEW_FETCHES_MS, () -> isSettledOn(spare, partition));
      assertThat(Arrays.stream(state(partition).isr)).hasSize(3);
    });
  }

  private PartitionRegistration state(History partition) {
    return sim.controller.state(partition);
  }

  private boolean isSettledOn(Machine machine, History partition) {
    PartitionLog log = machine.log(partition);
    return log.view().end() == partition.end()
        && state(partition)
            .directory(machine.id)
            .equals(
                machine
                    .components
                    .node()
                    .cache()
                    .node()
                    .directoryIds()
                    .get(log.directory().getParent()));
  }

  private void writeWithin(long ms, History partition) {
    boolean[] isAcknowledged = {false};
    new PlainProducer(sim, partition, -1).writeOne(() -> isAcknowledged[0] = true);
    within(ms, () -> isAcknowledged[0]);
  }

  private void within(long ms, BooleanSupplier isDone) {
    long sinceMs = sim.events.nowMs();
    sim.await("the next step", isDone);
    assertThat(sim.events.nowMs() - sinceMs).isLessThanOrEqualTo(ms);
  }

  private void pass(long ms) {
    long untilMs = sim.events.nowMs() + ms;
    while (sim.events.nowMs() < untilMs) {
      sim.events.runNext();
    }
  }
}
