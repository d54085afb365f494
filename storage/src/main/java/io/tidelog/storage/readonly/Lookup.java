package io.tidelog.storage.readonly;

import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.segment.IndexView;
import io.tidelog.storage.segment.SegmentInspector;
import io.tidelog.storage.segment.SegmentInspector.Item;
import io.tidelog.storage.segment.SegmentInspector.Kind;
import io.tidelog.storage.view.OffsetAtTime;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Looks up an offset or a time and records each step: the segment, the entries that the broker's
 * index search compares, and the batches that the scan passes. One object per lookup.
 */
@NullMarked
public final class Lookup {
  /** A longer scan lists only its last batches. */
  private static final int MAX_LISTED = 100;

  public enum Result {
    FOUND,
    OUT_OF_RANGE,
    /** No record is at or after the target. */
    NONE,
    CORRUPT,
    /** The scan reached its limit. */
    STOPPED
  }

  /**
   * The most work of one lookup.
   *
   * @param batchBytes a larger batch is not decoded
   */
  public record Limits(long scanBytes, int batchBytes, UnpackLimits records) {
    public static final Limits NONE =
        new Limits(Long.MAX_VALUE, Integer.MAX_VALUE, UnpackLimits.DEFAULT);
  }

  /**
   * One comparison of a binary search.
   *
   * @param key the entry's offset, or its timestamp
   * @param value the entry's position, or its offset
   */
  public record Probe(int entry, long key, long value) {}

  /**
   * A search in a sparse index.
   *
   * @param entry the last one at or below the target, or -1
   * @param problem why the result was not used as it is
   */
  public record Search(
      long target, int entries, List<Probe> probes, int entry, Optional<String> problem) {}

  /**
   * The steps in the last segment that was searched.
   *
   * @param segment its place in the list, from 0
   * @param usedEntry of the offset index, or -1
   * @param from the position at which the scan began
   * @param scanned the last ones of {@code count} items
   */
  public record Steps(
      int segment,
      Optional<Search> timeIndex,
      Search offsetIndex,
      int usedEntry,
      int from,
      int count,
      List<Item> scanned) {}

  /**
   * A batch or a corrupt range, and the offset in it that was found.
   *
   * @param lost the whole corrupt range that begins with the item
   */
  public record Found(Item item, long offset, Optional<DamagedStretch> lost) {}

  public record Trace(Result result, String message, Optional<Steps> steps, Optional<Found> found) {
    /** The valid batch or old message at which the scan has ended. */
    public Optional<Item> reached() {
      return found
          .map(_ -> steps.orElseThrow().scanned().getLast())
          .filter(item -> item.kind() != Kind.CORRUPT);
    }
  }

  private final List<? extends SearchedSegment> segments;
  private final long start;
  private final long end;
  private final Limits limits;
  private long scannedBytes;
  private Optional<Scan> last = Optional.empty();

  /**
   * @param segments oldest first; at least one
   */
  public Lookup(List<? extends SearchedSegment> segments, long start, long end, Limits limits) {
    this.segments = segments;
    this.start = start;
    this.end = end;
    this.limits = limits;
  }

  public static Lookup in(ReadOnlyPartition partition) {
    return new Lookup(
        partition.segments(), partition.startOffset(), partition.endOffset(), Limits.NONE);
  }

  /** The header of the batch at or after an offset in its segment, even below the log start. */
  public static Optional<RecordBatch> headerAt(ReadOnlyPartition partition, long offset)
      throws IOException {
    ListedSegment segment = partition.segmentOf(offset);
    long bounded = Math.min(Math.max(offset, segment.baseOffset()), LogPart.OPEN - 1);
    Lookup lookup = new Lookup(List.of(segment), bounded, LogPart.OPEN, Limits.NONE);
    return lookup.ofOffset(bounded).reached().map(Item::header);
  }

  /** Finds the batch that a fetch from an offset returns first. */
  public Trace ofOffset(long offset) throws IOException {
    if (offset < start || offset > end) {
      return trace(
          Result.OUT_OF_RANGE,
          offset < start
              ? "Offset %d is below the log start offset %d, so a fetch gets OFFSET_OUT_OF_RANGE."
                  .formatted(offset, start)
              : "Offset %d is above the log end offset %d, so a fetch gets OFFSET_OUT_OF_RANGE."
                  .formatted(offset, end));
    }
    if (offset == end) {
      return trace(
          Result.NONE, "Offset %d is the log end offset: the next record gets it.".formatted(end));
    }
    long localStart = segments.get(0).baseOffset();
    if (offset < localStart) {
      return trace(
          Result.NONE,
          "Offset %d is below the local log start offset %d, so a fetch reads it from the remote store."
              .formatted(offset, localStart));
    }
    for (int i = floor(offset); i < segments.size(); i++) {
      try (OpenedSegment opened = OpenedSegment.of(segments.get(i))) {
        Optional<Trace> found = new Scan(i, opened, Optional.empty(), offset).toOffset(offset);
        if (found.isPresent()) {
          return found.get();
        }
      }
    }
    return trace(Result.NONE, "The log has no batch at or after offset " + offset + ".");
  }

  /** Finds the first record whose timestamp is at or after a time, as ListOffsets does. */
  public Trace ofTime(long timestampMs) throws IOException {
    Trace local = ofLocalTime(timestampMs);
    return start >= segments.get(0).baseOffset()
        ? local
        : new Trace(
            local.result,
            "ListOffsets searches the remote segments first. Of the local ones: " + local.message,
            local.steps,
            local.found);
  }

  private Trace ofLocalTime(long timestampMs) throws IOException {
    for (int i = floor(start); i < segments.size(); i++) {
      if (segments.get(i).maxTimestamp() >= timestampMs) {
        try (OpenedSegment opened = OpenedSegment.of(segments.get(i))) {
          Search times = searchTimes(opened, timestampMs);
          long offset =
              times.entry < 0 || times.problem.isPresent()
                  ? opened.whole().firstOffset()
                  : opened.index().orElseThrow().offsetOfTime(times.entry);
          Optional<Trace> found =
              new Scan(i, opened, Optional.of(times), Math.max(start, offset)).toTime(timestampMs);
          if (found.isPresent()) {
            return found.get();
          }
        }
      }
    }
    return trace(
        Result.NONE, "No record has this timestamp or a later one, so ListOffsets returns -1.");
  }

  private int floor(long offset) {
    int index = segments.size() - 1;
    while (index > 0 && segments.get(index).baseOffset() > offset) {
      index--;
    }
    return index;
  }

  private static Search searchTimes(OpenedSegment opened, long target) throws IOException {
    if (opened.index().isEmpty()) {
      return new Search(target, 0, List.of(), -1, opened.indexProblem());
    }
    IndexView index = opened.index().get();
    Set<Integer> compared = new LinkedHashSet<>();
    int entry = index.floorByTimestamp(target, compared::add);
    List<Probe> probes = new ArrayList<>();
    for (int at : compared) {
      probes.add(new Probe(at, index.timestamp(at), index.offsetOfTime(at)));
    }
    boolean isRight = entry < 0 || TimeHint.isConfirmed(opened, index, entry);
    return new Search(target, index.timeEntries(), probes, entry, problem(entry, isRight));
  }

  private static Search searchOffsets(OpenedSegment opened, SegmentInspector items, long target)
      throws IOException {
    if (opened.index().isEmpty()) {
      return new Search(target, 0, List.of(), -1, opened.indexProblem());
    }
    IndexView index = opened.index().get();
    Set<Integer> compared = new LinkedHashSet<>();
    int entry = index.floorByOffset(target, compared::add);
    List<Probe> probes = new ArrayList<>();
    for (int at : compared) {
      probes.add(new Probe(at, index.offset(at), index.position(at)));
    }
    boolean isRight = entry < 0 || items.confirms(entry);
    return new Search(target, index.offsetEntries(), probes, entry, problem(entry, isRight));
  }

  private static Optional<String> problem(int entry, boolean isRight) {
    return isRight
        ? Optional.empty()
        : Optional.of(
            "Entry %d does not match the log, so the scan starts earlier.".formatted(entry));
  }

  private Trace trace(Result result, String message) {
    return new Trace(result, message, last.map(Scan::steps), Optional.empty());
  }

  private Optional<Trace> found(String message, Item item, long offset) {
    Found found = new Found(item, offset, Optional.empty());
    return Optional.of(new Trace(Result.FOUND, message, last.map(Scan::steps), Optional.of(found)));
  }

  /** The search in one segment. */
  private final class Scan {
    private final int segment;
    private final OpenedSegment opened;
    private final SegmentInspector items;
    private final Optional<Search> timeIndex;
    private final Search offsetIndex;
    private final int usedEntry;
    private final int from;
    private final Deque<Item> scanned = new ArrayDeque<>();
    private int count;

    Scan(int segment, OpenedSegment opened, Optional<Search> timeIndex, long offset)
        throws IOException {
      this.segment = segment;
      this.opened = opened;
      this.items = opened.inspector();
      this.timeIndex = timeIndex;
      this.offsetIndex = searchOffsets(opened, items, offset);
      this.usedEntry = items.confirmed(offsetIndex.entry, offset);
      this.from = usedEntry < 0 ? 0 : opened.index().orElseThrow().position(usedEntry);
      last = Optional.of(this);
    }

    Steps steps() {
      return new Steps(
          segment, timeIndex, offsetIndex, usedEntry, from, count, List.copyOf(scanned));
    }

    private Item step(int position) throws IOException {
      Item item = items.at(position);
      if (scanned.size() == MAX_LISTED) {
        scanned.removeFirst();
      }
      scanned.addLast(item);
      count++;
      scannedBytes += item.sizeBytes();
      return item;
    }

    Optional<Trace> toOffset(long offset) throws IOException {
      Optional<Item> corrupt = Optional.empty();
      long firstLost = offset;
      for (int at = from; at < opened.whole().to(); at = scanned.getLast().end()) {
        if (scannedBytes > limits.scanBytes) {
          return stopped();
        }
        Item item = step(at);
        if (item.kind() == Kind.CORRUPT) {
          firstLost = items.expectedOffset();
          corrupt = corrupt.or(() -> Optional.of(item));
        } else if (item.lastOffset() < offset) {
          corrupt = Optional.empty();
        } else if (item.kind() == Kind.BATCH && item.header().baseOffset() > offset) {
          return corrupt.isPresent()
              ? lost(
                  corrupt.get(),
                  new LogPart(corrupt.get().position(), at, firstLost, item.header().baseOffset()),
                  offset)
              : afterGap(item, offset);
        } else {
          String message =
              isRemoved(item, offset)
                  ? "The batch at position %d spans offset %d, but has no record for it: compaction removed the record, or it was given up. A consumer continues at the next one."
                      .formatted(at, offset)
                  : "Offset %d is in the %s at position %d."
                      .formatted(offset, item.kind() == Kind.BATCH ? "batch" : "old message", at);
          return found(message, item, offset);
        }
      }
      LogPart whole = opened.whole();
      return corrupt.isEmpty()
          ? Optional.empty()
          : lost(
              corrupt.get(),
              new LogPart(corrupt.get().position(), whole.to(), firstLost, whole.endOffset()),
              offset);
    }

    /** False if the batch cannot be decoded. */
    private boolean isRemoved(Item item, long offset) throws IOException {
      if (item.kind() != Kind.BATCH
          || item.sizeBytes() > limits.batchBytes
          || item.header().recordCount() > item.lastOffset() - item.header().baseOffset()) {
        return false;
      }
      try {
        return item.header().recordCount() == 0
            || find(item, record -> record.offset() == offset).isEmpty();
      } catch (InvalidBatchException undecodable) {
        return false;
      }
    }

    private Optional<Trace> afterGap(Item item, long offset) {
      long next = item.header().baseOffset();
      return found(
          "No batch holds offset %d, for example after compaction. A fetch continues at offset %d."
              .formatted(offset, next),
          item,
          next);
    }

    private Optional<Trace> lost(Item corrupt, LogPart range, long offset) {
      DamagedStretch lost = new DamagedStretch(opened.file().path(), range, corrupt.problem());
      return Optional.of(
          new Trace(
              Result.CORRUPT,
              "Offset %d is in a corrupt range at position %d: %s."
                  .formatted(offset, corrupt.position(), corrupt.problem()),
              Optional.of(steps()),
              Optional.of(new Found(corrupt, offset, Optional.of(lost)))));
    }

    Optional<Trace> toTime(long timestampMs) throws IOException {
      for (int at = from; at < opened.whole().to(); at = scanned.getLast().end()) {
        if (scannedBytes > limits.scanBytes) {
          return stopped();
        }
        Item item = step(at);
        if (item.kind() == Kind.BATCH
            && item.header().maxTimestamp() >= timestampMs
            && item.lastOffset() >= start) {
          Optional<Trace> found =
              item.sizeBytes() > limits.batchBytes ? byHeader(item) : inBatch(item, timestampMs);
          if (found.isPresent()) {
            return found;
          }
        }
      }
      return Optional.empty();
    }

    private Optional<Trace> inBatch(Item item, long timestampMs) throws IOException {
      try {
        return find(item, next -> next.timestamp() >= timestampMs && next.offset() >= start)
            .flatMap(record ->
                found(
                    "Offset %d is the first record at or after this time. Its timestamp is %d."
                        .formatted(record.offset(), record.timestampMs()),
                    item,
                    record.offset()));
      } catch (InvalidBatchException undecodable) {
        return byHeader(item);
      }
    }

    private Optional<Trace> byHeader(Item item) {
      return found(
          "The record is in the batch at position %d, which is too large or malformed to decode."
              .formatted(item.position()),
          item,
          Math.max(start, item.header().baseOffset()));
    }

    private Optional<OffsetAtTime> find(Item item, Predicate<RecordCursor> wanted)
        throws IOException {
      RecordBatch batch = items.contents(item);
      try (KafkaCodecs codecs = KafkaCodecs.create()) {
        RecordCursor record = new RecordCursor(codecs);
        record.open(batch, limits.records);
        while (record.next()) {
          if (wanted.test(record)) {
            return Optional.of(
                new OffsetAtTime(record.offset(), record.timestamp(), batch.leaderEpoch()));
          }
          scannedBytes += batch.compressionCode() == 0 ? 0 : record.sizeBytes();
        }
        return Optional.empty();
      }
    }

    private Optional<Trace> stopped() {
      return Optional.of(
          trace(
              Result.STOPPED,
              "The scan was stopped after %d MiB. A broker would continue."
                  .formatted(limits.scanBytes >> 20)));
    }
  }
}
