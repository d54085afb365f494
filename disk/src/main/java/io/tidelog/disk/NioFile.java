package io.tidelog.disk;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A {@link FileChannel} that survives interrupts. The JDK closes a channel when any thread that
 * uses it is interrupted. One caller of an embedded store could then close a segment for all
 * others. So:
 *
 * <ul>
 *   <li>An interrupt that is already pending is held back during a call and set again after it.
 *   <li>If one arrives during a call and closes the channel, the file is opened again and the call
 *       repeated; positional reads and writes can be repeated safely.
 *   <li>{@link #sync} is not repeated on the new channel, which would not report an error that the
 *       first attempt met. It is repeated on a second descriptor that was opened before the first
 *       attempt and that interrupts cannot close.
 *   <li>{@link #transferTo} is not repeated, because the target may have taken bytes. It throws,
 *       and the file stays usable.
 *   <li>A file that was renamed or deleted since it was opened cannot be opened again. It then
 *       fails with the {@link ClosedChannelException}.
 * </ul>
 *
 * A heap buffer goes through in pieces, because the JDK keeps a direct buffer of the largest size
 * per thread.
 */
final class NioFile implements DiskFile {
  private static final int HEAP_PIECE_BYTES = 256 * 1024;
  private static final long GATHER_WAIT_MS = 10;
  private static final long FROZEN_MS = TimeUnit.DAYS.toMillis(365);

  private final Path path;
  private final OpenOption[] options;
  private final Object fileKey;
  private final ReentrantLock gathering = new ReentrantLock();
  private volatile FileChannel channel;
  private volatile boolean closed;
  private volatile boolean syncsTimes = true;

  private NioFile(Path path, OpenOption[] options, FileChannel channel, Object fileKey) {
    this.path = path;
    this.options = options;
    this.channel = channel;
    this.fileKey = fileKey;
  }

  static NioFile create(Path path) throws IOException {
    return wrap(path, FileChannel.open(path, Set.of(StandardOpenOption.CREATE_NEW, READ, WRITE)));
  }

  /**
   * That it is a file: who opens a pipe to read it waits until somebody writes.
   *
   * @return what the system knows of it
   */
  static BasicFileAttributes requireFile(Path path) throws IOException {
    BasicFileAttributes found = attributes(path);
    if (found.isDirectory()) {
      throw NotAFileException.directory(path);
    }
    if (!found.isRegularFile()) {
      throw NotAFileException.device(path);
    }
    return found;
  }

  static NioFile open(Path path) throws IOException {
    try {
      return wrap(path, FileChannel.open(path, READ, WRITE));
    } catch (FileSystemException e) {
      throw Files.isDirectory(path) ? NotAFileException.directory(path) : e;
    }
  }

  static NioFile openReadOnly(Path path) throws IOException {
    Object fileKey = requireFile(path).fileKey();
    return new NioFile(path, new OpenOption[] {READ}, FileChannel.open(path, READ), fileKey);
  }

  private static NioFile wrap(Path path, FileChannel channel) throws IOException {
    try {
      return new NioFile(path, new OpenOption[] {READ, WRITE}, channel, fileKey(path));
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  private static Object fileKey(Path path) throws IOException {
    return attributes(path).fileKey();
  }

  private static BasicFileAttributes attributes(Path path) throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class);
  }

  @Override
  public Path path() {
    return path;
  }

  @Override
  public long sizeBytes() throws IOException {
    return repeatable((file, unused, position) -> file.size(), null, 0);
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    return (int) repeatable(NioFile::readFully, target, position);
  }

  @Override
  public void write(ByteBuffer source, long position) throws IOException {
    try {
      repeatable(NioFile::writeFully, source, position);
    } catch (IOException e) {
      throw Explained.orSame(path, e);
    }
  }

  /** Buffers in the heap go one by one: the JDK would keep a direct copy of each. */
  @Override
  public void write(ByteBuffer[] sources, long position) throws IOException {
    int[] starts = new int[sources.length];
    for (int i = 0; i < sources.length; i++) {
      if (!sources[i].isDirect()) {
        writeEach(sources, position);
        return;
      }
      starts[i] = sources[i].position();
    }
    gathering.lock();
    try {
      repeatable((file, unused, at) -> gather(file, sources, starts, at), null, position);
    } catch (IOException e) {
      throw Explained.orSame(path, e);
    } finally {
      gathering.unlock();
    }
  }

  private void writeEach(ByteBuffer[] sources, long position) throws IOException {
    long at = position;
    for (ByteBuffer source : sources) {
      int sizeBytes = source.remaining();
      write(source, at);
      at += sizeBytes;
    }
  }

  /** The JDK gathers only at the channel's own position, which nothing else here uses. */
  private synchronized long gather(
      FileChannel file, ByteBuffer[] sources, int[] starts, long position) throws IOException {
    long leftBytes = 0;
    for (int i = 0; i < sources.length; i++) {
      leftBytes += sources[i].position(starts[i]).remaining();
    }
    file.position(position);
    while (leftBytes > 0) {
      leftBytes -= file.write(sources);
    }
    return 0;
  }

  /**
   * With Linux's default, {@code relatime}, the first read after each write updates the access
   * time, which goes through the journal. Java has no {@code O_NOATIME}, but Linux leaves an access
   * time in the future alone. Only a mount with {@code noatime} also covers a segment that
   * compaction or a repair has rewritten, and the index files that the metadata log maps when it
   * rolls or truncates.
   */
  @Override
  public void freezeAccessTime() {
    try {
      FileTime modified = Files.getLastModifiedTime(path);
      FileTime future = FileTime.fromMillis(modified.toMillis() + FROZEN_MS);
      Files.getFileAttributeView(path, BasicFileAttributeView.class)
          .setTimes(modified, future, null);
    } catch (IOException notPermitted) {
      // Only the owner may set the times, and the file is usable without.
    }
  }

  @Override
  public void truncate(long sizeBytes) throws IOException {
    repeatable((file, unused, size) -> file.truncate(size).size(), null, sizeBytes);
  }

  @Override
  public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
    if (isGatherBlocked()) {
      ByteBuffer piece = ByteBuffer.allocate((int) Math.min(count, HEAP_PIECE_BYTES));
      read(piece, position);
      return target.write(piece.flip());
    }
    return once((file, unused, at) -> file.transferTo(at, count, target), null, position);
  }

  /** The JDK's transfer would wait for that write, and a positional read does not. */
  private boolean isGatherBlocked() {
    try {
      if (gathering.isLocked()) {
        if (!gathering.tryLock(GATHER_WAIT_MS, TimeUnit.MILLISECONDS)) {
          return true;
        }
        gathering.unlock();
      }
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return true;
    }
  }

  @Override
  public void syncOnlyData() {
    syncsTimes = false;
  }

  @Override
  public void sync() throws IOException {
    try (AsynchronousFileChannel spare = syncsTimes ? openSpare() : null) {
      try {
        once(this::force, null, 0);
      } catch (ClosedChannelException interrupted) {
        if (closed || spare == null || !isAtPath()) {
          throw interrupted;
        }
        spare.force(true);
      }
    } catch (IOException e) {
      throw Explained.ofSync(path, e);
    }
  }

  /** Returns null if the file was renamed or descriptors have run out. A sync works without. */
  private AsynchronousFileChannel openSpare() {
    try {
      return AsynchronousFileChannel.open(path, options);
    } catch (IOException onlyAnInterruptNeedsIt) {
      return null;
    }
  }

  /** Windows has no file keys. There {@link WindowsDisk} closes a file before its name changes. */
  private boolean isAtPath() throws IOException {
    return Files.exists(path) && Objects.equals(fileKey, fileKey(path));
  }

  @Override
  public ByteBuffer map(long position, long sizeBytes) throws IOException {
    if (position + sizeBytes > sizeBytes()) {
      throw new IOException(
          "%s has %d bytes; cannot map %d bytes at position %d"
              .formatted(path, sizeBytes(), sizeBytes, position));
    }
    ByteBuffer[] mapped = new ByteBuffer[1];
    repeatable(
        (file, unused, at) -> {
          mapped[0] = file.map(FileChannel.MapMode.READ_ONLY, at, sizeBytes);
          return sizeBytes;
        },
        null,
        position);
    return mapped[0];
  }

  @Override
  public Optional<FileMap> mapUntilClosed(int sizeBytes) throws IOException {
    FileMap[] mapped = new FileMap[1];
    if (ArenaMap.isSupported()) {
      repeatable(
          (file, unused, at) -> {
            mapped[0] = ArenaMap.of(file, sizeBytes);
            return sizeBytes;
          },
          null,
          0);
    }
    return Optional.ofNullable(mapped[0]);
  }

  @Override
  public synchronized void close() throws IOException {
    closed = true;
    channel.close();
  }

  /** One call on the channel; without captured state, so that reads and writes allocate nothing. */
  private interface Call {
    long on(FileChannel file, ByteBuffer buffer, long position) throws IOException;
  }

  private long repeatable(Call call, ByteBuffer buffer, long position) throws IOException {
    int start = buffer == null ? 0 : buffer.position();
    boolean interrupted = Thread.interrupted();
    try {
      while (true) {
        FileChannel used = channel;
        try {
          return call.on(used, buffer, position);
        } catch (ClosedChannelException e) {
          interrupted |= Thread.interrupted();
          reopen(used, e);
          if (buffer != null) {
            buffer.position(start);
          }
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private long once(Call call, ByteBuffer buffer, long position) throws IOException {
    boolean interrupted = Thread.interrupted();
    try {
      FileChannel used = channel;
      if (!used.isOpen()) {
        reopen(used, new ClosedChannelException());
      }
      return call.on(channel, buffer, position);
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private synchronized void reopen(FileChannel failed, ClosedChannelException cause)
      throws IOException {
    if (closed) {
      throw cause;
    }
    if (channel != failed) {
      return;
    }
    if (failed.isOpen() || !isAtPath()) {
      throw cause;
    }
    channel = FileChannel.open(path, options);
  }

  private static long readFully(FileChannel file, ByteBuffer target, long position)
      throws IOException {
    int start = target.position();
    int end = target.limit();
    try {
      while (target.position() < end) {
        target.limit(pieceEnd(target, end));
        if (file.read(target, position + target.position() - start) < 0) {
          break;
        }
      }
    } finally {
      target.limit(end);
    }
    return (long) target.position() - start;
  }

  private static long writeFully(FileChannel file, ByteBuffer source, long position)
      throws IOException {
    int start = source.position();
    int end = source.limit();
    try {
      while (source.position() < end) {
        source.limit(pieceEnd(source, end));
        file.write(source, position + source.position() - start);
      }
    } finally {
      source.limit(end);
    }
    return (long) source.position() - start;
  }

  private static int pieceEnd(ByteBuffer buffer, int end) {
    return buffer.isDirect() ? end : Math.min(end, buffer.position() + HEAP_PIECE_BYTES);
  }

  private long force(FileChannel file, ByteBuffer unused, long position) throws IOException {
    file.force(syncsTimes);
    return 0;
  }
}
