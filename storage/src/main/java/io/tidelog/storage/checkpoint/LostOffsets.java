package io.tidelog.storage.checkpoint;

import io.tidelog.disk.Disk;
import io.tidelog.storage.ids.OffsetRange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The offsets of one partition that an operator has accepted as lost, in {@code
 * lost-offsets-checkpoint} in its directory. It lets {@code verify} distinguish a known loss from a
 * new one, and recovery need not truncate the log at such a gap. Kafka does not read it.
 *
 * <pre>
 *  line     field      meaning
 *     1     version    0
 *     2     count      how many lines follow
 *  3, 4, …  start end  separated by one space; end is the offset after the last one that is lost
 * </pre>
 */
public final class LostOffsets {
  public static final String FILE_NAME = "lost-offsets-checkpoint";

  private final CheckpointLines<OffsetRange> lines;

  public LostOffsets(Disk disk, Path partitionDirectory) {
    this(disk, partitionDirectory, SideFile.LOST);
  }

  LostOffsets(Disk disk, Path partitionDirectory, SideFile kind) {
    Path file = partitionDirectory.resolve(kind.fileName());
    this.lines =
        new CheckpointLines<>(
            new StateFile(disk, file, CheckpointLines.maxBytes()), new RangeFormat(kind));
  }

  /**
   * The ranges in file order; none if the file is missing.
   *
   * @throws MalformedFileException if the file breaks its format
   */
  public List<OffsetRange> read() throws IOException {
    return lines.read();
  }

  /** Replaces the file, durably. */
  public void write(List<OffsetRange> ranges) throws IOException {
    ranges.forEach(LostOffsets::checked);
    lines.write(ranges);
  }

  /** The range in the first two fields of a line. */
  static OffsetRange rangeIn(String[] fields) {
    return checked(
        new OffsetRange(CheckpointLines.offset(fields[0]), CheckpointLines.offset(fields[1])));
  }

  static OffsetRange checked(OffsetRange range) {
    if (range.start() < 0 || range.start() == range.end()) {
      throw new IllegalArgumentException(
          "Invalid offset range: " + range.start() + " to " + range.end());
    }
    return range;
  }

  private record RangeFormat(SideFile kind) implements CheckpointLines.Format<OffsetRange> {
    @Override
    public void append(StringBuilder line, OffsetRange range) {
      line.append(range.start()).append(' ').append(range.end());
    }

    @Override
    public OffsetRange parse(String[] fields) {
      CheckpointLines.requireFields(fields, 2);
      return rangeIn(fields);
    }

    @Override
    public String expected() {
      return "start and end offset";
    }

    @Override
    public String advice() {
      return "Startup replaces the file. " + kind.ifCorrupt() + ".";
    }
  }
}
