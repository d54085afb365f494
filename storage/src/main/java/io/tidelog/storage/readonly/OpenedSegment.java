package io.tidelog.storage.readonly;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.segment.IndexView;
import io.tidelog.storage.segment.SegmentInspector;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A segment that is open for a tool. For one thread.
 *
 * @param whole its bytes, and the offsets that they may have
 * @param indexProblem a sentence that says why there is no index
 */
@NullMarked
public record OpenedSegment(
    DiskFile file, LogPart whole, Optional<IndexView> index, Optional<String> indexProblem)
    implements Closeable {

  public static OpenedSegment of(SearchedSegment segment) throws IOException {
    return of(segment, segment.open());
  }

  static OpenedSegment of(SearchedSegment segment, DiskFile file) {
    Optional<IndexView> index = Optional.empty();
    Optional<String> problem = Optional.empty();
    try {
      index = Optional.of(segment.indexes());
    } catch (NoSuchFileException missing) {
      problem = Optional.of("An index file of the segment is missing.");
    } catch (CorruptLogException corrupt) {
      problem = Optional.of("An index file of the segment is corrupt: " + corrupt.finding() + ".");
    } catch (IOException e) {
      problem = Optional.of("An index file of the segment cannot be read: " + e.getMessage());
    }
    return new OpenedSegment(file, whole(segment, file), index, problem);
  }

  /** The output of an interrupted compaction and a remote segment may overlap the next segment. */
  static LogPart whole(SearchedSegment segment, DiskFile file) {
    boolean isLocalLog =
        file.path().equals(segment.file()) && !file.path().toString().endsWith(SegmentFiles.SWAP);
    return new LogPart(
        0,
        segment.sizeBytes(),
        segment.baseOffset(),
        isLocalLog ? segment.endOffset() : LogPart.OPEN);
  }

  /** Allocates a large buffer. */
  public SegmentInspector inspector() {
    return new SegmentInspector(file, whole, index.orElse(null));
  }

  /** The bytes from the batch with an offset on, and some before it. */
  LogPart restFrom(long offset) {
    try {
      return index.isEmpty() || offset <= whole.firstOffset()
          ? whole
          : SegmentInspector.restFrom(Math.min(offset, lastIndexed()), file, whole, index.get());
    } catch (IOException unusableIndex) {
      return whole;
    }
  }

  /** A running broker adds entries for batches that were not listed. */
  long lastIndexed() throws IOException {
    IndexView offsets = index.orElseThrow();
    int last = offsets.offsetEntries() - 1;
    if (last >= 0 && offsets.position(last) >= whole.to()) {
      // One more is left out, because an entry of Kafka 3 may name a later batch.
      last = offsets.floorByPosition(whole.to() - 1) - 1;
    }
    return last < 0 ? whole.firstOffset() : offsets.offset(last);
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
