package io.tidelog.storage.segment;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The renames by which a new segment replaces one or more old ones, the first of which has its base
 * offset. Each step is durable before the next:
 *
 * <ol>
 *   <li>The new files are complete and have the suffix {@code .cleaned}.
 *   <li>{@link #commit} renames them to {@code .swap}, the {@code .log} first. From now on the new
 *       segment supplies the offsets of any old one that is gone.
 *   <li>The old files are deleted or renamed to {@code .deleted}, the first segment durably before
 *       the others.
 *   <li>{@link #finish} gives the new files their final names, the {@code .log} first.
 * </ol>
 *
 * <p>So after a power failure, the name of the new {@code .log} shows how far the swap got. With
 * {@code .cleaned}, all old segments exist, and {@link #undo} deletes the new files. With {@code
 * .swap}, old segments may still exist, and all do if the first does. Without a suffix, only the
 * indexes may still need renaming. Kafka goes through the same states.
 */
public final class SegmentSwap {
  private static final List<String> SIDE_FILES =
      List.of(SegmentFiles.TXN_INDEX, SegmentFiles.OFFSET_INDEX, SegmentFiles.TIME_INDEX);

  private final Disk disk;
  private final Path directory;
  private final long baseOffset;

  /**
   * @param directory of the partition
   * @param baseOffset of the new segment
   */
  public SegmentSwap(Disk disk, Path directory, long baseOffset) {
    this.disk = disk;
    this.directory = directory;
    this.baseOffset = baseOffset;
  }

  public long baseOffset() {
    return baseOffset;
  }

  /** The path of a file while it is being written. */
  Path draft(String suffix) {
    return path(suffix + SegmentFiles.CLEANED);
  }

  /** The name of a file that is complete. */
  public Path ready(String suffix) {
    return path(suffix + SegmentFiles.SWAP);
  }

  private Path path(String suffix) {
    return SegmentFiles.path(directory, baseOffset, suffix);
  }

  /**
   * Commits the swap by renaming the new files to {@code .swap}.
   *
   * @throws IOException if a file could not be renamed; {@link #undo} is then possible
   */
  public void commit() throws IOException {
    for (String suffix : SegmentFiles.DATA_SUFFIXES) {
      renameIfThere(draft(suffix), ready(suffix));
    }
  }

  /**
   * Removes the batches from an offset on, which other segments hold. The {@code .log} is truncated
   * last, so that this can be repeated.
   *
   * @param position where the first of those batches starts
   */
  public void keepBefore(long offset, int position, Segment.Setting setting) throws IOException {
    try (DiskFile log = disk.open(ready(SegmentFiles.LOG))) {
      SegmentIndexes indexes =
          SegmentIndexes.createDraft(setting, baseOffset, log, SegmentFiles.SWAP);
      LogPart kept = new LogPart(0, position, baseOffset, offset);
      SoundWalk walk =
          SoundWalk.over(log, new SoundWalk.Reading(kept, SoundWalk.Trust.ALL, damage -> {}));
      while (walk.next()) {
        indexes.add(walk.batch(), walk.position());
      }
      indexes.seal();
      indexes.sync();
      dropAbortedFrom(offset);
      sync(); // Beside the old indexes, the truncated log would seem to have lost records.
      log.truncate(position);
      log.sync();
    }
  }

  private void dropAbortedFrom(long offset) throws IOException {
    try {
      new TxnIndex(disk, ready(SegmentFiles.TXN_INDEX)).truncateTo(offset);
    } catch (CorruptLogException madeAgainWhenTheLogIsOpened) {
      // The check of all entries finds it.
    }
  }

  /** Durably deletes the indexes of an old segment whose {@code .log} is gone. */
  public void clear() throws IOException {
    delete(SIDE_FILES, "");
  }

  /** Durably gives the new files their final names. The old files must be durably gone. */
  public void finish() throws IOException {
    renameIfThere(ready(SegmentFiles.LOG), path(SegmentFiles.LOG));
    sync();
    for (String suffix : SIDE_FILES) {
      renameIfThere(ready(suffix), path(suffix));
    }
    sync();
  }

  /**
   * Durably deletes the new files. It first renames the {@code .log} back to {@code .cleaned}, so
   * that recovery repeats the rollback after a power failure.
   */
  public void undo() throws IOException {
    if (disk.exists(ready(SegmentFiles.LOG))) {
      disk.rename(ready(SegmentFiles.LOG), draft(SegmentFiles.LOG));
      sync();
    }
    delete(SIDE_FILES, SegmentFiles.SWAP);
    delete(SegmentFiles.DATA_SUFFIXES, SegmentFiles.CLEANED);
  }

  /**
   * Durably restores the old segment with this base offset from its {@code .deleted} files, the
   * {@code .log} last.
   */
  public void putBack() throws IOException {
    for (String suffix : SIDE_FILES) {
      renameIfThere(path(suffix + SegmentFiles.DELETED), path(suffix));
    }
    sync();
    renameIfThere(path(SegmentFiles.LOG + SegmentFiles.DELETED), path(SegmentFiles.LOG));
    sync();
  }

  /** Makes the names durable. */
  public void sync() throws IOException {
    disk.syncDirectory(directory);
  }

  private void renameIfThere(Path from, Path to) throws IOException {
    if (disk.exists(from)) {
      disk.rename(from, to);
    }
  }

  /** Durable when it returns. */
  private void delete(List<String> suffixes, String ending) throws IOException {
    boolean some = false;
    for (String suffix : suffixes) {
      Path file = path(suffix + ending);
      if (disk.exists(file)) {
        disk.delete(file);
        some = true;
      }
    }
    if (some) {
      sync();
    }
  }
}
