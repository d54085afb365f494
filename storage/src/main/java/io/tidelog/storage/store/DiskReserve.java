package io.tidelog.storage.store;

import io.tidelog.disk.NonBlocking;
import io.tidelog.storage.log.ChangeMarker.Scope;
import io.tidelog.storage.log.NoRoomException;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps a reserve of free space in one data directory. Produce is rejected below it, while
 * retention, compaction and small internal writes may use it.
 *
 * <p>Most appends only count their bytes. The file system is queried when it could have filled up
 * since the last query, and when half of the spare space has been used. After a rejection, batches
 * of that size or more resume only with a quarter of the reserve to spare, so that the state does
 * not flap. A smaller batch is accepted if it fits.
 *
 * <p>XFS counts the space that it has preallocated for growing files as used, which can be half of
 * the disk. There the logs release that space before a shortage begins, and while it lasts.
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

  /** An append waits this long for the locks of other logs, rather than fail too early. */
  private static final long RELEASE_PATIENCE_MS = 5_000;

  private final Surroundings around;
  private final Path directory;

  /** The logs that have grown since their last release. Empty unless the disk preallocates. */
  private final Optional<LogSelection> grown;

  /** Consecutive batches usually go to one partition. A stale value only costs a comparison. */
  private Path lastHeld;

  private final long setReserveBytes;
  private final AtomicLong unaskedBytes = new AtomicLong();

  private long reservedBytes;
  private long askedMs;
  private long unaskedMs;
  private long decisions;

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
  DiskReserve(Surroundings around, Path directory, LogChanges changes, long reservedBytes) {
    this.around = around;
    this.directory = directory;
    this.grown =
        around.disk().preallocates(directory)
            ? Optional.of(
                changes.selectOpen(
                    "the release of preallocated space",
                    Scope.CONDITION_AND_OFFSETS,
                    log -> holds(log.directory()) && log.appender().mayHavePreallocated()))
            : Optional.empty();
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
    boolean isDecided = false;
    while (!isDecided) {
      Shortage before = shortage;
      boolean mustAsk =
          before == null ? unaskedBytes.addAndGet(-batchBytes) < 0 : batchBytes < before.batchBytes;
      isDecided = !mustAsk || ask(batchBytes);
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
  void askIfDue() {
    synchronized (this) {
      if (shortage == null && Math.abs(around.clock().millis() - askedMs) < unaskedMs) {
        return;
      }
      try {
        reservedBytes = reservedBytes();
      } catch (IOException asBefore) {
        // Keep the previous value until the next query.
      }
    }
    ask(0);
  }

  /** Returns false if another thread has decided meanwhile, and appends may have resumed. */
  private boolean ask(int batchBytes) {
    try {
      long decisionsBefore;
      synchronized (this) {
        long freeBytes = around.disk().usableBytes(directory);
        if (grown.isEmpty() || (shortage == null && freeBytes - batchBytes >= reservedBytes)) {
          decide(freeBytes, batchBytes);
          return true;
        }
        unaskedBytes.set(0); // An append would preallocate again before the space is measured.
        decisionsBefore = decisions;
      }
      NonBlocking.check();
      boolean isPeriodic = batchBytes == 0;
      if (!releasePreallocated(isPeriodic ? 0 : RELEASE_PATIENCE_MS)
          && isPeriodic
          && shortage == null) {
        return true; // The next append or check decides.
      }
      synchronized (this) {
        if (decisions != decisionsBefore) {
          return false;
        }
        decide(around.disk().usableBytes(directory), batchBytes);
        return true;
      }
    } catch (IOException askedAgainSoon) {
      return true;
    }
  }

  /**
   * Returns whether all logs have released their space. A thread that holds a log's lock either
   * lets it go soon, or comes here and releases for it.
   */
  private boolean releasePreallocated(long patienceMs) {
    List<PartitionLog> left = new ArrayList<>(grown.orElseThrow().current());
    long sinceMs = around.elapsedMs();
    do {
      left.removeIf(one -> one.appender().tryReleasePreallocated());
    } while (!left.isEmpty() && around.elapsedMs() - sinceMs < patienceMs);
    return left.isEmpty();
  }

  private void decide(long freeBytes, int batchBytes) {
    decisions++;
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
