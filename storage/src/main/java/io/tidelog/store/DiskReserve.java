package io.tidelog.store;

import io.tidelog.log.NoRoomException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps a reserve of free space in one data directory. Produce is rejected below it, while
 * retention, compaction and small internal writes may use it.
 *
 * <p>Most appends only count their bytes. The file system is queried when it could have filled up
 * since the last query, and when half of the spare space has been used. After a rejection, batches
 * of that size or more resume only with a quarter of the reserve to spare, so that the state does
 * not flap. A smaller batch is accepted if it fits.
 */
final class DiskReserve {
  /** Derive the reserve from the size of the disk. */
  static final long BY_SIZE = -1;

  private static final long MOST_BY_SIZE_BYTES = 64L << 20;
  private static final int PARTS_BY_SIZE = 100;

  /** An upper bound on how fast any process can fill a disk. */
  private static final long FASTEST_BYTES_PER_MS = 2L << 20;

  private static final long LONGEST_UNASKED_MS = 30_000;

  /** After this time, a smaller batch can end the shortage that a large one began. */
  private static final long LARGE_BATCH_MS = 30_000;

  private final Surroundings around;
  private final Path directory;

  /** Consecutive batches usually go to one partition. A stale value only costs a comparison. */
  private Path lastHeld;

  private final long setReserveBytes;
  private final AtomicLong unaskedBytes = new AtomicLong();

  private long reservedBytes;
  private long askedMs;
  private long unaskedMs;

  /** Null unless produce is being rejected. */
  private volatile Shortage shortage;

  /**
   * A shortage of free space.
   *
   * @param freeBytes the free space that was measured
   * @param reservedBytes the reserve
   * @param batchBytes the size from which batches are rejected
   * @param sinceMs the elapsed time at which it began
   */
  private record Shortage(long freeBytes, long reservedBytes, int batchBytes, long sinceMs) {
    /** The free space that ends the shortage for batches of a size. */
    long neededBytes(int sizeBytes) {
      return reservedBytes + reservedBytes / 4 + sizeBytes;
    }

    @Override
    public String toString() {
      return "%,d bytes are free and %,d are reserved (tidelog.reserved.disk.bytes)"
          .formatted(freeBytes, reservedBytes);
    }
  }

  /**
   * @param reservedBytes to keep free, or {@link #BY_SIZE}
   */
  DiskReserve(Surroundings around, Path directory, long reservedBytes) {
    this.around = around;
    this.directory = directory;
    this.setReserveBytes = reservedBytes;
  }

  /**
   * Whether a partition directory is in this data directory. Called per append, so it allocates
   * nothing.
   */
  boolean holds(Path folder) {
    if (isLastHeld(folder)) {
      return true;
    }
    boolean holds =
        folder.getNameCount() == directory.getNameCount() + 1 && folder.startsWith(directory);
    if (holds) {
      lastHeld = folder;
    }
    return holds;
  }

  @SuppressWarnings("ReferenceEquality") // Comparing the names is the cost to avoid.
  private boolean isLastHeld(Path folder) {
    return folder == lastHeld;
  }

  boolean isShortIn(Path dataDirectory) {
    return shortage != null && directory.equals(dataDirectory);
  }

  /**
   * Accounts for a batch.
   *
   * @throws NoRoomException if it would use the reserve
   */
  void take(int batchBytes) throws NoRoomException {
    Shortage before = shortage;
    if (before == null ? unaskedBytes.addAndGet(-batchBytes) < 0 : batchBytes < before.batchBytes) {
      ask(batchBytes);
    }
    Shortage now = shortage;
    if (now != null && batchBytes >= now.batchBytes) {
      throw new NoRoomException(directory, now.toString());
    }
  }

  /** Accounts for a batch without querying the file system; false if it may not fit. */
  boolean takeKnown(int batchBytes) {
    return shortage == null && unaskedBytes.addAndGet(-batchBytes) >= 0;
  }

  /** Queries the file system if that is due. Called every second. */
  synchronized void askIfDue() {
    if (shortage != null || Math.abs(around.clock().millis() - askedMs) >= unaskedMs) {
      try {
        reservedBytes = reservedBytes();
      } catch (IOException asBefore) {
        // Keep the previous value until the next query.
      }
      ask(0);
    }
  }

  private synchronized void ask(int batchBytes) {
    long freeBytes;
    try {
      freeBytes = around.disk().usableBytes(directory);
    } catch (IOException askedAgainSoon) {
      return;
    }
    Shortage before = shortage;
    boolean fits = freeBytes - batchBytes >= reservedBytes;
    if (before == null) {
      if (!fits) {
        shortage = new Shortage(freeBytes, reservedBytes, batchBytes, around.elapsedMs());
        tell(
            "%s: the disk is almost full, so produce is rejected until %,d bytes are free. Now %s. Fetch and retention still work"
                .formatted(directory, shortage.neededBytes(batchBytes), shortage));
      }
    } else if (!fits) {
      shortage =
          new Shortage(
              freeBytes, reservedBytes, Math.min(batchBytes, before.batchBytes), before.sinceMs);
    } else if (isOver(before, freeBytes, batchBytes)) {
      shortage = null;
      tell(directory + ": produce is accepted again; %,d bytes are free".formatted(freeBytes));
    }
    long spareBytes = freeBytes - reservedBytes - batchBytes;
    unaskedBytes.set(spareBytes / 2);
    askedMs = around.clock().millis();
    unaskedMs = Math.min(LONGEST_UNASKED_MS, spareBytes / FASTEST_BYTES_PER_MS);
  }

  private boolean isOver(Shortage known, long freeBytes, int batchBytes) {
    boolean isOutdated = batchBytes > 0 && around.elapsedMs() - known.sinceMs >= LARGE_BATCH_MS;
    return freeBytes >= known.neededBytes(isOutdated ? batchBytes : known.batchBytes);
  }

  private long reservedBytes() throws IOException {
    return setReserveBytes >= 0
        ? setReserveBytes
        : Math.min(MOST_BY_SIZE_BYTES, around.disk().totalBytes(directory) / PARTS_BY_SIZE);
  }

  private void tell(String sentence) {
    around.events().happened(StoreEvents.Kind.FULL, sentence);
  }
}
