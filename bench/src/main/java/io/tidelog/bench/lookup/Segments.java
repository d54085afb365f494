package io.tidelog.bench.lookup;

import io.tidelog.disk.NioDisk;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordBatchWriter;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.filecache.FileCache;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Sealed segments that both engines read, and that later runs reuse. Each batch has one record, and
 * its timestamp is {@link #FIRST_MS} plus its offset.
 *
 * @param batches in each segment
 */
@NullMarked
record Segments(Path directory, int count, int batches, int valueBytes, int indexIntervalBytes) {
  static final long FIRST_MS = 1_700_000_000_000L;

  private static final Path KEPT = Path.of("bench/target/lookups");
  private static final int WRITE_BYTES = 1 << 20;

  /** Each has the 5 MiB of indexes of a segment of 1 GiB, but only 17 MiB of batches. */
  static Segments dense(int count) {
    return new Segments(KEPT.resolve("dense"), count, 1 << 18, 0, 0);
  }

  /** 256 MiB in batches of 1 KiB, with the default index interval. */
  static Segments usual() {
    return new Segments(KEPT.resolve("usual"), 4, 1 << 16, 954, 4096);
  }

  long endOffset() {
    return baseOffset(count);
  }

  long baseOffset(int segment) {
    return (long) segment * batches;
  }

  List<Path> files() {
    List<Path> files = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      for (String suffix :
          List.of(SegmentFiles.LOG, SegmentFiles.OFFSET_INDEX, SegmentFiles.TIME_INDEX)) {
        files.add(SegmentFiles.path(directory, baseOffset(i), suffix));
      }
    }
    return files;
  }

  /** Writes the segments that are missing. The summary is the last file of a segment. */
  void create() throws IOException {
    Files.createDirectories(directory);
    for (int i = 0; i < count; i++) {
      if (!Files.exists(SegmentFiles.path(directory, baseOffset(i), SegmentFiles.SUMMARY))) {
        Files.deleteIfExists(SegmentFiles.path(directory, baseOffset(i), SegmentFiles.LOG));
        write(baseOffset(i));
      }
    }
  }

  private void write(long baseOffset) throws IOException {
    Segment segment =
        Segment.create(
            new Segment.Setting(
                new NioDisk(),
                directory,
                indexIntervalBytes,
                0,
                System.err::println,
                FileCache.forTool()),
            baseOffset);
    RecordBatch batch = batch();
    ByteBuffer run = ByteBuffer.allocateDirect(WRITE_BYTES);
    for (long offset = baseOffset; offset < baseOffset + batches; ) {
      for (run.clear();
          run.remaining() >= batch.sizeBytes() && offset < baseOffset + batches;
          offset++) {
        ByteBuffer bytes = batch.buffer();
        bytes.putLong(RecordBatch.BASE_OFFSET_AT, offset);
        bytes.putLong(RecordBatch.BASE_TIMESTAMP_AT, FIRST_MS + offset);
        bytes.putLong(RecordBatch.MAX_TIMESTAMP_AT, FIRST_MS + offset);
        bytes.putInt(RecordBatch.CRC_AT, (int) batch.computeCrc());
        run.put(bytes.array());
      }
      segment.writePastEnd(run.flip().duplicate());
      for (int at = 0; at < run.limit(); at += batch.sizeBytes()) {
        segment.index(RecordBatch.at(run, at));
      }
    }
    segment.syncLog();
    segment.seal();
    segment.unpin();
  }

  private RecordBatch batch() {
    RecordBatch written =
        new RecordBatchWriter(KafkaCodecs.create())
            .begin()
            .append(FIRST_MS, null, ByteBuffer.allocate(valueBytes))
            .finish();
    ByteBuffer bytes = ByteBuffer.allocate(written.sizeBytes());
    return RecordBatch.at(bytes.put(0, written.buffer(), written.position(), bytes.limit()), 0);
  }
}
