package io.tidelog.console.bytes;

import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordCursor;
import io.tidelog.segment.IndexView;
import io.tidelog.segment.SegmentInspector.Item;
import io.tidelog.segment.SegmentInspector.Kind;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Looks up an offset or a time and records each step: the segment, the entries that the broker's
 * index search compares, and the batches that the scan passes. One object per lookup.
 */
final class Lookup {
  /** A longer scan lists only its last batches. */
  private static final int MAX_LISTED = 100;

  enum Outcome {
    FOUND,
    OUT_OF_RANGE,
    /** No record is at or after the target. */
    NONE,
    CORRUPT,
    /** The scan reached {@link SegmentReader#MAX_SCAN_BYTES}. */
    STOPPED
  }

  /** The segment that was searched, the {@code number}th of {@code count}. */
  record Chosen(String baseOffset, String endOffset, int number, int count, int sizeBytes) {}

  /**
   * One comparison of a binary search.
   *
   * @param key the entry's offset, or its timestamp
   * @param value the entry's position, or its offset
   * @param atMost whether the key is at most the target
   */
  record Probe(int entry, String key, String value, boolean atMost) {}

  /**
   * A search in a sparse index.
   *
   * @param entry the last one at or below the target, or -1
   * @param problem why the result was not used as it is; else null
   */
  record Search(String target, int entries, List<Probe> probes, int entry, String problem) {}

  /** The scan from the indexed position; {@code batches} are the last ones of {@code count}. */
  record Scan(int from, int count, List<BatchRow> batches) {}

  /**
   * The steps that were taken; the others are null.
   *
   * @param offset of the record that was found
   */
  record Trace(
      Outcome outcome,
      String message,
      Chosen segment,
      Search timeIndex,
      Search offsetIndex,
      Scan scan,
      BatchRow batch,
      String offset) {}

  private final InspectedLog log;
  private final long start;
  private long scannedBytes;
  private Chosen chosen;
  private Search timeIndex;
  private Search offsetIndex;
  private int scanFrom;
  private int scanCount;
  private final Deque<Item> scanned = new ArrayDeque<>();

  Lookup(InspectedLog log) {
    this.log = log;
    this.start = log.offsets().start();
  }

  /** Finds the batch that a fetch from an offset returns first. */
  Trace ofOffset(long offset) throws IOException {
    long end = log.offsets().end();
    if (offset < start || offset > end) {
      return trace(
          Outcome.OUT_OF_RANGE,
          offset < start
              ? "Offset %d is below the log start offset %d, so a fetch gets OFFSET_OUT_OF_RANGE."
                  .formatted(offset, start)
              : "Offset %d is above the log end offset %d, so a fetch gets OFFSET_OUT_OF_RANGE."
                  .formatted(offset, end));
    }
    if (offset == end) {
      return trace(
          Outcome.NONE, "Offset %d is the log end offset: the next record gets it.".formatted(end));
    }
    long localStart = log.segments().get(0).baseOffset();
    if (offset < localStart) {
      return trace(
          Outcome.NONE,
          "Offset %d is below the local log start offset %d, so a fetch reads it from the remote store."
              .formatted(offset, localStart));
    }
    for (int i = log.floor(offset); i < log.segments().size(); i++) {
      try (SegmentReader reader = enter(i)) {
        Trace found = scanForOffset(reader, searchOffsets(reader, offset), offset);
        if (found != null) {
          return found;
        }
      }
    }
    return trace(Outcome.NONE, "The log has no batch at or after offset " + offset + ".");
  }

  private Trace scanForOffset(SegmentReader reader, int from, long offset) throws IOException {
    Item corrupt = null;
    for (int at = from; at < reader.sizeBytes(); at = scanned.getLast().end()) {
      if (scannedBytes > SegmentReader.MAX_SCAN_BYTES) {
        return stopped();
      }
      Item item = step(reader, at);
      if (item.kind() == Kind.CORRUPT) {
        corrupt = corrupt == null ? item : corrupt;
      } else if (item.lastOffset() < offset) {
        corrupt = null;
      } else if (item.header() != null && item.header().baseOffset() > offset) {
        return corrupt != null ? lost(corrupt, offset) : afterGap(item, offset);
      } else if (isRemoved(reader, item, offset)) {
        return trace(
            Outcome.FOUND,
            "The batch at position %d spans offset %d, but has no record for it: compaction removed the record, or it was given up. A consumer continues at the next one."
                .formatted(at, offset),
            item,
            offset);
      } else {
        String message =
            "Offset %d is in the %s at position %d."
                .formatted(offset, item.kind() == Kind.BATCH ? "batch" : "old message", at);
        return trace(Outcome.FOUND, message, item, offset);
      }
    }
    return corrupt == null ? null : lost(corrupt, offset);
  }

  /** False if the batch cannot be decoded. */
  private static boolean isRemoved(SegmentReader reader, Item item, long offset)
      throws IOException {
    if (item.kind() != Kind.BATCH
        || item.sizeBytes() > BatchContents.MAX_BYTES
        || item.header().recordCount() > item.lastOffset() - item.header().baseOffset()) {
      return false;
    }
    BatchContents contents = BatchContents.of(reader.read(item.position(), item.sizeBytes()));
    try {
      return item.header().recordCount() == 0
          || contents.find(record -> record.offset() == offset) == null;
    } catch (InvalidBatchException undecodable) {
      return false;
    }
  }

  private Trace afterGap(Item item, long offset) {
    long next = item.header().baseOffset();
    return trace(
        Outcome.FOUND,
        "No batch holds offset %d, for example after compaction. A fetch continues at offset %d."
            .formatted(offset, next),
        item,
        next);
  }

  private Trace lost(Item corrupt, long offset) {
    return trace(
        Outcome.CORRUPT,
        "Offset %d is in a corrupt range at position %d: %s."
            .formatted(offset, corrupt.position(), corrupt.problem()),
        corrupt,
        offset);
  }

  /** Finds the first record whose timestamp is at or after a time, as ListOffsets does. */
  Trace ofTime(long timestampMs) throws IOException {
    InspectedSegment first = log.segments().get(0);
    Trace local = ofLocalTime(timestampMs);
    return start >= first.baseOffset()
        ? local
        : new Trace(
            local.outcome,
            "ListOffsets searches the remote segments first. Of the local ones: " + local.message,
            local.segment,
            local.timeIndex,
            local.offsetIndex,
            local.scan,
            local.batch,
            local.offset);
  }

  private Trace ofLocalTime(long timestampMs) throws IOException {
    for (int i = log.floor(start); i < log.segments().size(); i++) {
      if (log.segments().get(i).maxTimestamp() >= timestampMs) {
        try (SegmentReader reader = enter(i)) {
          long offset = Math.max(start, searchTimes(reader, i, timestampMs));
          Trace found = scanForTime(reader, searchOffsets(reader, offset), timestampMs);
          if (found != null) {
            return found;
          }
        }
      }
    }
    return trace(
        Outcome.NONE, "No record has this timestamp or a later one, so ListOffsets returns -1.");
  }

  private Trace scanForTime(SegmentReader reader, int from, long timestampMs) throws IOException {
    for (int at = from; at < reader.sizeBytes(); at = scanned.getLast().end()) {
      if (scannedBytes > SegmentReader.MAX_SCAN_BYTES) {
        return stopped();
      }
      Item item = step(reader, at);
      if (item.kind() == Kind.BATCH
          && item.header().maxTimestamp() >= timestampMs
          && item.lastOffset() >= start) {
        Trace found = inBatch(reader, item, timestampMs);
        if (found != null) {
          return found;
        }
      }
    }
    return null;
  }

  private Trace inBatch(SegmentReader reader, Item item, long timestampMs) throws IOException {
    if (item.sizeBytes() > BatchContents.MAX_BYTES) {
      return byHeader(item);
    }
    BatchContents contents = BatchContents.of(reader.read(item.position(), item.sizeBytes()));
    scannedBytes += contents.isCompressed() ? contents.plain().sizeBytes() : 0;
    try {
      RecordCursor record =
          contents.find(next -> next.timestamp() >= timestampMs && next.offset() >= start);
      return record == null
          ? null
          : trace(
              Outcome.FOUND,
              "Offset %d is the first record at or after this time. Its timestamp is %d."
                  .formatted(record.offset(), record.timestamp()),
              item,
              record.offset());
    } catch (InvalidBatchException undecodable) {
      return byHeader(item);
    }
  }

  private Trace byHeader(Item item) {
    return trace(
        Outcome.FOUND,
        "The record is in the batch at position %d, which is too large or malformed to decode."
            .formatted(item.position()),
        item,
        Math.max(start, item.header().baseOffset()));
  }

  private SegmentReader enter(int index) throws IOException {
    InspectedSegment segment = log.segments().get(index);
    chosen =
        new Chosen(
            Long.toString(segment.baseOffset()),
            Long.toString(log.endOf(segment)),
            index + 1,
            log.segments().size(),
            segment.sizeBytes());
    scanned.clear();
    scanCount = 0;
    return SegmentReader.open(segment);
  }

  /** Returns the offset from which the time can occur. */
  private long searchTimes(SegmentReader reader, int segment, long target) throws IOException {
    long baseOffset = log.segments().get(segment).baseOffset();
    IndexView index = reader.index();
    if (index == null) {
      timeIndex = new Search(Long.toString(target), 0, List.of(), -1, reader.indexProblem());
      return baseOffset;
    }
    Set<Integer> compared = new LinkedHashSet<>();
    int entry = index.floorByTimestamp(target, compared::add);
    List<Probe> probes = new ArrayList<>();
    for (int at : compared) {
      probes.add(probe(at, index.timestamp(at), index.offsetOfTime(at), target));
    }
    timeIndex = new Search(Long.toString(target), index.timeEntries(), probes, entry, null);
    return entry < 0 ? baseOffset : index.offsetOfTime(entry);
  }

  /** Returns the position at which the scan starts. */
  private int searchOffsets(SegmentReader reader, long target) throws IOException {
    IndexView index = reader.index();
    scanFrom = 0;
    if (index == null) {
      offsetIndex = new Search(Long.toString(target), 0, List.of(), -1, reader.indexProblem());
      return 0;
    }
    Set<Integer> compared = new LinkedHashSet<>();
    int entry = index.floorByOffset(target, compared::add);
    List<Probe> probes = new ArrayList<>();
    for (int at : compared) {
      probes.add(probe(at, index.offset(at), index.position(at), target));
    }
    String problem = null;
    if (entry >= 0 && !reader.confirms(entry)) {
      problem = "Entry %d does not match the log, so the scan starts earlier.".formatted(entry);
    }
    offsetIndex = new Search(Long.toString(target), index.offsetEntries(), probes, entry, problem);
    scanFrom = reader.confirmedPosition(entry);
    return scanFrom;
  }

  private static Probe probe(int entry, long key, long value, long target) {
    return new Probe(entry, Long.toString(key), Long.toString(value), key <= target);
  }

  private Item step(SegmentReader reader, int position) throws IOException {
    Item item = reader.at(position);
    if (scanned.size() == MAX_LISTED) {
      scanned.removeFirst();
    }
    scanned.addLast(item);
    scanCount++;
    scannedBytes += item.sizeBytes();
    return item;
  }

  private Trace stopped() {
    return trace(
        Outcome.STOPPED,
        "The console stopped the scan after %d MiB. A broker would continue."
            .formatted(SegmentReader.MAX_SCAN_BYTES >> 20));
  }

  private Trace trace(Outcome outcome, String message) {
    return new Trace(outcome, message, chosen, timeIndex, offsetIndex, scan(), null, null);
  }

  private Trace trace(Outcome outcome, String message, Item item, long offset) {
    BatchRow batch = BatchRow.of(item, start);
    return new Trace(
        outcome, message, chosen, timeIndex, offsetIndex, scan(), batch, Long.toString(offset));
  }

  private Scan scan() {
    List<BatchRow> rows = scanned.stream().map(item -> BatchRow.of(item, start)).toList();
    return chosen == null ? null : new Scan(scanFrom, scanCount, rows);
  }
}
