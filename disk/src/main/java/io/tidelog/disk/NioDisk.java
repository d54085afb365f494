package io.tidelog.disk;

import java.io.File;
import java.io.FileInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * The real disk. Paths are those of the default file system; symbolic links are followed.
 *
 * <p>Interrupts: an interrupt must not harm a file that other threads use, see {@link NioFile}.
 *
 * <p>On Windows, all instances go through one {@link WindowsDisk}.
 */
public final class NioDisk implements Disk {
  private static final Disk WINDOWS =
      OperatingSystem.IS_WINDOWS ? new WindowsDisk(new NioDisk(null)) : null;

  /** Virus scanners and indexers open new files for a moment, which blocks a rename on Windows. */
  private static final int ATTEMPTS = OperatingSystem.IS_WINDOWS ? 40 : 1;

  private static final long ATTEMPT_INTERVAL_NANOS = 25_000_000;

  /** Fewer fsyncs take less time than linking the native calls. */
  private static final int MIN_SAVED_SYNCS = 1000;

  /** Null on other systems, and in the instance that it calls. */
  private final Disk windows;

  public NioDisk() {
    this(WINDOWS);
  }

  private NioDisk(Disk windows) {
    this.windows = windows;
  }

  @Override
  public boolean isReserved(String name) {
    return windows != null && windows.isReserved(name);
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    if (windows != null) {
      return windows.list(directory);
    }
    String[] names = directory.toFile().list(); // half the system calls of a directory stream
    if (names == null) {
      return Explained.call(directory, () -> listOrSayWhy(directory));
    }
    Arrays.sort(names);
    return List.of(names);
  }

  private static List<String> listOrSayWhy(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.map(entry -> entry.getFileName().toString()).sorted().toList();
    }
  }

  @Override
  public boolean exists(Path path) {
    return Files.exists(path, LinkOption.NOFOLLOW_LINKS);
  }

  @Override
  public boolean isDirectory(Path path) {
    return Files.isDirectory(path);
  }

  @Override
  public long sizeBytes(Path file) throws IOException {
    return Explained.call(file, () -> NioFile.requireFile(file).size());
  }

  @Override
  public long modifiedMs(Path file) throws IOException {
    return Explained.call(file, () -> Files.getLastModifiedTime(file).toMillis());
  }

  @Override
  public void setModifiedMs(Path file, long timeMs) throws IOException {
    Explained.call(file, () -> Files.setLastModifiedTime(file, FileTime.fromMillis(timeMs)));
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    Explained.call(directory, () -> Files.createDirectories(directory));
  }

  /** Without the device, whose number can change at a reboot. */
  @Override
  public String identityOf(Path file) throws IOException {
    boolean hasInodes = file.getFileSystem().supportedFileAttributeViews().contains("unix");
    return Files.getAttribute(file, hasInodes ? "unix:ino" : "basic:creationTime").toString();
  }

  @Override
  public void makePrivate(Path directory) throws IOException {
    try {
      OperatingSystem.makePrivate(directory);
    } catch (UnsupportedOperationException | FileSystemException noModes) {
      // Some mounts, such as FAT and SMB, fix the modes of all files. A broker must run on them.
    }
  }

  @Override
  public void restrictLike(Path source, Path copy) throws IOException {
    Readers.restrictLike(source, copy);
  }

  @Override
  public long createdMs(Path file) throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class).creationTime().toMillis();
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return windows != null
        ? windows.create(file)
        : Explained.call(file, () -> NioFile.create(file));
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return windows != null ? windows.open(file) : Explained.call(file, () -> NioFile.open(file));
  }

  @Override
  public DiskFile openReadOnly(Path file) throws IOException {
    return windows != null
        ? windows.openReadOnly(file)
        : Explained.call(file, () -> NioFile.openReadOnly(file));
  }

  @Override
  public DiskFile openUncached(Path file) throws IOException {
    return windows != null
        ? windows.openReadOnly(file)
        : Explained.call(file, () -> UncachedFile.open(file));
  }

  /**
   * Startup reads five such files per partition, and a stream runs far less code than a channel.
   */
  @Override
  public ByteBuffer readFirst(Path file, int maxBytes) throws IOException {
    if (windows != null) {
      return windows.readFirst(file, maxBytes);
    }
    File named = file.toFile();
    long sizeBytes = named.length(); // 0 for a missing file, and for a pipe, which would block
    if (sizeBytes > 0) {
      byte[] bytes = new byte[(int) Math.min(sizeBytes + 1, maxBytes)];
      try (FileInputStream stream = new FileInputStream(named)) {
        int read = stream.read(bytes);
        if (read == Math.min(sizeBytes, maxBytes)) { // Otherwise the file has changed meanwhile.
          return ByteBuffer.wrap(bytes, 0, read);
        }
      } catch (FileNotFoundException reportedWithItsCauseBelow) {
        // A stream has one exception for all causes.
      }
    }
    return Disk.super.readFirst(file, maxBytes);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    if (windows != null) {
      windows.rename(from, to);
    } else {
      changeName(to, () -> Files.move(from, to, StandardCopyOption.ATOMIC_MOVE));
    }
  }

  @Override
  public void delete(Path path) throws IOException {
    if (windows != null) {
      windows.delete(path);
      return;
    }
    changeName(
        path,
        () -> {
          Files.delete(path);
          return path;
        });
  }

  private static void changeName(Path path, Explained.Call<Path> change) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        Explained.call(path, change);
        return;
      } catch (FileSystemException e) {
        boolean mayBeOpen =
            e instanceof AccessDeniedException || e.getClass() == FileSystemException.class;
        if (!mayBeOpen || attempt == ATTEMPTS) {
          throw e;
        }
        LockSupport.parkNanos(ATTEMPT_INTERVAL_NANOS);
      }
    }
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    if (windows != null) {
      windows.syncDirectory(directory);
      return;
    }
    if (!isDirectory(directory)) {
      throw new NoSuchFileException(
          directory.toString(), null, "cannot sync a directory that does not exist");
    }
    // Unlike a FileChannel, this kind is not closed by an interrupt. It syncs on the calling
    // thread.
    try (AsynchronousFileChannel opened =
        AsynchronousFileChannel.open(directory, StandardOpenOption.READ)) {
      opened.force(true);
    } catch (IOException e) {
      throw Explained.ofSync(directory, e);
    }
  }

  @Override
  public Optional<FileSystemSync> openFileSystem(Path directory, int savedSyncs) {
    return savedSyncs < MIN_SAVED_SYNCS ? Optional.empty() : Syncfs.open(directory, savedSyncs);
  }

  @Override
  public DiskLock lock(Path file) throws IOException {
    return Explained.call(file, () -> NioLock.take(file));
  }

  @Override
  public boolean isCached(Path file, long position, int sizeBytes) {
    return PageCache.holds(file, position, sizeBytes);
  }

  @Override
  public LongSupplier completedWrites(Path directory) {
    return DeviceCounters.completedWrites(directory);
  }

  @Override
  public boolean preallocates(Path directory) {
    try {
      return fileStore(directory).type().equals("xfs");
    } catch (IOException unknown) {
      return false;
    }
  }

  /** Truncates the file to its own length. A channel would skip that call. */
  @Override
  public void releasePreallocated(Path file) throws IOException {
    FileTime modified = NioFile.requireFile(file).lastModifiedTime();
    try (RandomAccessFile opened = new RandomAccessFile(file.toFile(), "rw")) {
      opened.setLength(opened.length());
    }
    Files.setLastModifiedTime(file, modified); // Retention may count from it.
  }

  @Override
  public long usableBytes(Path path) throws IOException {
    return fileStore(path).getUsableSpace();
  }

  @Override
  public long totalBytes(Path path) throws IOException {
    return fileStore(path).getTotalSpace();
  }

  private static FileStore fileStore(Path path) throws IOException {
    Path existing = path.toAbsolutePath();
    while (!Files.exists(existing) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    return Files.getFileStore(existing);
  }
}
