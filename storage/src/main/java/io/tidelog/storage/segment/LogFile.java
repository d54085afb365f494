package io.tidelog.storage.segment;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.filecache.Descriptor;
import io.tidelog.storage.filecache.FileCache;
import io.tidelog.storage.filecache.FileLocation;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.scan.TruncatedFileException;
import io.tidelog.storage.scan.WalkWindow;
import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.WritableByteChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The {@code .log} file of a segment. Its descriptor belongs to the {@link FileCache}: a call opens
 * the file if necessary, and the descriptor cannot be evicted until the call returns. One thread
 * writes, one syncs, and any number read.
 *
 * <p>A pin keeps the contents readable, but takes no descriptor while the file has its name. The
 * owner has the first pin, and the last unpin closes the file for good.
 *
 * <p>A dirty file is evicted without an fsync, which would stall the thread that needs the
 * descriptor. Linux reports a writeback error to a later descriptor too, unless it has dropped the
 * inode meanwhile. In that case it has dropped the pages as well, so {@link #syncBatches} finds the
 * loss by reading the batches back.
 *
 * <p>After a failed writeback, Linux keeps the pages as clean: reads return their bytes, and no
 * later fsync writes them. The next process cannot see that. So bytes that an earlier process has
 * left unsynced count as durable only after this process has written them again.
 */
final class LogFile implements DiskFile {
  private static final int REWRITE_BYTES = 256 << 10;

  private final FileLocation location;
  private final AtomicInteger pins = new AtomicInteger(1);
  private volatile Descriptor descriptor;

  /** Whether the path may now name another file. */
  private volatile boolean isDetached;

  /** Keeps a detached file open for its pins. Guarded by this. */
  private Descriptor retained;

  /** The end of the last write, even of one that failed. */
  private volatile int writtenTo;

  private boolean isAccessTimeFrozen;

  private volatile int syncedTo;

  /** Unsynced bytes below this position were written through a descriptor that is closed. */
  private volatile int unconfirmedTo;

  /** The bytes that an earlier process has left unsynced, if the range is not empty. */
  private volatile int inheritedFrom = Integer.MAX_VALUE;

  private volatile int inheritedTo;

  /** From {@link #inheritedFrom} to here, recovery has found only valid batches. */
  private volatile int inheritedValidTo;

  /** Of a sync, or of closing the descriptor, where some file systems report a failed write. */
  private volatile IOException writeBackFailure;

  /** Counts truncations. Until one is synced, a power cut may bring its bytes back. */
  private final AtomicInteger truncations = new AtomicInteger();

  private volatile int syncedTruncations;

  private final Object syncing = new Object();

  private volatile Optional<HandOver> handOver = Optional.empty();

  /** After a truncation, the bytes from a position on belong to a successor with the same file. */
  private record HandOver(int position, LogFile successor) {}

  LogFile(FileLocation location, int sizeBytes) {
    this.location = location;
    this.writtenTo = sizeBytes;
    this.syncedTo = sizeBytes;
  }

  /** Creates the file. An empty one, which a failed roll may have left, is replaced. */
  synchronized void create() throws IOException {
    Disk disk = location.disk();
    Path path = path();
    try {
      cache(disk.create(path)).release();
    } catch (FileAlreadyExistsException e) {
      if (disk.sizeBytes(path) > 0) {
        throw e;
      }
      disk.delete(path);
      cache(disk.create(path)).release();
    }
  }

  // ---- Pins

  /**
   * Takes a pin, after checking that the file can be opened.
   *
   * @return false if the file is no longer available
   */
  boolean pin() throws IOException {
    int now;
    do {
      now = pins.get();
      if (now == 0) {
        return false;
      }
    } while (!pins.compareAndSet(now, now + 1));
    boolean isPinned = false;
    try {
      if (isDetached) {
        isPinned = retain();
      } else {
        acquire().release();
        isPinned = true;
      }
      return isPinned;
    } finally {
      if (!isPinned) {
        unpin();
      }
    }
  }

  /** Releases a pin; the last one closes the file, so that a deleted file frees its space. */
  void unpin() throws IOException {
    if (pins.decrementAndGet() == 0) {
      closeForGood();
    }
  }

  boolean isClosed() {
    return pins.get() == 0;
  }

  /** Call before the file is renamed or deleted. It is never opened by name again. */
  synchronized void detach() {
    if (isDetached) {
      return;
    }
    isDetached = true; // Set first: a concurrent pin either sees it, or is counted below.
    if (pins.get() > 1 && location.cache().tryRetain()) {
      try {
        Descriptor open = tryAcquire();
        retained = open != null ? open : cache(openByName());
      } catch (IOException readersFailAndRetry) {
        location.cache().endRetain();
      }
    }
  }

  private synchronized boolean retain() {
    if (retained == null && location.cache().tryRetain()) {
      retained = tryAcquire();
      if (retained == null) {
        location.cache().endRetain();
      }
    }
    return retained != null;
  }

  private synchronized void closeForGood() throws IOException {
    Descriptor last = descriptor;
    descriptor = null;
    if (retained != null) {
      retained.release();
      retained = null;
      location.cache().endRetain();
    }
    if (last != null && location.cache().descriptors().remove(last)) {
      last.release();
    }
  }

  // ---- Truncation under readers

  void handOverFrom(int position, LogFile successor) {
    handOver = Optional.of(new HandOver(position, successor));
    successor.inheritedFrom = inheritedFrom;
    successor.inheritedTo = inheritedTo;
    successor.inheritedValidTo = inheritedValidTo;
  }

  /** How many bytes of a range have survived all truncations, also those of the successors. */
  private long keptBytes(long position, long count) {
    long kept = count;
    for (Optional<HandOver> next = handOver;
        next.isPresent();
        next = next.get().successor.handOver) {
      kept = Math.min(kept, Math.max(0, next.get().position - position));
    }
    return kept;
  }

  // ---- The descriptor

  private Descriptor acquire() throws IOException {
    Descriptor open = tryAcquire();
    return open != null ? open : reopen();
  }

  private Descriptor tryAcquire() {
    Descriptor known = descriptor;
    return known != null && known.tryAcquire() ? known : null;
  }

  private synchronized Descriptor reopen() throws IOException {
    Descriptor open = tryAcquire();
    if (open != null) {
      return open;
    }
    if (isDetached) {
      throw new NoSuchFileException(path().toString(), null, "the segment was deleted or replaced");
    }
    if (pins.get() == 0) {
      throw new ClosedChannelException();
    }
    try {
      return cache(openByName());
    } catch (NoSuchFileException _) {
      throw new NoSuchFileException(
          path().toString(), null, "another program has deleted the file");
    }
  }

  private DiskFile openByName() throws IOException {
    unconfirmedTo = writtenTo;
    return location.disk().open(path());
  }

  /** Returns the descriptor acquired. */
  private Descriptor cache(DiskFile file) {
    Descriptor opened = new Descriptor(file, this::failedToClose);
    location.cache().addLogDescriptor(opened);
    descriptor = opened;
    return opened;
  }

  private void failedToClose(IOException failure) {
    if (writtenTo > syncedTo) {
      writeBackFailure = failure;
    }
  }

  // ---- Durability

  int writtenTo() {
    return writtenTo;
  }

  /** How many bytes the next {@link #syncBatches} will have to read back. */
  int unconfirmedBytes() {
    Descriptor known = descriptor;
    boolean isWatched = known != null && known.isOpen() && unconfirmedTo <= syncedTo;
    return isWatched ? 0 : Math.max(0, writtenTo - syncedTo);
  }

  /** See {@link Segment#isOnlyAppended}. */
  boolean isOnlyAppended() {
    return truncations.get() == syncedTruncations && writeBackFailure == null;
  }

  /** See {@link Segment#inheritUnsynced}. */
  void inheritUnsynced(int from, int validTo) {
    if (from <= inheritedFrom || from == inheritedValidTo) {
      inheritedValidTo = validTo;
    }
    inheritedFrom = Math.min(inheritedFrom, from);
    inheritedTo = writtenTo;
  }

  /**
   * Makes the batches below a position durable.
   *
   * @throws SyncFailedException if it is unknown what is on disk
   * @throws IOException if the file could not be opened or written; a later call may succeed
   */
  void syncBatches(int to) throws IOException {
    // Linux reports a write-back error to only one of the syncs of a descriptor.
    synchronized (syncing) {
      Descriptor open = acquire();
      try {
        int covered = truncations.get();
        rewriteInherited(open.file());
        syncAlone(open.file(), to);
        syncedTruncations = covered;
        inheritedTo = 0;
      } finally {
        open.release();
      }
    }
  }

  /** Durably changes written bytes. A rewrite beside it could put the old ones back. */
  void overwrite(ByteBuffer bytes, long position) throws IOException {
    synchronized (syncing) {
      try (DiskFile file = location.disk().open(path())) {
        file.write(bytes, position);
        file.sync();
      }
    }
  }

  /** Appends are beyond these bytes, and no truncation runs beside a sync. */
  private void rewriteInherited(DiskFile file) throws IOException {
    int to = inheritedTo;
    if (inheritedFrom >= to) {
      return;
    }
    ByteBuffer bytes = ByteBuffer.allocate(Math.min(REWRITE_BYTES, to - inheritedFrom));
    for (int at = inheritedFrom; at < to; at += bytes.limit()) {
      if (file.read(bytes.clear().limit(Math.min(bytes.capacity(), to - at)), at) <= 0) {
        return; // Another program has truncated the file, which its readers report.
      }
      file.write(bytes.flip(), at);
    }
  }

  private void syncAlone(DiskFile file, int to) throws IOException {
    try {
      if (writeBackFailure != null) {
        throw writeBackFailure;
      }
      file.sync();
      requireAtPath(to);
      if (unconfirmedTo > syncedTo) {
        readBack(file, syncedTo, to);
      }
      // If the kernel has dropped the pages since recovery, the rewrite has copied the disk's hole.
      int validTo = Math.min(inheritedValidTo, inheritedTo);
      if (inheritedFrom < validTo) {
        readBack(file, inheritedFrom, validTo);
      }
      syncedTo = to;
    } catch (IOException e) {
      writeBackFailure = e;
      SyncFailedException failed = new SyncFailedException(e.getMessage());
      failed.initCause(e);
      throw failed;
    }
  }

  /**
   * Writes and syncs of a deleted file succeed. A file that has taken its name lacks the later
   * writes, so the size shows both cases.
   */
  void requireAtPath(int writtenBytes) throws IOException {
    String change;
    try {
      if (location.disk().sizeBytes(path()) >= writtenBytes) {
        return;
      }
      change = "replaced or truncated";
    } catch (NoSuchFileException _) {
      change = "deleted";
    }
    if (!isDetached) { // Read afterwards: the log detaches a file before it renames it.
      throw new IOException(
          "another program has %s %s. Put the file back if you have a copy, and restart"
              .formatted(change, path()));
    }
  }

  private static void readBack(DiskFile file, int from, int to) throws IOException {
    LogPart part = new LogPart(from, to, LogPart.AS_FOUND, LogPart.OPEN);
    SoundWalk.Reading reading = new SoundWalk.Reading(part, SoundWalk.Trust.NONE, lost -> {});
    int validTo = from;
    try (WalkWindow window = WalkWindow.borrow()) {
      SoundWalk walk = SoundWalk.in(window, file, reading).checking(from, to);
      while (walk.next() && walk.position() == validTo) {
        validTo = walk.end();
      }
    }
    if (validTo < to) {
      throw new IOException(
          "%s: the batch that was written at byte %d did not reach the disk"
              .formatted(file.path(), validTo));
    }
  }

  // ---- DiskFile

  @Override
  public Path path() {
    return location.path();
  }

  @Override
  public long sizeBytes() throws IOException {
    Descriptor open = acquire();
    try {
      return open.file().sizeBytes();
    } finally {
      open.release();
    }
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    Descriptor open = acquire();
    try {
      int read = open.file().read(target, position);
      int kept = (int) keptBytes(position, read); // Afterwards: a truncation may overlap the read.
      target.position(target.position() - (read - kept));
      return kept;
    } finally {
      open.release();
    }
  }

  @Override
  public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
    Descriptor open = acquire();
    try {
      long sent = open.file().transferTo(position, keptBytes(position, count), target);
      long kept = keptBytes(position, sent);
      if (kept < sent) {
        throw new TruncatedFileException(path(), position + kept, position + sent);
      }
      return sent;
    } finally {
      open.release();
    }
  }

  @Override
  public void write(ByteBuffer source, long position) throws IOException {
    Descriptor open = acquire();
    try {
      writtenTo = Math.toIntExact(position + source.remaining());
      open.file().write(source, position);
      afterWrite(open.file());
    } finally {
      open.release();
    }
  }

  @Override
  public void write(ByteBuffer[] sources, long position) throws IOException {
    long end = position;
    for (ByteBuffer source : sources) {
      end += source.remaining();
    }
    Descriptor open = acquire();
    try {
      writtenTo = Math.toIntExact(end);
      open.file().write(sources, position);
      afterWrite(open.file());
    } finally {
      open.release();
    }
  }

  /** Followers must be able to fetch the last records from a leader whose disk hangs. */
  private void afterWrite(DiskFile file) {
    if (!isAccessTimeFrozen) {
      isAccessTimeFrozen = true;
      file.freezeAccessTime();
    }
  }

  @Override
  public void truncate(long sizeBytes) throws IOException {
    Descriptor open = acquire();
    try {
      open.file().truncate(sizeBytes);
      truncations.incrementAndGet();
      writtenTo = (int) Math.min(writtenTo, sizeBytes);
      inheritedTo = (int) Math.min(inheritedTo, sizeBytes);
      if (syncedTo > sizeBytes) {
        syncedTo = (int) sizeBytes;
      }
      if (unconfirmedTo > sizeBytes) {
        unconfirmedTo = (int) sizeBytes;
      }
    } finally {
      open.release();
    }
  }

  @Override
  public void sync() throws IOException {
    Descriptor open = acquire();
    try {
      open.file().sync();
    } finally {
      open.release();
    }
  }

  @Override
  public ByteBuffer map(long position, long sizeBytes) {
    throw new UnsupportedOperationException("A map would outlive the cached descriptor");
  }

  /** The same as {@link #unpin}. */
  @Override
  public void close() throws IOException {
    unpin();
  }
}
