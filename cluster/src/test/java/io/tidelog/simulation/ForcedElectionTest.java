package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.health.Finding;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.testkit.SimDisk;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A replica is down while its partition loses a tail and continues. Then an operator forces its
 * election, or the last leader returns with neither history. The seeds vary only the timing.
 */
@Tag("simulated")
class ForcedElectionTest {
  /** What a power cut leaves of each machine. */
  private final Map<Machine, NodeDisks> writtenBack = new HashMap<>();

  private Simulation sim;
  private History partition;
  private Machine stale;
  private Machine leader;
  private Machine follower;

  /** Two records that were acknowledged at one offset. */
  private Entry lost;

  private Entry later;

  @ParameterizedTest
  @CsvSource({"0, true", "1, true", "2, false", "3, false"})
  void the_later_records_of_a_running_replica_stay_and_health_reports_the_lost_tail(
      long seed, boolean savesHighWatermark) {
    afterLostTail(
        seed,
        () -> {
          if (savesHighWatermark) {
            awaitCheckpoints();
          }
          writeBack(follower);
          forceElection();

          assertThat(partition.at(later.offset())).isEqualTo(later);
          assertLossIsReportedUntilGivenUp(stale);
        });
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 1})
  void health_reports_later_records_that_only_a_stopped_replica_had_when_it_returns(long seed) {
    afterLostTail(
        seed,
        () -> {
          awaitCheckpoints();
          writeBack(leader);
          forceElection();

          assertThat(partition.at(later.offset())).isEqualTo(lost);
          assertLossIsReportedUntilGivenUp(leader);
        });
  }

  /** A record that the last leader has written after the tail proves that nothing is lost. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_tail_that_is_known_as_committed_stays_if_a_later_epoch_was_never_committed(
      boolean lastLeaderWrites) {
    run(
        0,
        () -> {
          chooseReplicas();
          sim.controller.elect(partition, stale.id);
          write();
          writeBack(follower);
          long offset = partition.end();
          isolate(leader);
          writeUncommitted(follower);
          isolate(stale, follower);
          sim.controller.elect(partition, leader.id);
          writeUncommitted(leader);
          writeBack(leader);
          sim.controller.elect(partition, follower.id);
          isolate(leader);
          cutPower(leader);
          if (lastLeaderWrites) {
            write();
          }
          awaitCheckpoints();
          lost = partition.at(offset);
          writeBack(stale);
          cutPower(stale);
          assertTailStaysWhenTheLastLeaderLosesIt();
          if (lastLeaderWrites) {
            assertThat(sim.day.report.problems()).isEmpty();
          } else {
            assertLossIsReportedUntilGivenUp(follower);
          }
        });
  }

  /** The replicas return as above without that record, so no election can keep both. */
  @Test
  void it_also_stays_if_the_later_epoch_was_committed_after_the_last_checkpoint() {
    afterLostTail(
        0,
        () -> {
          writeBack(leader);
          sim.controller.elect(partition, follower.id);
          cutPower(leader);
          assertTailStaysWhenTheLastLeaderLosesIt();
          assertLossIsReportedUntilGivenUp(follower);
        });
  }

  private void assertTailStaysWhenTheLastLeaderLosesIt() {
    cutPower(follower);
    stale.staysDown = false;
    leader.staysDown = false;
    sim.await("the restart", () -> stale.isServing() && leader.isServing());
    long offset = lost.offset();
    assertThat(stale.log(partition).epochAt(offset)).isEqualTo(lost.leaderEpoch());
    assertThat(stale.log(partition).view().highWatermark()).isGreaterThan(offset);
    assertThat(leader.log(partition).epochAt(offset)).isGreaterThan(lost.leaderEpoch());
    assertThat(leader.log(partition).view().highWatermark()).isLessThanOrEqualTo(offset);
    assertThat(ReplicaFiles.of(follower.disks, partition).end()).isEqualTo(offset);
    follower.staysDown = false;
    sim.day.checkRecovery();
    sim.checkAllReplicas();
    assertThat(partition.at(offset)).isEqualTo(lost);
    sim.day.checkHealth(sim.events.nowMs());
  }

  /** Ends the isolation of the others. */
  private void isolate(Machine... machines) {
    sim.machines.forEach(machine -> machine.isolatedUntilMs = 0);
    List.of(machines).forEach(machine -> machine.isolatedUntilMs = sim.events.nowMs() + 700);
  }

  private void writeUncommitted(Machine holder) {
    boolean[] isAcknowledged = {false}; // Otherwise the producer would retry in a later epoch.
    new PlainProducer(sim, partition, 1).writeOne(() -> isAcknowledged[0] = true);
    sim.await(
        "the write",
        () -> isAcknowledged[0] && holder.log(partition).view().end() > partition.end());
  }

  private void afterLostTail(long seed, Runnable script) {
    run(
        seed,
        () -> {
          loseTail();
          script.run();
        });
  }

  private void run(long seed, Runnable script) {
    sim =
        new Simulation(
            new Scenario(
                seed,
                3,
                false,
                4000,
                false,
                false,
                -1,
                900,
                Set.of(),
                Set.of(Scenario.Extra.ORDINARY_DAY)),
            Flaw.NONE);
    sim.run(script);
  }

  private void chooseReplicas() {
    partition = sim.partitions.get(0);
    int[] replicas = sim.controller.state(partition).replicas;
    stale = sim.machine(replicas[0]); // A forced election takes the first replica that runs.
    leader = sim.machine(replicas[1]);
    follower = sim.machine(replicas[2]);
  }

  private void loseTail() {
    chooseReplicas();
    sim.controller.elect(partition, leader.id);
    write();
    writeBack(leader);
    writeBack(follower);
    lost = write();
    awaitCheckpoints();
    stale.staysDown = true;
    stale.shutDown();
    sim.await("the shutdown", () -> stale.process == null);
    cutPower(follower);
    cutPower(leader);
    leader.staysDown = false;
    follower.staysDown = false;
    sim.await(
        "the loss of the tail",
        () -> partition.lostRecords.contains(lost) && leader.isServing() && follower.isServing());
    writeBack(leader);
    writeBack(follower);
    later = write();
    assertThat(later.offset()).isEqualTo(lost.offset());
  }

  private Entry write() {
    long offset = partition.end();
    sim.writeTo(List.of(partition));
    return partition.at(offset);
  }

  private void awaitCheckpoints() {
    long savedMs = sim.events.nowMs() + 2000;
    sim.await("the checkpoints of the high watermarks", () -> sim.events.nowMs() >= savedMs);
  }

  private void writeBack(Machine machine) {
    writtenBack.put(machine, machine.disks.next(SimDisk::snapshot));
  }

  private void cutPower(Machine machine) {
    machine.staysDown = true;
    machine.end(Machine.Ending.KILL);
    sim.day.tailOf(partition).cut(machine, machine.disks, writtenBack.get(machine));
    machine.disks = writtenBack.remove(machine);
    sim.await("the fencing", () -> sim.controller.image().cluster().broker(machine.id).fenced());
  }

  private void forceElection() {
    cutPower(follower);
    cutPower(leader);
    stale.staysDown = false;
    follower.staysDown = false;
    sim.day.checkRecovery();
    sim.checkAllReplicas();
    sim.day.checkHealth(sim.events.nowMs());
    assertThat(sim.events.counts())
        .containsKeys("forced election", "election of a replica with a lost tail");
  }

  private void assertLossIsReportedUntilGivenUp(Machine machine) {
    assertThat(sim.day.report.problems())
        .singleElement()
        .returns(Finding.Kind.OFFSETS_LOST, Finding::kind)
        .returns(List.of(machine.id), Finding::nodes);
    sim.events.after(
        machine.process,
        0,
        () ->
            machine.order =
                machine
                    .healer()
                    .giveUp(partition.name, LogLosses.of(machine.log(partition)).all().get(0)));
    sim.await("the end of the finding", () -> sim.day.report.problems().isEmpty());
    sim.checkAllReplicas();
  }
}
