package io.tidelog.storage.tools.explain;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.readonly.ListedSegment;
import io.tidelog.storage.readonly.Lookup;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.segment.IndexWalk;
import io.tidelog.storage.segment.SegmentInspector.Item;
import io.tidelog.storage.segment.SegmentInspector.Kind;
import java.io.IOException;
import java.nio.file.Path;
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

  /** Searches a segment. */
  public static OffsetLookup of(SegmentOnDisk segment, long offset) throws IOException {
    return of(segment.reader().segmentOf(segment.baseOffset()), offset);
  }

  static OffsetLookup of(ListedSegment segment, long offset) throws IOException {
    long bounded = Math.min(Math.max(offset, segment.baseOffset()), LogPart.OPEN - 1);
    Lookup lookup = new Lookup(List.of(segment), bounded, LogPart.OPEN, Lookup.Limits.NONE);
    return of(segment, lookup.ofOffset(bounded));
  }

  /** The summary of a search that has ended in a segment. */
  static OffsetLookup of(ListedSegment segment, Lookup.Trace trace) {
    Lookup.Steps steps = trace.steps().orElseThrow();
    Optional<Item> last =
        trace
            .found()
            .map(found -> steps.scanned().get(steps.scanned().size() - 1))
            .filter(item -> item.kind() != Kind.CORRUPT);
    Path index =
        SegmentFiles.path(
            segment.file().getParent(), segment.baseOffset(), SegmentFiles.OFFSET_INDEX);
    long entryAt =
        (long) Math.max(0, steps.offsetIndex().entry()) * IndexWalk.OFFSET_ENTRY.sizeBytes();
    return new OffsetLookup(
        steps.usedEntry(),
        steps.from(),
        last.map(Item::position).orElse(segment.sizeBytes()),
        last.map(Item::header),
        trace.found().flatMap(Lookup.Found::lost).map(LostOffsetsException::new),
        steps.offsetIndex().problem().map(why -> new CorruptLogException(index, entryAt, why)));
  }

  /** Bytes from where the scan began to where it ended. */
  public int scannedBytes() {
    return position - from;
  }
}
