package io.tidelog.store;

import io.tidelog.disk.DiskFullException;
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
  private final List<Room> rooms;
  private final List<Debt> debts = new CopyOnWriteArrayList<>();

  private DiskSpace(StoreEvents events, List<Room> rooms) {
    this.events = events;
    this.rooms = rooms;
  }

  /** Looks at the file systems now, and again in the background from then on. */
  static DiskSpace watch(Surroundings around, List<Path> directories, long reservedBytes) {
    DiskSpace space =
        new DiskSpace(
            around.events(),
            directories.stream().map(path -> new Room(around, path, reservedBytes)).toList());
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
          "clients may read, but not append before what a start has to write is written: "
              + full.getMessage());
    }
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
          "the disk was full at the start, and what has to come first is not written");
    }
    for (int i = 0; i < rooms.size(); i++) {
      if (rooms.get(i).holds(folder)) {
        rooms.get(i).take(batchBytes);
      }
    }
  }

  /** Takes room for a further batch if no file system has to be asked; whether it has. */
  boolean takeKnown(Path folder, int batchBytes) {
    for (int i = 0; i < rooms.size(); i++) {
      if (rooms.get(i).holds(folder) && !rooms.get(i).takeKnown(batchBytes)) {
        return false;
      }
    }
    return true;
  }

  private void look() {
    rooms.forEach(Room::askIfDue);
    for (Debt debt : List.copyOf(debts)) {
      try {
        debt.pay();
        debts.remove(debt);
        events.happened(StoreEvents.Kind.FULL, "what the start had to write is written now");
      } catch (IOException triedAgainSoon) {
        return;
      }
    }
  }
}
