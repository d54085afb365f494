package io.tidelog.disk;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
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
 *
 * <p>Other code in the process may still read the file. After {@link #renew}, the {@link LockOwner}
 * keeps out every process that can see this one. The others, such as Kafka or another container,
 * are kept out again by the next renewal, which reports one that has entered.
 */
final class NioLock implements DiskLock {
  private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

  private final Path key;
  private FileChannel guard;
  private FileChannel channel;
  private Optional<LockOwner> owner = Optional.empty();

  /** The first byte and the rest. They are renewed in turn, so one of them is always locked. */
  private final Queue<FileLock> parts = new ArrayDeque<>();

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
    try {
      channel = FileChannel.open(key, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    } catch (FileSystemException readOnly) {
      if (isHeldByAnother()) {
        return false;
      }
      throw readOnly;
    }
    // A rejected attempt must hold no part, even briefly: the holder would take it for an intruder.
    if (namesAnotherProcess()) {
      return false;
    }
    try (FileLock whole = channel.tryLock()) {
      if (whole == null) {
        return false;
      }
    }
    return takePart(0, 1) && takePart(1, Long.MAX_VALUE - 1) && !namesAnotherProcess();
  }

  /** A user who may only read can still learn that the file is locked. */
  private boolean isHeldByAnother() {
    try (FileChannel readable = FileChannel.open(key, StandardOpenOption.READ);
        FileLock shared = readable.tryLock(0, Long.MAX_VALUE, true)) {
      return shared == null;
    } catch (IOException _) {
      return false;
    }
  }

  private boolean takePart(long position, long sizeBytes) throws IOException {
    FileLock part = channel.tryLock(position, sizeBytes, false);
    return part != null && parts.add(part);
  }

  private boolean namesAnotherProcess() throws IOException {
    return canBeDropped() && Files.size(key) > 0 && owner().isAnotherProcess();
  }

  @Override
  public boolean canBeDropped() {
    return key.getFileSystem().equals(FileSystems.getDefault())
        && key.getFileSystem().supportedFileAttributeViews().contains("posix");
  }

  private LockOwner owner() throws IOException {
    if (owner.isEmpty()) {
      owner = Optional.of(new LockOwner(key));
    }
    return owner.get();
  }

  @Override
  public synchronized boolean renew() {
    if (isClosed || !canBeDropped()) {
      return true;
    }
    try {
      FileLock part = parts.element();
      part.release(); // The JVM does not know whether it was dropped.
      if (!takePart(part.position(), part.size())) {
        return false;
      }
      parts.remove();
      owner().write();
    } catch (IOException repeatedByTheNextCall) {
      // A full disk must still open.
    }
    return true;
  }

  @Override
  public synchronized void close() throws IOException {
    if (isClosed) {
      return;
    }
    isClosed = true;
    FileChannel locked = channel;
    try (locked) {
      if (owner.isPresent()) {
        owner.get().close();
      }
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
