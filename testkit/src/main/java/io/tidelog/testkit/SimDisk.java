package io.tidelog.testkit;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.DiskLock;
import io.tidelog.disk.DiskLockedException;
import io.tidelog.disk.FileSystemSync;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.WindowsDisk;
import io.tidelog.testkit.DiskCall.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * An in-memory disk that can lose power, fill up and fail. Paths are absolute, and the root always
 * exists.
 *
 * <p><b>Fault model.</b> After a power cut ({@link #cutPowerAtChange}, {@link #cutPower}) every
 * call throws {@link PowerCut}. {@link #crash} then returns the disk as the restarted machine finds
 * it. It can be called many times, with one seed for each outcome.
 *
 * <ul>
 *   <li>A completed {@link DiskFile#sync} makes all bytes and the length of that file durable, but
 *       not its name.
 *   <li>In an unsynced file, each 4096-byte block is new, old or torn. In a torn block each
 *       512-byte sector is new or old; a sector is never mixed. The length is the old one, the new
 *       one or any between, regardless of the blocks. Bytes that were never written read as zero.
 *   <li>A completed {@link Disk#syncDirectory} makes the creations, renames and deletions in that
 *       directory durable, but not those in its parent or its subdirectories. Syncing either
 *       directory makes a rename between two durable.
 *   <li>Each unsynced creation, rename or deletion is kept or lost as a whole, in any combination.
 *       It is never kept without an earlier change to the same file or the same name.
 *   <li>The call during which the power fails may take effect fully, partly or not at all. A sync
 *       that did not return guarantees nothing.
 *   <li>A write sometimes also flushes earlier blocks of its file, as a kernel may at any time.
 *   <li>{@link #writeBack} flushes each file by its own age, so files lose tails of different ages.
 * </ul>
 *
 * <p>Without a power cut:
 *
 * <ul>
 *   <li>An injected failure ({@link #failAtCall}, {@link #failWhen}) throws an {@link IOException}
 *       and has no effect, with two exceptions. A write may have written its first part. After a
 *       failed file sync, the blocks that it should have written may be lost even if a later sync
 *       succeeds, as on Linux.
 *   <li>A full disk ({@link #limitSpace}) accepts the part of a write that fits and throws {@link
 *       DiskFullException}. Deleting a file frees its space when its last handle is closed.
 * </ul>
 *
 * <p>Not modelled: bit rot, misdirected writes, a sync that falsely reports success, and a second
 * process.
 *
 * <p>A memory map shows later writes to its range. A file holds at most 1 GiB.
 *
 * <p>{@link #close} fails if a file or lock is still open, and says where it was opened.
 */
public final class SimDisk implements Disk, AutoCloseable {
  private static final int WRITE_BACK_ONE_IN = 16;

  private final SimTree tree;
  private final InstantSource clock;
  private final RandomGenerator random;
  private final DiskFaults faults = new DiskFaults();
  private final OpenHandles handles = new OpenHandles();
  private final Set<SimContents> locked = new HashSet<>();
  private final ScanGuard scans = new ScanGuard();
  private long freeBytes;
  private boolean syncsFileSystem;
  private final Rules rules;

  /** Takes the calls that concern names. */
  private final Disk names;

  /** The system property {@code sim.rules} sets the default. */
  public enum Rules {
    POSIX,
    /** The {@link WindowsRules} below a {@link WindowsDisk}, as the real disk has them there. */
    WINDOWS,
    /** The {@link WindowsRules} alone. */
    BARE_WINDOWS
  }

  @Override
  public void beforeScan(Path file) {
    scans.beforeScan(file);
    scans.requireNoViolation();
  }

  /** An empty disk whose clock stands still. */
  public SimDisk(long seed) {
    this(seed, new SimClock());
  }

  /** An empty disk with 1 TiB of space. */
  public SimDisk(long seed, InstantSource clock) {
    this(seed, clock, Rules.valueOf(System.getProperty("sim.rules", "POSIX")));
  }

  public SimDisk(long seed, InstantSource clock, Rules rules) {
    this(new SimTree(), clock, seed, 1L << 40, rules);
  }

  private SimDisk(SimTree tree, InstantSource clock, long seed, long freeBytes, Rules rules) {
    this.tree = tree;
    this.rules = rules;
    tree.isWindows = rules != Rules.POSIX;
    this.names = rules == Rules.WINDOWS ? new WindowsDisk(new Names()) : new Names();
    this.clock = clock;
    this.random = new SplittableRandom(seed);
    this.freeBytes = freeBytes;
  }

  /** How many calls were made so far. */
  public synchronized long calls() {
    return faults.calls();
  }

  /**
   * How many calls so far could change the state after a power cut. Cutting at each of these covers
   * every call, because the reads between them change nothing.
   */
  public synchronized long changes() {
    return faults.changes();
  }

  /** Makes the n-th call from now fail, 1 being the next. */
  public synchronized void failAtCall(long number) {
    faults.failCall(number);
  }

  /** Makes all calls fail for which this holds, until {@link #heal}. */
  public synchronized void failWhen(Predicate<DiskCall> condition) {
    faults.failWhen(condition);
  }

  /** Stops injecting failures. */
  public synchronized void heal() {
    faults.heal();
  }

  /** Cuts the power at the n-th change from now, 1 being the next. */
  public synchronized void cutPowerAtChange(long number) {
    faults.cutAtChange(number);
  }

  /** Cuts the power now. */
  public synchronized void cutPower() {
    faults.cutNow();
  }

  public synchronized boolean isPowerCut() {
    return faults.isPowerCut();
  }

  /** Cuts the power unless it is already cut, and returns one possible state after the restart. */
  public synchronized SimDisk crash(long seed) {
    faults.cutNow();
    return crashImage(seed);
  }

  /** Returns one possible state after a power cut at this moment. This disk keeps running. */
  public synchronized SimDisk crashImage(long seed) {
    return imageAfter(new CrashLuck(seed), seed);
  }

  /** Like {@link #crashImage}, for the power cut that loses all that it can. */
  public synchronized SimDisk worstCrashImage() {
    return imageAfter(CrashLuck.losesEverything(), 0);
  }

  /**
   * Does one pass of the kernel's write-back: each file that has been dirty for this long becomes
   * durable as a whole, without its name. Linux does that after about 30 s.
   */
  public synchronized void writeBack(long dirtyMs) {
    if (!isPowerCut()) {
      tree.writeBackFilesDirtyAt(clock.millis() - dirtyMs);
    }
  }

  /**
   * Cuts the power while the drive is idle, so each file loses all blocks since its last sync or
   * write-back. The seed decides whether the names and lengths survive, which leaves zeros at the
   * end of a file, as on ext4.
   */
  public synchronized SimDisk crashBetweenWriteBacks(long seed) {
    faults.cutNow();
    return imageAfter(CrashLuck.losesAllBlocks(seed), seed);
  }

  /**
   * Returns the disk as the next process finds it after a kill. A later power cut can still take
   * what was not synced. This disk must not be used again.
   */
  public synchronized SimDisk kill(long seed) {
    faults.cutNow();
    handles.files().forEach(SimFile::close);
    return new SimDisk(tree, clock, seed, freeBytes, rules);
  }

  private SimDisk imageAfter(CrashLuck luck, long seed) {
    SimTree after = tree.afterCrash(luck);
    long spaceBytes = freeBytes + tree.totalBytes();
    return new SimDisk(after, clock, seed, Math.max(0, spaceBytes - after.totalBytes()), rules);
  }

  /** Returns the disk after an orderly restart, with everything durable. This one stops working. */
  public synchronized SimDisk restart(long seed) {
    faults.cutNow();
    return new SimDisk(tree.afterCrash(CrashLuck.losesNothing()), clock, seed, freeBytes, rules);
  }

  /** A copy of what programs see now, without this disk's faults. */
  public synchronized SimDisk snapshot() {
    return new SimDisk(tree.afterCrash(CrashLuck.losesNothing()), clock, 0, freeBytes, rules);
  }

  /** From now on this many bytes may be written. */
  public synchronized void limitSpace(long usableBytes) {
    freeBytes = usableBytes;
  }

  /**
   * Checks that nothing was left open. The check is skipped after a power cut.
   *
   * @throws IllegalStateException naming each open file, with the stack that opened it
   */
  @Override
  public synchronized void close() {
    if (!isPowerCut()) {
      handles.requireNone();
    }
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    return names.list(directory);
  }

  @Override
  public synchronized boolean exists(Path path) {
    faults.requirePower();
    return tree.find(path) != null;
  }

  @Override
  public synchronized boolean isDirectory(Path path) {
    faults.requirePower();
    return tree.find(path) instanceof SimDirectory;
  }

  @Override
  public long sizeBytes(Path file) throws IOException {
    return call(Kind.SIZE, file, () -> (long) tree.file(file).sizeBytes());
  }

  @Override
  public long modifiedMs(Path file) throws IOException {
    return call(Kind.MODIFIED, file, () -> tree.file(file).modifiedMs());
  }

  @Override
  public void setModifiedMs(Path file, long timeMs) throws IOException {
    change(Kind.SET_MODIFIED, file, () -> tree.file(file).setModifiedMs(timeMs));
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    change(Kind.CREATE_DIRECTORIES, directory, () -> tree.createDirectories(directory));
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return names.create(file);
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return names.open(file);
  }

  @Override
  public DiskFile openReadOnly(Path file) throws IOException {
    return names.openReadOnly(file);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    names.rename(from, to);
  }

  @Override
  public void delete(Path path) throws IOException {
    names.delete(path);
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    names.syncDirectory(directory);
  }

  @Override
  public ByteBuffer readFirst(Path file, int maxBytes) throws IOException {
    return names.readFirst(file, maxBytes);
  }

  @Override
  public boolean isReserved(String name) {
    return names.isReserved(name);
  }

  private final class Names extends ForwardingDisk {
    Names() {
      super(SimDisk.this);
    }

    @Override
    public boolean isReserved(String name) {
      return false;
    }

    @Override
    public ByteBuffer readFirst(Path file, int maxBytes) throws IOException {
      try (DiskFile opened = openReadOnly(file)) {
        ByteBuffer contents = ByteBuffer.allocate((int) Math.min(opened.sizeBytes(), maxBytes));
        opened.read(contents, 0);
        return contents.flip();
      }
    }

    @Override
    public List<String> list(Path directory) throws IOException {
      return call(Kind.LIST, directory, () -> tree.list(directory));
    }

    @Override
    public DiskFile create(Path file) throws IOException {
      return call(
          Kind.CREATE,
          file,
          () ->
              new SimFile(
                  SimDisk.this, file, tree.create(file, clock.millis()), SimFile.Mode.READ_WRITE));
    }

    @Override
    public DiskFile open(Path file) throws IOException {
      return call(
          Kind.OPEN,
          file,
          () -> new SimFile(SimDisk.this, file, tree.file(file), SimFile.Mode.READ_WRITE));
    }

    @Override
    public DiskFile openReadOnly(Path file) throws IOException {
      return call(
          Kind.OPEN,
          file,
          () -> new SimFile(SimDisk.this, file, tree.file(file), SimFile.Mode.READ_ONLY));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
      change(Kind.RENAME, from, () -> unlinked(tree.rename(from, to)));
    }

    @Override
    public void delete(Path path) throws IOException {
      change(Kind.DELETE, path, () -> unlinked(tree.delete(path)));
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
      change(Kind.SYNC_DIRECTORY, directory, () -> tree.sync(directory));
    }
  }

  /** Opens files faster, but {@link #close} then cannot say where a file was opened. */
  public synchronized void keepNoStacks() {
    handles.keepsStacks = false;
  }

  /** From now on {@link #openFileSystem} succeeds. A disk after a crash needs this call again. */
  public synchronized SimDisk withFileSystemSync() {
    syncsFileSystem = true;
    return this;
  }

  /** A sync is a call of the kind {@link Kind#SYNC_FILE_SYSTEM}. If it fails it has no effect. */
  @Override
  public synchronized Optional<FileSystemSync> openFileSystem(Path directory, int savedSyncs) {
    return syncsFileSystem ? Optional.of(new SimFileSystemSync(directory)) : Optional.empty();
  }

  private final class SimFileSystemSync implements FileSystemSync {
    private final Path directory;

    SimFileSystemSync(Path directory) {
      this.directory = directory;
      handles.opened(this, "file system of", directory);
    }

    @Override
    public boolean covers(Path other) {
      return true;
    }

    @Override
    public void sync() throws IOException {
      change(Kind.SYNC_FILE_SYSTEM, directory, tree::syncAll);
    }

    @Override
    public void close() {
      synchronized (SimDisk.this) {
        handles.closed(this);
      }
    }
  }

  @Override
  public DiskLock lock(Path file) throws IOException {
    return call(Kind.LOCK, file, () -> takeLock(file));
  }

  private DiskLock takeLock(Path file) throws IOException {
    SimContents contents = exists(file) ? tree.file(file) : tree.create(file, clock.millis());
    if (!locked.add(contents)) {
      throw new DiskLockedException(file);
    }
    SimLock lock = new SimLock(contents);
    handles.opened(lock, "lock on", file);
    return lock;
  }

  private final class SimLock implements DiskLock {
    private final SimContents contents;

    SimLock(SimContents contents) {
      this.contents = contents;
    }

    @Override
    public void close() {
      synchronized (SimDisk.this) {
        if (handles.closed(this)) {
          locked.remove(contents);
        }
      }
    }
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
    return call(Kind.USABLE, path, () -> freeBytes);
  }

  @Override
  public long totalBytes(Path path) throws IOException {
    return call(Kind.TOTAL, path, () -> freeBytes + tree.totalBytes());
  }

  /** The effect of a successful call. */
  interface Effect<T> {
    T happen() throws IOException;
  }

  /** The effect of a successful call that has no result. */
  interface Change {
    void happen() throws IOException;
  }

  <T> T call(Kind kind, Path path, Effect<T> effect) throws IOException {
    return call(new DiskCall(kind, path), effect, () -> {});
  }

  void change(Kind kind, Path path, Change change) throws IOException {
    changeOrElse(kind, path, change, () -> {});
  }

  /**
   * @param ifFailing the partial effect of the change if a failure is injected
   */
  void changeOrElse(Kind kind, Path path, Change change, Change ifFailing) throws IOException {
    call(
        new DiskCall(kind, path),
        () -> {
          change.happen();
          return null;
        },
        ifFailing);
  }

  private synchronized <T> T call(DiskCall call, Effect<T> effect, Change ifFailing)
      throws IOException {
    switch (faults.next(call)) {
      case FAILS -> {
        ifFailing.happen();
        throw new IOException("simulated failure of call %d: %s".formatted(faults.calls(), call));
      }
      case CUTS_POWER -> {
        if (call.isDoneWhenCut()) {
          happenUnseen(effect);
        }
        faults.requirePower();
      }
      case WORKS -> {}
    }
    return effect.happen();
  }

  private static void happenUnseen(Effect<?> effect) {
    try {
      effect.happen();
    } catch (IOException e) {
      // a call that could not have worked changes nothing, and its caller sees the power cut
    }
  }

  synchronized void opened(SimFile file, SimContents contents) {
    contents.opened();
    handles.opened(file, "file", file.path());
  }

  synchronized void closed(SimFile file, SimContents contents) {
    if (handles.closed(file)) {
      contents.closed();
      freeIfGone(contents);
    }
  }

  private void unlinked(SimNode node) {
    if (node instanceof SimContents contents) {
      contents.unlinked();
      freeIfGone(contents);
    }
  }

  private void freeIfGone(SimContents contents) {
    if (contents.isGone()) {
      freeBytes += contents.sizeBytes();
    }
  }

  /** Takes up to this much free space, and returns how much it took. */
  synchronized long takeSpace(long bytes) {
    long taken = Math.min(bytes, freeBytes);
    freeBytes -= taken;
    return taken;
  }

  synchronized void giveBackSpace(long bytes) {
    freeBytes += bytes;
  }

  void synced(Path path, SimContents file) throws IOException {
    tree.synced(path, file);
  }

  long nowMs() {
    return clock.millis();
  }

  /** How much of a failing write still happens. */
  synchronized int partOf(int bytes) {
    return random.nextBoolean() ? 0 : random.nextInt(bytes + 1);
  }

  synchronized void writeBackNowAndThen(SimContents contents) {
    if (random.nextInt(WRITE_BACK_ONE_IN) == 0) {
      contents.writeBack(random);
    }
  }
}
