package io.tidelog.storage.checkpoint;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A file of one line that has the file's own inode number. A copy keeps the line, but gets another
 * inode. A snapshot of a whole disk keeps both.
 *
 * @param hasTime whether a space and the file's creation time in ms follow. That also detects a
 *     copy that got the inode of its deleted original.
 */
@NullMarked
public record InodeFile(Disk disk, Path path, boolean hasTime) {
  private static final int MAX_BYTES = 256;

  /** The original cannot run without a directory that is still here, so one original is enough. */
  public static boolean areCopies(Collection<InodeFile> files) {
    List<Boolean> known = files.stream().flatMap(file -> file.isOriginal().stream()).toList();
    return !known.isEmpty() && !known.contains(true);
  }

  /** Makes this directory an original. */
  public void write() throws IOException {
    file().remove();
    try (DiskFile created = disk.create(path)) {
      // Some systems derive the creation time from the last write.
      long createdMs = disk.modifiedMs(path);
      disk.setModifiedMs(path, createdMs);
      created.write(actual(), 0);
      disk.setModifiedMs(path, createdMs);
      created.sync();
    }
    disk.syncDirectory(path.getParent());
  }

  /** Empty if that is unknown. */
  public Optional<Boolean> isOriginal() {
    try {
      ByteBuffer recorded = file().read();
      ByteBuffer actual = actual();
      return recorded.remaining() > 1 && actual.remaining() > 1
          ? Optional.of(recorded.equals(actual))
          : Optional.empty();
    } catch (IOException missingOrFailed) {
      return Optional.empty();
    }
  }

  /** When the original was written; empty if the file does not say. */
  public Optional<Long> originalMs() throws IOException {
    String line = file().exists() ? UTF_8.decode(file().read()).toString() : "";
    return Optional.of(line.substring(line.indexOf(' ') + 1).strip())
        .filter(time -> line.contains(" ") && time.matches("[0-9]{1,18}"))
        .map(Long::valueOf);
  }

  private ByteBuffer actual() throws IOException {
    String inode = disk.identityOf(path);
    return UTF_8.encode(
        inode + (hasTime && !inode.isEmpty() ? " " + disk.createdMs(path) : "") + "\n");
  }

  private StateFile file() {
    return new StateFile(disk, path, MAX_BYTES);
  }
}
