package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.tidelog.testkit.Sample;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs the {@link Simulation} of the real code. {@code ./dev sim} runs more seeds, or repeats one.
 */
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Tag("windows")
@Tag("simulated")
class SimulationTest {
  @Test
  @Tag("long")
  void the_transaction_after_one_that_a_power_cut_took_survives_a_clean_restart() {
    Simulation sim = new Simulation(Seeds.scenario(395590401814598L), Flaw.NONE);

    assertThat(Seeds.violationOf(sim)).isNull();
  }

  @Test
  @Tag("long")
  void an_epoch_that_compaction_has_removed_is_no_loss() {
    Simulation sim = new Simulation(Seeds.scenario(34652232618103L), Flaw.NONE);

    assertThat(Seeds.violationOf(sim)).isNull();
  }

  @Test
  void a_coordinator_loads_again_when_the_file_that_was_deleted_under_it_is_restored() {
    Simulation sim = new Simulation(Seeds.scenario(1384), Flaw.NONE);

    assertThat(Seeds.violationOf(sim)).isNull();
  }

  @Test
  void nothing_committed_is_lost_or_changed_and_the_cluster_recovers() {
    Map<String, Integer> counts = new TreeMap<>();
    List<String> failures = new ArrayList<>();

    Seeds.run(
        0,
        Integer.getInteger("sim.seeds", Sample.isLongRun() ? 2000 : 75),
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
    if (Integer.getInteger("sim.seeds") != null) {
      return; // A few seeds need not go through everything.
    }
    assertThat(counts)
        .as("what the seeds went through")
        .containsKeys(
            "KILL",
            "kill of all brokers",
            "five batches in flight",
            "epoch bump",
            "late sync",
            "clock ahead of the others",
            "clock behind the others",
            "lost tail",
            "power cut of all brokers",
            "lost tail of a replicated partition",
            "lost tail with a COMMIT marker",
            "abort after a lost tail",
            "power cut with compacted transaction state",
            "forced election",
            "flipped bit outside the CRC",
            "fetched group offset",
            "POWER_CUT",
            "FAILING_DISK",
            "FULL_DISK",
            "damage",
            "given up",
            "empty disk",
            "lost request",
            "flapping link",
            "divergence",
            "reassignment",
            "new epoch of the same leader",
            "throttled fetch",
            "committed transaction",
            "aborted transaction",
            "journal: round",
            "journal: lap",
            "journal: fallback",
            "journal: voiding before a crash",
            "journal: replay that restored records",
            "journal: end under a running broker",
            "store: COMPACTED",
            "store: DELETED",
            "AlterPartition: INELIGIBLE_REPLICA",
            "AlterPartition: INVALID_UPDATE_VERSION");
  }

  @Test
  void about_half_of_the_seeds_have_the_default_durability() {
    List<Scenario> ofDefault =
        LongStream.range(0, 1000).mapToObj(Seeds::scenario).filter(Scenario::isFsync).toList();

    assertThat(ofDefault).hasSizeBetween(450, 600).anyMatch(Scenario::isOrdinaryDay);
    assertThat(ofDefault.getFirst().settingsOf(1, Map.of()).explicit())
        .doesNotContainKey("tidelog.durability");
  }

  @Test
  void nothing_committed_is_lost_while_a_partition_grows_from_one_replica() {
    int growths = 0;
    for (long seed = 0; seed < (Sample.isLongRun() ? 600 : 3); seed++) {
      Simulation sim = new Simulation(Scenario.growth(seed), Flaw.NONE);

      assertThat(Seeds.violationOf(sim)).as("seed %d", seed).isNull();
      growths += sim.events.counts().getOrDefault("growth from one replica", 0);
    }
    assertThat(growths).isPositive();
  }

  @Test
  @Tag("long")
  void health_calls_no_transaction_hanging_while_its_coordinator_waits_to_lead() {
    Flaw damage =
        new Flaw() {
          @Override
          public void afterEvent(Simulation sim, Machine machine) {
            if (sim.faultsEndMs > 0 && !machine.isServing()) {
              PowerCutFlaw.doubtEnd(machine.log(sim.partitions.get(sim.partitions.size() - 1)));
            }
          }
        };
    for (long seed = 0; seed < 4; seed++) {
      Scenario scenario =
          PowerCutFlaw.cuts(seed, 3, Scenario.Extra.BROKER_STAYS_DOWN, Scenario.Extra.EVENT_TIME);

      assertThat(Seeds.violationOf(new Simulation(scenario, damage)))
          .hasMessageEndingWith("to let [__transaction_state-0] serve");
    }
  }

  @Test
  @Tag("long")
  void health_calls_no_transaction_hanging_while_its_leader_asks_for_the_outcome() {
    Flaw slowInquiries =
        new Flaw() {
          @Override
          public long delayMs(ApiMessage request) {
            return request instanceof ListTransactionsRequestData ? Simulation.FAULTS_MS : 0;
          }
        };
    for (long seed = 0; seed < 12; seed++) {
      Scenario scenario =
          PowerCutFlaw.cuts(seed, 3, Scenario.Extra.UNREPLICATED, Scenario.Extra.EVENT_TIME);

      assertThat(Seeds.violationOf(new Simulation(scenario, slowInquiries))).isNull();
    }
  }

  /** Few seeds have this fault, so a sample can miss it. */
  @Test
  void a_marker_that_every_replica_loses_changes_no_outcome() {
    for (long seed = 0; seed < 50; seed++) {
      Simulation sim =
          new Simulation(BrokerFlaw.LETS_THE_NEXT_MARKER_DECIDE.scenario(seed), Flaw.NONE);
      assertThat(Seeds.violationOf(sim)).as("seed %d", seed).isNull();
      if (sim.events.counts().containsKey("lost marker")) {
        return;
      }
    }
    fail("No seed has lost a marker");
  }

  @Test
  void an_acknowledgement_before_its_sync_is_found() {
    BrokerFlaw flaw = BrokerFlaw.ACKNOWLEDGES_BEFORE_THE_SYNC;
    FlawsAreFoundTest.requireFound(flaw, flaw, flaw::scenario);
  }

  @Test
  void one_seed_gives_the_same_trace_twice() {
    Set<Long> digests = new HashSet<>();
    int seeds = Sample.isLongRun() ? 200 : 2;
    for (long seed = 0; seed < seeds; seed++) {
      Simulation first = new Simulation(Seeds.scenario(seed), Flaw.NONE);
      Simulation second = new Simulation(Seeds.scenario(seed), Flaw.NONE);
      Seeds.violationOf(first);
      Seeds.violationOf(second);

      assertThat(second.events.trace()).as("seed %d", seed).isEqualTo(first.events.trace());
      assertThat(second.events.digest()).as("seed %d", seed).isEqualTo(first.events.digest());
      digests.add(first.events.digest());
    }
    assertThat(digests).as("different seeds give different runs").hasSize(seeds);
  }
}
