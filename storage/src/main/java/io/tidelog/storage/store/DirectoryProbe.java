package io.tidelog.storage.store;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.DiskFullException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/** Tests a data directory by writing, syncing and deleting a small file in it. */
public final class DirectoryProbe {
  private static final String FILE_NAME = ".probe";

  private DirectoryProbe() {}

  /**
   * Why a directory does not accept writes. Empty if it does, and also if the disk is full or the
   * process has run out of descriptors. The reason names no path, because health checks show it.
   */
  public static Optional<String> failureOf(Disk disk, Path directory) {
    if (!disk.isDirectory(directory)) {
      return Optional.of("it is missing or is not a directory");
    }
    try {
      write(disk, directory.resolve(FILE_NAME));
      return Optional.empty();
    } catch (DiskFullException full) {
      return Optional.empty();
    } catch (IOException e) {
      return lacksDescriptors(disk, directory, e) ? Optional.empty() : Optional.of(describe(e));
    }
  }

  /** Returns when the disk has completed or failed a write and a sync. */
  public static void awaitResponse(Disk disk, Path directory) {
    try {
      write(disk, directory.resolve(FILE_NAME + "-stall")); // The other probe may run meanwhile.
    } catch (IOException alsoAResponse) {
      // Failed writes of the logs decide whether the directory is offline.
    }
  }

  static void write(Disk disk, Path probe) throws IOException {
    if (disk.exists(probe)) {
      disk.delete(probe);
    }
    DiskFile file = disk.create(probe);
    try (file) {
      file.write(ByteBuffer.allocate(1), 0);
      file.sync();
    } finally {
      disk.delete(probe);
    }
  }

  /** The JDK has only a translated message for it, so another open decides in other languages. */
  private static boolean lacksDescriptors(Disk disk, Path directory, IOException failure) {
    if (failure.getClass() != FileSystemException.class) {
      return false;
    }
    if (describe(failure).contains("too many open files")) {
      return true;
    }
    try {
      disk.list(directory.toAbsolutePath().getRoot());
      return false;
    } catch (IOException alsoThere) {
      return alsoThere.getClass() == FileSystemException.class;
    }
  }

  private static String describe(IOException failure) {
    String reason = failure instanceof FileSystemException named ? named.getReason() : null;
    if (failure instanceof AccessDeniedException) {
      reason = "permission denied";
    }
    return "writes to it fail"
        + (reason == null ? "" : " (" + reason.toLowerCase(Locale.ROOT) + ")");
  }
}
