package io.tidelog.storage.filecache;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.NotAFileException;
import io.tidelog.storage.scan.CorruptLogException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.IntConsumer;

/**
 * A file of fixed-size entries that is appended to and searched. New entries are buffered and
 * written a chunk at a time. Written entries are read through {@link IndexPages}.
 *
 * <p>One thread appends; others read entries below {@link #entries} at the same time, without a
 * lock: an entry is put into memory first and counted after.
 */
public final class IndexFile {
  private static final int FIRST_TAIL_BYTES = 64;
  private static final int CHUNK_BYTES = 4096;

  /** With thousands of logs in a small heap, chunks shrink to this size. */
  private static final int SMALLEST_CHUNK_BYTES = 512;

  private static final ByteBuffer NO_TAIL = ByteBuffer.allocate(0);

  /** The suffix for renaming a directory that has the file's name. */
  private static final String DIRECTORY = ".directory";

  private final FileLocation location;
  private final int entryBytes;
  private volatile Contents contents;

  private volatile int entries;

  /** Whether the file still belongs to the index that this one will replace. */
  private boolean awaitsFile;

  private boolean isAccessTimeFrozen;

  /** The number of entries when the file was opened; -1 if this process created it. */
  private volatile int foundEntries = -1;

  /**
   * Where the entries are.
   *
   * @param pages the entries that are in the file
   * @param written how many entries are in the file
   * @param tail the entries after these, from position 0
   */
  private record Contents(IndexPages pages, int written, ByteBuffer tail) {}

  private IndexFile(FileLocation location, int entryBytes, int entries) {
    this.location = location;
    this.entryBytes = entryBytes;
    this.contents = new Contents(new IndexPages(location, entryBytes), entries, NO_TAIL);
    this.entries = entries;
  }

  /** Creates an empty file. Replaces a file of this name, and renames a directory of this name. */
  public static IndexFile create(FileLocation location, int entryBytes) throws IOException {
    Disk disk = location.disk();
    Path path = location.path();
    try {
      disk.create(path).close();
    } catch (FileAlreadyExistsException inTheWay) {
      if (disk.isDirectory(path)) {
        disk.rename(path, path.resolveSibling(path.getFileName() + DIRECTORY));
      } else {
        disk.delete(path);
      }
      disk.create(path).close();
    }
    return new IndexFile(location, entryBytes, 0);
  }

  /** An empty index that writes nothing before {@link #replaceFile}. */
  public static IndexFile inMemory(FileLocation location, int entryBytes) {
    IndexFile index = new IndexFile(location, entryBytes, 0);
    index.awaitsFile = true;
    return index;
  }

  /** Puts an empty file in the place of the old one. The next write fills it. */
  public synchronized void replaceFile() throws IOException {
    create(location, entryBytes);
    awaitsFile = false;
  }

  /** An empty index without a file. Writing the first entries creates the file. */
  public static IndexFile absent(FileLocation location, int entryBytes) {
    return new IndexFile(location, entryBytes, 0);
  }

  /**
   * Opens an existing file, and removes the zeros that Kafka may have preallocated after the last
   * entry.
   *
   * @throws CorruptLogException if its length is not a whole number of entries
   */
  public static IndexFile openPadded(FileLocation location, int entryBytes) throws IOException {
    IndexFile index = open(location, entryBytes);
    index.keepFirst(index.unpadded());
    return index;
  }

  /** Like {@link #openPadded}, but read-only: the file is not changed. */
  public static IndexFile viewPadded(FileLocation location, int entryBytes) throws IOException {
    IndexFile index = open(location, entryBytes);
    return new IndexFile(location, entryBytes, index.unpadded());
  }

  /**
   * Opens an existing file.
   *
   * @throws CorruptLogException if its length is not a whole number of entries
   */
  public static IndexFile open(FileLocation location, int entryBytes) throws IOException {
    Path path = location.path();
    long sizeBytes = sizeOfFile(location.disk(), path);
    if (sizeBytes % entryBytes != 0 || sizeBytes > Integer.MAX_VALUE) {
      throw new CorruptLogException(
          path,
          sizeBytes,
          "the file has " + sizeBytes + " bytes, expected a multiple of " + entryBytes);
    }
    IndexFile index = new IndexFile(location, entryBytes, (int) (sizeBytes / entryBytes));
    index.foundEntries = index.entries;
    return index;
  }

  private static long sizeOfFile(Disk disk, Path path) throws IOException {
    try {
      return disk.sizeBytes(path);
    } catch (NotAFileException other) {
      throw new CorruptLogException(
          path, 0, "the path is %s, expected a file".formatted(other.found()));
    }
  }

  /**
   * Returns the number of entries before the zeros that Kafka preallocates for an active segment.
   * Entries increase and only padding is all zeros, so a binary search finds where it begins.
   */
  private int unpadded() throws IOException {
    if (entries == 0 || !isZero(entries - 1)) {
      return entries;
    }
    int low = 0;
    int high = entries - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (isZero(middle)) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  private boolean isZero(int entry) throws IOException {
    for (int field = 0; field < entryBytes; field += Integer.BYTES) {
      if (intAt(entry, field) != 0) {
        return false;
      }
    }
    return true;
  }

  public Path path() {
    return location.path();
  }

  public int entries() {
    return entries;
  }

  /** Sets what may stay open between two searches, until the file is truncated. */
  public void keep(IndexHandles.Keep allowed) {
    contents.pages.handles().keep(allowed);
  }

  /** Whether the index is unchanged since it was opened, and the file still has all entries. */
  public boolean isAsFound() {
    return entries == foundEntries && isWritten();
  }

  /** Whether the file has all entries. */
  public boolean isWritten() {
    try {
      return entries == contents.written
          && location.disk().sizeBytes(path()) == (long) entries * entryBytes;
    } catch (IOException toldByTheNextSync) {
      return false;
    }
  }

  public int intAt(int entry, int field) throws IOException {
    return (int) valueAt(entry, field, Width.UNSIGNED_INT);
  }

  public long longAt(int entry, int field) throws IOException {
    return valueAt(entry, field, Width.LONG);
  }

  private long valueAt(int entry, int field, Width width) throws IOException {
    Contents now = contents;
    return entry < now.written
        ? now.pages.value(entry, field, width, now.written)
        : width.read(now.tail, (entry - now.written) * entryBytes + field);
  }

  /** How a number in an entry is written. */
  public enum Width {
    UNSIGNED_INT,
    LONG;

    long read(ByteBuffer bytes, int at) {
      return this == LONG ? bytes.getLong(at) : Integer.toUnsignedLong(bytes.getInt(at));
    }
  }

  /**
   * The last entry whose value in this field is at most the key, or -1. The field's values must not
   * decrease from one entry to the next.
   */
  public int floor(int field, Width width, long key) throws IOException {
    return floor(field, width, key, null);
  }

  /** The same; {@code probes}, unless null, receives each entry that the search compares. */
  public int floor(int field, Width width, long key, IntConsumer probes) throws IOException {
    int count = entries;
    Contents now = contents;
    if (count > now.written) {
      if (probes != null) {
        probes.accept(now.written);
      }
      if (now.written == 0 || width.read(now.tail, field) <= key) {
        int inTail = count - now.written;
        int found = IndexPages.floor(now.tail, field, inTail, entryBytes, width, key);
        IndexPages.reportProbes(now.written, inTail, found, probes);
        location.cache().countLookup(FileCache.Source.CACHE);
        return now.written + found;
      }
    }
    int inFile = Math.min(count, now.written);
    return inFile == 0 ? -1 : now.pages.floor(inFile, field, width, key, now.written, probes);
  }

  /**
   * Returns buffer space for one more entry. The caller writes the entry there and then calls
   * {@link #published}. A full chunk is first written to the file. If that fails, as on a full
   * disk, the entries stay in memory until a write succeeds, because an index is only a cache and
   * must not fail an append.
   */
  public synchronized ByteBuffer roomForOne() {
    int wanted = (entries - contents.written + 1) * entryBytes;
    int capacity = contents.tail.capacity();
    if (wanted > CHUNK_BYTES
        || (wanted > Math.max(capacity, SMALLEST_CHUNK_BYTES)
            && !location.cache().allowsIndexBuffer(2 * capacity))) {
      writeIfPossible();
    }
    Contents now = contents;
    ByteBuffer tail = now.tail;
    int used = (entries - now.written) * entryBytes;
    if (used + entryBytes > tail.capacity()) {
      tail =
          ByteBuffer.allocate(Math.max(FIRST_TAIL_BYTES, 2 * tail.capacity()))
              .put(0, tail, 0, used);
      contents = new Contents(now.pages, now.written, tail);
    }
    return tail.position(used); // Readers use absolute positions.
  }

  /** Makes the entry that was put into {@link #roomForOne} visible. */
  public synchronized void published() {
    entries = entries + 1;
  }

  /**
   * Writes what is still in memory to the file.
   *
   * @throws CorruptLogException if the file was truncated or removed
   */
  synchronized void write() throws IOException {
    Contents now = contents;
    int tailEntries = entries - now.written;
    if (tailEntries == 0 || awaitsFile) {
      return;
    }
    try (DiskFile file = openToWrite()) {
      requireWritten(file, contents.written);
      file.write(now.tail.slice(0, tailEntries * entryBytes), (long) now.written * entryBytes);
      if (now.written == 0) {
        file.truncate((long) tailEntries * entryBytes); // The old contents may be longer.
      }
      if (!isAccessTimeFrozen) { // A fetch may read these entries while the disk hangs.
        isAccessTimeFrozen = true;
        file.freezeAccessTime();
      }
    }
    contents = new Contents(now.pages, now.written + tailEntries, NO_TAIL);
  }

  private DiskFile openToWrite() throws IOException {
    Disk disk = location.disk();
    return contents.written > 0 || disk.exists(path()) ? openWritten() : disk.create(path());
  }

  private DiskFile openWritten() throws IOException {
    try {
      return location.disk().open(path());
    } catch (NoSuchFileException gone) {
      throw IndexHandles.missing(location);
    }
  }

  private void requireWritten(DiskFile file, int written) throws IOException {
    IndexHandles.requireWritten(location, file, (long) written * entryBytes);
  }

  /**
   * Writes what is in memory and makes the file durable.
   *
   * @throws CorruptLogException if the file was truncated or removed
   */
  public void sync() throws IOException {
    write();
    try (DiskFile file = openWritten()) {
      requireWritten(file, contents.written);
      file.sync();
    }
  }

  /**
   * Keeps the first entries only. The file is replaced rather than truncated, since a reader may
   * have it open.
   */
  public synchronized void keepFirst(int kept) throws IOException {
    if (kept >= entries) {
      return;
    }
    keep(IndexHandles.Keep.NOTHING);
    write();
    ByteBuffer bytes = ByteBuffer.allocate(kept * entryBytes);
    try (DiskFile file = location.disk().openReadOnly(path())) {
      file.read(bytes, 0);
    }
    replaceWith(bytes.flip());
  }

  /** Like {@link #keepFirst} without a copy, for an index that nobody else reads. */
  public synchronized void truncateTo(int kept) throws IOException {
    keep(IndexHandles.Keep.NOTHING);
    write();
    try (DiskFile file = openWritten()) {
      file.truncate((long) kept * entryBytes);
    }
    shrunkTo(kept);
  }

  /** As {@link #write}; but if that fails the entries stay in memory. */
  public void writeIfPossible() {
    try {
      write();
    } catch (IOException keptInMemory) {
      // The next chunk or sync retries, and a sync reports the failure.
    }
  }

  private void replaceWith(ByteBuffer bytes) throws IOException {
    int kept = bytes.remaining() / entryBytes;
    Disk disk = location.disk();
    Path fresh = location.withEnding(".new").path();
    if (disk.exists(fresh)) {
      disk.delete(fresh);
    }
    try (DiskFile file = disk.create(fresh)) {
      file.write(bytes, 0);
      file.freezeAccessTime();
    }
    disk.rename(fresh, path());
    shrunkTo(kept);
  }

  private void shrunkTo(int kept) {
    foundEntries = -1;
    entries = kept;
    contents = new Contents(new IndexPages(location, entryBytes), kept, NO_TAIL);
  }
}
