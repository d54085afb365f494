package io.tidelog.explain;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.CorruptLogException;
import io.tidelog.segment.DamagedStretch;
import io.tidelog.segment.IndexWalk;
import io.tidelog.segment.LostOffsetsException;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.segment.SegmentInspector;
import io.tidelog.segment.SegmentInspector.Item;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The search for an offset in a segment, as a broker does it: a scan of batches from the last index
 * entry at or below the offset.
 *
 * @param entry the number of the index entry that was used, -1 if none was
 * @param from the position at which the scan began
 * @param position the position of the batch that holds the offset, or else of the next batch; the
 *     end of the file if there is none
 * @param batch a copy of that batch's header
 * @param damage the corruption that covers the offset, if any
 * @param indexDamage why the index was not used
 */
public record OffsetLookup(
    int entry,
    int from,
    int position,
    Optional<RecordBatch> batch,
    Optional<CorruptLogException> damage,
    Optional<CorruptLogException> indexDamage) {

  /** The start position that the index gives a search. */
  private record Hint(int entry, int position, Optional<CorruptLogException> damage) {
    static final Hint NONE = new Hint(-1, 0, Optional.empty());
  }

  /** Searches a segment. */
  public static OffsetLookup of(SegmentOnDisk segment, long offset) throws IOException {
    Hint hint = hint(segment, offset);
    try (DiskFile log = segment.openLog()) {
      return scan(segment, log, hint, offset);
    }
  }

  private static OffsetLookup scan(SegmentOnDisk segment, DiskFile log, Hint hint, long offset)
      throws IOException {
    SegmentInspector batches = segment.inspect(log);
    RecordBatch first = batches.headerAt(hint.position);
    Hint used = hint;
    if (hint.entry >= 0 && (first == null || first.lastOffset() > offset)) {
      String finding = "index entry %d does not point to its batch".formatted(hint.entry);
      used =
          new Hint(-1, 0, Optional.of(new CorruptLogException(log.path(), hint.position, finding)));
    }
    batches.seek(used.position);
    List<DamagedStretch> corrupt = new ArrayList<>();
    Item batch = batches.nextBatch(corrupt::add);
    while (batch != null && batch.lastOffset() < offset) {
      batch = batches.nextBatch(corrupt::add);
    }
    return new OffsetLookup(
        used.entry,
        used.position,
        batch == null ? segment.sizeBytes() : batch.position(),
        Optional.ofNullable(batch).map(Item::header),
        corrupt.stream()
            .filter(range -> range.holds(offset))
            .<CorruptLogException>map(LostOffsetsException::new)
            .findFirst(),
        used.damage);
  }

  private static Hint hint(SegmentOnDisk segment, long offset) throws IOException {
    Hint best = Hint.NONE;
    try (DiskFile index = segment.disk().openReadOnly(segment.path(SegmentFiles.OFFSET_INDEX))) {
      IndexWalk walk = IndexWalk.offsets(index, segment.baseOffset());
      while (walk.next() && walk.offset() <= offset) {
        if (walk.logPosition() < 0 || walk.logPosition() >= segment.sizeBytes()) {
          throw new CorruptLogException(
              index.path(),
              walk.position(),
              "position %d is outside the segment, which has %d bytes"
                  .formatted(walk.logPosition(), segment.sizeBytes()));
        }
        best = new Hint(best.entry + 1, walk.logPosition(), Optional.empty());
      }
      return best;
    } catch (CorruptLogException damage) {
      return new Hint(-1, 0, Optional.of(damage));
    } catch (NoSuchFileException missing) {
      return Hint.NONE;
    }
  }

  /** Bytes from where the scan began to where it ended. */
  public int scannedBytes() {
    return position - from;
  }
}
