package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.replication.LeaderFlaw;
import io.tidelog.simulation.Scenario.Extra;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The proposal of a new ISR member is delayed. The controller rejects its retry, because the member
 * is fenced, and gets the first attempt after the member is unfenced. The leader commits records in
 * between. The controller is Kafka's, and the seeds vary only the timing.
 */
@Tag("simulated")
class LateProposalTest {
  private static final int SEEDS = 4;

  /** How the member comes to be proposed. */
  @SuppressWarnings("ImmutableEnumChecker") // neither field is ever changed
  enum Join {
    MOVE_OF_THE_ONLY_REPLICA(Set.of(Extra.UNREPLICATED), LateProposalTest::move),
    MOVE_WITH_MIN_ISR_2(Set.of(Extra.UNREPLICATED), LateProposalTest::moveWithMinIsr2),
    RETURN_TO_AN_ISR_OF_ONE(Set.of(Extra.MIN_ISR_1), test -> test.rejoin(1)),
    RETURN_TO_AN_ISR_OF_TWO(Set.of(), test -> test.rejoin(2));

    private final Set<Extra> extras;
    private final Consumer<LateProposalTest> begin;

    Join(Set<Extra> extras, Consumer<LateProposalTest> begin) {
      this.extras = extras;
      this.begin = begin;
    }
  }

  private Simulation sim;
  private History partition;
  private int joining;

  @ParameterizedTest
  @EnumSource
  void a_late_attempt_adds_no_replica_that_lacks_acknowledged_records(Join join) {
    for (long seed = 0; seed < SEEDS; seed++) {
      run(join, seed, Flaw.NONE);

      assertThat(sim.events.counts()).containsKey("AlterPartition: INVALID_UPDATE_VERSION");
    }
  }

  @ParameterizedTest
  @EnumSource
  void it_does_if_the_leader_forgets_the_rejected_member(Join join) {
    assertThatThrownBy(
            () -> {
              for (long seed = 0; seed < SEEDS; seed++) {
                run(join, seed, Flaw.of(LeaderFlaw.FORGETS_A_REJECTED_MEMBER));
              }
            })
        .cause()
        .hasMessageFindingMatch("but lacks|the new member's log end");
  }

  private void run(Join join, long seed, Flaw flaw) {
    sim =
        new Simulation(
            new Scenario(seed, 3, true, 4000, false, false, -1, 900, Set.of(), join.extras), flaw);
    sim.run(() -> {
      partition = sim.partitions.getFirst();
      sim.operator.run();
      sim.writeTo(List.of(partition));
      sim.events.hasFaults = true;
      join.begin.accept(this);
      sim.faults.flapsAtNextJoin = true;
      sim.await("the rejection", () -> hasHappened("AlterPartition: INELIGIBLE_REPLICA"));

      sim.writeTo(List.of(partition));
      assertThat(state().isr).as("the ISR that has acknowledged the write").doesNotContain(joining);
      sim.await("the new member", () -> Replicas.contains(state().isr, joining));

      assertThat(sim.machine(joining).log(partition).view().end())
          .as("the new member's log end")
          .isEqualTo(partition.end());
      sim.events.hasFaults = false;
      sim.machines.forEach(machine -> machine.staysDown = false);
      sim.checkAllReplicas();
      sim.checkHealthy(sim.events.nowMs());
      assertThat(state().directories).noneMatch(DirectoryId::reserved);
    });
  }

  /** The controller completes the move as soon as the new replica is in the ISR. */
  private void move() {
    joining = state().leader % sim.machines.size() + 1;
    // The copy takes a while, or the report of its directory would outdate the proposal.
    sim.faults.stall(sim.machine(joining), 1200);
    sim.controller.reassign(partition, List.of(joining));
  }

  private void moveWithMinIsr2() {
    sim.controller.configure(partition.topic, "min.insync.replicas", "2");
    move();
  }

  /** Stops followers until the ISR has this size, and lets one of them start again. */
  private void rejoin(int isrSize) {
    while (state().isr.length > isrSize) {
      Machine follower = sim.machine(Replicas.copyWithout(state().isr, state().leader)[0]);
      follower.staysDown = true;
      follower.shutDown();
      sim.await("the shutdown", () -> follower.process == null);
      joining = follower.id;
    }
    sim.machine(joining).staysDown = false;
  }

  private boolean hasHappened(String event) {
    return sim.events.counts().containsKey(event);
  }

  private PartitionRegistration state() {
    return sim.controller.state(partition);
  }
}
