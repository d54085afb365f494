package io.tidelog.storage.tools.repair;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.NotAFileException;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds files that cannot be read. The other files of such a partition may only look wrong, so
 * repair changes none of them.
 */
final class UnreadableFiles {
  private static final Set<FindingKind> KINDS =
      EnumSet.of(FindingKind.UNREADABLE, FindingKind.LOG_TOO_LARGE);

  private UnreadableFiles() {}

  /**
   * The files whose first byte cannot be read, and those that verification could not read.
   *
   * @param findings of the whole directory
   */
  static List<Finding> in(Target target, List<Finding> findings) throws IOException {
    List<Finding> unreadable = new ArrayList<>();
    for (String name : target.disk().list(target.folder())) {
      Path file = target.folder().resolve(name);
      if (Target.isNameOfFile(file) || !target.disk().isDirectory(file)) {
        problemWith(target.disk(), file).ifPresent(unreadable::add);
      }
    }
    findings.stream()
        .filter(finding -> KINDS.contains(finding.kind()))
        .filter(finding -> target.folder().equals(finding.file().getParent()))
        .filter(finding -> unreadable.stream().noneMatch(own -> own.file().equals(finding.file())))
        .forEach(unreadable::add);
    return unreadable;
  }

  /** The unreadable offset checkpoints of a data directory. */
  static List<Finding> checkpointsIn(Disk disk, Path directory) {
    List<Finding> unreadable = new ArrayList<>();
    for (OffsetCheckpoint.Kind kind : OffsetCheckpoint.Kind.values()) {
      Path file = directory.resolve(kind.fileName());
      if (disk.exists(file)) {
        problemWith(disk, file).ifPresent(unreadable::add);
      }
    }
    return unreadable;
  }

  private static Optional<Finding> problemWith(Disk disk, Path file) {
    try (DiskFile opened = disk.openReadOnly(file)) {
      opened.read(ByteBuffer.allocate(1), 0);
      return Optional.empty();
    } catch (NotAFileException other) {
      return Optional.of(finding(file, other.found()));
    } catch (IOException unreadable) {
      return Optional.of(finding(file, unreadable.toString()));
    }
  }

  private static Finding finding(Path file, String found) {
    return new Finding(
        FindingKind.UNREADABLE,
        file,
        0,
        Optional.empty(),
        found,
        "a readable file; the files beside it are left unchanged");
  }
}
