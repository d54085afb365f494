package io.tidelog.storage.compaction;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * The offset map: the latest offset of each key, in a fixed-size hash table. A key is represented
 * by its 128-bit hash, so accidental collisions are negligible. Entries have the same size as
 * Kafka's, so the same number of keys fits.
 *
 * <pre>
 *  at  size  field   meaning
 *   0    16  hash    see KeyHash
 *  16     8  offset  latest offset + 1; 0 in a free slot
 * </pre>
 *
 * <p>Between the slot of a key and its entry there are only larger hashes. So the search for an
 * absent key ends at the first smaller one, long before a free slot.
 *
 * <p>For one thread.
 */
public final class KeyOffsets {
  static final int ENTRY_BYTES = 24;

  /** What {@link #get} returns for an absent key. */
  public static final long NONE = -1;

  private static final int PIECE_BYTES = 1 << 16;
  private static final int LEAST_REDUCED_BYTES = 1 << 20;
  private static final int CACHE_LINE_BYTES = 64;
  private static final int HIGH_AT = 0;
  private static final int LOW_AT = 8;
  private static final int OFFSET_AT = 16;

  private KeyHash hash;
  private ByteBuffer table = ByteBuffer.allocate(0);
  private int slots;
  private int most;
  private int size;

  /**
   * The size limit of a table.
   *
   * @param maxBytes the most memory that it may use
   * @param load the largest share of the slots that is used
   */
  public record Room(long maxBytes, double load) {
    public Room {
      long slots = maxBytes / ENTRY_BYTES;
      if (slots * load < 2) {
        throw new IllegalArgumentException(
            "A dedupe buffer of %d bytes per thread is too small at load factor %s; raise log.cleaner.dedupe.buffer.size or lower log.cleaner.threads"
                .formatted(maxBytes, load));
      }
    }

    private int slots() {
      return (int) Math.min(maxBytes, Integer.MAX_VALUE) / ENTRY_BYTES;
    }
  }

  /** Empties the table, and sizes it for at most this many keys. */
  public void clear(Room room, long keys) {
    long wanted = (long) (Math.min(keys, Integer.MAX_VALUE) / room.load()) + 2;
    slots = (int) Math.min(room.slots(), wanted);
    size = 0;
    if (table.capacity() < slots * ENTRY_BYTES) {
      allocate();
    } else {
      zero(slots * ENTRY_BYTES);
    }
    // Without a free slot, a search might never end.
    most = wanted <= slots ? Integer.MAX_VALUE : Math.min(slots - 1, (int) (slots * room.load()));
  }

  /** Takes a smaller table if direct memory is short. Compaction then needs more passes. */
  private void allocate() {
    table = ByteBuffer.allocate(0);
    while (true) {
      try {
        table = ByteBuffer.allocateDirect(slots * ENTRY_BYTES).order(ByteOrder.nativeOrder());
        return;
      } catch (OutOfMemoryError e) {
        if (slots * ENTRY_BYTES <= LEAST_REDUCED_BYTES) {
          throw e;
        }
        slots /= 4; // Not the largest table that fits: connections need direct memory too.
      }
    }
  }

  private void zero(int bytes) {
    byte[] zeros = new byte[Math.min(bytes, PIECE_BYTES)];
    for (int at = 0; at < bytes; at += zeros.length) {
      table.put(at, zeros, 0, Math.min(zeros.length, bytes - at));
    }
  }

  /** Releases the memory. */
  void release() {
    table = ByteBuffer.allocate(0);
    slots = 0;
    size = 0;
  }

  int size() {
    return size;
  }

  /** Whether no other key may be added. */
  public boolean isFull() {
    return size >= most;
  }

  /** Records the latest offset of a key. It must be larger than all earlier offsets. */
  public void put(byte[] key, int keyBytes, long offset) {
    hash().compute(key, keyBytes);
    put(hash.first(), hash.second(), offset);
  }

  void put(long first, long second, long offset) {
    int at = skipLarger(slotOf(first), first, second);
    if (holds(at, first, second)) {
      table.putLong(at + OFFSET_AT, offset + 1);
      return;
    }
    size++;
    long high = first;
    long low = second;
    for (long stored = offset + 1; stored != 0; ) {
      at = skipLarger(at, high, low);
      high = exchange(at + HIGH_AT, high);
      low = exchange(at + LOW_AT, low);
      stored = exchange(at + OFFSET_AT, stored);
    }
  }

  /** The latest offset of a key, or {@link #NONE}. */
  public long get(byte[] key, int keyBytes) {
    hash().compute(key, keyBytes);
    return get(hash.first(), hash.second());
  }

  long get(long first, long second) {
    if (size == 0) {
      return NONE;
    }
    int at = skipLarger(slotOf(first), first, second);
    return holds(at, first, second) ? table.getLong(at + OFFSET_AT) - 1 : NONE;
  }

  /** Created on first use, because a secure random number would slow startup. */
  KeyHash hash() {
    if (hash == null) {
      hash = KeyHash.withRandomSecret();
    }
    return hash;
  }

  /** Reads the memory in which the search for a hash begins. The result has no meaning. */
  int touch(long first) {
    int at = slotOf(first);
    return at < table.capacity() - 2 * CACHE_LINE_BYTES
        ? table.get(at) + table.get(at + CACHE_LINE_BYTES) + table.get(at + 2 * CACHE_LINE_BYTES)
        : 0;
  }

  private int slotOf(long first) {
    return (int) (((first & 0xffffffffL) * slots) >>> Integer.SIZE) * ENTRY_BYTES;
  }

  private boolean holds(int at, long high, long low) {
    return table.getLong(at + HIGH_AT) == high
        && table.getLong(at + LOW_AT) == low
        && table.getLong(at + OFFSET_AT) != 0;
  }

  private int skipLarger(int from, long high, long low) {
    int at = from;
    while (table.getLong(at + OFFSET_AT) != 0) {
      long other = table.getLong(at + HIGH_AT);
      if (other == high ? table.getLong(at + LOW_AT) <= low : other < high) {
        break;
      }
      at = at == (slots - 1) * ENTRY_BYTES ? 0 : at + ENTRY_BYTES;
    }
    return at;
  }

  private long exchange(int at, long value) {
    long old = table.getLong(at);
    table.putLong(at, value);
    return old;
  }
}
