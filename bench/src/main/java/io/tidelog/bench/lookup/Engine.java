package io.tidelog.bench.lookup;

import io.tidelog.disk.NioDisk;
import io.tidelog.storage.filecache.FileCache;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.scan.WalkWindow;
import io.tidelog.storage.segment.Extent;
import io.tidelog.storage.segment.Segment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.jspecify.annotations.NullMarked;

/** Segments that one engine has opened, as after a restart. Thread-safe. */
@NullMarked
interface Engine extends AutoCloseable {
  /** Where the batch with an offset starts. */
  int positionOf(int segment, long offset) throws IOException;

  /** The first offset whose timestamp is at least this one. */
  long offsetAt(int segment, long timestampMs) throws IOException;

  @Override
  void close() throws IOException;

  /** With the library's 16 MiB for index pages. */
  final class Tidelog implements Engine {
    private final List<Segment> segments = new ArrayList<>();
    private final List<Extent> extents = new ArrayList<>();

    Tidelog(Segments data, int descriptors) throws IOException {
      Segment.Setting setting =
          new Segment.Setting(
              new NioDisk(),
              data.directory(),
              data.indexIntervalBytes(),
              0,
              repair -> {
                throw new IllegalStateException(repair);
              },
              new FileCache(descriptors, FileCache.DEFAULT_INDEX_BYTES));
      for (int i = 0; i < data.count(); i++) {
        segments.add(Segment.open(setting, data.baseOffset(i)));
        extents.add(new Extent(segments.get(i).sizeBytes(), data.baseOffset(i + 1)));
      }
    }

    @Override
    public int positionOf(int segment, long offset) throws IOException {
      return segments.get(segment).batches().positionOf(offset, extents.get(segment));
    }

    @Override
    public long offsetAt(int segment, long timestampMs) throws IOException {
      try (WalkWindow window = WalkWindow.borrow()) {
        SoundWalk walk =
            segments
                .get(segment)
                .batches()
                .walkForTimestamp(timestampMs, 0, extents.get(segment), window);
        while (walk.next()) {
          if (walk.batch().maxTimestamp() >= timestampMs) {
            return walk.batch().baseOffset();
          }
        }
        return -1;
      }
    }

    @Override
    public void close() throws IOException {
      for (Segment segment : segments) {
        segment.unpin();
      }
    }
  }

  /** With its defaults. */
  final class Kafka implements Engine {
    private final List<LogSegment> segments = new ArrayList<>();

    Kafka(Segments data) throws IOException {
      LogConfig config = new LogConfig(Map.of());
      for (int i = 0; i < data.count(); i++) {
        segments.add(
            LogSegment.open(
                data.directory().toFile(),
                data.baseOffset(i),
                config,
                Time.SYSTEM,
                true,
                0,
                false,
                ""));
      }
    }

    @Override
    public int positionOf(int segment, long offset) throws IOException {
      return segments.get(segment).translateOffset(offset).position;
    }

    @Override
    public long offsetAt(int segment, long timestampMs) throws IOException {
      return segments
          .get(segment)
          .findOffsetByTimestamp(timestampMs, 0, Integer.MAX_VALUE)
          .orElseThrow()
          .offset;
    }

    @Override
    public void close() throws IOException {
      for (LogSegment segment : segments) {
        segment.close();
      }
    }
  }
}
