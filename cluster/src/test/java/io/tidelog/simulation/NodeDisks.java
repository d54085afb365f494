package io.tidelog.simulation;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.DiskLock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/**
 * The disks of a machine, from one start of its broker to the next. Each data directory has its
 * own, so that they fill and fail apart. They lose power together.
 */
final class NodeDisks implements Disk {
  /** The first disk holds this directory and the root. */
  static final Path METADATA = Path.of("/metadata");

  static final List<Path> DATA = List.of(Path.of("/a"), Path.of("/b"));

  /** Where every machine has mounted the same disk. */
  static final Path SHARED = Path.of("/shared");

  private final SimDisk[] disks;
  private SimDisk shared;

  /** Rises only while the disks are busy. */
  long completedWrites;

  /** Whether a broker has opened its logs, so that the segments have all that a journal has. */
  boolean isReplayed;

  NodeDisks(Events events) {
    disks = new SimDisk[1 + DATA.size()];
    Arrays.setAll(disks, index -> new SimDisk(events.random.nextLong(), events.clock));
    Arrays.stream(disks).forEach(SimDisk::keepNoStacks);
  }

  private NodeDisks(SimDisk[] disks, SimDisk shared) {
    this.disks = disks;
    this.shared = shared;
    Arrays.stream(disks).forEach(SimDisk::keepNoStacks);
  }

  void mount(SimDisk disk) {
    shared = disk;
  }

  /** The disks that the next process finds. These ones are dead afterwards. */
  NodeDisks next(UnaryOperator<SimDisk> outcome) {
    return new NodeDisks(Arrays.stream(disks).map(outcome).toArray(SimDisk[]::new), shared);
  }

  /** Puts an empty disk in the place of a data directory. */
  void replace(Path directory, Events events) {
    disks[indexOf(directory)] = new SimDisk(events.random.nextLong(), events.clock);
  }

  void writeBack(long dirtyMs) {
    Arrays.stream(disks).forEach(disk -> disk.writeBack(dirtyMs));
  }

  boolean isPowerCut() {
    return disks[1].isPowerCut() || disks[2].isPowerCut() || disks[0].isPowerCut();
  }

  /** Fails if a file is still open. */
  void requireClosed() {
    Arrays.stream(disks).forEach(SimDisk::close);
  }

  SimDisk of(Path path) {
    return path.startsWith(SHARED) ? shared : disks[indexOf(path)];
  }

  private static int indexOf(Path path) {
    return path.startsWith(DATA.get(0)) ? 1 : path.startsWith(DATA.get(1)) ? 2 : 0;
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    return of(directory).list(directory);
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
  public long sizeBytes(Path file) throws IOException {
    return of(file).sizeBytes(file);
  }

  @Override
  public long modifiedMs(Path file) throws IOException {
    return of(file).modifiedMs(file);
  }

  @Override
  public void setModifiedMs(Path file, long timeMs) throws IOException {
    of(file).setModifiedMs(file, timeMs);
  }

  /** A data directory is a mount point, which no power cut removes. */
  @Override
  public void createDirectories(Path directory) throws IOException {
    of(directory).createDirectories(directory);
    if (DATA.contains(directory)) {
      of(directory).syncDirectory(directory.getParent());
    }
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return of(file).create(file);
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return of(file).open(file);
  }

  @Override
  public DiskFile openReadOnly(Path file) throws IOException {
    return of(file).openReadOnly(file);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    of(from).rename(from, to);
  }

  @Override
  public void delete(Path path) throws IOException {
    of(path).delete(path);
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    of(directory).syncDirectory(directory);
  }

  @Override
  public DiskLock lock(Path file) throws IOException {
    return of(file).lock(file);
  }

  @Override
  public LongSupplier completedWrites(Path directory) {
    return () -> completedWrites;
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
  public long usableBytes(Path path) throws IOException {
    return of(path).usableBytes(path);
  }

  @Override
  public long totalBytes(Path path) throws IOException {
    return of(path).totalBytes(path);
  }
}
