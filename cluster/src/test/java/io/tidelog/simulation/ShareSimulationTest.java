package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.tidelog.testkit.Sample;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the {@link Simulation} with a {@link ShareWorkload}. */
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Tag("simulated")
class ShareSimulationTest {

  /** Mistakes in what a leader sends to other brokers. */
  enum ShareFlaw implements Flaw {
    STORES_NO_ACKNOWLEDGEMENTS("after its acknowledgement succeeded") {
      @Override
      public ApiMessage onRequest(BrokerProcess sender, ApiMessage request) {
        if (request instanceof WriteShareGroupStateRequestData write) {
          write.topics().get(0).partitions().get(0).setStateBatches(List.of());
        }
        return request;
      }
    },
    STORES_A_START_OFFSET_THAT_IS_TOO_HIGH("neither accepted nor dead-lettered") {
      @Override
      public ApiMessage onRequest(BrokerProcess sender, ApiMessage request) {
        if (request instanceof WriteShareGroupStateRequestData write) {
          var state = write.topics().get(0).partitions().get(0);
          state.stateBatches().forEach(batch -> state.setStartOffset(batch.lastOffset() + 1));
        }
        return request;
      }
    },
    DROPS_DEAD_LETTERS("neither accepted nor dead-lettered") {
      @Override
      public ApiMessage onRequest(BrokerProcess sender, ApiMessage request) {
        if (sender != null && request instanceof ProduceRequestData produce) {
          MemoryRecords other =
              MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(0, new byte[1]));
          produce.topicData().forEach(topic -> topic.partitionData().get(0).setRecords(other));
        }
        return request;
      }
    };

    private final String violation;

    ShareFlaw(String violation) {
      this.violation = violation;
    }
  }

  private static Simulation simulation(Scenario scenario, Flaw flaw) {
    Simulation sim = new Simulation(scenario, flaw);
    sim.workload = new ShareWorkload(sim);
    return sim;
  }

  private static Scenario scenario(long seed) {
    Scenario all = Scenario.of(seed);
    Set<Fault> faults = EnumSet.of(Fault.KILL);
    all.faults().stream()
        .filter(fault -> !ShareWorkload.DESTRUCTIVE.contains(fault))
        .forEach(faults::add);
    return all.withFaults(faults);
  }

  @Test
  @Tag("long")
  void every_record_is_accepted_or_dead_lettered_and_none_returns_after_its_acknowledgement() {
    long first = Long.getLong("share.seed", 0);
    int seeds = Integer.getInteger("share.seeds", Sample.isLongRun() ? 500 : 8);
    Map<String, Integer> counts = new TreeMap<>();
    for (long seed = first; seed < first + seeds; seed++) {
      Simulation sim = simulation(scenario(seed), Flaw.NONE);
      Violation violation = Seeds.violationOf(sim);
      if (violation != null) {
        String report = Seeds.report(sim, violation);
        fail(report.substring(0, report.lastIndexOf("./dev")) + "-Dshare.seed=" + seed);
      }
      sim.events.counts().forEach((what, times) -> counts.merge(what, times, Integer::sum));
    }
    assertThat(counts)
        .as("what the seeds went through")
        .containsKeys(
            "KILL",
            "confirmed acknowledgement",
            "redelivery",
            "dead letter",
            "aborted record",
            "ShareFetch: NOT_LEADER_OR_FOLLOWER",
            "ShareAcknowledge: INVALID_RECORD_STATE");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void every_replica_syncs_the_snapshots_of_a_share_partition_and_no_update(int brokers) {
    Set<Scenario.Extra> extras = brokers == 1 ? Set.of(Scenario.Extra.UNREPLICATED) : Set.of();
    Set<Long> syncedEnds = new HashSet<>();
    Flaw observer =
        new Flaw() {
          @Override
          public Map<String, String> settings() {
            return Map.of("share.coordinator.snapshot.update.records.per.snapshot", "500");
          }

          @Override
          public void afterEvent(Simulation sim, Machine machine) {
            if (sim.events.hasFaults) {
              syncedEnds.add(machine.log(sim.partitions.get(0)).recoveryPoint());
            }
          }
        };
    Simulation sim =
        simulation(
            new Scenario(0, brokers, false, 4000, false, false, -1, 900, Set.of(), extras),
            observer);

    assertThat(Seeds.violationOf(sim)).isNull();
    assertThat(sim.partitions.get(0)).hasToString("__share_group_state-0");
    assertThat(syncedEnds).as("one record for each of the two partitions").containsExactly(2L);
  }

  @Test
  void followers_record_the_first_leader_epoch_too() {
    Set<Integer> marked = new HashSet<>();
    Flaw observer =
        new Flaw() {
          @Override
          public void afterEvent(Simulation sim, Machine machine) {
            for (History partition : sim.partitions) {
              if (sim.events.hasFaults
                  && partition.toString().equals("plain-0")
                  && machine.disks.exists(
                      machine.log(partition).directory().resolve("share-epochs"))) {
                marked.add(machine.id);
              }
            }
          }
        };
    Scenario quiet = new Scenario(0, 3, false, 4000, false, false, -1, 900, Set.of(), Set.of());

    assertThat(Seeds.violationOf(simulation(quiet, observer))).isNull();
    assertThat(marked).containsExactlyInAnyOrder(1, 2, 3);
  }

  @Test
  @Tag("long")
  void one_seed_gives_the_same_trace_twice() {
    for (long seed = 0; seed < 5; seed++) {
      Simulation first = simulation(scenario(seed), Flaw.NONE);
      Simulation second = simulation(scenario(seed), Flaw.NONE);
      Seeds.violationOf(first);
      Seeds.violationOf(second);
      assertThat(second.events.digest()).as("seed %d", seed).isEqualTo(first.events.digest());
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void the_checks_find_a_broker_with_a_flaw(ShareFlaw flaw) {
    for (long seed = 0; seed < 100; seed++) {
      Scenario scenario =
          new Scenario(seed, 3, false, 4000, false, false, -1, 900, Set.of(Fault.KILL));
      Violation found = Seeds.violationOf(simulation(scenario, flaw));
      if (found != null && found.getMessage().contains(flaw.violation)) {
        assertThat(Seeds.violationOf(simulation(scenario, Flaw.NONE))).isNull();
        return;
      }
    }
    fail("No seed shows that the simulation finds " + flaw);
  }
}
