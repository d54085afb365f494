package io.tidelog.storage.move;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.TieredMarker;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.LogHandle;
import io.tidelog.storage.log.LogSurroundings;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.ProducerSnapshots;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.view.LogView;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Moves a log to another directory while appends and reads continue.
 *
 * <p>Sealed segments are copied in steps, and the log rolls whenever its active segment is large.
 * Then appends block while the rest is copied and the directories are renamed. The same log object
 * continues in the new directory, with the same producers, epochs and listeners. Readers keep the
 * segments that they have pinned.
 *
 * <p>For one thread at a time, except for {@link #progress()}.
 *
 * <p>Kafka replicates into a second log and swaps the two. Here every holder of the log would have
 * to notice that swap: delayed fetches, coordinators, transaction guards and appends in flight. The
 * price is that a move cannot resume after a restart, and that an event loop can block for about 1
 * MiB of copying and a few fsyncs.
 */
public final class Relocation implements Closeable {
  private static final int PIECE_BYTES = 4 << 20;
  private static final int BUFFER_BYTES = 256 << 10;

  /** When no more than this remains, appends may block while it is copied. */
  private static final int HELD_BYTES = 1 << 20;

  private final PartitionLog log;
  private final LogHandle handle;
  private final LogSurroundings around;
  private final Disk disk;
  private final Path copy;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);

  /** The bytes copied of each segment. A truncation may have changed a segment since. */
  private final Map<Segment, Integer> copied = new HashMap<>();

  private SegmentCopy current;
  private volatile Progress progress;

  /**
   * The progress of the copy.
   *
   * @param copiedBytes the bytes of {@code .log} files copied so far
   * @param copiedTo all records below this offset are copied
   */
  public record Progress(long copiedBytes, long copiedTo) {}

  /** Renames the directories once the copy is complete and durable. */
  public interface Renaming {
    /** Runs before the renames. If it fails, the log stays where it is. */
    void prepare() throws IOException;

    /**
     * Durably renames the old directory and puts the copy in service.
     *
     * @return the copy's new path
     */
    Path carryOut() throws IOException;
  }

  private Relocation(PartitionLog log, LogSurroundings around, Path copy) {
    this.log = log;
    this.handle = log.handle();
    this.around = around;
    this.disk = around.disk();
    this.copy = copy;
    this.progress = new Progress(0, log.view().localStart());
  }

  /**
   * Starts a copy in a directory that does not exist yet.
   *
   * @param copy the directory, whose name must mark it as not in service
   */
  public static Relocation begin(PartitionLog log, LogSurroundings around, Path copy)
      throws IOException {
    around.disk().createDirectories(copy);
    Relocation relocation = new Relocation(log, around, copy);
    FileCopy.copyOtherFiles(around.disk(), log.directory(), copy, relocation.buffer);
    around.disk().syncDirectory(copy.getParent());
    return relocation;
  }

  /** Returns the progress. Any thread may call this. */
  public Progress progress() {
    return progress;
  }

  /**
   * Durably copies the next few MiB at most.
   *
   * @return whether little enough remains to call {@link #finish}
   * @throws LogClosedException the log is closed or has failed
   * @throws IOException if the copy fails; the log stays where it is
   */
  public boolean copyPiece() throws IOException {
    log.requireOpen();
    if (current == null && !beginNext()) {
      return isSmall(log.view().active());
    }
    if (current != null) {
      copyCurrent();
    }
    return false;
  }

  /** Whether there is something to do before the log can switch. */
  private boolean beginNext() throws IOException {
    LogView view = log.view();
    Optional<Segment> next = firstMissing(view);
    if (next.isPresent()) {
      if (next.get().pin()) {
        current = SegmentCopy.begin(disk, next.get(), copy);
      }
      return true;
    }
    if (!isSmall(view.active())) {
      log.rollIfNotEmpty();
    }
    return !isSmall(view.active());
  }

  private static boolean isSmall(Segment active) {
    return active.sizeBytes() <= HELD_BYTES;
  }

  private Optional<Segment> firstMissing(LogView view) {
    return Arrays.stream(view.segments(), 0, view.segmentCount() - 1)
        .filter(segment -> copied.getOrDefault(segment, -1) != segment.sizeBytes())
        .findFirst();
  }

  private void copyCurrent() throws IOException {
    Segment segment = current.segment();
    try {
      if (current.next(buffer, PIECE_BYTES)) {
        copied.put(segment, current.copiedBytes());
        closeCurrent();
      }
    } catch (IOException e) {
      closeCurrent();
      if (!segment.isRetired()) {
        throw e;
      }
    }
    noteProgress();
  }

  private void noteProgress() {
    LogView view = log.view();
    long bytes = current == null ? 0 : current.copiedBytes();
    for (int size : copied.values()) {
      bytes += size;
    }
    long to = firstMissing(view).orElse(view.active()).baseOffset();
    progress = new Progress(bytes, Math.max(to, view.localStart()));
  }

  /**
   * Copies the rest and switches to the new directory, while appends block.
   *
   * @param renaming if the renames fail, the log is closed until the next startup determines its
   *     directory
   * @throws IOException if the rest cannot be copied, in which case the log stays where it is, or
   *     if the renames fail
   */
  public void finish(Renaming renaming) throws IOException {
    handle.exclusivelyAndNotify(() -> {
      if (LogHealing.of(log).hasMissingOffsets()) {
        throw new IOException(log.topicPartition() + " has missing offsets to restore first");
      }
      log.syncs().syncAndCommit();
      log.rollIfNotEmpty();
      handle.epochs().save();
      handle.epochs().copyTo(new LeaderEpochCheckpoint(disk, copy));
      if (log.view().start() < log.view().localStart()) {
        new TieredMarker(disk, copy).create();
      }
      copyRest(log.view());
      handle.leaveJournal();
      renaming.prepare();
      switchTo(renaming);
    });
  }

  private void switchTo(Renaming renaming) throws IOException {
    LogView before = log.view();
    List<Segment> old = List.of(before.segments());
    old.forEach(Segment::retire);
    try {
      Path directory = renaming.carryOut();
      Segment.Setting setting = handle.segmentSetting(directory);
      Segment[] segments = new Segment[old.size()];
      for (int i = 0; i < segments.length - 1; i++) {
        segments[i] = Segment.open(setting, old.get(i).baseOffset());
      }
      segments[segments.length - 1] = Segment.openActive(setting, before.active().baseOffset());
      LogView after = before.withSegments(segments);
      handle.producers().moveTo(ProducerSnapshots.open(disk, directory));
      handle.epochs().moveTo(new LeaderEpochCheckpoint(disk, directory));
      handle.moved(after);
      log.transactions().aborts().reopened(after.end());
      handle.lost().moveTo(directory);
      handle.publish(after);
      LogLosses.of(log).recheck();
    } catch (IOException e) {
      handle.fail(e);
      throw e;
    } catch (RuntimeException e) {
      handle.fail(new IOException(e));
      throw e;
    }
    for (Segment segment : old) {
      segment.unpin();
    }
  }

  private void copyRest(LogView view) throws IOException {
    closeCurrent();
    for (Optional<Segment> next = firstMissing(view); next.isPresent(); next = firstMissing(view)) {
      if (!next.get().pin()) {
        throw new IOException("Segment " + next.get() + " was removed during the move");
      }
      current = SegmentCopy.begin(disk, next.get(), copy);
      while (current != null) {
        copyCurrent();
      }
    }
    removeOthers(view);
    Segment active = view.active();
    Segment.create(around.segmentSetting(copy, log.settings()), active.baseOffset()).unpin();
    Path snapshot = active.path(SegmentFiles.SNAPSHOT);
    if (disk.exists(snapshot)) {
      FileCopy.copy(disk, snapshot, copy.resolve(snapshot.getFileName()), buffer);
    }
    disk.syncDirectory(copy);
  }

  /** Deletes the copies of segments that have since been deleted or truncated. */
  private void removeOthers(LogView view) throws IOException {
    Set<Long> bases =
        Arrays.stream(view.segments(), 0, view.segmentCount() - 1)
            .map(Segment::baseOffset)
            .collect(Collectors.toUnmodifiableSet());
    for (String name : disk.list(copy)) {
      for (String suffix : FileCopy.NOT_AS_THEY_ARE) {
        OptionalLong base = SegmentFiles.baseOffset(name, suffix);
        if (base.isPresent() && !bases.contains(base.getAsLong())) {
          disk.delete(copy.resolve(name));
        }
      }
    }
  }

  private void closeCurrent() throws IOException {
    if (current != null) {
      SegmentCopy done = current;
      current = null;
      done.close();
    }
  }

  /** Closes the open files. Does not delete an unfinished copy. */
  @Override
  public void close() throws IOException {
    closeCurrent();
  }
}
