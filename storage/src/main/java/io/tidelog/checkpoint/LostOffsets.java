package io.tidelog.checkpoint;

import io.tidelog.disk.Disk;
import io.tidelog.disk.Internal;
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

  /** A file of the same format, with the missing offsets that nobody has accepted as lost. */
  @Internal public static final String MISSING_FILE_NAME = "missing-offsets-checkpoint";

  /** A file of the same format, with the corrupt ranges that startup has to look for. */
  @Internal public static final String CORRUPT_FILE_NAME = "corrupt-offsets-checkpoint";

  /** A file of the same format, with what a sole replica had lost before it got another one. */
  @Internal public static final String SKIPPED_FILE_NAME = "skipped-offsets-checkpoint";

  /**
   * A file of the same format, with offsets that are reused although a group has committed them.
   */
  @Internal public static final String REUSED_FILE_NAME = "reused-offsets-checkpoint";

  /** A file of the same format, with offset 0 if the log replaces a completely lost log. */
  @Internal public static final String RESTARTED_FILE_NAME = "restarted-offsets-checkpoint";

  /** A file of the same format, with the first offsets of transactions that need an operator. */
  @Internal public static final String UNDECIDED_FILE_NAME = "undecided-offsets-checkpoint";

  /**
   * A file of the same format, with the offsets whose open transactions have been through a crash.
   */
  @Internal public static final String CRASHED_FILE_NAME = "crashed-offsets-checkpoint";

  /**
   * A file of the same format, with the base offsets of a compacted log's segments. Kafka and
   * releases before 0.4 would not update it, and its suffix makes them delete it at startup.
   */
  @Internal public static final String SEGMENTS_FILE_NAME = "segment-offsets.deleted";

  private final CheckpointLines<LostRange> lines;

  public LostOffsets(Disk disk, Path partitionDirectory) {
    this(disk, partitionDirectory, FILE_NAME);
  }

  /** One of the files of this format. */
  @Internal
  public LostOffsets(Disk disk, Path partitionDirectory, String name) {
    Path file = partitionDirectory.resolve(name);
    this.lines =
        new CheckpointLines<>(
            new StateFile(disk, file, CheckpointLines.maxBytes()), new RangeFormat());
  }

  /** The file {@value #MISSING_FILE_NAME}. */
  @Internal
  public static LostOffsets missing(Disk disk, Path partitionDirectory) {
    return new LostOffsets(disk, partitionDirectory, MISSING_FILE_NAME);
  }

  /**
   * The ranges in file order; none if the file is missing.
   *
   * @throws MalformedFileException if the file breaks its format
   */
  public List<LostRange> read() throws IOException {
    return lines.read();
  }

  /** Replaces the file, durably. */
  public void write(List<LostRange> ranges) throws IOException {
    lines.write(ranges);
  }

  private static final class RangeFormat implements CheckpointLines.Format<LostRange> {
    @Override
    public void append(StringBuilder line, LostRange range) {
      line.append(range.start()).append(' ').append(range.end());
    }

    @Override
    public LostRange parse(String[] fields) {
      CheckpointLines.requireFields(fields, 2);
      return new LostRange(CheckpointLines.offset(fields[0]), CheckpointLines.offset(fields[1]));
    }

    @Override
    public String expected() {
      return "start and end offset";
    }

    @Override
    public String advice() {
      return "Move the file away; `tidelog verify` then reports every missing offset.";
    }
  }
}
