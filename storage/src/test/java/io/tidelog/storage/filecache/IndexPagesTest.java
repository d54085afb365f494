package io.tidelog.storage.filecache;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.FileMap;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.ForwardingFile;
import io.tidelog.disk.NioDisk;
import io.tidelog.storage.filecache.FileCache.Source;
import io.tidelog.storage.filecache.IndexFile.Width;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.segment.IndexedSegments;
import io.tidelog.storage.segment.OffsetIndex;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.store.Damage;
import io.tidelog.storage.store.WatchedDisk;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.DiskCall.Kind;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Where the pages of an index come from, and what that may cost and keep open. */
class IndexPagesTest {
  private static final Path DATA = Path.of("/data");
  private static final int BATCHES = 16 * IndexPages.ENTRIES;
  private static final int SMALL_CACHE = 32 << 10;
  private static final MapLimits AT_ONCE = new MapLimits(100, 0);

  private final SimDisk sim = new SimDisk(1);
  private final SplittableRandom random = new SplittableRandom(1);

  /** The simulated disk counts a map as an open file. */
  @AfterEach
  void nothing_stays_open() {
    sim.close();
  }

  private static IndexedSegments on(Disk disk, int descriptors, MapLimits maps) throws IOException {
    return new IndexedSegments(disk, DATA, BATCHES, descriptors, SMALL_CACHE, maps);
  }

  private void findRandom(IndexedSegments log, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      log.findByOffset(random.nextLong(log.end()));
    }
  }

  @Test
  void a_search_in_a_buffer_finds_the_last_value_that_is_not_larger() {
    ByteBuffer odd = ByteBuffer.allocate(600 * Long.BYTES);
    for (int i = 0; i < 600; i++) {
      odd.putLong(2L * i + 1);
    }
    for (int count = 1; count <= 600; count++) {
      for (int key = 0; key <= 2 * count + 1; key++) {
        int expected = Math.min(count, (key + 1) / 2) - 1;
        if (IndexPages.floor(odd, 0, count, Long.BYTES, Width.LONG, key) != expected) {
          throw new AssertionError(key + " among " + count);
        }
      }
    }
  }

  @Test
  void a_lookup_beyond_the_cache_reads_one_page_and_opens_nothing() throws IOException {
    WatchedDisk disk = new WatchedDisk(sim);
    try (IndexedSegments log = on(disk, 16, MapLimits.NONE).add(4)) {
      log.reopen();
      findRandom(log, 500);
      List<DiskCall> calls = new ArrayList<>();
      disk.watch((call, bytes) -> calls.add(call));
      long readsBefore = log.cache.indexLookups(Source.READ);

      findRandom(log, 1000);

      assertThat(calls).allMatch(call -> call.kind() == Kind.READ);
      assertThat(calls.stream().filter(call -> call.path().toString().endsWith(".index")).count())
          .isBetween(800L, 1000L);
      assertThat(calls.stream().filter(call -> call.path().toString().endsWith(".log")).count())
          .isBetween(1000L, 1010L);
      assertThat(log.cache.indexLookups(Source.READ) - readsBefore).isBetween(800L, 1000L);
      assertThat(log.cache.indexBytes()).isLessThanOrEqualTo(SMALL_CACHE);
    }
  }

  @Test
  void a_lookup_beyond_the_cache_allocates_less_than_500_bytes(@TempDir Path directory)
      throws IOException {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    try (IndexedSegments log =
        new IndexedSegments(new NioDisk(), directory, BATCHES, 16, SMALL_CACHE, MapLimits.NONE)
            .add(4)) {
      log.reopen();
      findRandom(log, 1000);
      long before = threads.getCurrentThreadAllocatedBytes();

      findRandom(log, 10_000);

      assertThat((threads.getCurrentThreadAllocatedBytes() - before) / 10_000).isLessThan(500);
    }
  }

  @Test
  void indexes_get_only_the_descriptors_that_no_log_file_needs() throws IOException {
    WatchedDisk disk = new WatchedDisk(sim);
    try (IndexedSegments log = on(disk, 6, MapLimits.NONE).add(4)) {
      log.reopen();
      long opensBefore = log.cache.segmentOpens();

      log.findEvery(97);
      findRandom(log, 500);

      assertThat(log.cache.segmentOpens() - opensBefore).isEqualTo(4);
      assertThat(disk.mostOpenFiles()).as("with the one that is being opened").isEqualTo(7);
    }
  }

  @Test
  void an_entry_that_changed_after_it_became_a_first_key_misleads_no_search() throws IOException {
    try (IndexedSegments log = on(sim, 16, AT_ONCE).add(1)) {
      log.findEvery(97);
      Path index = log.segments.get(0).path(SegmentFiles.OFFSET_INDEX);
      byte[] bytes = new Damage(sim).bytes(index);
      int pageBytes = IndexPages.ENTRIES * OffsetIndex.ENTRY_BYTES;
      new Damage(sim).write(index, 0, Arrays.copyOfRange(bytes, 2 * pageBytes, bytes.length));

      log.findByTime(3 * IndexPages.ENTRIES + 7);

      assertThat(log.events).singleElement().asString().contains("has changed", "rebuilt");
    }
  }

  @Test
  void only_a_sealed_index_that_is_searched_repeatedly_is_mapped() throws IOException {
    try (IndexedSegments log = on(sim, 16, MapLimits.DEFAULTS)) {
      Segment segment = log.addActive();
      findRandom(log, 20);
      segment.seal();
      findRandom(log, 5);
      assertThat(log.cache.indexMaps()).isZero();
      findRandom(log, 200);
      assertThat(log.cache.indexMaps()).isEqualTo(1);

      log.addActive();
      findRandom(log, 1000);

      assertThat(log.cache.indexMaps()).isEqualTo(1);
      assertThat(log.cache.indexLookups(Source.MAP)).isGreaterThan(400);
    }
  }

  @Test
  void indexes_beyond_the_budget_use_the_cache_and_do_not_take_turns() throws IOException {
    try (IndexedSegments log = on(sim, 16, MapLimits.of(2)).add(4)) {
      findRandom(log, 4000);

      assertThat(log.cache.indexMaps()).isEqualTo(2);
      assertThat(log.cache.maps().additions()).isEqualTo(2);
      assertThat(log.cache.indexLookups(Source.READ)).isGreaterThan(1000);
    }
  }

  @Test
  void truncation_and_retirement_close_the_maps() throws IOException {
    try (IndexedSegments log = on(sim, 16, AT_ONCE).add(2)) {
      log.findEvery(997);
      assertThat(log.cache.indexMaps()).isEqualTo(4);

      log.segments.get(0).retire();
      log.findEvery(997);
      assertThat(log.cache.indexMaps()).isEqualTo(2);
      assertThat(log.cache.indexDescriptors().weight()).isZero();

      Segment last = log.segments.get(1);
      last.truncateTo(last.sizeBytes() / 4);
      log.findByTime(BATCHES + BATCHES / 4 - 1);
      assertThat(log.cache.indexMaps()).isEqualTo(2);
      assertThat(log.events).isEmpty();
    }
  }

  /** On Windows, a concurrent search would fail on the descriptor of the deleted file. */
  @Test
  void a_rebuild_and_a_recovery_close_the_indexes_before_they_delete_them() throws IOException {
    List<FileCache> watched = new ArrayList<>();
    List<Long> openAtDeletion = new ArrayList<>();
    Disk disk =
        new ForwardingDisk(sim) {
          @Override
          public void delete(Path path) throws IOException {
            if (path.toString().endsWith("index")) {
              watched.forEach(cache -> openAtDeletion.add(cache.indexDescriptors().weight()));
            }
            super.delete(path);
          }
        };
    try (IndexedSegments log = on(disk, 16, MapLimits.NONE).add(1)) {
      Segment segment = log.segments.get(0);
      watched.add(log.cache);
      log.findEvery(97);
      new Damage(sim).cut(segment.path(SegmentFiles.OFFSET_INDEX), 0);

      log.findEvery(97);
      assertThat(log.cache.indexDescriptors().weight()).isEqualTo(2);
      segment.recover(BATCHES, 0, batch -> {});

      assertThat(openAtDeletion).containsExactly(0L, 0L, 0L, 0L);
    }
  }

  @Test
  void a_map_that_is_made_while_its_segment_is_retired_is_not_kept() throws IOException {
    List<Segment> toRetire = new ArrayList<>();
    try (IndexedSegments log =
        on(beforeEachMap(() -> toRetire.forEach(Segment::retire)), 16, AT_ONCE).add(1)) {
      toRetire.addAll(log.segments);

      log.findByOffset(1000);

      assertThat(log.segments.get(0).isRetired()).isTrue();
      assertThat(log.cache.indexMaps()).isZero();
    }
  }

  @Test
  void a_map_that_fails_leaves_the_indexes_to_the_cache_with_one_line() throws IOException {
    Disk disk =
        beforeEachMap(() -> {
          throw new IOException("Map failed");
        });
    try (IndexedSegments log = on(disk, 16, AT_ONCE).add(3)) {
      log.findEvery(97);

      assertThat(log.events)
          .singleElement()
          .asString()
          .contains(".index cannot be memory-mapped: Map failed");
    }
  }

  @Test
  void an_index_that_is_truncated_just_before_its_map_is_rebuilt_and_maps_continue()
      throws IOException {
    List<Path> toCut = new ArrayList<>();
    Disk disk =
        beforeEachMap(() -> {
          if (!toCut.isEmpty()) {
            new Damage(sim).cut(toCut.removeFirst(), 0);
            throw new IOException("cannot extend file to required size");
          }
        });
    try (IndexedSegments log = on(disk, 16, AT_ONCE).add(2)) {
      toCut.add(log.segments.get(0).path(SegmentFiles.OFFSET_INDEX));

      log.findEvery(97);

      assertThat(log.events).singleElement().asString().contains("rebuilt");
      assertThat(log.cache.indexMaps()).isEqualTo(4);
    }
  }

  private interface Step {
    void run() throws IOException;
  }

  private Disk beforeEachMap(Step step) {
    return new ForwardingDisk(sim) {
      @Override
      public DiskFile openReadOnly(Path path) throws IOException {
        return new ForwardingFile(super.openReadOnly(path)) {
          @Override
          public Optional<FileMap> mapUntilClosed(int sizeBytes) throws IOException {
            step.run();
            return super.mapUntilClosed(sizeBytes);
          }
        };
      }
    };
  }
}
