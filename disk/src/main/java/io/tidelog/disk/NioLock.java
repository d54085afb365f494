package io.tidelog.disk;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A lock on a file against other processes and against this one. The file stays after {@link
 * #close}.
 *
 * <p>POSIX drops a process's locks on a file when the process closes <em>any</em> descriptor of it.
 * A second attempt in this process must therefore not even open the file. Two guards come first:
 *
 * <ul>
 *   <li>A set of the files that are held through this class loader.
 *   <li>For other class loaders, a shared lock on one byte of the parent directory. It keeps no
 *       process out, but the JVM rejects overlapping locks whichever class loader asks.
 * </ul>
 */
final class NioLock implements DiskLock {
  private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

  private final Path key;
  private FileChannel guard;
  private FileChannel channel;
  private boolean isClosed;

  private NioLock(Path key) {
    this.key = key;
  }

  static NioLock take(Path file) throws IOException {
    Path absolute = file.toAbsolutePath();
    Path key = absolute.getParent().toRealPath().resolve(absolute.getFileName());
    if (!HELD.add(key)) {
      throw new DiskLockedException(file);
    }
    NioLock lock = new NioLock(key);
    boolean isTaken = false;
    try {
      lock.takeGuard();
      isTaken = lock.takeFile();
    } catch (OverlappingFileLockException heldByAnotherClassLoader) {
      // Rejected below.
    } finally {
      if (!isTaken) {
        lock.close();
      }
    }
    if (!isTaken) {
      throw new DiskLockedException(file);
    }
    return lock;
  }

  private void takeGuard() {
    try {
      guard = FileChannel.open(key.getParent(), StandardOpenOption.READ);
      guard.tryLock(key.getFileName().toString().hashCode() & Integer.MAX_VALUE, 1, true);
    } catch (IOException unsupported) {
      // Windows cannot open a directory and needs no guard: its locks belong to one handle.
    }
  }

  private boolean takeFile() throws IOException {
    if (Files.exists(key)) {
      NioFile.requireFile(key);
    }
    channel = FileChannel.open(key, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    return channel.tryLock() != null;
  }

  @Override
  public synchronized void close() throws IOException {
    if (isClosed) {
      return;
    }
    isClosed = true;
    try {
      closeIfOpen(channel);
    } finally {
      try {
        closeIfOpen(guard);
      } finally {
        HELD.remove(key);
      }
    }
  }

  private static void closeIfOpen(FileChannel opened) throws IOException {
    if (opened != null) {
      opened.close();
    }
  }
}
