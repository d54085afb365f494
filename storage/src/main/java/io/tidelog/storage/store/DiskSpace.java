package io.tidelog.storage.store;

import io.tidelog.disk.DiskFullException;
import io.tidelog.storage.log.NoRoomException;
import io.tidelog.storage.runtime.Scheduler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Tracks the free space of a store's file systems and the writes deferred by a full disk. Clients
 * may append only if space is free and no deferred write is pending. Both are rechecked in the
 * background.
 */
public final class DiskSpace {
  private static final long LOOKS_EVERY_MS = 1_000;

  private final StoreEvents events;
  private final List<DiskReserve> reserves;
  private final List<Debt> debts = new CopyOnWriteArrayList<>();

  private DiskSpace(StoreEvents events, List<DiskReserve> reserves) {
    this.events = events;
    this.reserves = reserves;
  }

  /** Checks the file systems now, and then periodically in the background. */
  static DiskSpace watch(
      Surroundings around, List<Path> directories, LogChanges changes, long reservedBytes) {
    DiskSpace space =
        new DiskSpace(
            around.events(),
            directories.stream()
                .map(path -> new DiskReserve(around, path, changes, reservedBytes))
                .toList());
    space.look();
    return space;
  }

  void lookFromNowOn(Scheduler scheduler) {
    scheduler.every(LOOKS_EVERY_MS, this::look);
  }

  /** A write that must reach the disk before clients may append. */
  @FunctionalInterface
  public interface Debt {
    /** Performs the write. Fails while the disk is full. */
    void pay() throws IOException;
  }

  /**
   * Performs a write now or, if the disk is full, as soon as space is free.
   *
   * @throws IOException if the write fails for any reason other than a full disk
   */
  public void payOrOwe(Debt debt) throws IOException {
    try {
      debt.pay();
    } catch (DiskFullException full) {
      debts.add(debt);
      events.happened(
          StoreEvents.Kind.FULL,
          "Disk full: produce is rejected until startup can write its metadata. Fetch works. Cause: "
              + full.getMessage());
    }
  }

  /** Whether produce to a data directory is rejected for lack of space. */
  public boolean isFull(Path dataDirectory) {
    return !debts.isEmpty()
        || reserves.stream().anyMatch(reserve -> reserve.isShortIn(dataDirectory));
  }

  /**
   * Accounts for the space that a batch needs.
   *
   * @param folder the partition's directory
   * @throws NoRoomException if its data directory has no space for the batch
   */
  void take(Path folder, int batchBytes) throws NoRoomException {
    if (!debts.isEmpty()) {
      throw new NoRoomException(
          folder.getParent(),
          "the disk was full at startup, and the startup metadata is not written yet");
    }
    for (int i = 0; i < reserves.size(); i++) {
      if (reserves.get(i).holds(folder)) {
        reserves.get(i).take(batchBytes);
      }
    }
  }

  /** Accounts for a further batch without querying the file system; false if it may not fit. */
  boolean takeKnown(Path folder, int batchBytes) {
    for (int i = 0; i < reserves.size(); i++) {
      if (reserves.get(i).holds(folder) && !reserves.get(i).takeKnown(batchBytes)) {
        return false;
      }
    }
    return true;
  }

  private void look() {
    reserves.forEach(DiskReserve::askIfDue);
    for (Debt debt : List.copyOf(debts)) {
      try {
        debt.pay();
        debts.remove(debt);
        events.happened(
            StoreEvents.Kind.FULL,
            "Startup metadata that was delayed by a full disk is now written");
      } catch (IOException triedAgainSoon) {
        return;
      }
    }
  }
}
