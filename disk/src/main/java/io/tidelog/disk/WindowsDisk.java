package io.tidelog.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.regex.Pattern;

/**
 * A {@link Disk} on a file system with the rules of Windows. There an open file cannot be replaced,
 * and keeps its name when it is deleted. A directory cannot be renamed while a file in it is open.
 *
 * <p>Invariant: a handle reads and writes the file that it opened, or fails. A rename closes the
 * handles that it affects, and opens them again under the new name before any other file can take a
 * name. The handles of a file that is replaced or deleted fail from then on.
 *
 * <p>So a reader of such a file gets an error where Linux would let it finish, and its client
 * fetches again.
 */
public final class WindowsDisk extends ForwardingDisk {
  private static final Pattern DEVICE =
      Pattern.compile("(?is)(CON|PRN|AUX|NUL|COM[1-9]|LPT[1-9])(\\..*)?");

  private static final String SYNC_FILE = ".tidelog-sync";

  /** Guarded by this, like every change of a name. */
  private final Set<Handle> handles = new LinkedHashSet<>();

  public WindowsDisk(Disk fileSystem) {
    super(fileSystem);
  }

  @Override
  public boolean isReserved(String name) {
    return DEVICE.matcher(name).matches();
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    return super.list(directory).stream().filter(name -> !name.equals(SYNC_FILE)).toList();
  }

  @Override
  public synchronized DiskFile create(Path file) throws IOException {
    return new Handle(file, super.create(file), true);
  }

  @Override
  public synchronized DiskFile open(Path file) throws IOException {
    return new Handle(file, super.open(file), true);
  }

  @Override
  public synchronized DiskFile openReadOnly(Path file) throws IOException {
    return new Handle(file, super.openReadOnly(file), false);
  }

  @Override
  public synchronized ByteBuffer readFirst(Path file, int maxBytes) throws IOException {
    return super.readFirst(file, maxBytes);
  }

  @Override
  public synchronized void rename(Path from, Path to) throws IOException {
    Path source = absolute(from);
    Path target = absolute(to);
    if (source.equals(target) || target.startsWith(source)) {
      super.rename(from, to); // It changes nothing, or fails.
      return;
    }
    if (isDirectory(from) && isDirectory(to)) {
      delete(to);
    }
    List<Handle> affected =
        handles.stream()
            .filter(open -> open.at.startsWith(source) || open.at.equals(target))
            .toList();
    whileClosed(
        affected,
        () -> {
          super.rename(from, to);
          for (Handle open : affected) {
            open.at = open.at.equals(target) ? null : target.resolve(source.relativize(open.at));
          }
        });
  }

  @Override
  public synchronized void delete(Path path) throws IOException {
    if (isDirectory(path)) {
      deleteSyncFile(path);
    }
    Path deleted = absolute(path);
    List<Handle> affected = handles.stream().filter(open -> open.at.equals(deleted)).toList();
    whileClosed(
        affected,
        () -> {
          super.delete(path);
          affected.forEach(open -> open.at = null);
        });
  }

  /**
   * A directory cannot be opened. But NTFS writes its journal in order, so the sync of a new file
   * makes the earlier changes of names durable too.
   */
  @Override
  public synchronized void syncDirectory(Path directory) throws IOException {
    deleteSyncFile(directory);
    try (DiskFile file = super.create(directory.resolve(SYNC_FILE))) {
      file.sync();
    }
    deleteSyncFile(directory);
  }

  private void deleteSyncFile(Path directory) throws IOException {
    if (exists(directory.resolve(SYNC_FILE))) {
      super.delete(directory.resolve(SYNC_FILE));
    }
  }

  private static Path absolute(Path path) {
    return path.toAbsolutePath().normalize();
  }

  private interface Change {
    void make() throws IOException;
  }

  /** Calls in progress end first, and later ones wait. */
  private void whileClosed(List<Handle> affected, Change change) throws IOException {
    affected.forEach(open -> open.calls.writeLock().lock());
    List<Handle> closed = new ArrayList<>();
    try {
      for (Handle open : affected) {
        closed.add(open);
        open.file.close();
      }
      change.make();
    } finally {
      try {
        closed.forEach(this::reopen);
      } finally {
        affected.forEach(open -> open.calls.writeLock().unlock());
      }
    }
  }

  private void reopen(Handle open) {
    try {
      if (open.at != null) {
        open.file = open.isWritable ? super.open(open.at) : super.openReadOnly(open.at);
        return;
      }
      open.loss = "it was deleted or replaced while it was open";
    } catch (IOException e) {
      open.loss = "it could not be opened again: " + e.getMessage();
    }
    handles.remove(open);
  }

  private interface Call {
    long on(DiskFile file) throws IOException;
  }

  private final class Handle implements DiskFile {
    private final Path path;
    private final boolean isWritable;
    private final ReentrantReadWriteLock calls = new ReentrantReadWriteLock();

    /** The file's current name; null if it has none. */
    private Path at;

    private DiskFile file;

    /** Why all calls fail; null while they work. */
    private String loss;

    Handle(Path path, DiskFile file, boolean isWritable) {
      this.path = path;
      this.at = absolute(path);
      this.file = file;
      this.isWritable = isWritable;
      handles.add(this);
    }

    private long call(Call call) throws IOException {
      calls.readLock().lock();
      try {
        if (loss != null) {
          throw new FileSystemException(path.toString(), null, loss);
        }
        return call.on(file);
      } finally {
        calls.readLock().unlock();
      }
    }

    private void run(Change onFile) throws IOException {
      call(unused -> {
        onFile.make();
        return 0;
      });
    }

    @Override
    public Path path() {
      return path;
    }

    @Override
    public long sizeBytes() throws IOException {
      return call(DiskFile::sizeBytes);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      return (int) call(open -> open.read(target, position));
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      run(() -> file.write(source, position));
    }

    @Override
    public void write(ByteBuffer[] sources, long position) throws IOException {
      run(() -> file.write(sources, position));
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target)
        throws IOException {
      return call(open -> open.transferTo(position, count, target));
    }

    @Override
    public ByteBuffer map(long position, long sizeBytes) throws IOException {
      ByteBuffer[] mapped = new ByteBuffer[1];
      run(() -> mapped[0] = file.map(position, sizeBytes));
      return mapped[0];
    }

    @Override
    public void truncate(long sizeBytes) throws IOException {
      run(() -> file.truncate(sizeBytes));
    }

    @Override
    public void sync() throws IOException {
      run(() -> file.sync());
    }

    @Override
    public void close() throws IOException {
      synchronized (WindowsDisk.this) {
        handles.remove(this);
        file.close();
      }
    }
  }
}
