package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.record.Compression;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.DiskCall.Kind;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Creation and shutdown are as safe with syncs of the file system as with an fsync of each file.
 */
@Tag("simulated")
class SharedSyncCrashTest {
  private static final Path DATA = Path.of("/data");
  private static final List<NewPartition> THREE =
      IntStream.range(0, 3)
          .mapToObj(index -> new TopicPartition("orders", index))
          .map(name -> new NewPartition(name, Lab.ORDERS_ID, LogSettings.DEFAULTS))
          .toList();

  private boolean hasFileSystemSync = true;

  private Lab open(SimDisk disk) throws IOException {
    return Lab.open(hasFileSystemSync ? disk.withFileSystemSync() : disk, DATA, Map.of());
  }

  private static void appendToEach(Lab lab, int epoch) throws IOException {
    for (PartitionLog log : lab.store.partitions()) {
      log.append(
          Lab.batch(Compression.NONE, SimClock.START_MS + epoch, value(epoch)),
          epoch,
          AppendSource.CLIENT);
    }
  }

  private static String value(int epoch) {
    return epoch + "x".repeat(5000);
  }

  private void prepare(SimDisk disk) throws IOException {
    try (Lab lab = open(disk)) {
      lab.store.createAll(THREE);
      appendToEach(lab, 1);
    }
  }

  private void requireCleanAndWhole(SimDisk disk) throws IOException {
    Soundness.require(disk, List.of(DATA));
    try (Lab lab = open(disk)) {
      assertThat(lab.store.wasStoppedCleanly()).isTrue();
      assertThat(lab.store.partitions()).hasSize(3);
      for (PartitionLog log : lab.store.partitions()) {
        assertThat(Lab.values(log)).containsExactly(value(1), value(2));
        assertThat(log.latestEpoch()).isEqualTo(2);
        assertThat(disk.list(log.directory())).contains("00000000000000000002.snapshot");
      }
      assertThat(lab.events).isEmpty();
    }
  }

  @Test
  void only_the_records_get_an_fsync_of_their_own() throws IOException {
    SimDisk disk = new SimDisk(1);
    List<DiskCall> calls = new ArrayList<>();
    disk.failWhen(call -> !calls.add(call));
    prepare(disk);
    assertThat(calls).filteredOn(call -> call.kind() == Kind.SYNC_FILE_SYSTEM).hasSize(4);
    assertThat(calls)
        .filteredOn(call -> call.kind() == Kind.SYNC || call.kind() == Kind.SYNC_DIRECTORY)
        .map(call -> call.path().toString())
        .filteredOn(path -> path.contains("orders-"))
        .hasSize(3)
        .allMatch(path -> path.endsWith(".log"));
  }

  @Test
  void a_power_cut_during_creation_leaves_no_torn_topic_id() throws Exception {
    CrashSweep.<String>of(
            (disk, acknowledge) -> {
              try (Lab lab = open(disk)) {
                lab.store.createAll(THREE);
                acknowledge.accept("created");
              }
            })
        .sample(Sample.oneIn(5))
        .seeds(3)
        .afterEachCut((disk, acknowledged) -> {
          try (Lab lab = open(disk).leaving(FindingKind.TOPIC_ID_MISSING)) {
            assertThat(lab.events).isEmpty();
            if (!acknowledged.isEmpty()) {
              assertThat(lab.store.partitions())
                  .hasSize(3)
                  .allMatch(log -> log.topicId().equals(Lab.ORDERS_ID));
            }
          }
        });
  }

  @Test
  void without_a_sync_of_the_file_system_each_file_and_directory_is_synced_once()
      throws IOException {
    hasFileSystemSync = false;
    SimDisk disk = new SimDisk(1);
    prepare(disk);
    Lab lab = open(disk);
    appendToEach(lab, 2);
    List<DiskCall> calls = new ArrayList<>();
    disk.failWhen(call -> !calls.add(call));

    lab.store.close();

    calls.removeIf(call -> !call.path().toString().contains("orders-"));
    assertThat(calls)
        .filteredOn(call -> call.kind() == Kind.SYNC || call.kind() == Kind.SYNC_DIRECTORY)
        .doesNotHaveDuplicates()
        .hasSize(3 * 6);
    List<Kind> kinds = calls.stream().map(DiskCall::kind).toList();
    assertThat(kinds.lastIndexOf(Kind.RENAME)).isLessThan(kinds.indexOf(Kind.SYNC_DIRECTORY));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_power_cut_during_shutdown_loses_nothing_that_was_durable(boolean isShared)
      throws Exception {
    hasFileSystemSync = isShared;
    CrashSweep.<String>of(
            (disk, acknowledge) -> {
              try (Lab lab = open(disk)) {
                appendToEach(lab, 2);
              }
              acknowledge.accept("closed");
            })
        .startingWith(this::prepare)
        .sample(Sample.oneIn(5))
        .seeds(3)
        .afterEachCut((disk, acknowledged) -> {
          if (!acknowledged.isEmpty()) {
            requireCleanAndWhole(disk);
            return;
          }
          try (Lab lab = open(disk).harmed()) {
            assertThat(lab.events).noneMatch(event -> event.contains("leader"));
            for (PartitionLog log : lab.store.partitions()) {
              assertThat(Lab.values(log)).startsWith(value(1));
              assertThat(log.latestEpoch()).isEqualTo((int) log.view().end());
            }
          }
        });
  }

  @Test
  void a_temporary_file_is_durable_before_it_is_renamed() throws IOException {
    SimDisk disk = new SimDisk(1);
    Lab lab = open(disk);
    List<Kind> kinds = new ArrayList<>();
    disk.failWhen(call -> {
      kinds.add(call.kind());
      if (call.kind() == Kind.SYNC_FILE_SYSTEM && kinds.contains(Kind.RENAME)) {
        throw new IllegalStateException("the power goes here");
      }
      return false;
    });
    assertThatThrownBy(() -> lab.store.createAll(THREE)).hasMessage("the power goes here");
    for (int seed = 0; seed < 30; seed++) {
      try (Lab after = open(disk.crash(seed)).harmed()) {
        assertThat(after.events).isEmpty();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_shutdown_that_succeeds_despite_a_failed_call_is_durable(boolean isShared)
      throws IOException {
    hasFileSystemSync = isShared;
    int survived = 0;
    for (int call = 1; ; call++) {
      SimDisk disk = new SimDisk(call);
      prepare(disk);
      Lab lab = open(disk);
      appendToEach(lab, 2);
      long failing = disk.calls() + call;
      disk.failAtCall(call);
      try {
        lab.store.close();
      } catch (IOException reported) {
        continue;
      }
      if (disk.calls() < failing) {
        break;
      }
      survived++;
      requireCleanAndWhole(disk.crash(call));
    }
    assertThat(survived).isGreaterThan(20);
  }

  @Test
  void a_snapshot_that_was_the_only_change_is_synced_after_a_failed_shared_sync()
      throws IOException {
    SimDisk disk = new SimDisk(1);
    prepare(disk);
    try (Lab lab = open(disk)) {
      appendToEach(lab, 2);
    }
    disk.delete(DATA.resolve("orders-1/00000000000000000002.snapshot"));
    disk.syncDirectory(DATA.resolve("orders-1"));
    disk.failWhen(call -> call.kind() == Kind.SYNC_FILE_SYSTEM);
    open(disk).close();
    for (int seed = 0; seed < 10; seed++) {
      requireCleanAndWhole(disk.crash(seed));
    }
  }

  @Test
  void a_failed_fsync_of_records_still_prevents_the_clean_shutdown_marker() throws IOException {
    SimDisk disk = new SimDisk(1);
    prepare(disk);
    Lab lab = open(disk);
    appendToEach(lab, 2);
    disk.failWhen(call -> call.kind() == Kind.SYNC && call.path().toString().endsWith(".log"));
    assertThatThrownBy(lab.store::close).isInstanceOf(IOException.class);
    assertThat(disk.list(DATA)).doesNotContain(".kafka_cleanshutdown");
  }
}
