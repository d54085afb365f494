package io.tidelog.storage.readonly;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.NotAFileException;
import io.tidelog.record.ControlType;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.LegacyBatch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.scan.WalkWindow;
import io.tidelog.storage.segment.DamagedMarker;
import io.tidelog.storage.segment.IndexView;
import io.tidelog.storage.segment.SummaryCheck;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A segment file as it was listed. No descriptor stays open, and its indexes are only hints.
 *
 * @param isSame whether a file of this name still has the listed batches
 * @param sizeBytes leaves out a torn tail and preallocated space, unlike {@code fileBytes}
 */
@NullMarked
public record ListedSegment(
    Disk disk,
    Path file,
    IndexView.Opener indexOpener,
    Check isSame,
    int fileBytes,
    int sizeBytes,
    long baseOffset,
    long endOffset)
    implements SearchedSegment {

  /** Compaction reuses a file's name, and the file system reuses its id. */
  public interface Check {
    boolean test(DiskFile opened) throws IOException;
  }

  static ListedSegment of(
      Disk disk, Path file, long baseOffset, long endOffset, IndexView.Opener ofSealed)
      throws IOException {
    boolean isSealed = endOffset != LogPart.OPEN;
    IndexView.Opener indexOpener = isSealed ? ofSealed : IndexView::ofFiles;
    List<Object> listed = attributes(disk, file, isSealed);
    int sizeBytes = (int) Math.min(sizeOf(disk, file), Integer.MAX_VALUE);
    Check isSame = opened -> attributes(disk, file, isSealed).equals(listed);
    return new ListedSegment(
        disk, file, indexOpener, isSame, sizeBytes, sizeBytes, baseOffset, endOffset);
  }

  private static long sizeOf(Disk disk, Path file) throws IOException {
    try {
      return disk.sizeBytes(file);
    } catch (NotAFileException reportedWhenOpened) {
      return 0;
    }
  }

  static List<Object> attributes(Disk disk, Path file, boolean isSealed) throws IOException {
    String identity = disk.identityOf(file);
    return isSealed
        ? List.of(identity, sizeOf(disk, file), disk.modifiedMs(file))
        : List.of(identity);
  }

  /** A file that grows is the same for as long as its last listed batch stays in its place. */
  ListedSegment withLastBatchAt(int position, DiskFile listed) throws IOException {
    ByteBuffer header = headerAt(position, listed);
    Check both = opened -> isSame.test(opened) && headerAt(position, opened).equals(header);
    return new ListedSegment(
        disk, file, indexOpener, both, fileBytes, sizeBytes, baseOffset, endOffset);
  }

  private static ByteBuffer headerAt(int position, DiskFile opened) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
    opened.read(header, position);
    return header.flip();
  }

  @Override
  public DiskFile open() throws IOException {
    try {
      DiskFile opened = disk.openReadOnly(file);
      try {
        if (opened.sizeBytes() < sizeBytes || !isSame.test(opened)) {
          throw new NoSuchFileException(file.toString());
        }
        return opened;
      } catch (IOException e) {
        opened.close();
        throw e;
      }
    } catch (NoSuchFileException e) {
      throw gone(e);
    }
  }

  private static NoSuchFileException gone(NoSuchFileException cause) {
    return new NoSuchFileException(
        cause.getFile(),
        null,
        "the segment was deleted, compacted or truncated after its directory was opened read-only. Open the directory again.");
  }

  ListedSegment endingAt(int position) {
    return new ListedSegment(
        disk, file, indexOpener, isSame, fileBytes, position, baseOffset, endOffset);
  }

  @Override
  public IndexView indexes() throws IOException {
    return indexOpener.open(disk, file.getParent(), baseOffset);
  }

  /** The bytes from the batch with an offset on, and some before it. */
  LogPart restFrom(long offset, DiskFile opened) {
    LogPart whole = OpenedSegment.whole(this, opened);
    return offset <= baseOffset ? whole : OpenedSegment.of(this, opened).restFrom(offset);
  }

  @Override
  public long maxTimestamp() throws IOException {
    try (OpenedSegment opened = OpenedSegment.of(this);
        WalkWindow window = WalkWindow.borrow()) {
      TimeHint hint = TimeHint.of(this, opened, Long.MAX_VALUE);
      long maxMs = hint.skippedMs();
      for (SoundWalk walk = LargeBatches.walk(window, opened.file(), hint.rest()); walk.next(); ) {
        maxMs = Math.max(maxMs, walk.batch().maxTimestamp());
      }
      return maxMs;
    }
  }

  Optional<SummaryCheck> summary(OpenedSegment opened) throws IOException {
    return SummaryCheck.of(
        disk, sibling(SegmentFiles.SUMMARY), opened.file(), opened.restFrom(Long.MAX_VALUE));
  }

  /**
   * The transaction index, if the summary confirms it. Reads the whole index.
   *
   * @param end where it must end, because a gap may be a lost segment with other markers
   */
  Optional<ConfirmedIndex> confirmIndex(long end) throws IOException {
    if (!disk.exists(sibling(SegmentFiles.SUMMARY))) {
      return Optional.empty();
    }
    try (OpenedSegment opened = OpenedSegment.of(this)) {
      Optional<SummaryCheck> summary = summary(opened);
      return summary.isEmpty() || summary.get().nextOffset() != end
          ? Optional.empty()
          : ConfirmedIndex.of(disk, sibling(SegmentFiles.TXN_INDEX), summary.get());
    } catch (CorruptLogException unusableIndex) {
      return Optional.empty();
    }
  }

  private Path sibling(String suffix) {
    return SegmentFiles.path(file.getParent(), baseOffset, suffix);
  }

  /** Whether a header accounts for all bytes and offsets of a corrupt range that is no marker. */
  boolean isOneDataBatch(LogPart range) throws IOException {
    int rangeBytes = range.to() - range.from();
    if (rangeBytes < RecordBatch.HEADER_BYTES || DamagedMarker.fits(range)) {
      return false;
    }
    try (DiskFile opened = open()) {
      RecordBatch header = RecordBatch.at(headerAt(range.from(), opened), 0);
      return !header.isControl()
          && header.sizeBytes() == rangeBytes
          && header.baseOffset() == range.firstOffset()
          && header.nextOffset() == range.endOffset();
    }
  }

  /** The producer whose abort marker a corrupt range still resembles. */
  Optional<Long> corruptAbort(LogPart range, List<Long> producerIds) throws IOException {
    if (!DamagedMarker.fits(range)) {
      return Optional.empty();
    }
    try (DiskFile opened = open()) {
      ByteBuffer remains = ByteBuffer.allocate(range.to() - range.from());
      opened.read(remains.duplicate(), range.from());
      return DamagedMarker.ended(remains, producerIds, ControlType.ABORT);
    }
  }

  /** Whether a valid message in format 0 or 1 starts at a position. */
  public boolean isLegacyAt(int position) throws IOException {
    try (DiskFile opened = open()) {
      return LegacyBatch.at(opened, position, sizeBytes) != null;
    }
  }
}
