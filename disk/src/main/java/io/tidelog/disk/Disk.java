package io.tidelog.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * The file system operations that a log needs. What is written or renamed is durable only after the
 * matching sync: {@link DiskFile#sync} for the bytes and the length of a file, {@link
 * #syncDirectory} for the names in a directory (creations, renames, deletions).
 *
 * <p>No method that can fail returns a boolean. A missing file is a {@link
 * java.nio.file.NoSuchFileException}, something else in its place a {@link NotAFileException}, a
 * full disk a {@link DiskFullException}.
 *
 * <p>This is a module of its own because the tests of the engine need the simulated disk of {@code
 * testkit}. With this interface in {@code storage}, the two modules would form a cycle.
 */
public interface Disk {

  /** The names in a directory, sorted. */
  List<String> list(Path directory) throws IOException;

  /** Whether there is anything of this name, be it a link that leads nowhere. */
  boolean exists(Path path);

  /** Whether this name exists and is a directory. */
  boolean isDirectory(Path path);

  /** Length of a file in bytes. */
  long sizeBytes(Path file) throws IOException;

  /** When a file's contents last changed, in milliseconds since the epoch. */
  long modifiedMs(Path file) throws IOException;

  /** Sets when a file's contents last changed: for one that is made anew from what others held. */
  void setModifiedMs(Path file, long timeMs) throws IOException;

  /** Whether the file system keeps this name for a device. */
  boolean isReserved(String name);

  /** Creates a directory and those above it that are missing; no error if it is there. */
  void createDirectories(Path directory) throws IOException;

  /** Lets only the owner use a directory. Does nothing on a file system without such modes. */
  void makePrivate(Path directory) throws IOException;

  /**
   * Closes the directory of a copy to the users who cannot read the directory of its source.
   *
   * @throws java.nio.file.FileSystemException if the copy stays more open than its source
   */
  void restrictLike(Path source, Path copy) throws IOException;

  /** When a file was created, or last changed if the file system does not record that. */
  long createdMs(Path file) throws IOException;

  /**
   * An id that stays the same when a file is written, renamed or remounted, and that differs for a
   * copy of the file. Empty if the file system has no such id.
   */
  String identityOf(Path file) throws IOException;

  /**
   * Creates an empty file, open for reading and writing.
   *
   * @throws java.nio.file.FileAlreadyExistsException if there is a file or directory of this name
   */
  DiskFile create(Path file) throws IOException;

  /** Opens an existing file for reading and writing. */
  DiskFile open(Path file) throws IOException;

  /** Opens an existing file for reading. */
  DiskFile openReadOnly(Path file) throws IOException;

  /**
   * Like {@link #openReadOnly}, but {@link DiskFile#read} bypasses the page cache where the file
   * system allows that. It then shows what the device holds, and evicts nothing. For one thread.
   */
  DiskFile openUncached(Path file) throws IOException;

  /** Reads a small file, or the start of a larger one, into a heap buffer. */
  default ByteBuffer readFirst(Path file, int maxBytes) throws IOException {
    try (DiskFile opened = openReadOnly(file)) {
      ByteBuffer contents = ByteBuffer.allocate((int) Math.min(opened.sizeBytes(), maxBytes));
      opened.read(contents, 0);
      return contents.flip();
    }
  }

  /**
   * Renames a file or directory in one step; a directory goes with all below it, and open files
   * stay open. A file replaces a file of the new name, a directory an empty directory. On Windows,
   * calls on a file that was replaced fail.
   */
  void rename(Path from, Path to) throws IOException;

  /**
   * Removes a file or an empty directory. An open file can still be read and written, except on
   * Windows.
   *
   * @throws java.nio.file.DirectoryNotEmptyException if there is something in the directory
   */
  void delete(Path path) throws IOException;

  /** Makes the names in a directory durable. */
  void syncDirectory(Path directory) throws IOException;

  /**
   * Opens the file system of a directory for syncs.
   *
   * @param savedSyncs how many syncs of files and directories that would replace
   * @return empty if that is not supported, or if those syncs are likely to be faster
   */
  default Optional<FileSystemSync> openFileSystem(Path directory, int savedSyncs) {
    return Optional.empty();
  }

  /**
   * Takes an exclusive lock on a file, creating it if needed, until the result is closed.
   *
   * @throws DiskLockedException at once if this or another process holds it
   */
  DiskLock lock(Path file) throws IOException;

  /** Announces that this thread will scan the segment of a file, so that tests see who waits. */
  default void beforeScan(Path file) {}

  /** Whether all of this range of a file is known to be in the page cache. It reads none of it. */
  default boolean isCached(Path file, long position, int sizeBytes) {
    return false;
  }

  /**
   * Counts the writes that a directory's device is known to have completed, for any process. The
   * count stays at 0 if the system does not report them. Reading it does not wait for the device.
   */
  LongSupplier completedWrites(Path directory);

  /**
   * Whether the file system allocates space beyond the end of growing files, as XFS does. {@link
   * #usableBytes} does not include that space, although a write could use it.
   */
  default boolean preallocates(Path directory) {
    return false;
  }

  /**
   * Frees the space beyond the end of a file, which may wait for its write-back. Until this
   * returns, <b>nobody may write, truncate, rename or delete the file</b>.
   */
  default void releasePreallocated(Path file) throws IOException {}

  /** Bytes that may still be written on the file system that holds this path. */
  long usableBytes(Path path) throws IOException;

  /** Size in bytes of the file system that holds this path. */
  long totalBytes(Path path) throws IOException;
}
