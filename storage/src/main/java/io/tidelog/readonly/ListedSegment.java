package io.tidelog.readonly;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.IndexView;
import io.tidelog.segment.LogPart;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.segment.SegmentInspector;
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
 * @param endOffset the next segment's base offset, or {@link LogPart#OPEN}
 */
@NullMarked
record ListedSegment(
    Disk disk, Path file, Check isSame, int sizeBytes, long baseOffset, long endOffset) {

  /** An entry of the time index: no earlier batch has a later timestamp. */
  record Time(long timestampMs, long offset) {}

  /** Compaction reuses a file's name, and the file system reuses its id. */
  interface Check {
    boolean test(DiskFile opened) throws IOException;
  }

  static ListedSegment of(Disk disk, Path file, long baseOffset, long endOffset)
      throws IOException {
    boolean isSealed = endOffset != LogPart.OPEN;
    List<Object> listed = attributes(disk, file, isSealed);
    int sizeBytes = (int) Math.min(disk.sizeBytes(file), Integer.MAX_VALUE);
    Check isSame = opened -> attributes(disk, file, isSealed).equals(listed);
    return new ListedSegment(disk, file, isSame, sizeBytes, baseOffset, endOffset);
  }

  private static List<Object> attributes(Disk disk, Path file, boolean isSealed)
      throws IOException {
    String identity = disk.identityOf(file);
    return isSealed
        ? List.of(identity, disk.sizeBytes(file), disk.modifiedMs(file))
        : List.of(identity);
  }

  /** A file that grows is the same for as long as its last listed batch stays in its place. */
  ListedSegment withLastBatchAt(int position, DiskFile listed) throws IOException {
    ByteBuffer header = headerAt(position, listed);
    Check both = opened -> isSame.test(opened) && headerAt(position, opened).equals(header);
    return new ListedSegment(disk, file, both, sizeBytes, baseOffset, endOffset);
  }

  private static ByteBuffer headerAt(int position, DiskFile opened) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
    opened.read(header, position);
    return header.flip();
  }

  DiskFile open() throws IOException {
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

  static NoSuchFileException gone(NoSuchFileException cause) {
    return new NoSuchFileException(
        cause.getFile(),
        null,
        "the segment was deleted, compacted or truncated after its directory was opened read-only. Open the directory again.");
  }

  /** The bytes from the batch with an offset on, and some before it. */
  LogPart restFrom(long offset, DiskFile opened) {
    // The output of an interrupted compaction may overlap the next segment.
    boolean isSwap = file.toString().endsWith(SegmentFiles.SWAP);
    LogPart whole = new LogPart(0, sizeBytes, baseOffset, isSwap ? LogPart.OPEN : endOffset);
    try {
      return offset <= baseOffset
          ? whole
          : SegmentInspector.restFrom(offset, opened, whole, indexes());
    } catch (IOException unusableIndex) {
      return whole;
    }
  }

  /** The last entry of the time index before a time. The caller checks it against the log. */
  Optional<Time> indexedBefore(long timestampMs) {
    try {
      IndexView index = indexes();
      int entry = index.floorByTimestamp(timestampMs - 1, probe -> {});
      return entry < 0
          ? Optional.empty()
          : Optional.of(new Time(index.timestamp(entry), index.offsetOfTime(entry)));
    } catch (IOException unusableIndex) {
      return Optional.empty();
    }
  }

  private IndexView indexes() throws IOException {
    return IndexView.ofFiles(disk, file.getParent(), baseOffset);
  }

  ListedSegment endingAt(int position) {
    return new ListedSegment(disk, file, isSame, position, baseOffset, endOffset);
  }
}
