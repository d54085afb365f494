package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.Disk;
import io.tidelog.disk.NioDisk;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator moves a partition directory between log.dirs after a clean shutdown. */
class PartitionMovedByHandTest {
  private static final String ORDERS = Lab.ORDERS.folderName();

  private final Disk disk = new NioDisk();
  @TempDir Path root;

  private Lab open(Path... directories) throws IOException {
    return Lab.open(disk, List.of(directories), new SimClock(), Map.of());
  }

  private void writeAndShutDown(Path... directories) throws IOException {
    try (Lab lab = open(directories)) {
      for (String value : List.of("a", "b", "c", "d")) {
        Lab.append(lab.orders(), SimClock.START_MS, value);
      }
      lab.orders().advanceStart(2);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void it_is_served_without_a_warning_and_keeps_its_checkpoint_entries(boolean isTargetNew)
      throws IOException {
    Path source = root.resolve("source");
    Path target = Files.createDirectory(root.resolve("target"));
    writeAndShutDown(isTargetNew ? new Path[] {source} : new Path[] {source, target});
    new OffsetCheckpoint(disk, source, Kind.CLEANER).write(Map.of(Lab.ORDERS, 3L));
    Files.move(source.resolve(ORDERS), target.resolve(ORDERS));

    try (Lab lab = open(source, target)) {
      assertThat(lab.events).isEmpty();
      assertThat(lab.orders().directory()).isEqualTo(target.resolve(ORDERS));
      assertThat(Lab.values(lab.orders())).containsExactly("c", "d");
      assertThat(checkpoint(target, Kind.LOG_START)).isEqualTo(Map.of(Lab.ORDERS, 2L));
      assertThat(checkpoint(target, Kind.RECOVERY_POINT)).isEqualTo(Map.of(Lab.ORDERS, 4L));
      assertThat(checkpoint(source, Kind.RECOVERY_POINT)).isEmpty();
    }
    assertThat(checkpoint(target, Kind.CLEANER)).isEqualTo(Map.of(Lab.ORDERS, 3L));
  }

  @Test
  void the_gaps_of_a_topic_that_is_no_longer_compacted_stop_nobody_even_after_a_kill()
      throws IOException {
    SimDisk simulated = new SimDisk(1);
    Path source = Path.of("/source");
    Path target = Path.of("/target");
    Map<String, String> compacted = Map.of("cleanup.policy", "compact", "segment.bytes", "160");
    try (Lab lab = Lab.open(simulated, source, compacted)) {
      for (List<String> segment : List.of(List.of("a:1", "b:2"), List.of("b:3"))) {
        for (String record : segment) {
          Lab.append(lab.orders(), SimClock.START_MS, record);
        }
        lab.orders().rollIfNotEmpty();
      }
      lab.compact();
      assertThat(Lab.values(lab.orders())).containsExactly("1", "3");
      assertThat(lab.orders().segmentInfos()).hasSize(3);
    }
    simulated.createDirectories(target);
    simulated.rename(source.resolve(ORDERS), target.resolve(ORDERS));

    for (int startup = 0; startup < 3; startup++) {
      Lab lab = Lab.open(simulated, List.of(source, target), new SimClock(), Map.of());
      assertThat(LogHealing.of(lab.orders()).ranges()).as("startup %d", startup).isEmpty();
      if (startup == 1) {
        lab.store.saveCheckpoints();
      }
      simulated = simulated.kill(startup);
    }
  }

  @Test
  void one_that_is_in_no_data_directory_is_reported_missing() throws IOException {
    Path source = root.resolve("source");
    Path target = root.resolve("target");
    writeAndShutDown(source, target);
    Files.move(source.resolve(ORDERS), root.resolve(ORDERS));

    try (Lab lab = open(source, target)) {
      assertThat(lab.events)
          .singleElement()
          .asString()
          .contains(source.resolve(ORDERS) + " is missing", "up to offset 3");
    }
  }

  private Map<TopicPartition, Long> checkpoint(Path directory, Kind kind) throws IOException {
    return new OffsetCheckpoint(disk, directory, kind).read();
  }
}
