package io.tidelog.objectstore;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.DiskLock;
import io.tidelog.disk.NewDirectory;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Objects as the files below a directory, which several nodes may share. An object is written under
 * another name, synced and renamed. Only one caller at a time may put a given key.
 */
public final class DirectoryStore implements ObjectStore {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryStore.class);
  private static final String PARTIAL = ".tidelog-partial";
  private static final String LOCK = ".tidelog-lock";
  private static final int CREATE_ATTEMPTS = 5;

  private final Disk disk;
  private final Path root;
  private final Set<Path> sources = ConcurrentHashMap.newKeySet();
  private volatile boolean hasUnknownSource;
  private volatile boolean hasWarned;

  public DirectoryStore(Disk disk, Path root) {
    this.disk = disk;
    this.root = root.toAbsolutePath().normalize();
  }

  @Override
  public String location() {
    return "file://" + root;
  }

  @Override
  public void restrictLike(Collection<Path> directories) {
    sources.addAll(directories);
    if (directories.isEmpty()) {
      hasUnknownSource = true;
    }
  }

  @Override
  public void put(String key, Content content) throws IOException {
    Path file = root.resolve(Keys.checked(key));
    Path partial = root.resolve(key + PARTIAL);
    try {
      try (DiskFile out = create(partial)) {
        content.copyTo(out::write);
        out.sync();
      }
      disk.rename(partial, file);
    } catch (IOException e) {
      try {
        deleteIfPresent(partial);
      } catch (IOException alsoFailed) {
        e.addSuppressed(alsoFailed);
      }
      throw e;
    }
    // Another caller may have created a parent, and not yet synced it.
    for (Path name = file; !name.equals(root); name = name.getParent()) {
      disk.syncDirectory(name.getParent());
    }
  }

  private DiskFile create(Path partial) throws IOException {
    NewDirectory.createDurably(disk, root);
    deleteIfPresent(partial);
    for (int attempt = 1; ; attempt++) {
      try {
        restrictDirectoryOf(partial);
        disk.createDirectories(partial.getParent());
        return disk.create(partial);
      } catch (NoSuchFileException emptyParentWasDeleted) {
        if (attempt == CREATE_ATTEMPTS) {
          throw emptyParentWasDeleted;
        }
      }
    }
  }

  /**
   * Restricts the first directory of a key. The root keeps its mode, because it may be a mount
   * point or have other users' files.
   */
  private void restrictDirectoryOf(Path file) throws IOException {
    Path first = root.resolve(root.relativize(file).getName(0));
    if (first.equals(file) || (sources.isEmpty() && !hasUnknownSource)) {
      return;
    }
    disk.createDirectories(first);
    if (hasUnknownSource) {
      disk.makePrivate(first);
    }
    for (Path source : sources) {
      try {
        disk.restrictLike(source, first);
      } catch (FileSystemException e) {
        // A failed data directory or a mount without modes must not stop the copy of the records.
        disk.makePrivate(first);
        if (!hasWarned && disk.isDirectory(first)) {
          hasWarned = true;
          LOG.warn("{} may be more open than the data directory: {}", location(), e.getMessage());
        }
      }
    }
  }

  @Override
  public synchronized boolean putIfAbsent(String key, Content content) throws IOException {
    NewDirectory.createDurably(disk, root);
    DiskLock lock = disk.lock(root.resolve(LOCK));
    try (lock) {
      if (disk.exists(root.resolve(Keys.checked(key)))) {
        return false;
      }
      put(key, content);
      return true;
    }
  }

  @Override
  public InputStream get(String key, long position, long maxBytes) throws IOException {
    try {
      return new FileRange(disk.openReadOnly(root.resolve(Keys.checked(key))), position, maxBytes);
    } catch (NoSuchFileException e) {
      throw new MissingObjectException(location(), key);
    }
  }

  @Override
  public List<StoredObject> list(String prefix, String afterKey, int limit) throws IOException {
    List<StoredObject> found = new ArrayList<>();
    // A directory returns to the queue with its slash, because "a.b" sorts before "a/b".
    PriorityQueue<String> names = new PriorityQueue<>(List.of(""));
    while (found.size() < limit && !names.isEmpty()) {
      String name = names.poll();
      Path path = root.resolve(name);
      try {
        if (name.isEmpty() || name.endsWith("/")) {
          disk.list(path).stream()
              .map(child -> name + child)
              .filter(child -> !child.endsWith(PARTIAL) && !child.equals(LOCK))
              .filter(child -> child.startsWith(prefix) || prefix.startsWith(child + "/"))
              .filter(child -> child.compareTo(afterKey) > 0 || afterKey.startsWith(child))
              .forEach(names::add);
        } else if (disk.isDirectory(path)) {
          names.add(name + "/");
        } else if (name.startsWith(prefix) && name.compareTo(afterKey) > 0) {
          found.add(new StoredObject(name, disk.sizeBytes(path), disk.modifiedMs(path)));
        }
      } catch (NoSuchFileException deletedMeanwhile) {
        // It is no longer an object.
      }
    }
    return found;
  }

  @Override
  public void delete(String key) throws IOException {
    Path file = root.resolve(Keys.checked(key));
    deleteIfPresent(root.resolve(key + PARTIAL));
    deleteIfPresent(file);
    for (Path directory = file.getParent(); ; directory = directory.getParent()) {
      try {
        disk.syncDirectory(directory);
        if (!directory.equals(root)) {
          disk.delete(directory);
        }
      } catch (DirectoryNotEmptyException inUse) {
        return;
      } catch (NoSuchFileException deletedEarlier) {
        // Its parent may still be there.
      }
      if (directory.equals(root)) {
        return;
      }
    }
  }

  @Override
  public void deleteUnfinished(String directory, String beforeName) throws IOException {
    Path path = root.resolve(directory);
    for (String name : disk.exists(path) ? disk.list(path) : List.<String>of()) {
      if (name.endsWith(PARTIAL) && name.compareTo(beforeName) < 0) {
        deleteIfPresent(path.resolve(name));
      }
    }
  }

  private void deleteIfPresent(Path file) throws IOException {
    try {
      disk.delete(file);
    } catch (NoSuchFileException absent) {
      // That is the goal.
    }
  }

  @Override
  public void check() throws IOException {
    try {
      NewDirectory.createDurably(disk, root);
      disk.list(root);
    } catch (IOException e) {
      throw new IOException("Cannot use the directory " + location() + ": " + e, e);
    }
  }

  /** Deletes the directory of a store that nobody uses any more, unless it holds anything. */
  public static void removeIfEmpty(Disk disk, Path root) throws IOException {
    removeIfOnlyDirectories(disk, root.resolve("_tidelog"));
    if (disk.list(root).equals(List.of(LOCK))) {
      disk.delete(root.resolve(LOCK));
      disk.delete(root);
    }
  }

  private static void removeIfOnlyDirectories(Disk disk, Path path) throws IOException {
    if (disk.isDirectory(path)) {
      for (String name : disk.list(path)) {
        removeIfOnlyDirectories(disk, path.resolve(name));
      }
      if (disk.list(path).isEmpty()) {
        disk.delete(path);
      }
    }
  }
}
