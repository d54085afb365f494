package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.feature.BackupSpec;
import io.tidelog.health.Finding;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.FetchRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Health reports the two waits of a compacted partition's backup. The seeds vary only the timing
 * and the keys.
 */
@Tag("simulated")
class BackupWaitsTest {
  private Simulation sim;
  private BackupWorkload backup;
  private long readDelayMs;

  @ParameterizedTest
  @ValueSource(longs = {0, 1})
  void health_reports_the_pause_after_compaction_overtakes_a_copy_until_the_copy_catches_up(
      long seed) {
    run(
        seed,
        () -> {
          History table = partition("compacted");
          sim.controller.elect(table, 2); // Broker 1 writes the backup, and must use the network.
          readDelayMs = Scenario.DELETE_RETENTION_MS / 2;
          writeUntil(table, () -> reports(BackupSpec.BACKUP_LAGGING, table));
          assertThat(sim.operator.report.about(table))
              .anyMatch(finding -> finding.detail().contains("delete.retention.ms"));

          readDelayMs = 0;
          backup.awaitPause();

          assertThat(backup.awaited()).isNull();
          sim.checkHealthy(sim.events.nowMs());
        });
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 1})
  void health_reports_gaps_that_a_backup_cannot_prove_and_giving_them_up_loses_no_record(
      long seed) {
    run(
        seed,
        () -> {
          History table = partition("sole-table");
          Machine holder = sim.machine(sim.controller.state(table).replicas[0]);
          backup.downUntilMs = Long.MAX_VALUE;
          writeUntil(
              table,
              () -> table.end() > 200 && !ReplicaFiles.of(holder.disks, table).isDenseFrom(0));
          recordLoss(holder, table);
          backup.downUntilMs = 0;
          sim.await(
              "a point with gaps", () -> backup.awaited() == null && !table.unprovenGaps.isEmpty());
          holder.whenDown = ending -> Damage.loseDirectory(sim, holder, table, ending);
          holder.shutDown();
          sim.await("the damage", () -> holder.whenDown == null);

          long askedMs = sim.events.nowMs() + 20_000;
          sim.await(
              "rounds of healing from a point in which the table lags",
              () -> sim.operator.surveyedMs > askedMs);
          assertThat(sim.operator.report.about(table))
              .extracting(Finding::kind)
              .contains(Finding.Kind.OFFSETS_UNAVAILABLE, BackupSpec.BACKUP_LAGGING);

          sim.operator.allowGivingUp();
          sim.checkHealthy(sim.events.nowMs());
          assertThat(table.isGivenUp).isTrue();
          assertThat(table.destroyed).as("what consumers may skip").isEmpty();
          sim.checkAllReplicas();
        });
  }

  private void run(long seed, Runnable script) {
    Flaw slowReads =
        new Flaw() {
          @Override
          public long delayMs(ApiMessage request) {
            return request instanceof FetchRequestData fetch && FetchRequest.replicaId(fetch) < 0
                ? readDelayMs
                : 0;
          }
        };
    sim =
        BackupWorkload.simulation(
            new Scenario(seed, 3, false, 4000, true, false, -1, 900, Set.of()), slowReads);
    backup = (BackupWorkload) sim.workload;
    sim.run(
        () -> {
          backup.look();
          sim.operator.run();
          sim.checkHealthy(1);
          script.run();
        });
  }

  private History partition(String topic) {
    return sim.partitions.stream()
        .filter(one -> one.topic.name().equals(topic))
        .findAny()
        .orElseThrow();
  }

  private boolean reports(Finding.Kind kind, History partition) {
    return sim.operator.report.has(kind, partition);
  }

  private void writeUntil(History partition, BooleanSupplier isDone) {
    PlainProducer producer = new PlainProducer(sim, partition, -1);
    while (!isDone.getAsBoolean()) {
      sim.events.check(partition.end() < 10_000, "The writes to %s have no effect", partition);
      producer.writeOne(() -> {});
      sim.await("a write", () -> producer.pending() == 0);
    }
  }

  /** No record is missing, but the backup cannot know that. */
  private static void recordLoss(Machine holder, History table) {
    try {
      holder.log(table).losses().willReplaceFrom(table.end() - 1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
