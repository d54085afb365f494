package io.tidelog.storage.producer;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.OffsetRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * The producer snapshots in a partition directory. The snapshot at an offset holds the state before
 * that offset. One is written at each roll, at the new segment's base offset, and one when the log
 * is closed.
 */
public final class ProducerSnapshots {
  private static final String SUFFIX = ".snapshot";

  private static final int OFFSET_DIGITS = 20;
  private static final String LARGEST_NAME = fileName(Long.MAX_VALUE);

  private final Disk disk;
  private final Path directory;
  private final NavigableSet<Long> offsets = new ConcurrentSkipListSet<>();

  private ProducerSnapshots(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
  }

  /** Finds the snapshots in a directory, without reading them. */
  public static ProducerSnapshots open(Disk disk, Path directory) throws IOException {
    return among(disk.list(directory), disk, directory);
  }

  /** Like {@link #open}, for a directory that was already listed. */
  public static ProducerSnapshots among(List<String> names, Disk disk, Path directory) {
    ProducerSnapshots snapshots = new ProducerSnapshots(disk, directory);
    for (String name : names) {
      long offset = offsetIn(name);
      if (offset >= 0) {
        snapshots.offsets.add(offset);
      }
    }
    return snapshots;
  }

  /** Returns -1 unless this is the name of a snapshot. */
  private static long offsetIn(String name) {
    if (name.length() != LARGEST_NAME.length() || !name.endsWith(SUFFIX)) {
      return -1;
    }
    for (int i = 0; i < OFFSET_DIGITS; i++) {
      if (name.charAt(i) < '0' || name.charAt(i) > '9') {
        return -1;
      }
    }
    return name.compareTo(LARGEST_NAME) > 0 ? -1 : Long.parseLong(name, 0, OFFSET_DIGITS, 10);
  }

  private static String fileName(long offset) {
    String digits = Long.toString(offset);
    return "0".repeat(OFFSET_DIGITS - digits.length()) + digits + SUFFIX;
  }

  private Path path(long offset) {
    return directory.resolve(fileName(offset));
  }

  /** Whether there is a snapshot at this offset. */
  public boolean has(long offset) {
    return offsets.contains(offset);
  }

  /** The offsets above this one that have a snapshot. */
  public List<Long> offsetsAfter(long offset) {
    return List.copyOf(offsets.tailSet(offset, false));
  }

  /**
   * Writes a snapshot, which is durable after {@link #sync}. Has no effect if one exists, or at
   * offset 0, where the state is empty.
   */
  public void write(long offset, ProducerStates states) throws IOException {
    if (offset == 0 || offsets.contains(offset)) {
      return;
    }
    write(offset, ProducerSnapshot.encode(states.all()));
  }

  /** Durably writes a snapshot that comes from another replica, in the place of any other. */
  public void put(long offset, ByteBuffer contents) throws IOException {
    write(offset, contents.duplicate());
    sync(offset);
  }

  private void write(long offset, ByteBuffer contents) throws IOException {
    try (DiskFile file = create(path(offset))) {
      file.write(contents, 0);
    } catch (IOException e) {
      takeBack(offset, e);
      throw e;
    }
    offsets.add(offset);
  }

  private DiskFile create(Path path) throws IOException {
    try {
      return disk.create(path);
    } catch (FileAlreadyExistsException leftByAFailure) {
      disk.delete(path);
      return disk.create(path);
    }
  }

  /** A partly written snapshot would count as corrupt. */
  private void takeBack(long offset, IOException cause) {
    try {
      deleteIfThere(offset);
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }

  /** Makes a snapshot durable; no effect if it is gone. */
  public void sync(long offset) throws IOException {
    if (syncContents(offset)) {
      disk.syncDirectory(directory);
    }
  }

  /** Like {@link #sync}, without the file's name. Returns whether the snapshot exists. */
  public boolean syncContents(long offset) throws IOException {
    try (DiskFile file = disk.open(path(offset))) {
      file.sync();
      return true;
    } catch (NoSuchFileException e) {
      offsets.remove(offset);
      return false;
    }
  }

  /**
   * Resets the states and loads the newest snapshot within the log's range. Deletes snapshots
   * outside that range, and corrupt ones.
   *
   * @param cutoffMs expired producers are skipped, as in {@link ProducerStates#removeExpired}
   */
  public Restored restore(ProducerStates states, OffsetRange log, long cutoffMs)
      throws IOException {
    deleteBelow(log.start());
    deleteAbove(log.end());
    states.clear(log.end());
    List<CorruptSnapshotException> dropped = new ArrayList<>();
    while (!offsets.isEmpty()) {
      long newest = offsets.last();
      try {
        states.remember(ProducerSnapshot.read(disk, path(newest)), cutoffMs);
        return new Restored(newest, dropped);
      } catch (CorruptSnapshotException e) {
        dropped.add(e);
        delete(newest);
      }
    }
    return new Restored(log.start(), dropped);
  }

  /**
   * Loads the newest valid snapshot at or before an offset into empty states. Changes no file.
   *
   * @return the snapshot's offset
   */
  public OptionalLong load(ProducerStates states, long offset) throws IOException {
    for (long candidate : offsets.headSet(offset, true).descendingSet()) {
      try {
        states.remember(ProducerSnapshot.read(disk, path(candidate)), Long.MIN_VALUE);
        return OptionalLong.of(candidate);
      } catch (CorruptSnapshotException | NoSuchFileException tryTheOneBefore) {
        // Reported when the producers are restored.
      }
    }
    return OptionalLong.empty();
  }

  /**
   * Deletes the corrupt snapshots from an offset on. A power failure may tear any snapshot that was
   * not yet durable.
   *
   * @return what was wrong with each
   */
  public List<CorruptSnapshotException> deleteTorn(long from) throws IOException {
    List<CorruptSnapshotException> torn = new ArrayList<>();
    for (long offset : List.copyOf(offsets.tailSet(from, true))) {
      try {
        ProducerSnapshot.read(disk, path(offset));
      } catch (CorruptSnapshotException damage) {
        torn.add(damage);
        delete(offset);
      }
    }
    return torn;
  }

  /** The contents of the snapshot at an offset; empty if there is no valid one. */
  public Optional<List<ProducerState>> at(long offset) throws IOException {
    if (!offsets.contains(offset)) {
      return Optional.empty();
    }
    try {
      return Optional.of(ProducerSnapshot.read(disk, path(offset)));
    } catch (CorruptSnapshotException | NoSuchFileException none) {
      return Optional.empty();
    }
  }

  /** Deletes the snapshots of earlier shutdowns: all but the newest and those at segment starts. */
  public void deleteStrays(Set<Long> segmentStarts) throws IOException {
    for (long offset : offsets) {
      if (offsets.higher(offset) != null && !segmentStarts.contains(offset)) {
        delete(offset);
      }
    }
  }

  /** Deletes the snapshots at these offsets. */
  public void deleteAt(Collection<Long> some) throws IOException {
    Set<Long> there = new TreeSet<>(some);
    there.retainAll(offsets);
    deleteAll(there);
  }

  public void deleteBelow(long offset) throws IOException {
    deleteAll(offsets.headSet(offset, false));
  }

  /**
   * Deletes durably, because a snapshot that reappeared after a power failure would describe
   * truncated batches.
   */
  private void deleteAbove(long offset) throws IOException {
    if (deleteAll(offsets.tailSet(offset, false)) > 0) {
      disk.syncDirectory(directory);
    }
  }

  /** Returns the number of deleted snapshots. */
  private int deleteAll(Set<Long> some) throws IOException {
    if (some.isEmpty()) {
      return 0;
    }
    List<Long> deleted = List.copyOf(some);
    for (long offset : deleted) {
      delete(offset);
    }
    return deleted.size();
  }

  private void delete(long offset) throws IOException {
    deleteIfThere(offset);
    offsets.remove(offset);
  }

  private void deleteIfThere(long offset) throws IOException {
    if (disk.exists(path(offset))) {
      disk.delete(path(offset));
    }
  }
}
