package io.tidelog.objectstore.owner;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.checkpoint.StateFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How far a node's claims to a location have come, in its data directories. It shows after a
 * restart that the store is not mounted, or that the directories are an old copy. The file is one
 * line: both numbers, and the location.
 *
 * @param stored the store has had this claim
 * @param begun these directories have written no later claim
 */
record Progress(long stored, long begun) {
  static final Progress UNKNOWN = new Progress(0, 999_999_999_999_999_999L);
  private static final int MAX_BYTES = 8192;

  static Optional<Progress> read(
      Disk disk, Collection<Path> directories, String name, String location) {
    Pattern format =
        Pattern.compile("([0-9]{1,18}) ([0-9]{1,18}) " + Pattern.quote(location) + "\\n");
    List<Progress> found = new ArrayList<>();
    for (Path directory : directories) {
      try {
        Matcher line = format.matcher(UTF_8.decode(fileIn(disk, directory, name).read()));
        if (line.matches()) {
          found.add(new Progress(Long.parseLong(line.group(1)), Long.parseLong(line.group(2))));
        }
      } catch (IOException missingOrFailed) {
        // Another directory may have it.
      }
    }
    return found.stream().max(Comparator.comparingLong(Progress::begun));
  }

  /** A full or failed disk needs its backup most, so a failure does not stop the backup. */
  void write(Disk disk, Collection<Path> directories, String name, String location) {
    String line = stored + " " + begun + " " + location + "\n";
    for (Path directory : directories) {
      try {
        fileIn(disk, directory, name).replace(UTF_8.encode(line));
      } catch (IOException full) {
        overwrite(disk, fileIn(disk, directory, name), line);
      }
    }
  }

  /** Needs no new block. A torn line counts as no checkpoint, and an outdated one as a copy's. */
  private static void overwrite(Disk disk, StateFile file, String line) {
    try (DiskFile old = disk.open(file.path())) {
      old.write(UTF_8.encode(line), 0);
      old.truncate(line.getBytes(UTF_8).length);
      old.sync();
    } catch (IOException e) {
      try {
        file.remove();
      } catch (IOException failed) {
        // The directory goes offline.
      }
    }
  }

  private static StateFile fileIn(Disk disk, Path directory, String name) {
    return new StateFile(disk, directory.resolve(name), MAX_BYTES);
  }
}
