package io.tidelog.storage.segment;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFullException;
import io.tidelog.storage.filecache.FileLocation;
import io.tidelog.storage.filecache.IndexFile;
import io.tidelog.storage.filecache.IndexFile.Width;
import io.tidelog.storage.filecache.IndexPages;
import io.tidelog.storage.scan.CorruptLogException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * The {@code .txnindex} of a segment: the aborted transactions whose markers are in it, by
 * ascending marker offset. {@link TxnIndexWalk} documents the format. The first entry creates the
 * file, and each entry is written at once. If the write fails, the entry stays in memory until one
 * succeeds, since it can be rebuilt from the log.
 *
 * <p>The log ensures that one thread at a time changes it. Any number may search it concurrently.
 */
public final class TxnIndex {
  private static final int CHECKED_AT_STARTUP = IndexPages.ENTRIES;

  /** Most segments have no aborted transaction, and share this. */
  private static final OptionalLong SUM_OF_NONE = OptionalLong.of(0);

  private final FileLocation location;
  private volatile IndexFile file;
  private volatile boolean isChecked;

  /** The checksum of the right entries, if it is known. Changed under the monitor. */
  private volatile OptionalLong rightSum = OptionalLong.empty();

  TxnIndex(Disk disk, Path path) {
    this(FileLocation.of(disk, path));
  }

  TxnIndex(FileLocation location) {
    this.location = location;
  }

  /** The index at a path. Its {@code .log} need not exist. */
  public static TxnIndex at(Disk disk, Path path) {
    return new TxnIndex(disk, path);
  }

  /** The path of the file, which may not exist. */
  public Path path() {
    return location.path();
  }

  /** Whether this process has checked it against the log, or built it from the log. */
  public boolean isChecked() {
    return isChecked;
  }

  /** Marks the index as matching the log. */
  public void checked() {
    isChecked = true;
  }

  /** Like {@link #checked()}, and lets the segment's summary confirm these entries. */
  public synchronized void checked(List<AbortedTransaction> entries) {
    rightSum = OptionalLong.of(entries.stream().mapToLong(TxnIndex::hash).sum());
    isChecked = true;
  }

  OptionalLong rightSum() {
    return rightSum;
  }

  /** Has no effect if the log has shown the right entries already. */
  synchronized void expectSum(long sum) {
    if (rightSum.isEmpty()) {
      rightSum = sum == 0 ? SUM_OF_NONE : OptionalLong.of(sum);
    }
  }

  /** Marks the index as checked if its entries have the expected checksum. */
  void checkBySum() throws IOException {
    IndexFile entries;
    int count;
    OptionalLong expected;
    synchronized (this) {
      entries = file();
      count = entries.entries();
      expected = rightSum;
    }
    if (expected.isPresent() && sum(entries, 0, count) == expected.getAsLong()) {
      isChecked = true;
    }
  }

  private void addToSum(long change) {
    if (rightSum.isPresent()) {
      rightSum = OptionalLong.of(rightSum.getAsLong() + change);
    }
  }

  private static long sum(IndexFile entries, int from, int to) throws IOException {
    long sum = 0;
    for (int i = from; i < to; i++) {
      sum += hash(entry(entries, i));
    }
    return sum;
  }

  private static long hash(AbortedTransaction entry) {
    long offsets =
        SegmentSummary.hash(entry.firstOffset(), entry.lastOffset(), entry.lastStableOffset());
    return SegmentSummary.hash(offsets, entry.producerId(), 0);
  }

  private IndexFile file() throws IOException {
    IndexFile known = file;
    return known != null ? known : open();
  }

  private synchronized IndexFile open() throws IOException {
    if (file == null) {
      file =
          location.disk().exists(path())
              ? IndexFile.open(location, TxnIndexWalk.ENTRY_BYTES)
              : IndexFile.absent(location, TxnIndexWalk.ENTRY_BYTES);
    }
    return file;
  }

  /** Whether no aborted transaction has its marker in the segment. */
  public boolean isEmpty() throws IOException {
    return file().entries() == 0;
  }

  int entries() throws IOException {
    return file().entries();
  }

  /** Adds the transaction whose marker was just written. */
  public synchronized void append(AbortedTransaction aborted) throws IOException {
    IndexFile entries = file();
    add(entries, aborted);
    addToSum(hash(aborted));
    entries.writeIfPossible();
  }

  private static void add(IndexFile entries, AbortedTransaction aborted) {
    ByteBuffer room = entries.roomForOne();
    room.putShort(TxnIndexWalk.VERSION).putLong(aborted.producerId());
    room.putLong(aborted.firstOffset()).putLong(aborted.lastOffset());
    room.putLong(aborted.lastStableOffset());
    entries.published();
  }

  /**
   * Adds this segment's aborted transactions that overlap {@code [from, upTo)} to a list.
   *
   * @return whether later segments cannot have any more
   */
  public boolean collect(long from, long upTo, List<AbortedTransaction> found) throws IOException {
    IndexFile entries = file();
    int count = entries.entries();
    for (int i = search(entries, from); i < count; i++) {
      AbortedTransaction aborted = entry(entries, i);
      if (aborted.firstOffset() < upTo) {
        found.add(aborted);
      }
      if (aborted.decidedBelow() >= upTo) {
        return true;
      }
    }
    return false;
  }

  /** The first entry whose marker is at or after an offset. */
  public Optional<AbortedTransaction> next(long offset) throws IOException {
    IndexFile entries = file();
    int count = entries.entries();
    int i = search(entries, offset);
    return i < count ? Optional.of(entry(entries, i)) : Optional.empty();
  }

  /** A binary search that an entry out of order has misled ends beside that entry. */
  private int search(IndexFile entries, long offset) throws IOException {
    int i = endedBefore(entries, offset);
    if (!isChecked) {
      check(entries, i - 2, i + 2, 0, Long.MAX_VALUE);
    }
    return i;
  }

  /** All entries, by ascending marker offset. */
  public List<AbortedTransaction> all() throws IOException {
    IndexFile entries = file();
    List<AbortedTransaction> all = new ArrayList<>();
    for (int i = 0; i < entries.entries(); i++) {
      all.add(entry(entries, i));
    }
    return all;
  }

  /**
   * Like {@link #all}, but validates the entries first.
   *
   * @param baseOffset the segment's base offset; the markers may be beyond its end
   * @throws CorruptLogException if an entry is invalid
   */
  public List<AbortedTransaction> sound(long baseOffset) throws IOException {
    check(baseOffset, Long.MAX_VALUE);
    return all();
  }

  /** The number of entries whose marker is below an offset. */
  private static int endedBefore(IndexFile entries, long offset) throws IOException {
    return entries.floor(TxnIndexWalk.LAST_OFFSET_AT, Width.LONG, offset - 1) + 1;
  }

  private static AbortedTransaction entry(IndexFile entries, int i) throws IOException {
    return new AbortedTransaction(
        entries.longAt(i, TxnIndexWalk.PRODUCER_ID_AT),
        entries.longAt(i, TxnIndexWalk.FIRST_OFFSET_AT),
        entries.longAt(i, TxnIndexWalk.LAST_OFFSET_AT),
        entries.longAt(i, TxnIndexWalk.LAST_STABLE_OFFSET_AT));
  }

  /** Drops the transactions whose markers are at or after an offset. */
  public synchronized void truncateTo(long offset) throws IOException {
    IndexFile entries = file();
    int kept = endedBefore(entries, offset);
    addToSum(-sum(entries, kept, entries.entries()));
    entries.keepFirst(kept);
  }

  /**
   * Checks all entries.
   *
   * @param baseOffset of the segment
   * @param end the offset after its last one
   * @throws CorruptLogException if one is invalid
   */
  public void check(long baseOffset, long end) throws IOException {
    check(file(), 0, Integer.MAX_VALUE, baseOffset, end);
  }

  /** Like {@link #check}, for a bounded number of last entries. Reads check the others. */
  public void checkLast(long baseOffset, long end) throws IOException {
    check(file(), entries() - CHECKED_AT_STARTUP, Integer.MAX_VALUE, baseOffset, end);
  }

  private void check(IndexFile entries, int from, int to, long baseOffset, long end)
      throws IOException {
    long leastMarker = baseOffset;
    for (int i = Math.max(from, 0); i < Math.min(to, entries.entries()); i++) {
      short version = (short) (entries.intAt(i, TxnIndexWalk.VERSION_AT) >>> Short.SIZE);
      AbortedTransaction aborted = entry(entries, i);
      if (version != TxnIndexWalk.VERSION) {
        throw damaged(i, "version is " + version + ", expected " + TxnIndexWalk.VERSION);
      }
      if (aborted.lastOffset() < leastMarker || aborted.lastOffset() >= end) {
        throw damaged(
            i,
            "last offset is %d, expected %d to %d"
                .formatted(aborted.lastOffset(), leastMarker, end - 1));
      }
      if (aborted.firstOffset() < 0 || aborted.firstOffset() >= aborted.lastOffset()) {
        throw damaged(
            i,
            "first offset is %d, expected less than the last offset, %d"
                .formatted(aborted.firstOffset(), aborted.lastOffset()));
      }
      if (aborted.lastStableOffset() < 0 || aborted.lastStableOffset() > end) {
        throw damaged(
            i,
            "last stable offset is %d, expected at most %d"
                .formatted(aborted.lastStableOffset(), end));
      }
      leastMarker = aborted.lastOffset() + 1;
    }
  }

  private CorruptLogException damaged(int entry, String finding) {
    return new CorruptLogException(
        path(), (long) entry * TxnIndexWalk.ENTRY_BYTES, "entry " + entry + ": " + finding);
  }

  /** Supplies aborted transactions by ascending marker offset. */
  @FunctionalInterface
  public interface Source {
    void tell(Consumer<AbortedTransaction> sink) throws IOException;
  }

  /**
   * Replaces all entries, atomically and durably. On a full disk the new entries stay in memory and
   * the file is unchanged until the next sync. A restart before then finds the same problem again.
   */
  public void replace(Source source) throws IOException {
    List<AbortedTransaction> all = new ArrayList<>();
    source.tell(all::add); // It may open the segment's indexes, whose locks come first.
    synchronized (this) {
      put(all);
      checked(all);
    }
  }

  /** Adds entries, skipping those that it already has. As durable as {@link #replace}. */
  public synchronized void addAll(List<AbortedTransaction> others) throws IOException {
    Set<AbortedTransaction> all =
        new TreeSet<>(Comparator.comparingLong(AbortedTransaction::lastOffset));
    all.addAll(all());
    if (all.addAll(others)) {
      put(List.copyOf(all));
      rightSum = OptionalLong.empty();
    }
  }

  private void put(List<AbortedTransaction> all) throws IOException {
    try {
      replaceFile(all);
      file = null;
    } catch (DiskFullException full) {
      IndexFile inMemory = IndexFile.absent(location, TxnIndexWalk.ENTRY_BYTES);
      all.forEach(aborted -> add(inMemory, aborted));
      file = inMemory;
    }
  }

  private void replaceFile(List<AbortedTransaction> all) throws IOException {
    Disk disk = location.disk();
    Path path = path();
    FileLocation replacement = location.withEnding(".new");
    Path fresh = replacement.path();
    if (disk.exists(fresh)) {
      disk.delete(fresh);
    }
    IndexFile entries = IndexFile.absent(replacement, TxnIndexWalk.ENTRY_BYTES);
    all.forEach(aborted -> add(entries, aborted));
    if (!all.isEmpty()) {
      entries.sync();
      disk.rename(fresh, path);
      disk.syncDirectory(path.getParent());
    } else if (disk.exists(path)) {
      disk.delete(path);
      disk.syncDirectory(path.getParent());
    }
  }

  /** Retries the write of the entries that a full disk has left in memory, or written in part. */
  public void writeIfPossible() {
    IndexFile known = file;
    if (known != null && known.entries() > 0) {
      known.writeIfPossible();
    }
  }

  /** Whether it has no entry that its file lacks. */
  boolean isAsFound() {
    IndexFile known = file;
    return known == null || known.entries() == 0 || known.isAsFound();
  }

  /** Whether its file, if it needs one, has all entries. */
  boolean isWritten() {
    IndexFile known = file;
    return known == null || known.entries() == 0 || known.isWritten();
  }

  /** Makes the contents durable, but not the file name. */
  void sync() throws IOException {
    if (!isEmpty()) {
      file().sync();
    }
  }

  /** Like {@link #sync()}, but only reports a truncated or removed file, which can be rebuilt. */
  void sync(Consumer<String> repairs) throws IOException {
    try {
      sync();
    } catch (CorruptLogException takenAway) {
      repairs.accept(
          takenAway.getMessage()
              + "; the transaction index will be rebuilt on the next read_committed fetch");
    }
  }
}
