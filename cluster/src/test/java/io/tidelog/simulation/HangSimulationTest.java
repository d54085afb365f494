package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cluster.controller.HungBrokers;
import io.tidelog.cluster.net.DiskTags.Report;
import io.tidelog.testkit.Sample;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.metadata.Replicas;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 1, unit = TimeUnit.HOURS)
@Tag("simulated")
class HangSimulationTest {
  @Test
  void a_cluster_routes_around_hung_disks_and_loses_nothing() {
    Map<String, Integer> counts = new TreeMap<>();

    Seeds.run(
        0,
        Sample.isLongRun() ? 1000 : 16,
        seed -> new Simulation(Scenario.hangs(seed), Flaw.NONE),
        counts,
        (sim, violation) ->
            assertThat(violation).withFailMessage(() -> Seeds.report(sim, violation)).isNull());

    assertThat(counts).containsKeys("hand-over of a leader", "hand-over of a follower");
  }

  @Test
  void a_coordinator_that_has_handed_over_fails_no_new_producer() {
    Simulation sim = new Simulation(Scenario.hangs(34652232606057L), Flaw.NONE);

    assertThat(Seeds.violationOf(sim)).isNull();
  }

  @Test
  void a_disk_that_hangs_again_keeps_its_broker_away_for_longer() {
    Simulation sim = new Simulation(only(0), Flaw.NONE);
    List<Long> awayMs = new ArrayList<>();

    sim.run(() -> {
      for (int i = 0; i < 3; i++) {
        sim.writeTo(sim.partitions);
        long respondsMs = sim.events.nowMs() + 3000;
        sim.hangs.hang(sim.machine(1), 3000, false);
        sim.await("the hand-over", () -> sim.partitions.stream().noneMatch(sim::isInSync));
        sim.await("the return", () -> sim.partitions.stream().allMatch(sim::isInSync));
        awayMs.add(sim.events.nowMs() - respondsMs);
      }
    });

    assertThat(awayMs.get(0)).isBetween(0L, 3 * Hangs.TIMEOUT_MS);
    assertThat(awayMs.get(1)).isBetween(3 * Hangs.TIMEOUT_MS, 6 * Hangs.TIMEOUT_MS);
    assertThat(awayMs.get(2)).isGreaterThan(7 * Hangs.TIMEOUT_MS);
  }

  @Test
  void a_broker_that_stays_away_catches_up_and_rejoins_before_one_replica_is_left() {
    Simulation sim = new Simulation(only(0, Scenario.Extra.MIN_ISR_1), Flaw.NONE);

    sim.run(() -> {
      History partition = sim.partitions.get(0);
      Machine sick = sim.machine(1);
      long respondsMs = 0;
      for (int i = 0; i < 4; i++) {
        sim.await("the return", () -> sim.partitions.stream().allMatch(sim::isInSync));
        sim.writeTo(sim.partitions);
        respondsMs = sim.events.nowMs() + 3000;
        sim.hangs.hang(sick, 3000, false);
        sim.await("the hand-over", () -> sim.controller.image().cluster().broker(1).fenced());
      }
      sim.writeTo(sim.partitions);

      sim.await("the copy", () -> sick.log(partition).view().end() == partition.end());
      assertThat(sim.controller.state(partition).isr).doesNotContain(1);
      sim.machine(2).staysDown = true;
      sim.machine(2).shutDown();
      sim.await("the rejoin", () -> Replicas.contains(sim.controller.state(partition).isr, 1));

      // Without the shutdown, it would stay away for 16 timeouts.
      assertThat(sim.events.nowMs() - respondsMs).isLessThan(8 * Hangs.TIMEOUT_MS);
    });
  }

  @Test
  void the_last_member_of_an_isr_stays_and_only_delays_acks_1() {
    Simulation sim = new Simulation(only(0), Flaw.NONE);

    sim.run(() -> {
      History partition = sim.partitions.get(0);
      sim.writeTo(sim.partitions);
      for (Machine other : sim.machines.subList(1, 3)) {
        other.staysDown = true;
        other.shutDown();
        sim.await("a shutdown", () -> other.process == null);
      }
      int epoch = sim.controller.state(partition).leaderEpoch;
      long respondsMs = sim.events.nowMs() + 2000;
      sim.hangs.hang(sim.machine(1), 2000, false);
      sim.await(
          "the stall", sim.machine(1).components.node().cluster().orElseThrow()::isMetadataStalled);
      AtomicBoolean isAcknowledged = new AtomicBoolean();

      new PlainProducer(sim, partition, 1).writeOne(() -> isAcknowledged.set(true));

      sim.await("the acknowledgement", isAcknowledged::get);
      assertThat(sim.events.nowMs()).isGreaterThanOrEqualTo(respondsMs);
      assertThat(sim.controller.state(partition).leaderEpoch).isEqualTo(epoch);
    });
  }

  @Test
  void it_finds_a_hand_over_of_the_last_replica() {
    assertFound(
        "the last replica",
        new Flaw() {
          @Override
          public HungBrokers hungBrokers(LongSupplier clockMs) {
            return new HungBrokers(clockMs, Scenario.SESSION_MS) {
              @Override
              protected boolean areEnough(int replicas, int minIsr) {
                return true;
              }
            };
          }
        });
  }

  @Test
  @Tag("long")
  void it_finds_a_hand_over_to_hung_disks() {
    assertFound(
        "too few healthy replicas",
        new Flaw() {
          @Override
          public HungBrokers hungBrokers(LongSupplier clockMs) {
            return new HungBrokers(clockMs, Scenario.SESSION_MS) {
              @Override
              protected boolean isHealthy(int brokerId) {
                return true;
              }
            };
          }
        });
  }

  @Test
  @Tag("long")
  void it_finds_a_hand_over_that_loses_a_record_of_acks_1() {
    assertFound(
        "has lost an acknowledged record",
        new Flaw() {
          @Override
          public ApiMessage onRequest(BrokerProcess sender, ApiMessage request) {
            if (request instanceof BrokerHeartbeatRequestData heartbeat) {
              Report report = Report.of(heartbeat);
              heartbeat.unknownTaggedFields().clear();
              new Report(report.sequence(), report.stage(), report.isStalled(), Set.of())
                  .addTo(heartbeat);
            }
            return request;
          }
        });
  }

  private static Scenario only(long seed, Scenario.Extra... extras) {
    return new Scenario(
        seed,
        3,
        false,
        4000,
        false,
        false,
        -1,
        3000,
        Set.of(),
        EnumSet.of(Scenario.Extra.HANGS, extras));
  }

  private static void assertFound(String symptom, Flaw flaw) {
    Scenario found =
        LongStream.range(0, 300)
            .mapToObj(seed -> only(seed, Scenario.Extra.SOLE_REPLICA))
            .filter(scenario ->
                String.valueOf(Seeds.violationOf(new Simulation(scenario, flaw))).contains(symptom))
            .findFirst()
            .orElseThrow();

    assertThat(Seeds.violationOf(new Simulation(found, Flaw.NONE))).isNull();
  }
}
