package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.heal.LogHealing;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripts damage that few seeds have. The seeds vary only the timing. */
@Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("windows")
@Tag("simulated")
class RareDamageTest {
  private Simulation sim;
  private long fetchDelayMs;

  /** A flipped bit raises the base offset of the last batch before a lost segment. */
  @ParameterizedTest
  @CsvSource({"0, 0, true", "1, 2, true", "2, 0, false", "3, 2, false"})
  void healing_keeps_no_batch_at_the_wrong_offsets(long seed, int bit, boolean isLossRecorded) {
    run(
        new Scenario(seed, 3, false, 4000, false, false, -1, 900, Set.of()),
        () -> {
          History partition = sim.partitions.get(0);
          Machine holder = sim.machine(sim.controller.state(partition).replicas[1]);
          PlainProducer producer = new PlainProducer(sim, partition, -1);
          while (partition.end() < 50) { // One segment and a part of the next.
            producer.put(partition, "k", "v");
            sim.await("a write", () -> producer.pending() == 0);
          }
          ReplicaFiles files = ReplicaFiles.of(holder.disks, partition);
          assertThat(files.segments).hasSize(2);
          Path lost = files.segments.get(1);
          List<ReplicaFiles.Stored> kept =
              files.batches.stream().filter(stored -> !stored.segment().equals(lost)).toList();
          ReplicaFiles.Stored moved = kept.get(kept.size() - 1);
          assertThat(moved.batch().baseOffset() ^ (1L << bit))
              .as("the wrong base offset")
              .isBetween(moved.batch().nextOffset(), partition.end() - 2);
          Runnable lose = () -> Damage.loseSegment(sim, holder, partition, lost);
          Runnable flip = () -> Damage.flipBaseOffset(sim, holder, partition, moved, bit);

          if (isLossRecorded) {
            // The log has a new last segment, so the next recovery does not read the batch.
            fetchDelayMs = Simulation.FAULTS_MS;
            restart(holder, lose);
            assertThat(LogHealing.of(holder.log(partition)).isMissing(moved.batch().nextOffset()))
                .isTrue();
            restart(holder, flip);
            fetchDelayMs = 0;
          } else {
            restart(holder, lose, flip);
          }

          assertThat(sim.events.counts()).containsKey("flipped bit outside the CRC");
          sim.writeTo(List.of(partition));
          sim.checkAllReplicas();
          sim.checkHealthy(sim.events.nowMs());
          assertThat(ReplicaFiles.of(holder.disks, partition).hasCorruption).isFalse();
        });
  }

  /** The producer's next batch survives, so the leader has passed the retry's sequence number. */
  @ParameterizedTest
  @ValueSource(longs = {0, 1, 2, 3})
  void a_retry_may_be_rejected_if_its_only_copy_was_destroyed_before_its_commit(long seed) {
    Set<Fault> faults = Set.of(Fault.LAST_COPY_DAMAGE);
    Set<Scenario.Extra> extras = Set.of(Scenario.Extra.UNREPLICATED);
    run(
        new Scenario(seed, 1, true, 4000, false, false, -1, 900, faults, extras),
        () -> {
          History partition = sim.partitions.get(0);
          Machine holder = sim.machine(1);
          PlainProducer producer = new PlainProducer(sim, partition, -1);
          producer.put(partition, "k", "committed");
          sim.await("a write", () -> producer.pending() == 0);
          holder.process.syncsHangUntilMs = sim.events.nowMs() + Simulation.FAULTS_MS;
          producer.put(partition, "k", "destroyed");
          producer.put(partition, "k", "kept");
          sim.await("both appends", () -> holder.log(partition).view().end() == 3);
          Entry erased =
              Entry.allOf(ReplicaFiles.of(holder.disks, partition).batches.get(1).batch()).get(0);

          restart(holder, () -> Damage.eraseBatch(sim, holder, partition, erased));
          sim.await("the retries", () -> producer.pending() == 0);

          assertThat(partition.at(erased.offset())).as("what was committed there").isNull();
          assertThat(sim.events.counts()).containsKey("explained sequence error");
          sim.operator.allowGivingUp();
          sim.checkAllReplicas();
          sim.checkHealthy(sim.events.nowMs());
        });
  }

  private void run(Scenario scenario, Runnable script) {
    Flaw slowFetches =
        new Flaw() {
          @Override
          public long delayMs(ApiMessage request) {
            return request instanceof FetchRequestData ? fetchDelayMs : 0;
          }
        };
    sim = new Simulation(scenario, slowFetches);
    sim.run(() -> {
      sim.operator.run();
      sim.checkHealthy(1);
      script.run();
    });
  }

  private void restart(Machine machine, Runnable... damages) {
    machine.whenDown = ending -> List.of(damages).forEach(Runnable::run);
    machine.shutDown();
    sim.await("the restart", () -> machine.whenDown == null && machine.isServing());
  }
}
