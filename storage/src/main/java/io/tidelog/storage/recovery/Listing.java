package io.tidelog.storage.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.storage.ids.SegmentFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;

/**
 * A partition directory's files before its log is opened. All steps of opening share it.
 *
 * @param names the names of all files
 * @param logs the base offsets of the {@code .log} files
 */
public record Listing(Disk disk, Path folder, List<String> names, NavigableSet<Long> logs) {

  /** Lists a directory. */
  public static Listing of(Disk disk, Path folder) throws IOException {
    List<String> names = disk.list(folder);
    return new Listing(disk, folder, names, SegmentFiles.baseOffsets(names, SegmentFiles.LOG));
  }
}
