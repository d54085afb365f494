package io.tidelog.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.record.Compression;
import io.tidelog.storage.append.Offer;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Counts which syncs wait for each other. A sync is under way until the test runs its task. */
class SyncServiceTest {
  private static final Path ONE = Path.of("/one");
  private static final Path TWO = Path.of("/two");
  private static final LogSettings FSYNC = LogSettings.of(Map.of("tidelog.durability", "fsync"));

  private final SimDisk disk = new SimDisk(1);
  private final SimClock clock = new SimClock();
  private final List<Runnable> underWay = new ArrayList<>();
  private final List<Runnable> periodic = new ArrayList<>();
  private final Map<Long, Runnable> delayed = new HashMap<>();
  private final List<String> events = new ArrayList<>();
  private boolean hasThreads = true;
  private LogStore store;

  private final class ByHand implements Scheduler.Driven {
    @Override
    public void execute(Runnable work) {
      if (!hasThreads) {
        throw new OutOfMemoryError("unable to create native thread");
      }
      underWay.add(work);
    }

    @Override
    public void after(long delayMs, Runnable work) {
      delayed.put(delayMs, work);
    }

    @Override
    public void every(long periodMs, Runnable work) {
      if (periodMs == StoreSettings.DEFAULTS.flushCheckIntervalMs()) {
        periodic.add(work);
      }
    }

    @Override
    public long elapsedMs(InstantSource wallClock) {
      return clock.millis();
    }

    @Override
    public void close() {}
  }

  @BeforeEach
  void open() throws IOException {
    store =
        LogStore.open(
            List.of(ONE, TWO),
            StoreSettings.DEFAULTS.withReservedBytes(0),
            new Surroundings(
                disk,
                clock,
                new SplittableRandom(1),
                new ByHand(),
                (kind, line) -> events.add(line)));
    underWay.clear();
    delayed.clear();
  }

  @AfterEach
  void close() throws IOException {
    store.close();
  }

  /** A new log with one record. */
  private PartitionLog written(Path directory, LogSettings settings) throws IOException {
    TopicPartition name = new TopicPartition("t", store.partitions().size());
    store.place(name, directory);
    PartitionLog log = store.create(name, Lab.ORDERS_ID, settings);
    Lab.append(log, SimClock.START_MS, "a");
    return log;
  }

  @Test
  void a_log_is_acknowledged_while_the_sync_of_another_has_not_ended() throws IOException {
    PartitionLog held = written(ONE, FSYNC);
    PartitionLog other = written(ONE, FSYNC);

    underWay.remove(1).run();

    assertThat(other.view().highWatermark()).isOne();
    assertThat(held.view().highWatermark()).isZero();
  }

  @Test
  void a_sync_that_was_pending_for_ten_seconds_leaves_a_line_in_the_log() throws IOException {
    for (long tookMs : new long[] {9_999, 10_000}) {
      written(ONE, FSYNC);
      clock.advanceMs(tookMs);
      underWay.remove(0).run();
    }

    assertThat(events).containsExactly("a sync in /one/t-1 was pending for 10 s");
  }

  @Test
  void a_log_takes_one_place_whatever_waits_for_it() throws IOException {
    PartitionLog log = written(ONE, FSYNC);
    CompletableFuture<Long> later = log.syncs().submit(log::recoveryPoint);
    Lab.append(log, SimClock.START_MS, "b");
    CompletableFuture<Void> flush = log.syncs().flush();
    assertThat(underWay).hasSize(1);

    underWay.remove(0).run();
    assertThat(flush).isCompleted();
    assertThat(later).isNotDone();
    underWay.remove(0).run();

    assertThat(later).isCompletedWithValue(2L);
    assertThat(underWay).isEmpty();
  }

  @Test
  void a_directory_has_a_bound_and_each_place_passes_to_the_next_log() throws IOException {
    for (int i = 0; i < SyncService.PLACES; i++) {
      written(ONE, FSYNC);
    }
    PartitionLog waiting = written(ONE, FSYNC);
    assertThat(underWay).hasSize(SyncService.PLACES);
    written(TWO, FSYNC);
    assertThat(underWay).hasSize(SyncService.PLACES + 1);

    underWay.remove(5).run();
    underWay.remove(SyncService.PLACES).run();

    assertThat(waiting.view().highWatermark()).isOne();
  }

  /** New logs with a record that no producer waits for. */
  private List<PartitionLog> unawaited(int count) throws IOException {
    List<PartitionLog> logs = new ArrayList<>();
    while (logs.size() < count) {
      TopicPartition name = new TopicPartition("t", store.partitions().size());
      store.place(name, ONE);
      logs.add(store.create(name, Lab.ORDERS_ID, FSYNC));
      Offer offer = new Offer(Lab.batch(Compression.NONE, SimClock.START_MS, "a"), 0);
      offer.setAwaited(false);
      logs.getLast().appendAll(List.of(offer));
    }
    return logs;
  }

  @Test
  void flushes_that_nobody_waits_for_take_few_places_and_their_wait_is_no_stall()
      throws IOException {
    List<PartitionLog> clicks = unawaited(2 * SyncService.PLACES);
    assertThat(underWay).hasSize(4);

    PartitionLog payments = written(ONE, FSYNC);
    underWay.removeLast().run();
    assertThat(payments.view().highWatermark()).isOne();

    while (!underWay.isEmpty()) {
      clock.advanceMs(1000);
      underWay.removeFirst().run();
    }
    assertThat(clicks).allMatch(log -> log.view().highWatermark() == 1);
    assertThat(events).isEmpty();
  }

  @Test
  void a_producer_or_a_reader_that_begins_to_wait_takes_a_log_out_of_that_queue()
      throws IOException {
    List<PartitionLog> logs = unawaited(10);
    underWay.clear();

    Lab.append(logs.get(9), SimClock.START_MS, "awaited");
    logs.get(8).addListener(_ -> {});
    runSyncs();

    assertThat(logs)
        .extracting(log -> log.view().highWatermark())
        .containsExactly(0L, 0L, 0L, 0L, 0L, 0L, 0L, 0L, 1L, 2L);
  }

  @Test
  void large_flushes_do_not_take_the_places_of_logs_that_sync_each_append() throws IOException {
    for (int i = 0; i < 2 * SyncService.PLACES; i++) {
      written(ONE, LogSettings.DEFAULTS).rollIfNotEmpty();
    }
    assertThat(underWay).hasSize(SyncService.PLACES);

    PartitionLog durable = written(ONE, FSYNC);
    underWay.remove(SyncService.PLACES).run();

    assertThat(durable.view().highWatermark()).isOne();
  }

  @Test
  void a_sync_that_hangs_is_pending_in_its_directory_and_commits_nothing() throws IOException {
    PartitionLog held = written(TWO, FSYNC);
    clock.advanceMs(3_600_000);
    written(TWO, FSYNC);

    assertThat(store.pendingSyncsMs()).isEqualTo(Map.of(TWO, 3_600_000L));
    assertThat(held.view().highWatermark()).isZero();
    assertThat(held.isClosed()).isFalse();
    underWay.remove(0).run();
    assertThat(store.pendingSyncsMs()).isEqualTo(Map.of(TWO, 0L));
    underWay.remove(0).run();
    assertThat(store.pendingSyncsMs()).isEmpty();
  }

  @Test
  void flush_ms_syncs_its_logs_at_the_same_time_and_each_only_once() throws IOException {
    LogSettings timed = LogSettings.of(Map.of("flush.ms", "1000"));
    List<PartitionLog> logs = List.of(written(ONE, timed), written(ONE, timed));
    clock.advanceMs(1000);

    periodic.forEach(Runnable::run);
    periodic.forEach(Runnable::run);
    assertThat(underWay).hasSize(2);
    underWay.remove(0).run();
    underWay.remove(0).run();

    assertThat(underWay).isEmpty();
    assertThat(logs).allMatch(log -> log.recoveryPoint() == 1);
  }

  @Test
  void a_failed_sync_closes_its_log_and_fails_those_who_wait() throws IOException {
    PartitionLog log = written(ONE, FSYNC);
    CompletableFuture<Void> flush = log.syncs().flush();
    disk.failWhen(
        call -> call.kind() == DiskCall.Kind.SYNC && call.path().toString().endsWith(".log"));

    underWay.remove(0).run();

    assertThat(flush).isCompletedExceptionally();
    assertThat(log.isClosed()).isTrue();
    assertThat(log.view().highWatermark()).isZero();
    assertThat(store.pendingSyncsMs()).isEmpty();
    disk.heal();
    store.delete(log.topicPartition());
  }

  private void runSyncs() {
    while (!underWay.isEmpty()) {
      underWay.remove(0).run();
    }
  }

  private void waitForTwoSyncs(Path directory, long apartMs) throws IOException {
    written(directory, FSYNC);
    runSyncs();
    clock.advanceMs(apartMs);
    written(directory, FSYNC);
    runSyncs();
  }

  private static void appendMiB(PartitionLog log, int mib) throws IOException {
    for (int i = 0; i < 2 * mib; i++) {
      Lab.append(log, SimClock.START_MS, "x".repeat(WriteBack.MIB / 2));
    }
  }

  @Test
  void busy_logs_are_written_back_one_at_a_time_while_clients_wait_for_syncs() throws IOException {
    waitForTwoSyncs(ONE, 1_000);
    PartitionLog small = written(ONE, LogSettings.DEFAULTS);
    PartitionLog large = written(ONE, LogSettings.DEFAULTS);
    appendMiB(small, 2);
    appendMiB(large, 5);
    assertThat(underWay).isEmpty();

    appendMiB(small, 6);
    assertThat(underWay).hasSize(1);
    assertThat(large.view().highWatermark()).isEqualTo(large.view().end());
    underWay.remove(0).run();
    assertThat(large.recoveryPoint()).isEqualTo(large.view().end());
    assertThat(small.recoveryPoint()).isZero();
    underWay.remove(0).run();

    assertThat(small.recoveryPoint()).isEqualTo(small.view().end());
    assertThat(underWay).isEmpty();
  }

  @Test
  void the_write_back_continues_after_a_step_whose_log_was_deleted() throws IOException {
    waitForTwoSyncs(ONE, 1_000);
    PartitionLog deleted = written(ONE, LogSettings.DEFAULTS);
    PartitionLog kept = written(ONE, LogSettings.DEFAULTS);
    appendMiB(deleted, 8);
    store.delete(deleted.topicPartition());
    appendMiB(kept, 8);

    runSyncs();

    assertThat(kept.recoveryPoint()).isEqualTo(kept.view().end());
  }

  @Test
  void neither_a_lone_transaction_nor_another_disk_starts_the_write_back() throws IOException {
    waitForTwoSyncs(TWO, 1_000);
    waitForTwoSyncs(ONE, 40);

    appendMiB(written(ONE, LogSettings.DEFAULTS), 9);

    assertThat(underWay).isEmpty();
  }

  @Test
  void the_write_back_ends_two_minutes_after_the_last_sync_of_a_client() throws IOException {
    waitForTwoSyncs(ONE, 1_000);
    PartitionLog log = written(ONE, LogSettings.DEFAULTS);
    clock.advanceMs(120_000);
    appendMiB(log, 8);
    underWay.remove(0).run();

    clock.advanceMs(1);
    appendMiB(log, 9);

    assertThat(underWay).isEmpty();
  }

  @Test
  void a_sync_that_gets_no_thread_begins_later() throws IOException {
    hasThreads = false;
    PartitionLog log = written(ONE, FSYNC);
    hasThreads = true;

    delayed.remove(1000L).run();
    underWay.remove(0).run();

    assertThat(log.view().highWatermark()).isOne();
  }

  @Test
  void an_acknowledgement_does_not_wait_for_the_slow_retry_of_a_roll() throws IOException {
    PartitionLog log = written(ONE, LogSettings.DEFAULTS);
    disk.failWhen(call -> call.path().toString().contains("leader-epoch"));
    log.rollIfNotEmpty();
    underWay.remove(0).run();
    delayed.remove(1000L).run();
    underWay.remove(0).run();
    assertThat(delayed).containsOnlyKeys(2000L);

    log.apply(FSYNC);
    Lab.append(log, SimClock.START_MS, "b");
    underWay.remove(0).run();
    assertThat(log.view().highWatermark()).isEqualTo(2);
    assertThat(log.recoveryPoint()).isZero();

    disk.heal();
    delayed.remove(2000L).run();
    underWay.remove(0).run();
    assertThat(log.recoveryPoint()).isEqualTo(2);
  }
}
