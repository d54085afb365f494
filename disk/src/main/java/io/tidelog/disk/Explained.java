package io.tidelog.disk;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Failures of the real disk, in words. The JDK tells a full disk only in the words of the operating
 * system, a denied access by the file's name alone, and a link that leads nowhere as a missing
 * file.
 */
final class Explained {
  private static final String DENIED =
      "permission denied; give this user read and write access to the file and its directory";

  private Explained() {}

  /** A call that may fail. */
  @FunctionalInterface
  interface Call<T> {
    T make() throws IOException;
  }

  /** What a call answers; what it throws is explained. */
  static <T> T call(Path file, Call<T> call) throws IOException {
    try {
      return call.make();
    } catch (IOException e) {
      throw orSame(file, e);
    }
  }

  /** The JDK reports a failed fsync with only the system's words, such as "Invalid argument". */
  static IOException ofSync(Path path, IOException failure) {
    IOException explained = orSame(path, failure);
    if (!explained.getClass().equals(IOException.class)) {
      return explained;
    }
    return new IOException(
        "%s cannot be synced (%s). Either its disk has failed, or its file system does not support fsync, like some network shares. In that case, use a directory on a local file system"
            .formatted(path, failure.getMessage()),
        failure);
  }

  /** The failure itself, or one that wraps it and says what it means. */
  static IOException orSame(Path file, IOException failure) {
    if (failure instanceof AccessDeniedException denied && denied.getReason() == null) {
      IOException explained = new AccessDeniedException(denied.getFile(), null, DENIED);
      explained.initCause(denied);
      return explained;
    }
    if (failure instanceof NoSuchFileException missing && missing.getFile() != null) {
      Path named = Path.of(missing.getFile());
      return Files.isSymbolicLink(named) ? NotAFileException.link(named) : failure;
    }
    return NoSpace.isCauseOf(failure, file) ? new DiskFullException(file, failure) : failure;
  }
}
