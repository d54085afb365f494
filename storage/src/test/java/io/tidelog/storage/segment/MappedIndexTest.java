package io.tidelog.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.Disk;
import io.tidelog.disk.NioDisk;
import io.tidelog.library.Log;
import io.tidelog.library.LogDirectory;
import io.tidelog.storage.filecache.FileCache.Source;
import io.tidelog.storage.filecache.IndexFile;
import io.tidelog.storage.filecache.IndexFile.Width;
import io.tidelog.storage.filecache.IndexHandles;
import io.tidelog.storage.filecache.IndexPages;
import io.tidelog.storage.filecache.MapLimits;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.store.Damage;
import io.tidelog.storage.store.FullScan;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.SimClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Real maps of real files, as the kernel lists them. Nothing that happens to a file misleads a
 * search.
 */
@EnabledOnOs(OS.LINUX)
class MappedIndexTest {
  private static final int BATCHES = 4 * IndexPages.ENTRIES;
  private static final MapLimits AT_ONCE = new MapLimits(100, 0);

  private final Disk disk = new NioDisk();

  @TempDir Path directory;

  private List<String> maps() throws IOException {
    return Files.readAllLines(Path.of("/proc/self/maps")).stream()
        .filter(line -> line.contains(directory.toString()))
        .toList();
  }

  @AfterEach
  void no_map_is_left() throws IOException {
    assertThat(maps()).isEmpty();
  }

  private IndexedSegments open(int batches, MapLimits maps) throws IOException {
    return new IndexedSegments(disk, directory, batches, 64, 1 << 20, maps);
  }

  @ParameterizedTest
  @ValueSource(strings = {SegmentFiles.OFFSET_INDEX, SegmentFiles.TIME_INDEX})
  void an_index_that_is_truncated_under_its_map_is_rebuilt(String suffix) throws IOException {
    try (IndexedSegments log = open(BATCHES, AT_ONCE).add(1)) {
      Path index = log.segments.get(0).path(suffix);
      byte[] sound = Files.readAllBytes(index);
      for (int size : new int[] {0, 1, 100, 4095, 4096, 4097, 8192, sound.length - 1000}) {
        log.events.clear();
        log.findEvery(7);
        assertThat(maps()).hasSize(2).allMatch(line -> line.contains(" r--s "));

        new Damage(disk).cut(index, size);
        log.findEvery(7);

        assertThat(log.events)
            .as("%d bytes", size)
            .hasSize(1)
            .allMatch(event -> event.contains("rebuilt"));
        assertThat(index).hasBinaryContent(sound);
      }
    }
  }

  /** Compiled code gets the error of a fault late, when it may have left the code that catches. */
  @Test
  void each_read_of_a_truncated_map_fails_at_once_also_in_compiled_code() throws IOException {
    try (IndexedSegments log = open(BATCHES, AT_ONCE).add(1)) {
      IndexFile file = IndexFile.open(log.setting.locate(0, SegmentFiles.OFFSET_INDEX), 8);
      file.keep(IndexHandles.Keep.DESCRIPTOR_OR_MAP);
      assertThat(failures(file, BATCHES + 500_000)).isZero();

      new Damage(disk).cut(file.path(), 0);

      assertThat(failures(file, 2000)).isEqualTo(2000);
      file.keep(IndexHandles.Keep.NOTHING);
    }
  }

  private static int failures(IndexFile file, int reads) throws IOException {
    int failures = 0;
    for (int i = 0; i < reads; i++) {
      int entry = i % file.entries();
      try {
        int found =
            i % 2 == 0 ? file.floor(0, Width.UNSIGNED_INT, entry + 1L) : file.intAt(entry, 0) - 1;
        if (found != entry) {
          throw new AssertionError("found " + found + ", expected " + entry);
        }
      } catch (CorruptLogException fault) {
        failures++;
      }
    }
    return failures;
  }

  @ParameterizedTest
  @ValueSource(strings = {SegmentFiles.OFFSET_INDEX, SegmentFiles.TIME_INDEX})
  void an_index_may_be_overwritten_replaced_or_deleted_under_its_map(String suffix)
      throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    try (IndexedSegments log = open(BATCHES, AT_ONCE).add(1)) {
      Path index = log.segments.get(0).path(suffix);
      log.findEvery(7);
      for (int i = 0; i < 30; i++) {
        new Damage(disk).invert(index, random.nextInt((int) Files.size(index)));
        log.findEvery(1);
      }
      assertThat(log.events)
          .hasSizeGreaterThanOrEqualTo(10)
          .allMatch(event -> event.contains("rebuilt"));

      Path other = Files.write(directory.resolve("other"), new byte[24]);
      Files.move(other, index, StandardCopyOption.ATOMIC_MOVE);
      log.findEvery(7);
      Files.delete(index);
      log.findEvery(7);

      assertThat(maps()).hasSize(2);
    }
  }

  @Test
  void readers_survive_maps_that_are_closed_and_truncated_under_them() throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    try (IndexedSegments log = open(BATCHES, new MapLimits(3, 0)).add(2)) {
      // The readers end between rounds, because a search fails if its rebuilt index is corrupt too.
      for (int round = 0; round < 20; round++) {
        truncateUnderReaders(log, round % 2, threads);
      }
      assertThat(log.events).hasSizeBetween(1, 20);
    } finally {
      threads.shutdown();
    }
  }

  private void truncateUnderReaders(IndexedSegments log, int segment, ExecutorService threads)
      throws Exception {
    AtomicBoolean isDone = new AtomicBoolean();
    CountDownLatch reading = new CountDownLatch(3);
    Callable<Void> reader =
        () -> {
          reading.countDown();
          while (!isDone.get()) {
            log.findEvery(101);
          }
          assertThat(Thread.interrupted()).as("interrupted").isFalse();
          return null;
        };
    List<Future<Void>> readers = Stream.generate(() -> threads.submit(reader)).limit(3).toList();
    try {
      reading.await();
      log.findEvery(101);
      new Damage(disk).cut(log.segments.get(segment).path(SegmentFiles.OFFSET_INDEX), 0);
      // An index has no map while a reader rebuilds it, however long that takes.
      long evictions = log.cache.maps().evictions() + 10;
      long lookups = log.cache.indexLookups(Source.MAP) + 100;
      do {
        log.cache.maps().shrinkBy(3);
        log.findEvery(101);
        assertThat(Thread.interrupted()).as("out of time, after %s", log.events).isFalse();
      } while (log.cache.maps().evictions() < evictions
          || log.cache.indexLookups(Source.MAP) < lookups);
    } finally {
      isDone.set(true);
      for (Future<Void> each : readers) {
        each.get();
      }
    }
  }

  @Test
  void compaction_deletion_and_truncation_leave_no_map_of_an_old_file() throws IOException {
    Map<String, String> settings =
        Map.of(
            "segment.bytes",
            "500",
            "index.interval.bytes",
            "1",
            "cleanup.policy",
            "compact",
            "file.delete.delay.ms",
            "0");
    try (Lab lab = Lab.open(disk, directory, settings, Lab.MAPPING)) {
      for (int i = 0; i < 60; i++) {
        Lab.append(lab.orders(), SimClock.START_MS + i, (i % 3 == 0 ? "same" : i) + ":value");
      }
      requireMapsOfLiveFiles(lab);
      lab.compact();
      requireMapsOfLiveFiles(lab);
      lab.orders().dropSegmentsBelow(20);
      lab.scheduler.runDue();
      requireMapsOfLiveFiles(lab);
      lab.orders().truncateTo(44);
      lab.scheduler.runDue();
      requireMapsOfLiveFiles(lab);
      assertThat(lab.orders().offsetAtTime(SimClock.START_MS + 43, ReadUpTo.LOG_END).offset())
          .isEqualTo(43);
      assertThat(lab.events).noneMatch(event -> event.contains("rebuilt"));
    }
  }

  private void requireMapsOfLiveFiles(Lab lab) throws IOException {
    FullScan.of(disk, directory.resolve("orders-0")).agreesWith(lab.orders());
    assertThat(maps())
        .hasSizeGreaterThanOrEqualTo(2)
        .hasSize(lab.store.fileUsage().indexMaps())
        .allMatch(line -> line.endsWith("index"), "is neither renamed nor deleted");
  }

  @Test
  void a_read_only_directory_maps_what_it_searches_often_until_it_is_closed() throws IOException {
    int batches = 100 * IndexPages.ENTRIES;
    Path folder = directory.resolve("orders-0");
    new IndexedSegments(disk, folder, batches, 64, 1 << 20, MapLimits.NONE).add(2).close();
    try (LogDirectory readOnly = LogDirectory.openReadOnly(directory)) {
      Log log = readOnly.log("orders");
      for (long offset = 1; offset < 2 * batches; offset += IndexPages.ENTRIES) {
        assertThat(log.read(offset).orElseThrow().offset()).isEqualTo(offset);
      }
      assertThat(maps()).as("of the sealed segment").hasSize(1);

      new Damage(disk).cut(SegmentFiles.path(folder, 0, SegmentFiles.OFFSET_INDEX), 0);

      assertThat(log.read(5000).orElseThrow().offset()).isEqualTo(5000);
    }
  }

  /** {@code -Dmaps.segments=100000} takes minutes. */
  @Test
  void the_maps_of_many_segments_stay_within_their_budget() throws IOException {
    int segments = Integer.getInteger("maps.segments", 100);
    int budget = Math.min(segments / 5, MapLimits.DEFAULTS.maxMaps());
    try (IndexedSegments log = open(3, new MapLimits(budget, 0)).add(segments)) {
      for (int i = 0; i < segments; i++) {
        log.findByTime(3L * i + 2);
        if (i % (segments / 10) == 0) {
          assertThat(maps().size()).isBetween(2, budget);
        }
      }
      assertThat(maps()).hasSize(budget);
      assertThat(log.cache.maps().additions()).isGreaterThanOrEqualTo(2 * segments);
    }
  }
}
