package io.tidelog.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.store.WatchedDisk;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.DiskCall.Kind;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One sync acknowledges all that was appended before it began, and nothing else. */
class LogSyncsTest {
  private static final Path DATA = Path.of("/data");
  private static final Map<String, String> FSYNC =
      Map.of("tidelog.durability", "fsync", "segment.bytes", "100000");

  private final SimDisk sim = new SimDisk(1);
  private final WatchedDisk disk = new WatchedDisk(sim);
  private final List<DiskCall> syncs = new ArrayList<>();
  private Lab lab;

  @BeforeEach
  void open() throws IOException {
    disk.createDirectories(DATA);
    lab = Lab.open(disk, DATA, FSYNC);
    lab.orders();
    countSyncs();
  }

  private void countSyncs() {
    disk.watch((call, bytes) -> {
      if (call.kind() == Kind.SYNC || call.kind() == Kind.SYNC_DIRECTORY) {
        syncs.add(call);
      }
    });
  }

  @AfterEach
  void close() throws IOException {
    lab.close();
    sim.close();
  }

  private PartitionLog log(String topic) throws IOException {
    TopicPartition partition = new TopicPartition(topic, 0);
    return lab.store.find(partition).isPresent()
        ? lab.store.find(partition).get()
        : lab.store.create(partition, Lab.ORDERS_ID, LogSettings.of(FSYNC));
  }

  private static void append(PartitionLog log, int records) throws IOException {
    for (int i = 0; i < records; i++) {
      Lab.append(log, SimClock.START_MS, "value");
    }
  }

  @Test
  void a_hundred_appends_share_one() throws IOException {
    append(lab.orders(), 1);
    lab.scheduler.runDue();
    syncs.clear();
    append(lab.orders(), 100);
    assertThat(syncs).isEmpty();
    assertThat(lab.orders().view().highWatermark()).isEqualTo(1);
    lab.scheduler.runDue();
    assertThat(syncs).extracting(DiskCall::kind).containsExactly(Kind.SYNC);
    assertThat(lab.orders().view().highWatermark()).isEqualTo(101);
    assertThat(lab.orders().recoveryPoint()).isEqualTo(101);
  }

  @Test
  void producers_that_do_not_come_again_hold_nobody_up_whatever_the_clock_does()
      throws IOException {
    PartitionLog log = lab.orders();
    for (long syncMs : new long[] {1, 3_600_000, -3_600_000}) {
      disk.watch((call, bytes) -> lab.clock.advanceMs(call.kind() == Kind.SYNC ? syncMs : 0));
      for (int producers : new int[] {8, 1}) {
        append(log, producers);
        lab.scheduler.runNext();
        assertThat(log.view().highWatermark()).isEqualTo(log.view().end());
      }
    }
  }

  /** The names of the files that are synced before the next record is committed. */
  private List<String> syncsBeforeCommitOf(PartitionLog log, String value) throws IOException {
    List<String> names = new ArrayList<>();
    disk.watch((call, bytes) -> {
      boolean isSync = call.kind() == Kind.SYNC || call.kind() == Kind.SYNC_DIRECTORY;
      if (isSync && log.view().highWatermark() < log.view().end()) {
        names.add(call.path().getFileName().toString());
      }
    });
    Lab.append(log, SimClock.START_MS, value);
    lab.scheduler.runDue();
    assertThat(log.recoveryPoint()).isEqualTo(log.view().end());
    return names;
  }

  @Test
  void the_first_record_of_a_segment_waits_only_for_its_file_and_that_files_name()
      throws IOException {
    String overHalfASegment = "x".repeat(60_000);

    assertThat(syncsBeforeCommitOf(lab.orders(), overHalfASegment))
        .containsExactly("00000000000000000000.log", "orders-0");
    assertThat(syncsBeforeCommitOf(lab.orders(), overHalfASegment))
        .containsExactly("00000000000000000001.log", "orders-0");
  }

  @Test
  void flush_messages_adds_no_sync() throws IOException {
    PartitionLog log =
        lab.store.create(
            new TopicPartition("eager", 0),
            Lab.ORDERS_ID,
            LogSettings.of(Map.of("tidelog.durability", "fsync", "flush.messages", "1")));
    append(log, 1);
    lab.scheduler.runDue();
    syncs.clear();

    append(log, 10);
    lab.scheduler.runDue();

    assertThat(syncs).hasSize(1);
    assertThat(log.view().highWatermark()).isEqualTo(11);
  }

  @Test
  void what_comes_while_it_runs_waits_for_the_next_one() throws IOException {
    PartitionLog log = lab.orders();
    append(log, 3);
    List<Long> atEachSync = new ArrayList<>();
    disk.watch((call, bytes) -> {
      if (call.kind() == Kind.SYNC && call.path().toString().endsWith(".log")) {
        atEachSync.add(log.view().highWatermark());
        if (atEachSync.size() == 1) {
          append(log, 2);
        }
      }
    });
    lab.scheduler.runDue();
    assertThat(atEachSync).containsExactly(0L, 3L);
    assertThat(log.view().highWatermark()).isEqualTo(5);
  }

  @Test
  void each_log_that_was_written_is_synced_once_and_no_other() throws IOException {
    List<PartitionLog> logs = List.of(log("a"), log("b"), log("c"));
    for (PartitionLog log : logs) {
      append(log, 1);
    }
    lab.scheduler.runDue();
    syncs.clear();
    for (int i = 0; i < 10; i++) {
      append(logs.get(0), 1);
      append(logs.get(2), 1);
    }
    lab.scheduler.runDue();
    assertThat(syncs)
        .extracting(call -> call.path().getParent())
        .containsExactlyInAnyOrder(logs.get(0).directory(), logs.get(2).directory());
    assertThat(logs).extracting(log -> log.view().highWatermark()).containsExactly(11L, 1L, 11L);
  }

  @Test
  void listeners_hear_of_it_when_it_is_done() throws IOException {
    PartitionLog log = lab.orders();
    append(log, 1);
    lab.scheduler.runDue();
    List<Long> heard = new ArrayList<>();
    log.addListener(moved -> heard.add(moved.view().highWatermark()));
    append(log, 2);
    assertThat(heard).containsExactly(1L, 1L);
    lab.scheduler.runDue();
    assertThat(heard).containsExactly(1L, 1L, 3L);
  }

  @Test
  void a_listener_that_throws_does_not_keep_other_logs_from_being_acknowledged()
      throws IOException {
    LogListener broken =
        moved -> {
          throw new IllegalStateException("broken listener");
        };
    PartitionLog bad = log("bad");
    append(bad, 1);
    append(log("good"), 1);
    bad.addListener(broken);
    assertThatThrownBy(() -> lab.scheduler.runDue()).hasMessage("broken listener");
    lab.scheduler.runDue();
    assertThat(log("good").view().highWatermark()).isEqualTo(1);
    bad.removeListener(broken);
    append(bad, 1);
    append(log("good"), 1);
    lab.scheduler.runDue();
    assertThat(bad.view().highWatermark()).isEqualTo(2);
    assertThat(log("good").view().highWatermark()).isEqualTo(2);
  }

  @Test
  void a_log_that_is_deleted_meanwhile_is_passed_over() throws IOException {
    append(log("gone"), 1);
    append(log("kept"), 1);
    lab.store.delete(new TopicPartition("gone", 0));
    lab.scheduler.runDue();
    assertThat(log("kept").view().highWatermark()).isEqualTo(1);
    assertThat(lab.events).isEmpty();
  }
}
