package io.tidelog.tiered.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.disk.DiskFile;
import io.tidelog.objectstore.StoreWatch;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.SimDisk;
import io.tidelog.tiered.layout.SegmentKey;
import io.tidelog.tiered.layout.StoredSegments;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RemoteReaderTest {
  private static final Path CACHE = Path.of("/cache");
  private static final int MIB = 1 << 20;

  /** With values of 25 bytes. */
  private static final int BATCH_BYTES = 100;

  private final StoredSegments store = new StoredSegments();
  private final SimDisk local = new SimDisk(2);
  private RemoteReader reader = newReader(64 * MIB);

  private RemoteReader newReader(long cacheBytes) {
    return new RemoteReader(
        store.newManager(),
        local,
        CACHE,
        cacheBytes,
        1,
        Platform.SYSTEM,
        new StoreWatch(() -> 0, 0));
  }

  @AfterEach
  void close() {
    reader.close();
  }

  private Batches read(RemoteLogSegmentMetadata segment, long offset, int maxBytes)
      throws IOException {
    return reader.read(segment, offset, Long.MAX_VALUE, maxBytes, true, last -> null);
  }

  @Test
  void a_read_that_waits_for_another_download_holds_no_thread() throws Exception {
    RemoteLogSegmentMetadata stalled = store.upload(0, 3, 25);
    RemoteLogSegmentMetadata other = store.upload(6, 3, 25);
    CompletableFuture<Void> isStalling = new CompletableFuture<>();
    CompletableFuture<Void> resume = new CompletableFuture<>();
    store.beforeGet =
        key -> {
          if (key.equals(SegmentKey.of(stalled).log())) {
            isStalling.complete(null);
            resume.join();
          }
        };
    CompletableFuture<Batches> first = new CompletableFuture<>();
    Thread downloader = new Thread(new FutureTask<>(() -> first.complete(read(stalled, 0, 1))));
    downloader.start();
    isStalling.get();

    CompletableFuture<Batches> waiting = reader.submit(() -> read(stalled, 0, 1));
    assertThat(baseOffsets(reader.submit(() -> read(other, 6, 1)).get())).containsExactly(6L);
    assertThat(waiting).isNotDone();
    resume.complete(null);
    assertThat(baseOffsets(waiting.get())).isEqualTo(baseOffsets(first.get()));
  }

  private static List<Long> baseOffsets(Batches batches) {
    List<Long> offsets = new ArrayList<>();
    for (int at = 0; at < batches.bytes().limit(); ) {
      RecordBatch batch = RecordBatch.at(batches.bytes(), at);
      assertThat(batch.computeCrc()).isEqualTo(batch.crc());
      offsets.add(batch.baseOffset());
      at += batch.sizeBytes();
    }
    return offsets;
  }

  private static String logOf(RemoteLogSegmentMetadata segment) {
    return SegmentKey.of(segment).log();
  }

  private List<String> logGets() {
    return store.gets.stream().filter(get -> get.contains(".log@")).toList();
  }

  private long cachedBytes() throws IOException {
    long sum = 0;
    for (String name : local.list(CACHE)) {
      sum += local.sizeBytes(CACHE.resolve(name));
    }
    return sum;
  }

  @Test
  void a_read_starts_with_the_batch_of_its_offset_and_keeps_to_its_limits() throws Exception {
    RemoteLogSegmentMetadata segment = store.upload(100, 20, 25);

    for (long offset = 135; offset >= 100; offset--) {
      long base = offset - offset % 2;
      Batches batches = read(segment, offset, 3 * BATCH_BYTES - 1);
      assertThat(baseOffsets(batches)).containsExactly(base, base + 2);
      assertThat(batches.nextOffset()).isEqualTo(base + 4);
    }
    assertThat(baseOffsets(reader.read(segment, 90, 104, MIB, false, s -> null)))
        .containsExactly(100L, 102L);
    assertThat(baseOffsets(read(segment, 110, 1))).containsExactly(110L);
    assertThat(reader.read(segment, 111, 200, 1, false, s -> null))
        .isEqualTo(new Batches(ByteBuffer.allocate(0), 111));
    assertThat(read(segment, 140, MIB)).isEqualTo(new Batches(ByteBuffer.allocate(0), 140));
    assertThat(logGets()).hasSize(1);
  }

  @Test
  void a_sequential_reader_needs_no_index_and_finds_the_next_segment_downloaded() throws Exception {
    RemoteLogSegmentMetadata first = store.upload(0, 18, MIB / 2);
    RemoteLogSegmentMetadata second = store.upload(36, 2, 25);

    List<Long> seen = new ArrayList<>();
    for (long offset = 0; offset <= first.endOffset(); ) {
      Batches batches =
          reader.read(first, offset, 99, 2 * MIB, true, s -> s.equals(first) ? second : null);
      seen.addAll(baseOffsets(batches));
      offset = batches.nextOffset();
    }
    await().until(() -> logGets().contains(logOf(second) + "@0"));

    assertThat(seen).hasSize(18).isSorted().doesNotHaveDuplicates();
    assertThat(baseOffsets(read(second, 36, MIB))).containsExactly(36L, 38L);
    assertThat(logGets()).hasSize(3);
    assertThat(store.gets).as("and two manifests").hasSize(5);
  }

  @Test
  void a_batch_may_be_larger_than_a_chunk() throws Exception {
    RemoteLogSegmentMetadata segment = store.upload(0, 1, 9 * MIB);

    assertThat(baseOffsets(read(segment, 1, MIB))).containsExactly(0L);
  }

  @Test
  void more_readers_than_the_cache_holds_do_not_evict_each_other() throws Exception {
    reader = newReader(MIB);
    List<RemoteLogSegmentMetadata> segments = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      segments.add(store.upload(100 * i, 4, 100 << 10));
    }

    for (int offset = 0; offset < 8; offset += 2) {
      for (RemoteLogSegmentMetadata segment : segments) {
        long wanted = segment.startOffset() + offset;
        assertThat(baseOffsets(read(segment, wanted, 101 << 10))).containsExactly(wanted);
        assertThat(cachedBytes()).isLessThanOrEqualTo(MIB);
      }
    }

    assertThat(logGets()).filteredOn(get -> !get.startsWith(logOf(segments.get(2)))).hasSize(2);
  }

  @Test
  void reads_go_on_when_the_local_disk_fails_or_is_full() throws Exception {
    RemoteLogSegmentMetadata segment = store.upload(0, 2, 25);
    for (int call = 1; call < 16; call++) {
      reader = newReader(MIB);
      local.failAtCall(local.calls() + call);
      assertThat(baseOffsets(read(segment, 0, MIB))).containsExactly(0L, 2L);
      reader.close();
      local.heal();
    }
    reader = newReader(MIB);
    local.limitSpace(4 * MIB);
    assertThat(baseOffsets(read(segment, 0, MIB))).containsExactly(0L, 2L);
    assertThat(cachedBytes()).isZero();
  }

  @Test
  void a_corrupt_cache_file_is_replaced() throws Exception {
    RemoteLogSegmentMetadata segment = store.upload(0, 2, 25);
    read(segment, 0, MIB);
    try (DiskFile file = local.open(CACHE.resolve(local.list(CACHE).get(0)))) {
      file.write(ByteBuffer.wrap(new byte[] {9}), 90);
    }

    assertThat(baseOffsets(read(segment, 0, MIB))).containsExactly(0L, 2L);
    assertThat(local.list(CACHE)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 4})
  void both_indexes_expose_a_wrong_base_offset_between_gaps(int bit) throws Exception {
    RemoteLogSegmentMetadata segment = store.uploadWithGaps(0, 6, 10, 25);
    store.flip(logOf(segment), 3 * BATCH_BYTES + Long.BYTES - 1, bit); // 36 becomes 38 or 32

    assertThat(baseOffsets(read(segment, 0, MIB))).containsExactly(0L, 12L, 24L);
    for (long offset : List.of(26L, 36L, 37L, 38L)) {
      assertThatThrownBy(() -> read(segment, offset, MIB)).hasMessageContaining("both indexes");
    }
    assertThat(baseOffsets(read(segment, 48, MIB))).containsExactly(48L, 60L);
  }

  @ParameterizedTest
  @ValueSource(ints = {RecordBatch.BATCH_LENGTH_AT + 3, RecordBatch.MAGIC_AT, 90})
  void a_corrupt_batch_fails_only_its_own_offsets(int at) throws Exception {
    RemoteLogSegmentMetadata segment = store.upload(0, 8, 25);
    store.flip(logOf(segment), 4 * BATCH_BYTES + at, 1);

    assertThat(baseOffsets(read(segment, 4, MIB))).containsExactly(4L, 6L);
    for (long offset : List.of(8L, 9L)) {
      assertThatThrownBy(() -> read(segment, offset, MIB))
          .isInstanceOf(CorruptLogException.class)
          .hasMessageContainingAll(
              "a-b.c-3", "at byte 400", at == RecordBatch.MAGIC_AT ? "format" : "CRC");
    }
    assertThat(baseOffsets(read(segment, 10, MIB))).containsExactly(10L, 12L, 14L);
  }

  /** The last batch is indexed in one case, and not in the other. */
  @ParameterizedTest
  @ValueSource(ints = {5, 6})
  void no_flipped_bit_in_a_header_makes_a_read_skip_or_repeat_an_offset(int batches)
      throws Exception {
    RemoteLogSegmentMetadata segment = store.upload(100, batches, 25);
    Sample sample = Sample.oneIn(5);
    int bits = RecordBatch.BASE_TIMESTAMP_AT * Byte.SIZE;
    for (int i = 0; i < batches * bits; i++) {
      // The lowest bits of a base offset give offsets that look valid.
      if (!sample.includes(i) && i % bits / Byte.SIZE != Long.BYTES - 1) {
        continue;
      }
      int position = i / bits * BATCH_BYTES + i % bits / Byte.SIZE;
      store.flip(logOf(segment), position, 1 << (i % Byte.SIZE));
      reader = newReader(0);
      for (long offset = segment.endOffset(); offset >= 100; offset--) {
        try {
          List<Long> found = baseOffsets(read(segment, offset, MIB));
          assertThat(found).as("bit %d, offset %d", i, offset).isNotEmpty();
          for (int n = 0; n < found.size(); n++) {
            assertThat(found.get(n)).as("bit %d", i).isEqualTo(offset - offset % 2 + 2L * n);
          }
        } catch (CorruptLogException reported) {
          assertThat(offset).as("bit %d", i).isGreaterThanOrEqualTo(100 + 2L * (i / bits));
        }
      }
      store.flip(logOf(segment), position, 1 << (i % Byte.SIZE));
    }
  }

  @Test
  void a_truncated_object_is_served_up_to_its_end() throws Exception {
    RemoteLogSegmentMetadata segment = store.upload(0, 4, 25);
    store.change(logOf(segment), bytes -> Arrays.copyOf(bytes, 2 * BATCH_BYTES + 70));

    assertThat(baseOffsets(read(segment, 0, MIB))).containsExactly(0L, 2L);
    assertThatThrownBy(() -> read(segment, 4, MIB)).hasMessageContaining("ends early");
  }

  @Test
  void a_failed_download_is_reported_and_not_remembered() throws Exception {
    RemoteLogSegmentMetadata segment = store.upload(0, 1, 25);
    store.beforeGet =
        key -> {
          if (key.endsWith(".log")) {
            throw new IllegalStateException("the store is down");
          }
        };
    assertThatThrownBy(() -> read(segment, 0, MIB))
        .isExactlyInstanceOf(IOException.class)
        .hasMessageContaining("the store is down");

    store.beforeGet = key -> {};
    assertThat(baseOffsets(read(segment, 0, MIB))).containsExactly(0L);
  }

  @Test
  void a_search_by_time_finds_the_first_record_that_is_late_enough() throws Exception {
    RemoteLogSegmentMetadata segment = store.upload(100, 12, 25);

    for (long offset = 100; offset <= 123; offset++) {
      TimedOffset expected = new TimedOffset(offset, 10 * offset, 7);
      assertThat(reader.offsetForTime(segment, 10 * offset - 9, 0)).contains(expected);
      assertThat(reader.offsetForTime(segment, 10 * offset, 0)).contains(expected);
      assertThat(reader.offsetForTime(segment, 0, offset)).contains(expected);
    }
    assertThat(reader.offsetForTime(segment, 1231, 0)).isEmpty();
  }

  @Test
  void the_aborts_of_a_range_are_those_that_overlap_it() throws Exception {
    AbortedTransaction early = new AbortedTransaction(1, 0, 3, 2);
    AbortedTransaction lasting = new AbortedTransaction(2, 2, 9, 10);
    AbortedTransaction late = new AbortedTransaction(1, 12, 13, 14);
    RemoteLogSegmentMetadata segment = store.upload(0, 10, 25, early, lasting, late);

    List<AbortedTransaction> found = new ArrayList<>();
    assertThat(reader.collectAborted(segment, 4, 6, found)).isTrue();
    assertThat(found).containsExactly(lasting);
    found.clear();
    assertThat(reader.collectAborted(segment, 3, 20, found)).isFalse();
    assertThat(found).containsExactly(early, lasting, late);
  }

  @Test
  void a_last_stable_offset_beyond_its_marker_as_on_a_kafka_follower_hides_no_abort()
      throws Exception {
    AbortedTransaction ahead = new AbortedTransaction(1, 0, 1, 6);
    AbortedTransaction next = new AbortedTransaction(1, 2, 3, 6);
    List<AbortedTransaction> found = new ArrayList<>();

    reader.collectAborted(store.upload(0, 10, 25, ahead, next), 0, 4, found);

    assertThat(found).containsExactly(ahead, next);
  }

  @Test
  void the_queue_is_bounded_and_cancelled_work_is_skipped() {
    CompletableFuture<Void> release = new CompletableFuture<>();
    CompletableFuture<Void> running = new CompletableFuture<>();
    CompletableFuture<?> first =
        reader.submit(() -> running.complete(null) && release.get() == null);
    running.join();
    AtomicBoolean hasRun = new AtomicBoolean();
    for (int i = 0; i < 999; i++) {
      reader.submit(() -> hasRun.getAndSet(true)).cancel(false);
    }
    CompletableFuture<?> last = reader.submit(() -> 1);

    assertThatThrownBy(reader.submit(() -> 1)::join)
        .hasCauseInstanceOf(RejectedExecutionException.class);
    release.complete(null);
    CompletableFuture.allOf(first, last).join();
    assertThat(hasRun).isFalse();
  }

  @Test
  void a_remote_file_has_the_bytes_of_its_segment() throws Exception {
    RemoteLogSegmentMetadata segment = store.upload(0, 5, MIB);
    ByteBuffer bytes = ByteBuffer.allocate(6 * MIB);

    try (DiskFile file = RemoteFile.of(store.newManager(), segment)) {
      assertThat(file.read(bytes, 5)).isEqualTo(segment.segmentSizeInBytes() - 5);
    }
    assertThat(bytes.flip()).isEqualTo(ByteBuffer.wrap(store.bytesOf(logOf(segment))).position(5));
  }
}
