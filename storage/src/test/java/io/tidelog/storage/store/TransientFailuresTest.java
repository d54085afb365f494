package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.DiskCall.Kind;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A failure other than a failed fsync ends when its cause does, and affects one partition. */
class TransientFailuresTest {
  private static final Path DATA = Path.of("/data");
  private static final Set<Kind> OPENING =
      Set.of(Kind.OPEN, Kind.CREATE, Kind.LIST, Kind.SYNC_DIRECTORY);

  private final SimDisk sim = new SimDisk(1);
  private final WatchedDisk disk = new WatchedDisk(sim);
  private final Map<String, String> settings = new HashMap<>(Map.of("segment.bytes", "200"));

  private Lab lab() throws IOException {
    return Lab.open(disk, DATA, settings, new FileLimits(1, 1));
  }

  @ParameterizedTest
  @ValueSource(strings = {"flush.messages=1", "tidelog.durability=fsync", "retention.bytes=200"})
  void running_out_of_descriptors_at_any_point_closes_no_log(String setting) throws IOException {
    settings.put(setting.split("=", -1)[0], setting.split("=", -1)[1]);
    int point = 0;
    while (survivesShortageAfter(point)) {
      point++;
    }
    assertThat(point).isGreaterThan(15);
  }

  /** Fails all opens after so many; returns whether there were that many. */
  private boolean survivesShortageAfter(int opens) throws IOException {
    SimDisk fresh = new SimDisk(1);
    WatchedDisk scarce = new WatchedDisk(fresh);
    AtomicInteger left = new AtomicInteger(opens);
    try (Lab lab = Lab.open(scarce, DATA, settings, new FileLimits(1, 1))) {
      PartitionLog log = lab.orders();
      scarce.watch((call, bytes) -> {
        if (OPENING.contains(call.kind()) && left.decrementAndGet() < 0) {
          throw tooManyOpenFiles(call);
        }
      });
      for (int i = 0; i < 6; i++) {
        try {
          append(log);
          lab.scheduler.runDue();
          lab.store.enforceRetention();
          Lab.values(log);
        } catch (FileSystemException retriable) {
          assertThat(left.get()).isNegative();
        }
      }
      scarce.watch((call, bytes) -> {});
      lab.scheduler.advanceMs(60_000);
      assertThat(log.isClosed()).as("after %d opens: %s", opens, lab.events).isFalse();
      assertThat(log.view().highWatermark()).isEqualTo(log.view().end());
      append(log);
      log.flush();
      assertThat(Lab.entries(log, 100))
          .hasSize((int) (log.view().end() - log.view().start()))
          .allMatch(entry -> entry.value().equals("value " + entry.offset()));
    }
    fresh.close();
    return left.get() < 0;
  }

  @Test
  void a_cache_that_is_larger_than_the_process_limit_gives_descriptors_back() throws IOException {
    settings.put("cleanup.policy", "compact");
    disk.watch((call, bytes) -> {
      if (OPENING.contains(call.kind()) && disk.openFiles() >= 10) {
        throw tooManyOpenFiles(call);
      }
    });
    try (Lab lab = Lab.open(disk, DATA, settings)) {
      PartitionLog log = lab.orders();
      for (int i = 0; i < 60; i++) {
        append(log);
      }
      lab.compact();
      assertThat(Lab.values(log)).containsExactly("value 57", "value 58", "value 59");
      assertThat(lab.events).singleElement().asString().startsWith("COMPACTED");
    }
  }

  @Test
  void a_failed_write_whose_bytes_cannot_be_truncated_yet_leaves_the_log_usable()
      throws IOException {
    settings.remove("segment.bytes");
    try (Lab lab = lab()) {
      PartitionLog log = lab.orders();
      append(log);
      sim.failWhen(call -> call.kind() == Kind.WRITE || call.kind() == Kind.TRUNCATE);
      for (int i = 0; i < 3; i++) {
        assertThatThrownBy(() -> Lab.append(log, SimClock.START_MS, "x".repeat(5000)))
            .isInstanceOf(IOException.class);
      }
      assertThat(Lab.values(log)).containsExactly("value 0");
      sim.heal();
      append(log);
      assertThat(Lab.values(log)).containsExactly("value 0", "value 1");
      assertThat(sim.sizeBytes(log.segmentInfos().get(0).path(".log"))).isEqualTo(log.sizeBytes());
    }
  }

  @Test
  void the_flush_after_a_roll_is_retried_with_backoff() throws IOException {
    try (Lab lab = lab()) {
      PartitionLog log = withSegments(lab, 0);
      disk.watch((call, bytes) -> {
        if (call.kind() == Kind.OPEN) {
          throw tooManyOpenFiles(call);
        }
      });
      lab.scheduler.advanceMs(7_000);
      assertThat(lab.events).hasSize(4).allMatch(event -> event.contains("could not be flushed"));
      disk.watch((call, bytes) -> {});
      lab.scheduler.advanceMs(8_000);
      assertThat(log.recoveryPoint()).isEqualTo(log.view().end());
    }
  }

  @Test
  void an_error_in_compaction_marks_its_partition_and_is_retried_with_backoff() throws IOException {
    settings.put("cleanup.policy", "compact");
    try (Lab lab = lab()) {
      PartitionLog failing = withSegments(lab, 0);
      PartitionLog other = withSegments(lab, 1);
      List<Long> attemptsMs =
          throwErrors(lab, failing, call -> call.kind() == Kind.CREATE && isDraft(call));
      lab.scheduler.advanceMs(450_000);
      assertThat(Lab.values(other)).hasSizeLessThan(6);
      assertThat(Lab.values(failing)).hasSize(6);
      assertThat(attemptsMs).containsExactly(15_000L, 75_000L, 195_000L, 435_000L);
      assertThat(lab.store.taskFailures())
          .extracting(TaskFailure::partition, TaskFailure::task, TaskFailure::attempts)
          .containsExactly(tuple(failing.topicPartition(), "compaction", 4));
      disk.watch((call, bytes) -> {});
      lab.scheduler.advanceMs(480_000);
      assertThat(Lab.values(failing)).isEqualTo(Lab.values(other));
      assertThat(lab.store.taskFailures()).isEmpty();
    }
  }

  @Test
  void an_error_in_retention_marks_its_partition_and_the_others_expire() throws IOException {
    settings.put("retention.ms", "1000");
    try (Lab lab = lab()) {
      List<PartitionLog> logs =
          List.of(withSegments(lab, 0), withSegments(lab, 1), withSegments(lab, 2));
      lab.scheduler.runDue();
      throwErrors(lab, logs.get(1), call -> call.path().toString().endsWith(".snapshot"));
      lab.scheduler.advanceMs(300_000);
      assertThat(logs).extracting(log -> log.view().start()).containsExactly(6L, 0L, 6L);
      assertThat(lab.store.taskFailures()).extracting(TaskFailure::task).contains("retention");
      disk.watch((call, bytes) -> {});
      lab.scheduler.advanceMs(300_000);
      assertThat(logs).allMatch(log -> log.view().start() == 6);
      assertThat(lab.store.taskFailures()).isEmpty();
    }
  }

  @Test
  void an_error_in_a_group_fsync_delays_only_its_own_partition() throws IOException {
    settings.remove("segment.bytes");
    settings.put("tidelog.durability", "fsync");
    try (Lab lab = lab()) {
      PartitionLog failing = withSegments(lab, 0);
      PartitionLog other = withSegments(lab, 1);
      throwErrors(lab, failing, call -> call.kind() == Kind.OPEN);
      lab.scheduler.runDue();
      assertThat(failing.view().highWatermark()).isZero();
      assertThat(other.view().highWatermark()).isEqualTo(6);
      disk.watch((call, bytes) -> {});
      lab.scheduler.advanceMs(1_000);
      assertThat(failing.view().highWatermark()).isEqualTo(6);
    }
  }

  /** Returns the times at which an error is thrown. */
  private List<Long> throwErrors(Lab lab, PartitionLog log, Predicate<DiskCall> when) {
    List<Long> timesMs = new ArrayList<>();
    disk.watch((call, bytes) -> {
      if (call.path().startsWith(log.directory()) && when.test(call)) {
        timesMs.add(lab.clock.millis() - SimClock.START_MS);
        throw new OutOfMemoryError("Cannot reserve direct buffer memory");
      }
    });
    return timesMs;
  }

  private static IOException tooManyOpenFiles(DiskCall call) {
    return new FileSystemException(call.path().toString(), null, "Too many open files");
  }

  private static boolean isDraft(DiskCall call) {
    return call.path().toString().endsWith(".cleaned");
  }

  private PartitionLog withSegments(Lab lab, int partition) throws IOException {
    PartitionLog log =
        lab.store.create(
            new TopicPartition("orders", partition), Lab.ORDERS_ID, LogSettings.of(settings));
    for (int i = 0; i < 6; i++) {
      append(log);
    }
    return log;
  }

  private static void append(PartitionLog log) throws IOException {
    Lab.append(log, SimClock.START_MS, "key:value " + log.view().end());
  }
}
