package io.tidelog.disk;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;

/**
 * Recognizes a full disk in any locale. The JDK has no error code, only the operating system's
 * translated message. Linux gives the same message for a write to {@code /dev/full}; elsewhere the
 * free space decides.
 */
final class NoSpace {
  private static final List<String> ENGLISH =
      List.of("no space left", "quota exceeded", "not enough space", "disk is full");
  private static final Path FULL_DEVICE = Path.of("/dev/full");
  private static final long BLOCK_BYTES = 4096;

  /** Null until it has been found out. */
  private static volatile String localMessage;

  private NoSpace() {}

  static boolean isCauseOf(IOException failure, Path file) {
    // The message of a FileSystemException includes the path, which a user may have chosen.
    String message =
        failure instanceof FileSystemException named ? named.getReason() : failure.getMessage();
    if (message == null) {
      return false;
    }
    if (ENGLISH.stream().anyMatch(message.toLowerCase(Locale.ROOT)::contains)) {
      return true;
    }
    if (failure.getClass() != IOException.class
        && failure.getClass() != FileSystemException.class) {
      return false;
    }
    String local = localMessage();
    return local != null ? message.contains(local) : hasNoFreeBlock(file);
  }

  private static String localMessage() {
    if (localMessage == null) {
      localMessage = probe();
    }
    return localMessage;
  }

  private static String probe() {
    try (FileChannel full = FileChannel.open(FULL_DEVICE, StandardOpenOption.WRITE)) {
      full.write(ByteBuffer.allocate(1));
      return null;
    } catch (IOException e) {
      // A subclass means that the device could not be opened, or that the thread was interrupted.
      return e.getClass() == IOException.class ? e.getMessage() : null;
    }
  }

  private static boolean hasNoFreeBlock(Path file) {
    File directory = file.toAbsolutePath().toFile().getParentFile();
    return directory != null
        && directory.getTotalSpace() > 0
        && directory.getUsableSpace() < BLOCK_BYTES;
  }
}
