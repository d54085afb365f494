package io.tidelog.testkit;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A fault to inject into a data directory that is not in use: a file with changed contents, or
 * missing files.
 *
 * @param file the changed file; for missing files, the first of them or their directory
 * @param what a short description
 * @param text the file's new contents; empty if it is deleted
 * @param gone the files to delete
 */
public record Harm(Path file, String what, Optional<String> text, List<Path> gone) {

  static Harm said(Path file, String what, String text) {
    return new Harm(file, what, Optional.of(text), List.of(file));
  }

  static Harm missing(Path part, List<Path> files) {
    return new Harm(part, "gone with %d files".formatted(files.size()), Optional.empty(), files);
  }

  /** Applies the fault. */
  public void doTo(Disk disk) throws IOException {
    for (Path each : gone) {
      disk.delete(each);
    }
    if (disk.isDirectory(file)) {
      disk.delete(file);
    }
    if (text.isPresent()) {
      try (DiskFile written = disk.create(file)) {
        written.write(StandardCharsets.UTF_8.encode(text.get()), 0);
      }
    }
  }

  @Override
  public String toString() {
    return file + " " + what;
  }
}
