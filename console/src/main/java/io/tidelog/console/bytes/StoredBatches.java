package io.tidelog.console.bytes;

import io.tidelog.console.bytes.BatchChecks.Check;
import io.tidelog.console.bytes.BatchChecks.Result;
import io.tidelog.console.bytes.ByteView.Window;
import io.tidelog.console.bytes.Fields.Field;
import io.tidelog.http.HttpException;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.readonly.Lookup;
import io.tidelog.storage.scan.LegacyBatch;
import io.tidelog.storage.segment.SegmentInspector.Item;
import io.tidelog.storage.segment.SegmentInspector.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** Lists the batches of a segment, and opens one of them in the byte view. */
final class StoredBatches {
  /** A page ends early after so many bytes, since every batch is compared with its CRC. */
  private static final int MAX_PAGE_BYTES = 32 << 20;

  /** Each step backwards refills the read buffer, so it should cover many small batches. */
  private static final int BACK_STEP_BYTES = 128 << 10;

  /**
   * Consecutive batches.
   *
   * @param from where the first one starts
   * @param to where the last one ends
   */
  record Page(String segment, int segmentBytes, int from, int to, List<BatchRow> batches) {}

  /** A file position that the page can link to. */
  record Place(String segment, int position) {}

  /** One batch with its bytes, and its neighbours in the log, which may be null. */
  record Opened(String segment, BatchRow batch, ByteView view, Place previous, Place next) {}

  private StoredBatches() {}

  /** The batches from the one that holds a position on. */
  static Page from(InspectedLog log, InspectedSegment segment, int position, int limit)
      throws IOException {
    try (SegmentReader reader = SegmentReader.open(segment)) {
      List<Item> items = new ArrayList<>();
      if (position < reader.sizeBytes()) {
        Item item = reader.holding(position);
        items.add(item);
        while (items.size() < limit
            && item.end() < reader.sizeBytes()
            && item.end() - position < MAX_PAGE_BYTES) {
          item = reader.at(item.end());
          items.add(item);
        }
      }
      return page(log, segment, reader, items, reader.sizeBytes());
    }
  }

  /** The last batches that start before a position. */
  static Page before(InspectedLog log, InspectedSegment segment, int position, int limit)
      throws IOException {
    try (SegmentReader reader = SegmentReader.open(segment)) {
      int end = Math.min(position, reader.sizeBytes());
      Deque<Item> items = new ArrayDeque<>();
      // Batches can only be read forwards, so go back in steps, each to an index entry.
      for (int to = end; to > 0 && items.size() < limit && end - to < MAX_PAGE_BYTES; ) {
        int from = reader.startAtOrBefore(Math.max(0, to - BACK_STEP_BYTES));
        SegmentReader.requireShortScan(from, to);
        Deque<Item> stretch = new ArrayDeque<>();
        for (int at = from; at < to; at = stretch.getLast().end()) {
          stretch.addLast(reader.at(at));
          if (stretch.size() > limit - items.size()) {
            stretch.removeFirst();
          }
        }
        stretch.descendingIterator().forEachRemaining(items::addFirst);
        to = from;
      }
      return page(log, segment, reader, List.copyOf(items), 0);
    }
  }

  private static Page page(
      InspectedLog log, InspectedSegment segment, SegmentReader reader, List<Item> items, int at) {
    return new Page(
        Long.toString(segment.baseOffset()),
        reader.sizeBytes(),
        items.isEmpty() ? at : items.get(0).position(),
        items.isEmpty() ? at : items.get(items.size() - 1).end(),
        items.stream().map(item -> BatchRow.of(item, log.offsets().start())).toList());
  }

  /** The batch that a fetch from an offset returns first, or the corrupt range in its place. */
  static Opened open(InspectedLog log, long offset, ByteView.Position windows) throws IOException {
    Lookup.Trace trace = log.lookup().ofOffset(offset);
    Lookup.Found found = trace.found().orElseThrow(() -> HttpException.notFound(trace.message()));
    InspectedSegment segment = log.segments().get(trace.steps().orElseThrow().segment());
    return open(log, segment, found.item().position(), windows);
  }

  /** The batch or corrupt range that holds a byte of a segment. */
  static Opened open(
      InspectedLog log, InspectedSegment segment, int position, ByteView.Position windows)
      throws IOException {
    try (SegmentReader reader = SegmentReader.open(segment)) {
      if (position >= reader.sizeBytes()) {
        throw HttpException.notFound(
            "Segment %d has %d bytes, so there is no batch at position %d."
                .formatted(segment.baseOffset(), reader.sizeBytes(), position));
      }
      Item item = reader.holding(position);
      BatchRow row = BatchRow.of(item, log.offsets().start());
      if (row.deleted() || (log.endOf(segment) <= log.offsets().start() && !log.isLast(segment))) {
        throw HttpException.notFound(
            "This batch was deleted: it lies below the log start offset %d."
                .formatted(log.offsets().start()));
      }
      return new Opened(
          Long.toString(segment.baseOffset()),
          row,
          view(reader, item, windows),
          item.position() > 0 ? place(segment, item.position() - 1) : neighbour(log, segment, -1),
          item.end() < reader.sizeBytes()
              ? place(segment, item.end())
              : neighbour(log, segment, 1));
    }
  }

  private static Place neighbour(InspectedLog log, InspectedSegment segment, int direction) {
    List<InspectedSegment> segments = log.segments();
    for (int i = log.floor(segment.baseOffset()) + direction;
        i >= 0 && i < segments.size();
        i += direction) {
      InspectedSegment other = segments.get(i);
      if (other.sizeBytes() > 0) {
        return place(other, direction > 0 ? 0 : other.sizeBytes() - 1);
      }
    }
    return null;
  }

  private static Place place(InspectedSegment segment, int position) {
    return new Place(Long.toString(segment.baseOffset()), position);
  }

  private static ByteView view(SegmentReader reader, Item item, ByteView.Position windows)
      throws IOException {
    int size = item.sizeBytes();
    boolean hasHeader = item.kind() != Kind.LEGACY && size >= RecordBatch.HEADER_BYTES;
    if (hasHeader && size <= BatchContents.MAX_BYTES) {
      return ByteView.of(reader.read(item.position(), size), windows);
    }
    List<Field> fields;
    Check check;
    if (item.kind() == Kind.LEGACY) {
      ByteBuffer head = reader.read(item.position(), LegacyBatch.HEADER.sizeBytes());
      fields = Fields.ofLegacy(head, size);
      check = new Check("CRC", Result.PASSED, "The CRC of the old message format matches.");
    } else if (item.kind() == Kind.BATCH) {
      fields = Fields.ofHeader(item.header());
      fields.add(Fields.opaque("not decoded", RecordBatch.HEADER_BYTES, size));
      check =
          new Check(
              "CRC",
              Result.PASSED,
              "The CRC matches. The records of a batch above %d MiB are not decoded."
                  .formatted(BatchContents.MAX_BYTES >> 20));
    } else {
      fields = List.of(Fields.opaque("not decoded", 0, size));
      check = new Check("Boundary", Result.FAILED, "These bytes are too few for a batch header.");
    }
    int from = Window.startFor(windows.stored(), size);
    ByteBuffer part =
        reader.read(item.position() + from, Math.min(ByteView.WINDOW_BYTES, size - from));
    return ByteView.undecoded(Window.of(size, from, part, fields), List.of(check));
  }
}
