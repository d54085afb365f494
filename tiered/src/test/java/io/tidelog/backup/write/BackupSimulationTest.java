package io.tidelog.backup.write;

import static io.tidelog.backup.write.SimulatedLogs.DATA;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.Run;
import io.tidelog.backup.restore.PointCheck;
import io.tidelog.backup.restore.Restore;
import io.tidelog.backup.restore.RestoredMetadata;
import io.tidelog.backup.write.FailingStore.Fault;
import io.tidelog.config.BackupSettings;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.store.LogStore;
import io.tidelog.store.StoreEvents;
import io.tidelog.store.Surroundings;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.SimDisk;
import io.tidelog.verify.Severity;
import io.tidelog.verify.Verifier;
import io.tidelog.verify.VerifyOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Every listed point restores to the state of its cut, whatever the logs and the store do. */
class BackupSimulationTest {
  private static final long RETENTION_MS = 120_000;
  private static final Restore.Listener QUIET =
      new Restore.Listener() {
        @Override
        public void restored(long bytes, long totalBytes) {}

        @Override
        public void lacks(LogId log, long from, long to) {
          throw new AssertionError(log + " lacks offset " + from);
        }
      };

  private static final class World implements AutoCloseable {
    final FailingStore store = new FailingStore(new TreeMap<>());
    final Archive reliable = new Archive(new FailingStore(store.objects));
    final SplittableRandom random;
    final SimulatedLogs logs;
    final Backup[] writers = new Backup[2];
    final Set<Long> restored = new HashSet<>();

    World(long seed) throws IOException {
      random = new SplittableRandom(seed);
      logs = new SimulatedLogs(random);
      restart(0);
      restart(1);
    }

    void restart(int id) {
      writers[id] =
          new Backup(
              new Archive(store),
              logs.seenBy(id),
              new ServerSettings(Map.of(BackupSettings.RETENTION_MS, "" + RETENTION_MS)),
              logs.disk,
              logs.clock);
    }

    void run(int rounds) throws IOException {
      int writer = 0;
      for (int round = 0; round < rounds; round++) {
        // Some pauses are long enough for compaction to remove tombstones and markers.
        for (int pause = random.nextInt(8) == 0 ? 3 : 1; pause > 0; pause--) {
          for (int i = random.nextInt(12); i > 0; i--) {
            logs.change();
          }
          logs.clock.advanceMs(pause > 1 ? 70_000 : 10_000);
        }
        writer ^= random.nextInt(10) == 0 ? 1 : 0;
        if (random.nextInt(5) == 0) {
          store.deliverLate();
          restart(random.nextInt(2));
        }
        try {
          writers[writer].writePoint();
          // The former writer may not know yet that another has taken over.
          cleanUp(random.nextInt(2), random.nextInt(30));
        } catch (IOException e) {
          assertThat(e).hasMessageMatching("injected|compaction removes.*");
        }
        checkListed();
      }
    }

    void cleanUp(int id, int steps) throws IOException {
      boolean hasMore = true;
      for (int i = 0; i < steps && hasMore; i++) {
        hasMore = writers[id].cleanUp();
      }
    }

    /** Returns the objects that the listed points need. */
    Set<String> checkListed() throws IOException {
      Set<String> needed = new TreeSet<>();
      for (Point.Entry entry : reliable.head().map(Archive.Head::listed).orElse(List.of())) {
        Point point = reliable.point(entry.number());
        needed.add("_tidelog/backup/points/%020d".formatted(point.number()));
        for (Run run : point.runs().toList()) {
          reliable.read(run);
          needed.add("_tidelog/backup/packs/" + run.pack());
        }
        if (restored.add(point.number())) {
          SimDisk disk = new SimDisk(1, logs.clock);
          restore(reliable, point, disk);
          assertRestored(point, disk);
        }
      }
      return needed;
    }

    Point settle() throws IOException {
      store.faults = call -> Fault.NONE;
      store.deliverLate();
      logs.changesWhileRead = false;
      logs.append("plain", "last", "last");
      writers[0].writePoint();
      cleanUp(0, 10_000);
      cleanUp(0, 10_000);
      assertThat(store.objects.keySet()).isEqualTo(checkListed());
      return reliable.head().orElseThrow().point();
    }

    Surroundings on(Disk disk) {
      return new Surroundings(
          disk, logs.clock, new SplittableRandom(1), new SimulatedLogs.Steps(), StoreEvents.SILENT);
    }

    void restore(Archive archive, Point point, Disk disk) throws IOException {
      new Restore(
              archive, point, new RestoredMetadata(archive, point, Optional.empty()), disk, DATA)
          .run(1, true, on(disk), QUIET);
    }

    void assertRestored(Point point, Disk disk) throws IOException {
      assertThat(Verifier.verify(disk, DATA, VerifyOptions.batches().withThreads(1)).findings())
          .allMatch(finding -> finding.severity() == Severity.NOTE);
      try (LogStore restoredLogs =
          LogStore.open(List.of(DATA), SimulatedLogs.settings(), on(disk))) {
        assertThat(SimulatedLogs.stateOf(restoredLogs)).isEqualTo(logs.states.get(point.timeMs()));
        assertThat(restoredLogs.partitions())
            .allMatch(log -> log.view().stable() == log.view().end());
      }
    }

    @Override
    public void close() throws IOException {
      logs.close();
    }
  }

  @Test
  void every_listed_point_restores_and_nothing_else_stays_in_the_store() {
    long first = Long.getLong("backup.seed", 0);
    for (long seed = first;
        seed < first + Integer.getInteger("backup.seeds", Sample.isLongRun() ? 100 : 6);
        seed++) {
      try (World world = new World(seed)) {
        world.store.faults = call -> Fault.values()[Math.max(0, world.random.nextInt(60) - 56)];
        world.run(40);
        world.settle();
      } catch (AssertionError | IOException | RuntimeException e) {
        throw new AssertionError("Repeat with -Dbackup.seeds=1 -Dbackup.seed=" + seed, e);
      }
    }
  }

  @ParameterizedTest
  @EnumSource(
      value = Fault.class,
      names = {"REJECTED", "RESPONSE_LOST", "LATE"})
  void a_failure_at_any_call_of_the_backup_or_the_clean_up_harms_no_point(Fault fault)
      throws IOException {
    long calls;
    try (World world = new World(3)) {
      world.run(20);
      calls = world.store.calls;
      assertThat(world.reliable.pointsFrom(1).first()).as("the clean-up has run").isGreaterThan(1);
    }
    for (int failing : Sample.oneIn(60).variant(fault.name().length()).of((int) calls).toArray()) {
      try (World world = new World(3)) {
        world.store.faults = call -> call == failing ? fault : Fault.NONE;
        world.run(20);
        world.settle();
      }
    }
  }

  @Test
  void a_restore_is_resumed_after_a_failure_at_any_call_to_the_store() throws IOException {
    try (World world = new World(5)) {
      world.run(12);
      Point point = world.settle();
      FailingStore counted = new FailingStore(world.store.objects);
      world.restore(new Archive(counted), point, new SimDisk(1));
      for (long failing : LongStream.range(0, counted.calls).toArray()) {
        FailingStore store = new FailingStore(world.store.objects);
        store.faults = call -> call == failing ? Fault.REJECTED : Fault.NONE;
        SimDisk disk = new SimDisk(1);
        assertThatThrownBy(() -> world.restore(new Archive(store), point, disk))
            .hasMessage("injected");
        world.restore(world.reliable, point, disk);
        world.assertRestored(point, disk);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 5})
  void a_restore_is_resumed_after_a_power_cut(long seed) throws Exception {
    try (World world = new World(seed)) {
      world.run(12);
      Point point = world.settle();
      CrashSweep.<Boolean>of((disk, acknowledge) -> world.restore(world.reliable, point, disk))
          .afterEachCut(
              (disk, acknowledged) -> {
                if (!disk.exists(DATA.resolve("meta.properties"))) {
                  world.restore(world.reliable, point, disk);
                }
                world.assertRestored(point, disk);
              });
    }
  }

  @Test
  void runs_are_merged_and_a_compacted_log_is_copied_again_so_that_points_stay_small()
      throws IOException {
    try (World world = new World(1)) {
      world.logs.changesWhileRead = false;
      for (int i = 0; i < 300; i++) {
        world.logs.append("compacted", "key", "x".repeat(3000));
        world.logs.clock.advanceMs(60_000);
        world.writers[0].writePoint();
        assertThat(world.writers[0].newest().orElseThrow().runs()).hasSizeLessThan(35);
        if (i % 25 == 0) {
          world.logs.compactAndExpire();
          world.checkListed();
        }
      }
      assertThat(world.settle().sizeBytes()).isLessThan(1 << 20);
    }
  }

  @Test
  void a_key_whose_tombstone_was_removed_during_an_outage_stays_deleted() throws IOException {
    try (World world = new World(1)) {
      world.logs.append("compacted", "deleted", "value");
      world.settle();
      world.logs.append("compacted", "deleted", null);
      for (int i = 0; i < 3; i++) {
        world.logs.append("compacted", "other", "value");
        world.logs.compactAndExpire();
        world.logs.clock.advanceMs(70_000);
      }
      assertThat(world.logs.states.get(world.settle().timeMs())).doesNotContainKey("deleted");
    }
  }

  @Test
  void an_idle_node_uploads_nothing_and_a_lost_pack_is_uploaded_again() throws IOException {
    try (World world = new World(1)) {
      Point point = world.settle();
      Set<String> before = Set.copyOf(world.store.objects.keySet());
      world.writers[0].writePoint();
      assertThat(world.store.objects.keySet()).isEqualTo(before);

      world.reliable.deletePack(point.metadata().pack());
      world.cleanUp(0, 10);
      world.writers[0].writePoint();
      assertThat(new PointCheck(world.reliable, bytes -> {}).problemsOf(point.number() + 1))
          .isEmpty();
    }
  }

  @Test
  void thinning_keeps_the_last_hour_and_the_points_before_deletions_and_idle_times() {
    long day = 86_400_000;
    List<Point.Entry> kept = new ArrayList<>();
    long now = 0;
    for (long number = 1; now < 9 * day; number++) {
      kept.add(new Point.Entry(number, now, number == 5555));
      now += 60_000;
      kept = new ArrayList<>(Thinning.keep(kept, 3, now, 7 * day));
    }
    assertThat(kept).hasSizeBetween(60 + 138 + 144, 60 + 138 + 144 + 6);
    assertThat(kept)
        .extracting(Point.Entry::number)
        .startsWith(1L, 2L)
        .contains(5555L)
        .doesNotContain(2000L, 5556L);
    assertThat(Thinning.keep(kept, 1, 100 * day, 7 * day))
        .containsExactly(kept.get(kept.size() - 1));
  }
}
