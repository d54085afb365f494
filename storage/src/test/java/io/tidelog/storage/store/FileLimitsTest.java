package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.DiskCall.Kind;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Segments hold descriptors and index pages only through bounded caches. */
class FileLimitsTest {
  private static final Path DATA = Path.of("/data");
  private static final int OPEN = 4;
  private static final FileLimits LIMITS = new FileLimits(OPEN, 16 << 10);

  /** An index or snapshot file, and a new segment whose descriptor evicts an old one. */
  private static final int SHORT_LIVED = 2;

  private final SimDisk sim = new SimDisk(1);
  private final WatchedDisk disk = new WatchedDisk(sim);
  private final Map<String, String> settings =
      new HashMap<>(Map.of("segment.bytes", "100", "file.delete.delay.ms", "0"));

  private Lab lab() throws IOException {
    return Lab.open(disk, DATA, settings, LIMITS);
  }

  @Test
  void many_partitions_and_segments_are_written_read_expired_and_reopened_within_the_limit()
      throws IOException {
    try (Lab lab = lab()) {
      for (PartitionLog log : create(lab, 10)) {
        append(log, 12);
      }
    }
    try (Lab lab = lab()) {
      for (PartitionLog log : lab.store.partitions()) {
        assertThat(log.segmentInfos()).hasSize(12);
        assertThat(Lab.values(log)).isEqualTo(values(12));
      }
      assertThat(lab.store.fileUsage().openSegments()).isEqualTo(OPEN);
      lab.clock.advanceMs(8 * 86_400_000L);
      lab.scheduler.runDue();
      assertThat(lab.store.partitions()).allMatch(log -> log.view().start() == 12);
      assertThat(lab.events).allMatch(event -> event.startsWith("DELETED"));
    }
    assertThat(disk.mostOpenFiles()).isBetween(OPEN, OPEN + SHORT_LIVED);
    sim.close();
  }

  @Test
  void slices_hold_no_descriptor_and_stay_readable() throws IOException {
    try (Lab lab = lab()) {
      append(lab.orders(), 20);
      List<LogSlice> slices = slices(lab.orders(), 20);
      assertThat(slices.stream().map(FileLimitsTest::valueOf)).isEqualTo(values(20));
      slices.forEach(LogSlice::release);
      assertThat(disk.mostOpenFiles()).isLessThanOrEqualTo(OPEN + SHORT_LIVED);
    }
  }

  @Test
  void an_evicted_slice_outlives_its_file_whose_space_is_freed_on_release() throws IOException {
    try (Lab lab = lab()) {
      append(lab.orders(), 20);
      LogSlice slice = lab.orders().read(0, 1, ReadUpTo.LOG_END);
      Lab.values(lab.orders());
      lab.orders().dropSegmentsBelow(10);
      lab.scheduler.runDue();
      Lab.values(lab.orders());
      assertThat(valueOf(slice)).isEqualTo(value(0));
      long freeBytes = sim.usableBytes(DATA);
      slice.release();
      assertThat(sim.usableBytes(DATA)).isEqualTo(freeBytes + slice.sizeBytes());
    }
  }

  @Test
  void stalled_readers_of_deleted_segments_get_half_of_the_descriptors() throws IOException {
    try (Lab lab = lab()) {
      append(lab.orders(), 30);
      List<LogSlice> slices = slices(lab.orders(), 20);
      lab.orders().dropSegmentsBelow(20);
      assertThat(Lab.values(lab.orders())).hasSize(10);
      assertThat(valueOf(slices.get(OPEN / 2 - 1))).isEqualTo(value(OPEN / 2 - 1));
      assertThatThrownBy(() -> slices.get(OPEN / 2).read(ByteBuffer.allocate(1), 0))
          .hasMessageContaining("the segment was deleted or replaced");
      slices.forEach(LogSlice::release);
      assertThat(disk.mostOpenFiles()).isLessThanOrEqualTo(OPEN + SHORT_LIVED);
    }
    sim.close();
  }

  @Test
  void an_evicted_slice_never_reads_the_file_that_compaction_put_in_its_place() throws IOException {
    settings.put("cleanup.policy", "compact");
    try (Lab lab = lab()) {
      for (int i = 0; i < 12; i++) {
        Lab.append(lab.orders(), SimClock.START_MS, "key:" + value(i));
      }
      LogSlice slice = lab.orders().read(0, 1, ReadUpTo.LOG_END);
      lab.compact();
      assertThat(Lab.values(lab.orders())).containsExactly(value(10), value(11));
      assertThat(valueOf(slice)).isEqualTo(value(0));
      slice.release();
    }
  }

  @Test
  void a_file_is_not_evicted_during_its_fsync() throws IOException {
    try (Lab lab = lab()) {
      List<PartitionLog> logs = create(lab, 3 * OPEN);
      append(logs.get(0), 1);
      AtomicBoolean isSyncing = new AtomicBoolean();
      disk.watch((call, bytes) -> {
        if (isLog(call.path()) && call.kind() == Kind.SYNC && !isSyncing.getAndSet(true)) {
          appendToEach(logs.subList(1, logs.size()));
        }
      });
      logs.get(0).flush();
      assertThat(isSyncing).isTrue();
      assertThat(logs.get(0).recoveryPoint()).isEqualTo(1);
    }
  }

  @Test
  void eviction_does_not_sync_but_the_next_flush_does() throws IOException {
    Lab lab = lab();
    List<PartitionLog> logs = create(lab, 3 * OPEN);
    List<Path> synced = new ArrayList<>();
    disk.watch((call, bytes) -> {
      if (isLog(call.path()) && call.kind() == Kind.SYNC) {
        synced.add(call.path());
      }
    });
    appendToEach(logs);
    assertThat(synced).isEmpty();
    for (PartitionLog log : logs) {
      log.flush();
    }
    assertThat(synced).hasSameSizeAs(logs).doesNotHaveDuplicates();
  }

  @Test
  void a_write_that_was_lost_while_no_descriptor_was_open_fails_the_next_flush()
      throws IOException {
    Lab lab = lab();
    List<PartitionLog> logs = create(lab, 3 * OPEN);
    appendToEach(logs);
    PartitionLog evicted = logs.get(0);
    // What remains when writeback has failed and the kernel has dropped the inode with its error.
    try (DiskFile file = sim.open(evicted.segmentInfos().get(0).path(".log"))) {
      file.write(ByteBuffer.allocate((int) file.sizeBytes()), 0);
    }
    assertThatThrownBy(evicted::flush).hasMessageContaining("did not reach the disk");
    assertThat(evicted.isClosed()).isTrue();
    assertThat(evicted.recoveryPoint()).isZero();
  }

  @Test
  void much_unsynced_data_of_an_evicted_file_is_flushed_with_the_next_checkpoint()
      throws IOException {
    settings.remove("segment.bytes");
    try (Lab lab = lab()) {
      List<PartitionLog> logs = create(lab, 3 * OPEN);
      for (int i = 0; i < 2; i++) {
        Lab.append(logs.get(0), SimClock.START_MS, "x".repeat(600_000));
      }
      appendToEach(logs.subList(1, logs.size()));
      lab.scheduler.advanceMs(60_000);
      assertThat(logs.get(0).recoveryPoint()).isEqualTo(2);
      assertThat(logs.get(1).recoveryPoint()).isZero();
    }
  }

  @Test
  void indexes_larger_than_the_cache_find_every_offset_and_time_and_are_not_mapped_while_active()
      throws IOException {
    int records = 5200;
    settings.remove("segment.bytes");
    settings.put("index.interval.bytes", "1");
    disk.watch((call, bytes) -> assertThat(call.kind()).isNotEqualTo(Kind.MAP));
    try (Lab lab = lab()) {
      PartitionLog log = lab.orders();
      append(log, records);
      for (int i = 0; i < records; i++) {
        int offset = i * 587 % records;
        LogSlice slice = log.read(offset, 1, ReadUpTo.LOG_END);
        assertThat(valueOf(slice)).isEqualTo(value(offset));
        slice.release();
        assertThat(log.offsetAtTime(SimClock.START_MS + offset, ReadUpTo.LOG_END).offset())
            .isEqualTo(offset);
        assertThat(lab.store.fileUsage().indexBytes()).isLessThanOrEqualTo(LIMITS.maxIndexBytes());
      }
      assertThat(lab.store.fileUsage().indexPageReads()).isGreaterThan(20);
      assertThat(lab.events).isEmpty();
    }
  }

  @Test
  void concurrent_writers_readers_and_flushes_share_one_descriptor() throws Exception {
    settings.put("segment.bytes", "1000");
    ExecutorService threads = Executors.newCachedThreadPool();
    try (Lab lab = Lab.open(disk, DATA, settings, new FileLimits(1, 1))) {
      List<PartitionLog> logs = create(lab, 3);
      for (PartitionLog log : logs) {
        append(log, 30);
      }
      // No more rolls: the scheduler of this test is for one thread.
      logs.forEach(log -> log.apply(LogSettings.DEFAULTS));
      CompletableFuture<Void> start = new CompletableFuture<>();
      List<Future<?>> work = new ArrayList<>();
      for (PartitionLog log : logs) {
        work.add(threads.submit(() -> repeat(start, 300, () -> append(log, 1))));
        work.add(threads.submit(() -> repeat(start, 100, log::flush)));
        work.add(threads.submit(() -> repeat(start, 10, () -> Lab.values(log))));
      }
      start.complete(null);
      for (Future<?> each : work) {
        each.get();
      }
      for (PartitionLog log : logs) {
        assertThat(Lab.values(log)).isEqualTo(values(330));
      }
    } finally {
      threads.shutdown();
    }
    sim.close();
  }

  @Test
  void a_power_cut_loses_nothing_that_was_flushed_and_revives_nothing_that_expired()
      throws Exception {
    settings.put("retention.bytes", "200");
    FileLimits one = new FileLimits(1, 1);
    CrashSweep.<Flushed>of(
            (powered, flushed) -> {
              try (Lab lab = Lab.open(powered, DATA, settings, one)) {
                List<PartitionLog> logs = create(lab, 2);
                for (int round = 0; round < 5; round++) {
                  appendToEach(logs);
                  lab.store.enforceRetention();
                  for (PartitionLog log : logs) {
                    log.flush();
                    flushed.accept(
                        new Flushed(log.topicPartition(), log.view().start(), log.view().end()));
                  }
                }
              }
            })
        .sample(Sample.oneIn(9))
        .afterEachCut((crashed, flushed) -> {
          try (Lab lab = Lab.open(crashed, DATA, settings, one).harmed()) {
            for (Flushed each : flushed) {
              PartitionLog log = lab.store.find(each.partition).orElseThrow();
              int start = (int) log.view().start();
              int end = (int) log.view().end();
              assertThat(start).isBetween((int) each.start, 3);
              assertThat(end).isGreaterThanOrEqualTo((int) each.end);
              assertThat(Lab.values(log)).isEqualTo(values(end).subList(start, end));
            }
          }
        });
  }

  private record Flushed(TopicPartition partition, long start, long end) {}

  private interface Step {
    void run() throws IOException;
  }

  private static int repeat(CompletableFuture<Void> start, int times, Step step)
      throws IOException {
    start.join();
    for (int i = 0; i < times; i++) {
      step.run();
    }
    return times;
  }

  private List<PartitionLog> create(Lab lab, int partitions) throws IOException {
    List<PartitionLog> logs = new ArrayList<>();
    for (int i = 0; i < partitions; i++) {
      logs.add(
          lab.store.create(
              new TopicPartition("orders", i), Lab.ORDERS_ID, LogSettings.of(settings)));
    }
    return logs;
  }

  private static void appendToEach(List<PartitionLog> logs) throws IOException {
    for (PartitionLog log : logs) {
      append(log, 1);
    }
  }

  private static void append(PartitionLog log, int records) throws IOException {
    for (int i = 0; i < records; i++) {
      int offset = (int) log.view().end();
      Lab.append(log, SimClock.START_MS + offset, value(offset));
    }
  }

  private static List<LogSlice> slices(PartitionLog log, int count) throws IOException {
    List<LogSlice> slices = new ArrayList<>();
    for (int offset = 0; offset < count; offset++) {
      slices.add(log.read(offset, 1, ReadUpTo.LOG_END));
    }
    return slices;
  }

  private static String valueOf(LogSlice slice) {
    ByteBuffer bytes = ByteBuffer.allocate(slice.sizeBytes());
    try {
      slice.read(bytes, 0);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    List<Lab.Entry> entries = new ArrayList<>();
    Lab.addEntries(bytes.flip(), 0, entries);
    return entries.get(0).value();
  }

  private static boolean isLog(Path path) {
    return path.toString().endsWith(".log");
  }

  private static List<String> values(int count) {
    return IntStream.range(0, count).mapToObj(FileLimitsTest::value).toList();
  }

  private static String value(int offset) {
    return "value " + offset;
  }
}
