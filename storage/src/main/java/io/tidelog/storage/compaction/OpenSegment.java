package io.tidelog.storage.compaction;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.Extent;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.TimedSegment;
import io.tidelog.storage.view.LogChangedException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Reads the batches of a live segment for the cleaner, or of a segment file for a dry run. */
final class OpenSegment implements Closeable {
  private final Path file;
  private final SoundWalk walk;
  private final long from;
  private final List<DamagedStretch> corrupt;
  private final BooleanSupplier isRetired;
  private final Closeable release;
  private RecordBatch batch;

  /** A segment that can be read more than once. */
  record Source(long baseOffset, Opener opener) {

    /** Opens it before the batch that holds an offset; {@code end} is exclusive. */
    OpenSegment open(long offset, long end) throws IOException {
      return opener.open(offset, end);
    }
  }

  /** See {@link Source#open}. */
  interface Opener {
    OpenSegment open(long offset, long end) throws IOException;
  }

  private OpenSegment(
      Path file,
      SoundWalk walk,
      long from,
      List<DamagedStretch> corrupt,
      BooleanSupplier isRetired,
      Closeable release) {
    this.file = file;
    this.walk = walk;
    this.from = from;
    this.corrupt = corrupt;
    this.isRetired = isRetired;
    this.release = release;
  }

  /** A live segment. A corrupt range fails the read, because a rewrite would drop it for good. */
  static Source of(Segment segment) {
    return new Source(segment.baseOffset(), (offset, end) -> at(segment, offset, end));
  }

  /** A segment file that no log needs to have open. Corrupt ranges are reported and skipped. */
  static Source ofFile(
      Disk disk, Path file, TimedSegment segment, Consumer<DamagedStretch> skipped) {
    return new Source(
        segment.baseOffset(),
        (offset, end) -> {
          DiskFile log = disk.openReadOnly(file);
          LogPart all = new LogPart(0, segment.sizeBytes(), segment.baseOffset(), end);
          SoundWalk walk =
              SoundWalk.over(log, new SoundWalk.Reading(all, SoundWalk.Trust.NONE, skipped));
          return new OpenSegment(file, walk, offset, List.of(), () -> false, log);
        });
  }

  private static OpenSegment at(Segment segment, long offset, long end) throws IOException {
    Path file = segment.path(SegmentFiles.LOG);
    if (!segment.pin()) {
      throw gone(file);
    }
    try {
      List<DamagedStretch> corrupt = new ArrayList<>(0);
      Extent extent = new Extent(segment.sizeBytes(), end);
      SoundWalk walk = segment.batches().walkFrom(offset, extent, corrupt::add);
      return new OpenSegment(file, walk, 0, corrupt, segment::isRetired, segment::unpin);
    } catch (IOException e) {
      segment.unpin();
      throw segment.isRetired() ? gone(file) : e;
    }
  }

  private static LogChangedException gone(Path file) {
    return new LogChangedException(file + " was deleted or replaced during compaction");
  }

  /**
   * Reads the next batch; false at the end.
   *
   * @throws CorruptLogException if it is corrupt
   */
  boolean next() throws IOException {
    try {
      boolean isThere = advance();
      batch = isThere ? walk.soundBatch() : null;
      return isThere;
    } catch (IOException e) {
      throw isRetired.getAsBoolean() ? gone(file) : e;
    }
  }

  private boolean advance() throws IOException {
    boolean isThere;
    do {
      isThere = walk.next();
      if (!corrupt.isEmpty()) {
        throw new LostOffsetsException(corrupt.get(0));
      }
    } while (isThere && walk.batch().lastOffset() < from);
    return isThere;
  }

  /** The current batch, valid until the next read. */
  RecordBatch batch() {
    return batch;
  }

  /** The error for a malformed record in the current batch, whose CRC matches. */
  CorruptLogException damaged(InvalidBatchException why) {
    return new CorruptLogException(file, walk.position(), why.getMessage());
  }

  @Override
  public void close() throws IOException {
    release.close();
  }
}
