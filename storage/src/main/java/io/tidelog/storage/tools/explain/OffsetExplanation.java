package io.tidelog.storage.tools.explain;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.readonly.ListedSegment;
import io.tidelog.storage.readonly.Lookup;
import io.tidelog.storage.readonly.Outcome;
import io.tidelog.storage.readonly.Outcomes;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.IndexWalk;
import io.tidelog.storage.segment.SegmentInspector.Item;
import io.tidelog.storage.segment.SegmentInspector.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a log holds at an offset.
 *
 * @param offset the offset
 * @param place what is there
 * @param segment the segment that was searched, if one was
 * @param steps how it was searched
 * @param item the batch or old message that holds the offset, or else the next one
 * @param record the record, if there is one and it has message format 2
 * @param leaderEpoch the epoch that the leader epoch checkpoint has for the offset
 * @param aborted the aborted transaction that it is part of
 * @param stable the log's last stable offset
 * @param damage the corruption that makes the record unreadable or, for a readable record, leaves
 *     the outcome of its transaction unknown
 */
@NullMarked
public record OffsetExplanation(
    long offset,
    Place place,
    Optional<ListedSegment> segment,
    Optional<Lookup.Steps> steps,
    Optional<Item> item,
    Optional<Found> record,
    OptionalInt leaderEpoch,
    Optional<AbortedTransaction> aborted,
    long stable,
    Optional<CorruptLogException> damage) {

  /** What is at an offset. */
  public enum Place {
    /** A record. */
    RECORD,
    /** A control record, which consumers do not receive as data. */
    CONTROL_RECORD,
    /** A batch spans the offset, but compaction has removed its record. */
    REMOVED_FROM_BATCH,
    /** Nothing, between two batches: compaction removed it, or it was lost. */
    GAP,
    /** A corrupt range. */
    DAMAGED,
    /** The offset is below the log start offset. */
    BELOW_START,
    /** The offset is at or beyond the log end offset. */
    PAST_END
  }

  /**
   * The record at the offset.
   *
   * @param index in its batch, from 0
   * @param timestampMs its time
   * @param key its key, or null
   * @param value its value, or null
   */
  public record Found(
      int index, long timestampMs, @Nullable ByteBuffer key, @Nullable ByteBuffer value) {}

  /** The header of the {@link #item}, unless it is an old message. */
  public Optional<RecordBatch> batch() {
    return item.map(Item::header);
  }

  /** Where the scan has ended: at the {@link #item}, or else at the end of the segment. */
  public int position() {
    return item.map(Item::position).orElse(segment.orElseThrow().sizeBytes());
  }

  /** Why the offset index was not used as it is, with the file and the position of the entry. */
  public Optional<String> indexProblem() {
    ListedSegment searched = segment.orElseThrow();
    Lookup.Search search = steps.orElseThrow().offsetIndex();
    Path index =
        SegmentFiles.path(
            searched.file().getParent(), searched.baseOffset(), SegmentFiles.OFFSET_INDEX);
    long entryAt = (long) Math.max(0, search.entry()) * IndexWalk.OFFSET_ENTRY.sizeBytes();
    return search.problem().map(why -> new CorruptLogException(index, entryAt, why).getMessage());
  }

  /** Whether a read_uncommitted consumer receives it. */
  public boolean isVisible() {
    return place == Place.RECORD;
  }

  /** Whether the files show that a read_committed consumer receives it. */
  public boolean isCommitted() {
    return isVisible() && offset < stable && aborted.isEmpty() && damage.isEmpty();
  }

  /** Looks an offset up. */
  public static OffsetExplanation of(ReadOnlyPartition log, long offset) throws IOException {
    return of(log, offset, Lookup.in(log).ofOffset(offset));
  }

  /** Explains the offset at which a search has ended. */
  public static OffsetExplanation of(ReadOnlyPartition log, long offset, Lookup.Trace trace)
      throws IOException {
    long stable = log.lastStableOffsetUpTo(log.endOffset());
    if (offset < log.startOffset() || offset >= log.endOffset()) {
      Optional<CorruptLogException> torn =
          log.tornTail().filter(tail -> tail.holds(offset)).map(LostOffsetsException::new);
      Place beyond = torn.isPresent() ? Place.DAMAGED : Place.PAST_END;
      return outside(offset, offset < log.startOffset() ? Place.BELOW_START : beyond, stable, torn);
    }
    ListedSegment segment = log.segments().get(trace.steps().orElseThrow().segment());
    Contents contents = contents(segment, trace, offset);
    Outcome outcome =
        contents.record.isPresent()
            ? new Outcomes(log).of(trace.reached().orElseThrow().header())
            : new Outcome.Committed();
    return new OffsetExplanation(
        offset,
        contents.place,
        Optional.of(segment),
        trace.steps(),
        trace.reached(),
        contents.record,
        epochOf(log, offset),
        outcome instanceof Outcome.Aborted aborted
            ? Optional.of(indexed(log, aborted.transaction(), offset))
            : Optional.empty(),
        stable,
        outcome instanceof Outcome.Unknown unknown
            ? Optional.of(unknown(unknown))
            : contents.damage);
  }

  /** The explanation of the log end offset. */
  public static OffsetExplanation pastEnd(ReadOnlyPartition log) throws IOException {
    long stable = log.lastStableOffsetUpTo(log.endOffset());
    return outside(log.endOffset(), Place.PAST_END, stable, Optional.empty());
  }

  private static CorruptLogException unknown(Outcome.Unknown outcome) {
    DamagedStretch lost = outcome.lost();
    LogPart part = lost.part();
    return new CorruptLogException(
        lost.file(),
        part.from(),
        "its marker may be lost in offsets %d to %d (%s)%s"
            .formatted(
                part.firstOffset(),
                part.endOffset() - 1,
                lost.finding(),
                outcome.isServed()
                    ? ". No .txnindex lists an abort there, so a broker serves the record as committed"
                    : ""));
  }

  private static OffsetExplanation outside(
      long offset, Place place, long stable, Optional<CorruptLogException> damage) {
    return new OffsetExplanation(
        offset,
        place,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        OptionalInt.empty(),
        Optional.empty(),
        stable,
        damage);
  }

  /** What the batch holds at the offset. */
  private record Contents(
      Place place, Optional<Found> record, Optional<CorruptLogException> damage) {
    static Contents without(Place place) {
      return new Contents(place, Optional.empty(), Optional.empty());
    }

    static Contents damaged(CorruptLogException damage) {
      return new Contents(Place.DAMAGED, Optional.empty(), Optional.of(damage));
    }
  }

  private static Contents contents(ListedSegment segment, Lookup.Trace trace, long offset)
      throws IOException {
    Optional<DamagedStretch> lost = trace.found().flatMap(Lookup.Found::lost);
    if (lost.isPresent()) {
      return Contents.damaged(new LostOffsetsException(lost.get()));
    }
    Item item = trace.reached().orElse(null);
    if (item != null && item.kind() == Kind.LEGACY) {
      return Contents.without(Place.RECORD);
    }
    if (item == null || item.header().baseOffset() > offset) {
      return Contents.without(Place.GAP);
    }
    try (DiskFile log = segment.open();
        KafkaCodecs codecs = KafkaCodecs.create()) {
      BatchWalk walk = BatchWalk.headers(log, item.position(), segment.sizeBytes());
      walk.next();
      return inBatch(walk.soundBatch(), new RecordCursor(codecs), offset);
    } catch (CorruptLogException damage) {
      return Contents.damaged(damage);
    } catch (InvalidBatchException malformed) {
      return Contents.damaged(
          new CorruptLogException(segment.file(), item.position(), malformed.getMessage()));
    }
  }

  private static Contents inBatch(RecordBatch batch, RecordCursor cursor, long offset) {
    cursor.open(batch, UnpackLimits.DEFAULT);
    while (cursor.next()) {
      if (cursor.offset() == offset) {
        Found found =
            new Found(cursor.index(), cursor.timestamp(), copy(cursor.key()), copy(cursor.value()));
        Place place = batch.isControl() ? Place.CONTROL_RECORD : Place.RECORD;
        return new Contents(place, Optional.of(found), Optional.empty());
      }
    }
    return Contents.without(Place.REMOVED_FROM_BATCH);
  }

  private static @Nullable ByteBuffer copy(@Nullable ByteBuffer bytes) {
    return bytes == null ? null : ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
  }

  private static OptionalInt epochOf(ReadOnlyPartition log, long offset) throws IOException {
    try {
      return new LeaderEpochCheckpoint(log.files().disk(), log.files().folder())
          .read().stream()
              .filter(entry -> entry.startOffset() <= offset)
              .mapToInt(EpochEntry::epoch)
              .max();
    } catch (MalformedFileException reportedByVerify) {
      return OptionalInt.empty();
    }
  }

  /** A replay that begins at the batch does not see the transaction's earlier batches. */
  private static AbortedTransaction indexed(
      ReadOnlyPartition reader, AbortedTransaction found, long offset) throws IOException {
    return reader.abortedIn(reader.segmentOf(found.lastOffset())).stream()
        .filter(each -> each.producerId() == found.producerId())
        .filter(each -> each.firstOffset() <= offset && each.lastOffset() == found.lastOffset())
        .findFirst()
        .orElse(found);
  }
}
