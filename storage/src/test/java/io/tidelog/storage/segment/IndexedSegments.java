package io.tidelog.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.Disk;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordBatchWriter;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.filecache.FileCache;
import io.tidelog.storage.filecache.MapLimits;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.scan.WalkWindow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Sealed segments in which each batch has one record and an entry in both indexes. */
public final class IndexedSegments implements AutoCloseable {
  private static final long FIRST_MS = 1_000_000;

  public final List<String> events = new CopyOnWriteArrayList<>();
  public final List<Segment> segments = new ArrayList<>();
  public final FileCache cache;
  final Segment.Setting setting;

  private final int batches;
  private int batchBytes;

  /**
   * @param batches in each segment
   */
  public IndexedSegments(
      Disk disk, Path directory, int batches, int descriptors, long cacheBytes, MapLimits maps)
      throws IOException {
    disk.createDirectories(directory);
    this.batches = batches;
    this.cache = new FileCache(descriptors, cacheBytes, maps, () -> 1, events::add);
    this.setting = new Segment.Setting(disk, directory, 0, 0, events::add, cache);
  }

  /** Adds a segment that is still active. */
  public Segment addActive() throws IOException {
    long base = end();
    Segment segment = Segment.create(setting, base);
    try (KafkaCodecs codecs = KafkaCodecs.create()) {
      RecordBatchWriter writer = new RecordBatchWriter(codecs);
      batchBytes = writer.begin().append(FIRST_MS, null, null).finish().sizeBytes();
      ByteBuffer all = ByteBuffer.allocate(batches * batchBytes);
      for (long offset = base; offset < base + batches; offset++) {
        RecordBatch batch =
            writer.begin().baseOffset(offset).append(FIRST_MS + offset, null, null).finish();
        all.put(batch.buffer().slice(batch.position(), batchBytes));
      }
      segment.writePastEnd(all.flip().duplicate());
      for (int at = 0; at < all.limit(); at += batchBytes) {
        segment.index(RecordBatch.at(all, at));
      }
    }
    segments.add(segment);
    return segment;
  }

  public IndexedSegments add(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      addActive().seal();
    }
    return this;
  }

  /** Closes and opens each segment, as a restart does. */
  public void reopen() throws IOException {
    for (int i = 0; i < segments.size(); i++) {
      segments.get(i).unpin();
      segments.set(i, Segment.open(setting, (long) i * batches));
    }
  }

  public long end() {
    return (long) segments.size() * batches;
  }

  public void findByOffset(long offset) throws IOException {
    Segment segment = segments.get((int) (offset / batches));
    int position = segment.batches().positionOf(offset, extent(segment));
    if (position != offset % batches * batchBytes) {
      throw new AssertionError("offset " + offset + " was found at byte " + position);
    }
  }

  public void findByTime(long offset) throws IOException {
    Segment segment = segments.get((int) (offset / batches));
    try (WalkWindow window = WalkWindow.borrow()) {
      SoundWalk walk =
          segment.batches().walkForTimestamp(FIRST_MS + offset, 0, extent(segment), window);
      while (walk.next() && walk.batch().maxTimestamp() < FIRST_MS + offset) {
        // Advances to the batch.
      }
      assertThat(walk.batch().baseOffset()).isEqualTo(offset);
    }
  }

  /** Searches both indexes of every segment, with so many offsets between two searches. */
  public void findEvery(int step) throws IOException {
    for (long offset = 1; offset < end(); offset += step) {
      findByOffset(offset);
      findByTime(offset);
    }
  }

  private Extent extent(Segment segment) {
    return new Extent(segment.sizeBytes(), segment.baseOffset() + segment.sizeBytes() / batchBytes);
  }

  @Override
  public void close() throws IOException {
    for (Segment segment : segments) {
      segment.unpin();
    }
  }
}
