package io.tidelog.storage.journal;

import static io.tidelog.storage.journal.Node.FIRST;
import static io.tidelog.storage.journal.Script.EVENTS;
import static io.tidelog.storage.journal.Script.ORDERS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.Node.Role;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A single node continues without loss when its journal or one of its logs fails. */
@Tag("windows")
@Tag("simulated")
class JournalFailureTest {
  private static final int SEEDS = 8;

  /** A node whose journal has entries of two logs. */
  private static final class Running {
    final SimDisk disk;
    final Node node;
    final Ledger ledger = new Ledger(Role.SINGLE_NODE);

    Running(long seed, UnaryOperator<Disk> around) throws IOException {
      disk = JournalCrashTest.prepared(Role.SINGLE_NODE, seed);
      node = new Node(around.apply(disk), Role.SINGLE_NODE);
      write(ORDERS, 5, 1000);
      write(EVENTS, 3, 10);
      assertThat(node.counts().tails()).isEqualTo(5);
    }

    /** Requires that each record is acknowledged. */
    void write(TopicPartition partition, int records, int bytes) throws IOException {
      PartitionLog log = node.log(partition);
      for (int i = 0; i < records; i++) {
        String value = "k:" + log.view().end() + "x".repeat(bytes);
        ledger.of(partition).records.put(log.view().end(), value);
        node.append(log, value);
        node.scheduler.runDue();
        assertThat(log.view().highWatermark()).isEqualTo(log.view().end());
        ledger.of(partition).acknowledge(log.view().end());
      }
    }

    void failNextSync(Predicate<Path> isChosen) {
      boolean[] hasFailed = {false};
      disk.failWhen(call -> {
        boolean fails =
            !hasFailed[0] && call.kind() == DiskCall.Kind.SYNC && isChosen.test(call.path());
        hasFailed[0] |= fails;
        return fails;
      });
    }

    /** The sync that would end a lap fails, and the other log continues for several laps. */
    void failOrders() throws IOException {
      failNextSync(file -> AlteredDisk.isSegment(file) && file.toString().contains("orders"));
      write(EVENTS, 40, 10);
      node.scheduler.advanceMs(3 * Node.PERIOD_MS);
    }
  }

  static void failSyncOfSegment(UnaryOperator<Disk> around) throws IOException {
    for (long seed = 0; seed < SEEDS; seed++) {
      Running running = new Running(seed, around);
      running.failOrders();
      running.ledger.check(running.disk.worstCrashImage());
    }
  }

  /** The page cache still has what the disk has dropped, until the power cut after the replay. */
  static void restartAfterFailedSync(UnaryOperator<Disk> aroundReplay) throws IOException {
    for (long seed = 0; seed < SEEDS; seed++) {
      Running running = new Running(seed, disk -> disk);
      running.failOrders();
      SimDisk killed = running.disk.kill(seed);
      JournalFiles files = new JournalFiles(aroundReplay.apply(killed), FIRST);
      JournalReplay.run(files, running.node.scheduler.platform(), 1).finish(Optional.empty());
      running.ledger.check(killed.worstCrashImage());
    }
  }

  static void failSyncOfJournal(UnaryOperator<Disk> around) throws IOException {
    for (long seed = 0; seed < SEEDS; seed++) {
      Running running = new Running(seed, around);
      running.failNextSync(AlteredDisk::isJournal);
      for (int i = 0; i < 2; i++) {
        running.write(EVENTS, 1, 10);
        running.ledger.check(running.disk.worstCrashImage());
      }
    }
  }

  @Test
  void the_records_of_a_log_whose_sync_has_failed_survive_a_power_cut() throws IOException {
    failSyncOfSegment(disk -> disk);
  }

  @Test
  void a_replay_writes_what_only_the_page_cache_has() throws IOException {
    restartAfterFailedSync(disk -> disk);
  }

  @Test
  void the_records_of_a_round_whose_sync_has_failed_take_an_ordinary_flush() throws IOException {
    failSyncOfJournal(disk -> disk);
  }

  @Test
  void a_log_whose_sync_has_failed_pins_the_journal_even_at_shutdown() throws IOException {
    Running running = new Running(1, disk -> disk);

    running.failOrders();

    assertThat(running.node.log(ORDERS).isClosed()).isTrue();
    assertThat(running.node.counts().laps()).isEqualTo(1);
    assertThat(running.node.counts().fallbacks()).isPositive();
    assertThatThrownBy(running.node::close).isInstanceOf(IOException.class);
    assertThat(Node.journalFiles(running.disk, FIRST)).isEqualTo(JournalFiles.NAMES);
    running.ledger.check(running.disk.worstCrashImage());
  }

  @Test
  void the_deletion_of_that_log_frees_the_journal() throws IOException {
    Running running = new Running(1, disk -> disk);
    running.failOrders();

    running.node.store.delete(ORDERS);
    running.node.scheduler.advanceMs(4 * Node.PERIOD_MS);

    assertThat(Node.journalFiles(running.disk, FIRST)).isEmpty();
  }

  @Test
  void a_journal_that_has_failed_is_removed_and_a_new_one_starts_later() throws IOException {
    Running running = new Running(1, disk -> disk);
    running.failNextSync(AlteredDisk::isJournal);

    running.write(EVENTS, 3, 10);

    assertThat(running.node.events).singleElement().asString().contains("has failed");
    assertThat(Node.journalFiles(running.disk, FIRST)).isEmpty();
    long rounds = running.node.counts().rounds();
    running.node.scheduler.advanceMs(Node.PERIOD_MS);
    running.write(EVENTS, 3, 10);
    assertThat(running.node.counts().rounds()).isEqualTo(rounds + 2);
    running.ledger.check(running.disk.worstCrashImage());
  }

  @Test
  void a_batch_that_is_corrupt_when_it_is_copied_takes_an_ordinary_flush() throws IOException {
    boolean[] corrupts = {false};
    Running running =
        new Running(
            1,
            disk ->
                new AlteredDisk(disk) {
                  @Override
                  int read(DiskFile file, ByteBuffer target, long position) throws IOException {
                    int read = file.read(target, position);
                    if (corrupts[0] && isSegment(file.path())) {
                      corrupts[0] = false;
                      target.put(target.position() - 2, (byte) '?');
                    }
                    return read;
                  }
                });

    corrupts[0] = true;
    running.write(EVENTS, 2, 10);

    assertThat(running.node.counts().fallbacks()).isEqualTo(1);
    running.ledger.check(running.disk.worstCrashImage());
  }

  @Test
  void a_full_file_whose_entries_are_all_voided_is_reused() throws IOException {
    Running running = new Running(1, disk -> disk);
    PartitionLog log = running.node.log(EVENTS);
    running.node.log(ORDERS).truncateTo(1);

    for (int i = 0; i < 30; i++) {
      running.write(EVENTS, 2 + i % 2, 10);
      log.truncateTo(1);
    }

    assertThat(running.node.counts().fallbacks()).isZero();
  }

  @Test
  void the_recovery_point_counts_no_record_that_only_the_journal_has() throws IOException {
    Running running = new Running(1, disk -> disk);
    assertThat(running.node.log(ORDERS).recoveryPoint()).isEqualTo(2);

    running.node.scheduler.advanceMs(Node.PERIOD_MS);

    assertThat(running.node.log(ORDERS).recoveryPoint()).isEqualTo(5);
  }

  @Test
  void a_failed_roll_leaves_nothing_that_looks_like_a_lost_segment() throws IOException {
    SimDisk disk = JournalCrashTest.prepared(Role.FOLLOWER, 1);
    try (Node node = new Node(disk, Role.FOLLOWER)) {
      PartitionLog log = node.log(ORDERS);
      node.takeRole(log);
      node.append(log, "k:1");
      disk.failWhen(call ->
          call.kind() == DiskCall.Kind.CREATE && call.path().toString().endsWith("1.timeindex"));
      assertThatThrownBy(log::rollIfNotEmpty).isInstanceOf(IOException.class);
      node.append(log, "k:2");
      log.rollIfNotEmpty();
    }

    try (Node node = new Node(disk.restart(1), Role.FOLLOWER)) {
      assertThat(Node.isDoubtful(node.log(ORDERS))).as("%s", node.events).isFalse();
    }
  }

  @Test
  void a_round_that_ends_during_a_barrier_is_still_committed() throws Exception {
    CompletableFuture<Void> isInBarrier = new CompletableFuture<>();
    CompletableFuture<Void> roundHasEnded = new CompletableFuture<>();
    AtomicReference<Thread> barrier = new AtomicReference<>();
    Running running =
        new Running(
            1,
            disk ->
                new AlteredDisk(disk) {
                  @Override
                  void sync(DiskFile file) throws IOException {
                    Thread other = barrier.get();
                    if (Thread.currentThread().equals(other) && isSegment(file.path())) {
                      isInBarrier.complete(null);
                      roundHasEnded.join();
                    } else if (other != null && !isInBarrier.isDone()) {
                      other.start();
                      isInBarrier.join();
                    }
                    super.sync(file);
                  }
                });
    PartitionLog log = running.node.log(EVENTS);
    FutureTask<Void> leaving =
        new FutureTask<>(() -> {
          log.handle().betweenFlushes(log.handle()::leaveJournal);
          return null;
        });
    barrier.set(new Thread(leaving));

    running.node.append(log, "k:last");
    running.node.scheduler.runNext();
    assertThat(isInBarrier).isDone();
    roundHasEnded.complete(null);
    leaving.get();
    running.node.scheduler.runDue();

    assertThat(log.view().highWatermark()).isEqualTo(log.view().end());
  }

  @Test
  void no_record_is_acknowledged_in_a_segment_that_was_deleted() throws IOException {
    Running running = new Running(1, disk -> disk);
    PartitionLog log = running.node.log(EVENTS);
    running.disk.delete(log.view().active().path(SegmentFiles.LOG));
    running.node.scheduler.advanceMs(1000);

    assertThatThrownBy(() -> running.node.append(log, "k:late")).hasMessageContaining("deleted");
  }
}
