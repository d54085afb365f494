package io.tidelog.segment;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** The cached pages of one index file. Thread-safe; a hit takes no lock and allocates nothing. */
final class IndexPages {
  /** A page of the offset index has 4 KiB. */
  static final int ENTRIES = 512;

  /** The heap that a cached page takes besides its bytes. */
  private static final int OVERHEAD_BYTES = 160;

  private static final Page[] NONE = {};

  /** Slots are read without the lock; the final fields of a page make that safe. */
  private volatile Page[] table = NONE;

  /** The page with this number, or null unless at least so many of its bytes are cached. */
  ByteBuffer get(int number, int leastBytes) {
    Page[] now = table;
    Page page = number < now.length ? now[number] : null;
    if (page == null || page.bytes.capacity() < leastBytes) {
      return null;
    }
    page.touch();
    return page.bytes;
  }

  /** Caches a page that was read from the file, in place of a shorter version. */
  void put(int number, ByteBuffer bytes, ClockCache cache) {
    Page page = new Page(number, bytes);
    Page replaced = install(page);
    if (replaced != null) {
      cache.remove(replaced);
    }
    cache.add(page);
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

  private synchronized void drop(Page page) {
    Page[] now = table;
    if (now[page.number] == page) {
      now[page.number] = null;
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
      drop(this);
    }
  }
}
