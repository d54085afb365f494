package io.tidelog.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.segment.SegmentFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;

/**
 * What lay in a partition's folder before its log was opened. All steps of the opening share it.
 *
 * @param names of all files
 * @param logs the base offsets in the names of the logs
 */
public record Listing(Disk disk, Path folder, List<String> names, NavigableSet<Long> logs) {

  /** Lists a folder. */
  public static Listing of(Disk disk, Path folder) throws IOException {
    List<String> names = disk.list(folder);
    return new Listing(disk, folder, names, SegmentFiles.baseOffsets(names, SegmentFiles.LOG));
  }
}
