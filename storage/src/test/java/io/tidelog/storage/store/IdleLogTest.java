package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.log.ChangeMarker.Scope;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** The periodic tasks skip an idle log, and serve it in their next run once it has work. */
class IdleLogTest {
  private static final Path DATA = Path.of("/data");
  private static final long IDLE_MS = TimeUnit.DAYS.toMillis(2);
  private static final StoreSettings STORE = StoreSettings.DEFAULTS;

  private final SimDisk disk = new SimDisk(1);

  private Lab idleForDays(Map<String, String> configs) throws IOException {
    Lab lab = Lab.open(disk, DATA, configs);
    Lab.append(lab.orders(), lab.clock.millis(), "key:old");
    lab.scheduler.advanceMs(IDLE_MS);
    return lab;
  }

  private Long saved(OffsetCheckpoint.Kind kind) throws IOException {
    return new OffsetCheckpoint(disk, DATA, kind).read().get(Lab.ORDERS);
  }

  @Test
  void the_next_record_is_flushed_and_checkpointed_on_time() throws IOException {
    try (Lab lab = idleForDays(Map.of("flush.ms", "1000"))) {
      Lab.append(lab.orders(), lab.clock.millis(), "flushed at once", "and this");
      Lab.append(lab.orders(), lab.clock.millis(), "flushed by the timer");
      assertThat(lab.orders().recoveryPoint()).isLessThan(4);

      lab.scheduler.advanceMs(1000 + STORE.flushCheckIntervalMs());
      assertThat(lab.orders().recoveryPoint()).isEqualTo(4);

      lab.scheduler.advanceMs(STORE.checkpointIntervalMs());
      assertThat(saved(OffsetCheckpoint.Kind.RECOVERY_POINT)).isEqualTo(4);
      assertThat(saved(OffsetCheckpoint.Kind.HIGH_WATERMARK)).isEqualTo(4);
    }
  }

  @Test
  void a_task_that_never_runs_keeps_no_deleted_log() throws IOException {
    try (Lab lab = idleForDays(Map.of())) {
      LogSelection neverPolled =
          lab.store.changes().selectOpen("a task", Scope.CONDITION, log -> true);
      WeakReference<Object> deleted = new WeakReference<>(lab.orders());

      lab.store.delete(Lab.ORDERS);
      lab.scheduler.advanceMs(TimeUnit.HOURS.toMillis(1));
      System.gc();

      assertThat(deleted.get()).isNull();
      assertThat(neverPolled.current()).isEmpty();
    }
  }

  @Test
  void a_new_config_applies_in_the_next_run_of_its_task() throws IOException {
    try (Lab lab = idleForDays(Map.of())) {
      lab.orders().apply(LogSettings.of(Map.of("flush.ms", "1000")));
      lab.scheduler.advanceMs(STORE.flushCheckIntervalMs());
      assertThat(lab.orders().recoveryPoint()).isEqualTo(1);

      lab.orders().apply(LogSettings.of(Map.of("retention.ms", "1000")));
      lab.scheduler.advanceMs(STORE.retentionCheckIntervalMs());
      assertThat(Lab.values(lab.orders())).isEmpty();
    }
  }

  @Test
  void a_rolled_segment_is_compacted_in_the_next_round() throws IOException {
    try (Lab lab = idleForDays(Map.of("cleanup.policy", "compact"))) {
      Lab.append(lab.orders(), lab.clock.millis(), "key:new");
      lab.orders().rollIfNotEmpty();

      lab.scheduler.advanceMs(STORE.cleaner().backoffMs());

      assertThat(Lab.values(lab.orders())).containsExactly("new");
    }
  }

  @Test
  void a_compaction_that_only_time_makes_due_needs_no_change() throws IOException {
    Map<String, String> configs =
        Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", Long.toString(IDLE_MS));
    try (Lab lab = Lab.open(disk, DATA, configs)) {
      Lab.append(lab.orders(), lab.clock.millis(), "key:old", "key:new");
      lab.orders().rollIfNotEmpty();
      lab.scheduler.advanceMs(IDLE_MS - 1);
      assertThat(Lab.values(lab.orders())).containsExactly("old", "new");

      lab.scheduler.advanceMs(STORE.cleaner().backoffMs() + 1);

      assertThat(Lab.values(lab.orders())).containsExactly("new");
    }
  }

  @Test
  void a_deleted_log_leaves_the_next_checkpoint() throws IOException {
    try (Lab lab = idleForDays(Map.of("file.delete.delay.ms", Long.toString(IDLE_MS)))) {
      lab.store.delete(Lab.ORDERS);

      lab.scheduler.advanceMs(STORE.checkpointIntervalMs());

      assertThat(saved(OffsetCheckpoint.Kind.HIGH_WATERMARK)).isNull();
    }
  }

  @Test
  void work_without_a_mark_fails_an_assertion_and_is_then_done() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, Map.of())) {
      PartitionLog log = lab.orders();
      AtomicBoolean hasWork = new AtomicBoolean();
      LogSelection selection =
          lab.store.changes().select("a task", Scope.CONDITION, each -> hasWork.get());
      assertThat(selection.current()).isEmpty();

      hasWork.set(true);
      lab.scheduler.advanceMs(1000);
      assertThat(selection.current()).as("the mark may be about to come").isEmpty();
      lab.scheduler.advanceMs(1000);

      assertThatThrownBy(selection::current)
          .isInstanceOf(AssertionError.class)
          .hasMessage("No change has marked orders-0 for a task");
      assertThat(selection.current()).containsExactly(log);
    }
  }
}
