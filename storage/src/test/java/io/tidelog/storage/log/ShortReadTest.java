package io.tidelog.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.TruncatedFileException;
import io.tidelog.storage.segment.PrefetchBuffer;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Reads on an event loop whose byte limit is small enough to prefetch the batches. */
class ShortReadTest {
  private static final Path DATA = Path.of("/data");
  private static final int BATCHES = 200;

  private final SimDisk disk = new SimDisk(1);
  private final Random random = new Random(1);
  private Lab lab;
  private PartitionLog log;

  @BeforeEach
  void fill() throws IOException {
    disk.createDirectories(DATA);
    lab = Lab.open(disk, DATA, Map.of());
    log = lab.orders();
    for (int i = 0; i < BATCHES; i++) {
      int length = random.nextInt(i % 10 == 9 ? 40_000 : 2000);
      Lab.append(log, SimClock.START_MS, i + "x".repeat(length));
    }
  }

  @AfterEach
  void close() throws IOException {
    lab.close();
    disk.close();
  }

  @Test
  void they_return_the_same_bytes_as_other_reads_even_if_many_slices_are_held() throws IOException {
    for (int round = 0; round < 30; round++) {
      List<LogSlice> slices = new ArrayList<>();
      List<ByteBuffer> expected = new ArrayList<>();
      for (int i = 0; i < 12; i++) {
        int offset = random.nextInt(BATCHES);
        int maxBytes = i == 0 ? 0 : random.nextInt(36_000);
        if (i % 2 == 1) { // At a boundary or next to it. This lookup leaves a mark.
          maxBytes = Lab.bytesAt(log, offset, maxBytes).remaining() + random.nextInt(3) - 1;
        }
        slices.add(log.tryRead(offset, maxBytes, ReadUpTo.HIGH_WATERMARK));
        expected.add(Lab.bytesAt(log, offset, maxBytes));
      }
      for (int i = 0; i < slices.size(); i++) {
        assertThat(take(slices.get(i), random.nextInt(50))).isEqualTo(expected.get(i));
      }
    }
  }

  @Test
  void a_sequential_one_reads_the_file_once() throws IOException {
    for (int i = 0; i < 20; i++) {
      log.tryRead(0, 8000, ReadUpTo.HIGH_WATERMARK).release(); // Each returns its buffer.
    }
    long callsBefore = disk.calls();

    ByteBuffer bytes = take(log.tryRead(0, 8000, ReadUpTo.HIGH_WATERMARK), 0);

    assertThat(disk.calls() - callsBefore).isEqualTo(1);
    assertThat(bytes).isEqualTo(Lab.bytesAt(log, 0, 8000));
  }

  @Test
  void one_at_an_indexed_batch_checks_the_index_with_the_same_read() throws IOException {
    for (int i = 0; i < 5; i++) {
      Lab.append(log, SimClock.START_MS, i + "x".repeat(10_000));
    }
    long callsBefore = disk.calls();

    LogSlice slice = log.tryRead(BATCHES + 2, 25_000, ReadUpTo.HIGH_WATERMARK);

    assertThat(disk.calls() - callsBefore).isEqualTo(1);
    assertThat(slice.prefetched()).isEqualTo(Lab.bytesAt(log, BATCHES + 2, 25_000));
    slice.release();
  }

  /** Compaction can leave a read no batch below its bound. */
  @Test
  void one_that_finds_no_batch_has_no_prefetched_bytes() throws IOException {
    Segment segment = log.view().segment(0);
    assertThat(segment.pin()).isTrue();
    LogSlice slice = LogSlice.pinned(segment, 1153, 0, List.of());
    PrefetchBuffer buffer = PrefetchBuffer.tryAcquire(100);

    assertThat(slice.adopt(buffer)).isFalse();
    assertThat(slice.prefetched()).isNull();

    buffer.release();
    slice.release();
  }

  @Test
  void a_file_that_somebody_has_truncated_is_an_error() throws IOException {
    log.flush();
    log.tryRead(0, 8000, ReadUpTo.HIGH_WATERMARK).release();
    Path path = log.view().segment(0).path(SegmentFiles.LOG);
    try (DiskFile file = lab.harmed().disk.open(path)) {
      file.truncate(5000);
    }

    assertThatThrownBy(() -> log.tryRead(0, 8000, ReadUpTo.HIGH_WATERMARK))
        .isInstanceOf(TruncatedFileException.class);
  }

  /** Reads the slice in two parts, the later one first, and releases it. */
  private static ByteBuffer take(LogSlice slice, int split) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(slice.sizeBytes());
    assertThat(slice.read(bytes.position(split), split)).isEqualTo(slice.sizeBytes() - split);
    slice.read(bytes.position(0).limit(split), 0);
    slice.release();
    return bytes.clear();
  }
}
