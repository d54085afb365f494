package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.simulation.Scenario.Extra;
import io.tidelog.storage.checkpoint.ClockCheckpoint;
import io.tidelog.storage.replica.LogReplica;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Broker 1 leads everything, and has state of each kind that expires within eight days. */
@Tag("simulated")
class WrongClockTest {
  private static final Duration EIGHT_DAYS = Duration.ofDays(8);
  private static final String ID = "id";
  private static final Kept ALL = new Kept(true, true, true, true, true);
  private static final Kept NOTHING = new Kept(false, false, false, false, false);

  private record Kept(
      boolean records,
      boolean tombstones,
      boolean producerIds,
      boolean offsets,
      boolean transactionalIds) {}

  private boolean arePeersOld;
  private boolean losesCheckpoint;
  private final Flaw brokers =
      new Flaw() {
        @Override
        public Map<String, String> settings() {
          return Map.of(
              "log.message.timestamp.after.max.ms", Long.toString(Long.MAX_VALUE),
              "producer.id.expiration.check.interval.ms", "500",
              "offsets.retention.check.interval.ms", "500",
              "transaction.remove.expired.transaction.cleanup.interval.ms", "500");
        }

        /** Without the file, a restart accepts any time. No seed lasts as long as the wait. */
        @Override
        public void afterEvent(Simulation running, Machine machine) {
          if (losesCheckpoint) {
            machine.deleteFromDataDirectories(ClockCheckpoint.FILE_NAME);
          }
        }

        /** Kafka and older releases take the call for a request of a config that they lack. */
        @Override
        public ApiMessage onRequest(BrokerProcess sender, ApiMessage request) {
          if (arePeersOld && sender != null && request instanceof DescribeConfigsRequestData call) {
            call.resources().get(0).setConfigurationKeys(List.of("unknown"));
          }
          return request;
        }
      };
  private final Simulation sim =
      new Simulation(scenario(1, Set.of(), Extra.GROUP_OFFSETS), brokers);
  private final Machine first = sim.machine(1);

  private static Scenario scenario(long seed, Set<Fault> faults, Extra extra) {
    return new Scenario(
        seed, 3, false, 4000, true, true, WrongClock.RETENTION_MS, 900, faults, Set.of(extra));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_clock_that_is_ahead_deletes_nothing_by_time(boolean restarts) {
    sim.run(() -> {
      fill();
      first.shiftClock(EIGHT_DAYS);
      if (restarts) {
        restart(first);
      }
      assertThat(keptAfterAWhile()).isEqualTo(ALL);
      new WrongClock(sim).requireNamedAndRepair();
    });
  }

  @Test
  void retention_by_size_continues_beside_a_wrong_clock() {
    sim.run(() -> {
      fill();
      first.shiftClock(EIGHT_DAYS);
      sim.controller.configure(plain().topic, "retention.bytes", "1");
      sim.await("retention", () -> first.log(plain()).view().start() > 0);
    });
  }

  @Test
  void a_clock_that_is_behind_does_not_shorten_the_life_of_a_tombstone() {
    sim.run(() -> {
      first.shiftClock(EIGHT_DAYS.negated());
      fill();
      new WrongClock(sim).requireNamedAndRepair();
      assertThat(keptAfterAWhile().tombstones).isTrue();
    });
  }

  @Test
  void everything_expires_if_all_clocks_advance_although_a_broker_is_down() {
    sim.run(() -> {
      fill();
      sim.machine(3).staysDown = true;
      sim.machine(3).shutDown();
      acceptNewTime(2, 1);
      assertThat(keptAfterAWhile()).isEqualTo(NOTHING);
    });
  }

  @Test
  void a_step_of_all_clocks_deletes_no_record() {
    sim.run(() -> {
      fill();
      sim.machines.forEach(machine -> machine.shiftClock(EIGHT_DAYS));
      restart(sim.machine(3)); // The others then ask for the clocks again.
      assertThat(keptAfterAWhile().records).isTrue();
      restart(first); // It has never heard another time from the others.
      assertThat(keptAfterAWhile().records).isTrue();
    });
  }

  @Test
  void a_coordinator_keeps_an_old_commit_while_another_leader_has_its_next_record() {
    sim.run(() -> {
      sim.controller.configure(plain().topic, "retention.ms", "-1");
      fill();
      acceptNewTime(1, 3, 2);
      sim.await(
          "the election",
          () -> {
            sim.controller.elect(plain(), 2);
            return sim.controller.state(plain()).leader == 2;
          });
      pass(3000);
      assertThat(hasOffsets()).isTrue();

      sim.controller.configure(plain().topic, "retention.ms", "1000");
      sim.await("retention", () -> sim.machine(2).log(plain()).view().start() > 1);
      pass(3000);
      assertThat(hasOffsets()).isFalse();
    });
  }

  @Test
  void a_broker_trusts_its_clock_after_the_wait_if_the_others_cannot_report_theirs() {
    arePeersOld = true;
    sim.run(() -> {
      fill();
      first.shiftClock(EIGHT_DAYS);
      assertThat(keptAfterAWhile()).isEqualTo(ALL);
      restart(first);
      assertThat(keptAfterAWhile()).isEqualTo(ALL);
      first.shiftClock(EIGHT_DAYS.plusHours(1));
      restart(first);
      assertThat(keptAfterAWhile().records).isFalse();
    });
  }

  @Test
  void the_seeds_find_what_a_wrong_clock_deletes_without_the_comparison() {
    arePeersOld = true;
    losesCheckpoint = true;
    FlawsAreFoundTest.requireFound(
        Extra.WRONG_CLOCK,
        brokers,
        seed -> scenario(seed, Set.of(Fault.ELECTION, Fault.SHUTDOWN), Extra.WRONG_CLOCK),
        message -> message.contains("leads a consumer"));
  }

  private void fill() {
    sim.controller.configure(compacted().topic, "delete.retention.ms", "86400000");
    leadAll();
    write(plain());
    write(compacted());
    OffsetCommitRequestTopic topic =
        new OffsetCommitRequestTopic()
            .setName(plain().topic.name())
            .setPartitions(List.of(new OffsetCommitRequestPartition().setCommittedOffset(1)));
    awaitSuccess(new OffsetCommitRequestData().setGroupId(ID).setTopics(List.of(topic)), 9);
    awaitSuccess(
        new InitProducerIdRequestData().setTransactionalId(ID).setTransactionTimeoutMs(60_000), 4);
    pass(2000);
  }

  private Kept keptAfterAWhile() {
    leadAll();
    write(compacted()); // Only a dirty log is compacted.
    pass(3000);
    return new Kept(
        first.log(plain()).view().start() == 0,
        LogReplica.of(first.log(compacted())).compactedCopy().expiredBelow() == 0,
        !first.log(plain()).transactions().activeProducers().isEmpty(),
        hasOffsets(),
        isSuccess(call(new DescribeTransactionsRequestData().setTransactionalIds(List.of(ID)), 0)));
  }

  private boolean hasOffsets() {
    var offsets =
        (OffsetFetchResponseData)
            awaitSuccess(new OffsetFetchRequestData().setGroupId(ID).setTopics(null), 7).data();
    return !offsets.topics().isEmpty();
  }

  private History plain() {
    return sim.partitions.get(0);
  }

  private History compacted() {
    return sim.partitions.get(1);
  }

  /** The wait for a new time also passes between two runs, which is quicker to simulate. */
  private void acceptNewTime(int... brokers) {
    for (Duration shift : List.of(EIGHT_DAYS, EIGHT_DAYS.plusHours(1))) {
      sim.machines.forEach(machine -> machine.shiftClock(shift));
      for (int id : brokers) {
        restart(sim.machine(id));
      }
    }
  }

  private void restart(Machine machine) {
    machine.shutDown();
    sim.await("the restart", machine::isServing);
  }

  private void leadAll() {
    for (History partition : sim.partitions) {
      sim.await(
          "the election",
          () -> {
            sim.controller.elect(partition, first.id);
            return sim.controller.state(partition).leader == first.id;
          });
    }
  }

  private void write(History partition) {
    PlainProducer producer = new PlainProducer(sim, partition, -1);
    for (int i = 0; i < 80; i++) {
      producer.writeOne(() -> {});
      sim.await("a write", () -> producer.pending() == 0);
    }
  }

  private void pass(long ms) {
    boolean[] isOver = {false};
    sim.events.after(ms, () -> isOver[0] = true);
    sim.await("the time to pass", () -> isOver[0]);
  }

  private AbstractResponse call(ApiMessage request, int version) {
    CompletableFuture<AbstractResponse> response =
        sim.network.send(null, first.id, request, (short) version, 5000).response;
    sim.await("a response", response::isDone);
    return response.join();
  }

  private AbstractResponse awaitSuccess(ApiMessage request, int version) {
    AbstractResponse[] last = new AbstractResponse[1];
    sim.await(
        "the coordinator",
        () -> {
          last[0] = call(request, version);
          return isSuccess(last[0]);
        });
    return last[0];
  }

  private static boolean isSuccess(AbstractResponse response) {
    return response.errorCounts().keySet().equals(Set.of(Errors.NONE));
  }
}
