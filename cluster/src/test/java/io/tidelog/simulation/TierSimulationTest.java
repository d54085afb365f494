package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.tidelog.testkit.Sample;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The {@link Simulation} with a {@link TierWorkload}. */
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Tag("simulated")
class TierSimulationTest {
  @Test
  void a_wrong_clock_neither_deletes_records_nor_leaves_remote_objects_behind() {
    for (long seed = 0; seed < (Sample.isLongRun() ? 3 : 1); seed++) {
      Scenario scenario =
          Scenario.of(seed).withFaults(Set.of(Fault.ELECTION, Fault.DELETE_RECORDS));
      Simulation sim = TierWorkload.simulation(scenario.withWrongClock(), Flaw.NONE);
      assertThat(Seeds.violationOf(sim)).as("seed %d", seed).isNull();
    }
  }

  @Test
  void a_leader_that_has_lost_its_log_start_offset_reads_a_segment_that_begins_below_it() {
    Simulation sim = TierWorkload.simulation(Scenario.of(92), Flaw.NONE);

    assertThat(Seeds.violationOf(sim)).isNull();
  }

  @Test
  void no_record_is_lost_or_wrongly_exposed_and_no_object_is_leaked() {
    Map<String, Integer> counts = new TreeMap<>();
    List<String> failures = new ArrayList<>();
    Seeds.run(
        0,
        Sample.isLongRun() ? 400 : 4,
        seed -> TierWorkload.simulation(Scenario.of(seed), Flaw.NONE),
        counts,
        (sim, violation) -> {
          if (violation != null) {
            failures.add(
                failures.isEmpty()
                    ? Seeds.report(sim, violation)
                    : "seed " + sim.scenario.seed() + ": " + violation.getMessage());
          }
        });
    assertThat(failures).withFailMessage(() -> String.join("\n", failures)).isEmpty();
    assertThat(counts)
        .as("what the seeds went through")
        .containsKeys(
            "store: error",
            "store: hang",
            "store: lost response",
            "store: late request",
            "object read",
            "object deleted",
            "unclean election",
            "lost log",
            "aborted transaction",
            "KILL");
  }

  @Test
  @Tag("long")
  void a_follower_truncates_after_a_full_disk_has_torn_its_transaction_index() {
    Simulation sim = TierWorkload.simulation(Scenario.of(267), Flaw.NONE);

    assertThat(Seeds.violationOf(sim)).isNull();
  }

  @Test
  @Tag("long")
  void an_upload_that_fails_during_its_deletion_leaves_no_object() {
    Simulation sim = TierWorkload.simulation(Scenario.of(34652232603043L), Flaw.NONE);

    assertThat(Seeds.violationOf(sim)).isNull();
  }

  @Test
  @Tag("long")
  void a_follower_does_not_join_the_isr_with_a_lost_tail_that_no_replica_has() {
    Simulation sim = TierWorkload.simulation(Scenario.of(144796543401940L), Flaw.NONE);

    assertThat(Seeds.violationOf(sim)).isNull();
  }

  @Test
  @Tag("long")
  void a_follower_whose_only_batch_is_corrupt_returns_to_the_isr() {
    Simulation sim = TierWorkload.simulation(Scenario.of(207399979901107L), Flaw.NONE);

    assertThat(Seeds.violationOf(sim)).isNull();
  }

  @Test
  @Tag("long")
  void a_tiered_partition_takes_writes_after_lost_offsets_of_its_metadata_are_given_up() {
    Simulation sim = TierWorkload.simulation(Scenario.of(171796703002437L), Flaw.NONE);

    assertThat(Seeds.violationOf(sim)).isNull();
  }

  @Test
  @Tag("long")
  void an_upload_that_is_announced_again_after_its_deletion_is_no_orphan() {
    Simulation sim = TierWorkload.simulation(Scenario.of(171796703002848L), Flaw.NONE);

    assertThat(Seeds.violationOf(sim)).isNull();
  }

  @Test
  @Tag("long")
  void no_abandoned_record_returns_after_a_take_over() {
    Map<String, Integer> counts = new TreeMap<>();
    List<String> failures = new ArrayList<>();
    Seeds.run(
        0,
        Integer.getInteger("sim.seeds", 40),
        seed -> TierRollback.simulation(seed, Flaw.NONE),
        counts,
        (sim, violation) -> {
          if (violation != null) {
            failures.add(
                failures.isEmpty()
                    ? Seeds.report(sim, violation)
                    : "seed " + sim.scenario.seed() + ": " + violation.getMessage());
          }
        });
    assertThat(failures).withFailMessage(() -> String.join("\n", failures)).isEmpty();
    assertThat(counts)
        .as("what the seeds went through")
        .containsKeys(
            "take-over while running",
            "cut in the command",
            "cut after the command",
            "loss before an upload");
  }

  @Test
  @Tag("long")
  void clients_go_on_while_the_store_is_down_for_ten_minutes_and_all_catches_up() {
    Simulation sim = calm(1, Flaw.NONE);
    ((TierWorkload) sim.workload).outageMs = TimeUnit.MINUTES.toMillis(10);
    Violation violation = Seeds.violationOf(sim);
    assertThat(violation).withFailMessage(() -> Seeds.report(sim, violation)).isNull();
    assertThat(sim.events.counts()).containsKeys("outage", "store: hang");
  }

  @Test
  @Tag("long")
  void one_seed_gives_the_same_trace_twice() {
    for (long seed = 0; seed < 5; seed++) {
      Simulation first = TierWorkload.simulation(Scenario.of(seed), Flaw.NONE);
      Simulation second = TierWorkload.simulation(Scenario.of(seed), Flaw.NONE);
      Seeds.violationOf(first);
      Seeds.violationOf(second);
      assertThat(second.events.trace()).as("seed %d", seed).isEqualTo(first.events.trace());
    }
  }

  @Test
  @Tag("long")
  void the_simulation_finds_abandoned_records_after_a_take_over_in_the_old_epoch() {
    // In other seeds only the check of the epochs finds the flaw.
    assertThat(
            LongStream.range(0, 20)
                .mapToObj(
                    seed -> TierRollback.simulation(seed, TierFlaw.TAKES_OVER_IN_THE_OLD_EPOCH))
                .map(Seeds::violationOf)
                .filter(found ->
                    found != null && found.getMessage().contains("has the abandoned record"))
                .findFirst())
        .isPresent();
  }

  /** A failure counts only if it is no exception, and if the same seed passes without the flaw. */
  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void the_simulation_finds_a_broker_that_lacks_one_rule(TierFlaw flaw) {
    BiFunction<Long, Flaw, Simulation> simulation =
        flaw == TierFlaw.TAKES_OVER_IN_THE_OLD_EPOCH
            ? TierRollback::simulation
            : TierSimulationTest::calm;
    for (long seed = 0; seed < 50; seed++) {
      Violation found = Seeds.violationOf(simulation.apply(seed, flaw));
      if (found != null
          && found.getCause() == null
          && Seeds.violationOf(simulation.apply(seed, Flaw.NONE)) == null) {
        System.out.println(flaw + " is found by seed " + seed + ": " + found.getMessage());
        return;
      }
    }
    fail("No seed shows that the simulation finds " + flaw);
  }

  /** Only the store has faults. */
  private static Simulation calm(long seed, Flaw flaw) {
    return TierWorkload.simulation(
        new Scenario(seed, 3, false, 4000, false, true, -1, 900, Set.of()), flaw);
  }
}
