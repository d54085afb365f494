package io.tidelog.store;

import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.Internal;
import io.tidelog.log.NoRoomException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The room that a store's file systems have, and what could not be written for lack of it. Clients
 * append only where there is room and nothing is owed; both change by themselves.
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

  /** Looks at the file systems now, and again in the background from then on. */
  static DiskSpace watch(Surroundings around, List<Path> directories, long reservedBytes) {
    DiskSpace space =
        new DiskSpace(
            around.events(),
            directories.stream()
                .map(path -> new DiskReserve(around, path, reservedBytes))
                .toList());
    space.look();
    return space;
  }

  void lookFromNowOn(Scheduler scheduler) {
    scheduler.every(LOOKS_EVERY_MS, this::look);
  }

  /** Something that has to be on disk before clients may append. */
  @FunctionalInterface
  public interface Debt {
    /** Writes it, or fails as long as there is no room for it. */
    void pay() throws IOException;
  }

  /**
   * Writes something now, or, if the disk is full, as soon as there is room.
   *
   * @throws IOException if anything but a full disk keeps it from being written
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
  @Internal
  public boolean isFull(Path dataDirectory) {
    return !debts.isEmpty()
        || reserves.stream().anyMatch(reserve -> reserve.isShortIn(dataDirectory));
  }

  /**
   * Takes room for a batch.
   *
   * @param folder of a partition
   * @throws NoRoomException if there is none in its data directory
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

  /** Takes room for a further batch if no file system has to be asked; whether it has. */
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
