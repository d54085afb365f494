package io.tidelog.storage.filecache;

import io.tidelog.storage.filecache.FileCache.Source;
import io.tidelog.storage.filecache.IndexFile.Width;
import io.tidelog.storage.scan.CorruptLogException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.IntConsumer;

/**
 * The written entries of one index file. A search finds its page among the first keys of all pages,
 * which are on the heap, and then needs only that page. {@link #ask} gets it from the map, the
 * cache or the file. Thread-safe; a hit takes no lock and allocates nothing.
 */
public final class IndexPages {
  /** A page of the offset index has 4 KiB. */
  public static final int ENTRIES = 512;

  /** The heap that a cached page takes besides its bytes. */
  private static final int OVERHEAD_BYTES = 160;

  /** A full cache takes one of so many pages that are read, so a miss leaves little garbage. */
  private static final int READS_PER_ADMISSION = 256;

  private static final Page[] NO_PAGES = {};
  private static final FirstKeys[] NO_KEYS = {};

  private final FileLocation location;
  private final int entryBytes;
  private final IndexHandles handles;

  /** Slots are read without the lock; the final fields of a page make that safe. */
  private volatile Page[] table = NO_PAGES;

  /** By the position of the field in an entry, in ints. Read like {@link #table}. */
  private volatile FirstKeys[] firstKeys = NO_KEYS;

  /** How many pages were read. Concurrent searches may miscount, which only affects statistics. */
  private int reads;

  /** A question about a field of consecutive entries, whose first value is at a buffer's index. */
  private enum Question {
    VALUE,
    FLOOR;

    long answer(ByteBuffer bytes, int at, int count, int entryBytes, Width width, long key) {
      return this == VALUE
          ? width.read(bytes, at + (count - 1) * entryBytes)
          : floor(bytes, at, count, entryBytes, width, key);
    }
  }

  IndexPages(FileLocation location, int entryBytes) {
    this.location = location;
    this.entryBytes = entryBytes;
    this.handles = new IndexHandles(location);
  }

  IndexHandles handles() {
    return handles;
  }

  /**
   * A field of an entry.
   *
   * @param written how many entries the file has
   */
  long value(int entry, int field, Width width, int written) throws IOException {
    return ask(Question.VALUE, entry / ENTRIES, entry % ENTRIES + 1, field, width, 0, written);
  }

  /** {@link IndexFile#floor} among the first {@code count} entries, of which there is one. */
  int floor(int count, int field, Width width, long key, int written, IntConsumer probes)
      throws IOException {
    handles.mapIfDue(written * entryBytes);
    int readsBefore = reads;
    int page = pageWith(count, field, width, key, written, probes);
    int first = page * ENTRIES;
    int inPage = Math.min(count - first, ENTRIES);
    int found = (int) ask(Question.FLOOR, page, inPage, field, width, key, written);
    if (found < 0 && page > 0) {
      throw new CorruptLogException(
          location.path(), (long) first * entryBytes, "entry " + first + " has changed");
    }
    reportProbes(first, inPage, found, probes);
    if (reads != readsBefore) {
      handles.countSearchThatRead();
      location.cache().countLookup(Source.READ);
    } else {
      location.cache().countLookup(handles.isMapped() ? Source.MAP : Source.CACHE);
    }
    return first + found;
  }

  /** The last page whose first key is at most this one, or else the first page. */
  private int pageWith(int count, int field, Width width, long key, int written, IntConsumer probes)
      throws IOException {
    int pages = (count - 1) / ENTRIES + 1;
    if (pages == 1) {
      return 0;
    }
    AtomicLongArray keys = firstKeys(field, pages);
    int low = 0;
    for (int left = pages; left > 1; left -= left >>> 1) {
      int middle = low + (left >>> 1);
      if (probes != null) {
        probes.accept(middle * ENTRIES);
      }
      long first = keys.getOpaque(middle);
      if (first == FirstKeys.UNKNOWN) {
        first = value(middle * ENTRIES, field, width, written);
        keys.setOpaque(middle, first);
      }
      low = first <= key ? middle : low;
    }
    return low;
  }

  /**
   * The last of {@code count} values in a buffer that is at most the key, or -1. Each round does
   * three steps of a binary search at once, so that the processor waits for memory only once.
   */
  static int floor(ByteBuffer bytes, int at, int count, int entryBytes, Width width, long key) {
    int found = -1;
    for (int left = count; left > 0; ) { // The result is found, or one of so many after it.
      int step = left / 8 + 1;
      int from = found;
      for (int entry = from + step; entry <= from + left; entry += step) {
        found = width.read(bytes, at + entry * entryBytes) <= key ? entry : found;
      }
      left = Math.min(step - 1, from + left - found);
    }
    return found;
  }

  /** Reports the entries of a buffer that a binary search with this result compares. */
  static void reportProbes(int first, int count, int found, IntConsumer probes) {
    if (probes != null) {
      int low = 0;
      for (int left = count; left > 1; left -= left >>> 1) {
        int middle = low + (left >>> 1);
        probes.accept(first + middle);
        low = middle <= found ? middle : low;
      }
      probes.accept(first + low);
    }
  }

  /**
   * Answers a question about the first {@code count} entries of a page.
   *
   * @throws CorruptLogException if the file was truncated or removed, or its map is unreadable
   */
  private long ask(
      Question question, int number, int count, int field, Width width, long key, int written)
      throws IOException {
    int position = number * ENTRIES * entryBytes;
    IndexHandles.Mapped mapped = handles.acquireMap(position + count * entryBytes);
    if (mapped != null) {
      try {
        long answer =
            question.answer(mapped.map.bytes(), position + field, count, entryBytes, width, key);
        mapped.map.throwPendingFault();
        return answer;
      } catch (InternalError fault) {
        throw new CorruptLogException(
            location.path(), position, "the mapped file was truncated or cannot be read");
      } finally {
        mapped.release();
      }
    }
    Page[] now = table;
    Page page = number < now.length ? now[number] : null;
    if (page != null && page.bytes.capacity() >= count * entryBytes) {
      page.touch();
      return question.answer(page.bytes, field, count, entryBytes, width, key);
    }
    int sizeBytes = Math.min(written - number * ENTRIES, ENTRIES) * entryBytes;
    SparePage spare = written > ENTRIES ? spareFor(number, sizeBytes) : null;
    if (spare == null) {
      ByteBuffer bytes = readIntoCache(number, sizeBytes, written);
      return question.answer(bytes, field, count, entryBytes, width, key);
    }
    try {
      if (!spare.holds(this, number, count * entryBytes)) {
        if (reads % READS_PER_ADMISSION == READS_PER_ADMISSION - 1) {
          ByteBuffer bytes = readIntoCache(number, sizeBytes, written);
          return question.answer(bytes, field, count, entryBytes, width, key);
        }
        countRead();
        handles.read(spare.clear(sizeBytes, ENTRIES * entryBytes), position, written * entryBytes);
        spare.filled(this, number);
      }
      return question.answer(spare.bytes(), field, count, entryBytes, width, key);
    } finally {
      spare.unlock();
    }
  }

  /** A locked spare page. Null if the cache has free space, or another thread has the lock. */
  private SparePage spareFor(int number, int sizeBytes) {
    FileCache cache = location.cache();
    if (cache.pages().hasRoomFor(sizeBytes + OVERHEAD_BYTES)) {
      return null;
    }
    SparePage spare = cache.sparePage((location.baseOffset() + entryBytes << 16) + number);
    return spare.tryLock() ? spare : null;
  }

  private void countRead() {
    reads++;
    location.cache().countPageRead();
  }

  private ByteBuffer readIntoCache(int number, int sizeBytes, int written) throws IOException {
    countRead();
    ByteBuffer bytes = written <= ENTRIES ? readOnlyPage(sizeBytes) : null;
    if (bytes == null) {
      bytes = ByteBuffer.allocate(sizeBytes);
      handles.read(bytes, number * ENTRIES * entryBytes, written * entryBytes);
    }
    Page page = new Page(number, bytes);
    replace(location.cache().pages(), install(page), page);
    return bytes;
  }

  /** A file of one page needs no kept descriptor. Returns null if it is too short. */
  private ByteBuffer readOnlyPage(int sizeBytes) throws IOException {
    try {
      ByteBuffer whole = location.disk().readFirst(location.path(), sizeBytes);
      return whole.remaining() == sizeBytes ? whole : null;
    } catch (NoSuchFileException gone) {
      throw IndexHandles.missing(location);
    }
  }

  private static void replace(ClockCache cache, ClockCache.Entry old, ClockCache.Entry fresh) {
    if (old != null) {
      cache.remove(old);
    }
    cache.add(fresh);
  }

  private synchronized Page install(Page page) {
    if (page.number >= table.length) {
      table = Arrays.copyOf(table, Math.max(page.number + 1, 2 * table.length));
    }
    Page[] now = table;
    Page replaced = now[page.number];
    now[page.number] = page;
    return replaced;
  }

  private AtomicLongArray firstKeys(int field, int pages) {
    FirstKeys[] now = firstKeys;
    int slot = field / Integer.BYTES;
    FirstKeys known = slot < now.length ? now[slot] : null;
    if (known != null && known.keys.length() >= pages) {
      known.touch();
      return known.keys;
    }
    FirstKeys grown = new FirstKeys(slot, known, pages);
    replace(location.cache().firstKeys(), install(grown), grown);
    return grown.keys;
  }

  private synchronized FirstKeys install(FirstKeys keys) {
    if (firstKeys == NO_KEYS) {
      firstKeys = new FirstKeys[entryBytes / Integer.BYTES];
    }
    FirstKeys[] now = firstKeys;
    FirstKeys replaced = now[keys.slot];
    now[keys.slot] = keys;
    return replaced;
  }

  private synchronized void drop(Object[] slots, int slot, ClockCache.Entry evicted) {
    if (slots[slot] == evicted) {
      slots[slot] = null;
    }
  }

  private final class Page extends ClockCache.Entry {
    private final int number;
    private final ByteBuffer bytes;

    Page(int number, ByteBuffer bytes) {
      this.number = number;
      this.bytes = bytes;
    }

    @Override
    int weight() {
      return bytes.capacity() + OVERHEAD_BYTES;
    }

    @Override
    boolean tryEvict() {
      return true; // A reader keeps its own reference to the bytes.
    }

    @Override
    void free() {
      synchronized (IndexPages.this) { // The table may be growing.
        drop(table, number, this);
      }
    }
  }

  /** One field of the first entry of each page, as far as searches have needed it. */
  private final class FirstKeys extends ClockCache.Entry {
    /** A key that happens to have this value is read again. */
    static final long UNKNOWN = Long.MIN_VALUE;

    private final int slot;
    private final AtomicLongArray keys;

    FirstKeys(int slot, FirstKeys shorter, int pages) {
      int known = shorter == null ? 0 : shorter.keys.length();
      long[] values = new long[Math.max(pages, 2 * known)];
      for (int i = 0; i < values.length; i++) {
        values[i] = i < known ? shorter.keys.getOpaque(i) : UNKNOWN;
      }
      this.slot = slot;
      this.keys = new AtomicLongArray(values);
    }

    @Override
    int weight() {
      return keys.length() * Long.BYTES + OVERHEAD_BYTES;
    }

    @Override
    boolean tryEvict() {
      return true;
    }

    @Override
    void free() {
      drop(firstKeys, slot, this);
    }
  }
}
