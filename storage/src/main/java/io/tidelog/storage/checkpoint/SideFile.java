package io.tidelog.storage.checkpoint;

import io.tidelog.disk.Disk;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/**
 * The files of offset ranges in a partition directory, all in the format of {@link LostOffsets}.
 */
public enum SideFile {
  /** What an operator has accepted as lost, and {@link #SKIPPED}. */
  LOST(LostOffsets.FILE_NAME, "Losses that were accepted may be reported again"),
  /** Missing offsets that nobody has accepted, and whether the log may have been longer. */
  MISSING(
      "missing-offsets-checkpoint",
      "Gaps are found again unless the log is compacted, and a replica asks all others before it leads"),
  /** Where startup looks for corrupt ranges. */
  CORRUPT("corrupt-offsets-checkpoint", "Reads find the corrupt ranges again"),
  /** What consumers skip because no source had it, and nobody has accepted. */
  SKIPPED("skipped-offsets-checkpoint", "Health no longer reports the skipped offsets"),
  /** Offsets that new records reuse although a group has committed them. */
  REUSED("reused-offsets-checkpoint", "Health no longer reports the reused offsets"),
  /** The offset at which the log continued after damage took an unknown number of last records. */
  RESTARTED("restarted-offsets-checkpoint", "Health no longer reports that the log lost its end"),
  /** The first offsets of the transactions that need an operator. */
  UNDECIDED("undecided-offsets-checkpoint", "The coordinators are asked again"),
  /** Carries the offsets whose open transactions were in a crash across a clean shutdown. */
  CRASHED("crashed-offsets-checkpoint", "Open transactions no longer count as crashed"),
  /** The offsets up to the last tombstone or marker that compaction has removed from a replica. */
  EXPIRED("expired-offsets-checkpoint", "Returning followers go by the age of their records"),
  /**
   * The base offsets of a compacted log, so that a missing segment does not look like compaction.
   * An offset is added once its segment is durable, and removed before compaction replaces the
   * segment. Kafka and releases before 0.4 would not update the file, and its suffix makes them
   * delete it.
   */
  SEGMENTS("segment-offsets.deleted", "The segments are listed again");

  private final String fileName;
  private final String ifCorrupt;

  SideFile(String fileName, String ifCorrupt) {
    this.fileName = fileName;
    this.ifCorrupt = ifCorrupt;
  }

  public static Optional<SideFile> named(String name) {
    return Arrays.stream(values()).filter(file -> file.fileName.equals(name)).findFirst();
  }

  public String fileName() {
    return fileName;
  }

  /** What follows when startup cannot parse the file. */
  String ifCorrupt() {
    return ifCorrupt;
  }

  public LostOffsets in(Disk disk, Path partitionDirectory) {
    return new LostOffsets(disk, partitionDirectory, this);
  }
}
