package io.tidelog.cluster;

import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.DiskLock;
import io.tidelog.disk.NioDisk;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import org.slf4j.LoggerFactory;

/**
 * The data directory of a whole node on a {@link SimDisk}. Only the metadata log is on the real
 * disk, at the same path, because Kafka's Raft client opens its files itself.
 */
final class SplitDisk implements Disk {
  static final String METADATA = "__cluster_metadata-0";

  /** With this seed a crash loses everything that was not synced. */
  static final long LOSES_ALL = 0;

  /** Kafka preallocates its indexes. In these tests they hold only zeros beyond this size. */
  private static final int MAX_METADATA_FILE_BYTES = 1 << 20;

  private final Path directory;
  private final Path metadata;
  private final Disk real = new NioDisk();
  private final SimDisk sim = new SimDisk(1, InstantSource.system());

  /** Takes over what the directory holds on the real disk, as synced. */
  SplitDisk(Path directory) throws IOException {
    this.directory = directory;
    this.metadata = directory.resolve(METADATA);
    sim.createDirectories(directory);
    if (real.isDirectory(directory)) {
      load(directory);
    }
    for (Path each = directory; each != null; each = each.getParent()) {
      sim.syncDirectory(each);
    }
  }

  private void load(Path path) throws IOException {
    if (!real.isDirectory(path)) {
      try (DiskFile file = sim.create(path)) {
        file.write(ByteBuffer.wrap(Files.readAllBytes(path)), 0);
        file.sync();
      }
      return;
    }
    sim.createDirectories(path);
    if (!path.equals(metadata)) {
      for (String name : real.list(path)) {
        load(path.resolve(name));
      }
    }
    sim.syncDirectory(path);
  }

  SimDisk sim() {
    return sim;
  }

  /** For one run of a node. */
  Surroundings surroundings() {
    return new Surroundings(
        this,
        InstantSource.system(),
        new SplittableRandom(),
        ThreadScheduler.start(3, LoggerFactory.getLogger(SplitDisk.class)::error),
        BrokerHooks.loggedEvents());
  }

  /**
   * Writes to a new real directory what a power cut at this moment may leave. The metadata log is
   * copied as it is. The node keeps running.
   */
  void saveCrashImage(long seed, Path target) throws IOException {
    save(sim.crashImage(seed), directory, target);
    Path copy = Files.createDirectories(target.resolve(METADATA));
    for (String name : real.list(metadata)) {
      try (InputStream from = Files.newInputStream(metadata.resolve(name))) {
        long size = Files.size(metadata.resolve(name));
        try (RandomAccessFile to = new RandomAccessFile(copy.resolve(name).toFile(), "rw")) {
          to.write(from.readNBytes(MAX_METADATA_FILE_BYTES));
          to.setLength(size);
        }
      } catch (NoSuchFileException renamedMeanwhile) {
        // A crash may lose a temporary file too.
      }
    }
  }

  private static void save(SimDisk image, Path path, Path target) throws IOException {
    if (image.isDirectory(path)) {
      Files.createDirectories(target);
      for (String name : image.list(path)) {
        save(image, path.resolve(name), target.resolve(name));
      }
      return;
    }
    ByteBuffer bytes = ByteBuffer.allocate((int) image.sizeBytes(path));
    try (DiskFile file = image.openReadOnly(path)) {
      file.read(bytes, 0);
    }
    Files.write(target, bytes.array());
  }

  private Disk of(Path path) {
    return path.startsWith(metadata) ? real : sim;
  }

  @Override
  public void createDirectories(Path path) throws IOException {
    sim.createDirectories(path); // So that the data directory lists the metadata log.
    of(path).createDirectories(path);
  }

  @Override
  public List<String> list(Path path) throws IOException {
    return of(path).list(path);
  }

  @Override
  public boolean exists(Path path) {
    return of(path).exists(path);
  }

  @Override
  public boolean isDirectory(Path path) {
    return of(path).isDirectory(path);
  }

  @Override
  public long sizeBytes(Path path) throws IOException {
    return of(path).sizeBytes(path);
  }

  @Override
  public long modifiedMs(Path path) throws IOException {
    return of(path).modifiedMs(path);
  }

  @Override
  public void setModifiedMs(Path path, long timeMs) throws IOException {
    of(path).setModifiedMs(path, timeMs);
  }

  @Override
  public DiskFile create(Path path) throws IOException {
    return of(path).create(path);
  }

  @Override
  public DiskFile open(Path path) throws IOException {
    return of(path).open(path);
  }

  @Override
  public DiskFile openReadOnly(Path path) throws IOException {
    return of(path).openReadOnly(path);
  }

  @Override
  public void rename(Path path, Path to) throws IOException {
    of(path).rename(path, to);
  }

  @Override
  public void delete(Path path) throws IOException {
    of(path).delete(path);
  }

  @Override
  public void syncDirectory(Path path) throws IOException {
    of(path).syncDirectory(path);
  }

  @Override
  public DiskLock lock(Path path) throws IOException {
    return of(path).lock(path);
  }

  @Override
  public boolean isReserved(String name) {
    return false;
  }

  @Override
  public void makePrivate(Path directory) {}

  @Override
  public void restrictLike(Path source, Path copy) {}

  @Override
  public long createdMs(Path file) throws IOException {
    return modifiedMs(file);
  }

  @Override
  public String identityOf(Path file) {
    return "";
  }

  @Override
  public DiskFile openUncached(Path file) throws IOException {
    return openReadOnly(file);
  }

  @Override
  public LongSupplier completedWrites(Path directory) {
    return () -> 0;
  }

  @Override
  public long usableBytes(Path path) throws IOException {
    return of(path).usableBytes(path);
  }

  @Override
  public long totalBytes(Path path) throws IOException {
    return of(path).totalBytes(path);
  }
}
