package io.tidelog.storage.checkpoint;

import io.tidelog.disk.Disk;
import io.tidelog.storage.ids.OffsetRange;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * When a repair gave up each range of {@link LostOffsets}, in the partition's {@code
 * lost-offsets-times}. It is a separate file so that earlier versions can still read the ranges.
 * Only messages depend on it.
 *
 * <pre>
 *  line     field           meaning
 *     1     version         0
 *     2     count           how many lines follow
 *  3, 4, …  start end time  the range, end exclusive, and milliseconds since the epoch
 * </pre>
 */
public final class LossTimes {
  public static final String FILE_NAME = "lost-offsets-times";

  private final CheckpointLines<Entry> lines;

  private record Entry(OffsetRange range, long timeMs) {}

  public LossTimes(Disk disk, Path partitionDirectory) {
    Path file = partitionDirectory.resolve(FILE_NAME);
    this.lines =
        new CheckpointLines<>(
            new StateFile(disk, file, CheckpointLines.maxBytes()), new EntryFormat());
  }

  /** When a repair first gave up this offset; empty if no time is recorded. */
  public Optional<Instant> timeOf(long offset) throws IOException {
    return read().stream()
        .filter(entry -> entry.range.start() <= offset && offset < entry.range.end())
        .findFirst()
        .map(entry -> Instant.ofEpochMilli(entry.timeMs));
  }

  /** Adds ranges, durably. */
  public void add(List<OffsetRange> ranges, Instant time) throws IOException {
    List<Entry> entries = new ArrayList<>(read());
    ranges.forEach(
        range -> entries.add(new Entry(LostOffsets.checked(range), time.toEpochMilli())));
    lines.write(entries);
  }

  private List<Entry> read() throws IOException {
    try {
      return lines.read();
    } catch (MalformedFileException corrupt) {
      return List.of();
    }
  }

  private static final class EntryFormat implements CheckpointLines.Format<Entry> {
    @Override
    public void append(StringBuilder line, Entry entry) {
      line.append(entry.range.start()).append(' ').append(entry.range.end());
      line.append(' ').append(entry.timeMs);
    }

    @Override
    public Entry parse(String[] fields) {
      CheckpointLines.requireFields(fields, 3);
      return new Entry(LostOffsets.rangeIn(fields), CheckpointLines.offset(fields[2]));
    }

    @Override
    public String expected() {
      return "start offset, end offset and time";
    }

    @Override
    public String advice() {
      return "Delete the file; only messages use it.";
    }
  }
}
