package io.tidelog.console.bytes;

import io.tidelog.http.HttpException;
import io.tidelog.storage.readonly.OpenedSegment;
import io.tidelog.storage.segment.SegmentInspector;
import io.tidelog.storage.segment.SegmentInspector.Item;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Opens a segment for {@link SegmentInspector}, and bounds the work of a request. It opens the file
 * for itself, so it takes none of the log's locks. For one thread.
 */
final class SegmentReader implements Closeable {
  /** The most bytes that one request scans. An index keeps real scans far below it. */
  static final int MAX_SCAN_BYTES = 128 << 20;

  /** Further from an index entry, a valid batch is shown without a look at those before it. */
  private static final int MAX_ORDER_SCAN_BYTES = 4 << 20;

  private final OpenedSegment opened;
  private final SegmentInspector inspector;

  private SegmentReader(OpenedSegment opened) {
    this.opened = opened;
    this.inspector = opened.inspector();
  }

  static SegmentReader open(InspectedSegment segment) throws IOException {
    return new SegmentReader(OpenedSegment.of(segment));
  }

  int sizeBytes() {
    return opened.whole().to();
  }

  /** The start of an item at or before a position, as close as the index allows. */
  int startAtOrBefore(int position) throws IOException {
    int start =
        opened.index().isEmpty()
            ? 0
            : inspector.confirmedPosition(opened.index().get().floorByPosition(position));
    return start <= position ? start : 0;
  }

  /** The item that holds a byte of the file. */
  Item holding(int position) throws IOException {
    int start = startAtOrBefore(position);
    if (position - start > MAX_ORDER_SCAN_BYTES && inspector.isWholeBatchAt(position)) {
      return at(position);
    }
    requireShortScan(start, position);
    Item item = at(start);
    while (item.end() <= position) {
      item = at(item.end());
    }
    return item;
  }

  static void requireShortScan(int from, int to) {
    if (to - from > MAX_SCAN_BYTES) {
      throw HttpException.conflict(
          "The offset index has no usable entry within %d MiB of this position. Run verify to check it."
              .formatted(MAX_SCAN_BYTES >> 20));
    }
  }

  /** The item that starts at a position, which is 0 or the end of another item. */
  Item at(int position) throws IOException {
    return inspector.at(position);
  }

  ByteBuffer read(int position, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    if (opened.file().read(bytes, position) < length) {
      throw HttpException.conflict("The segment was truncated while it was read. Try again.");
    }
    return bytes.flip();
  }

  @Override
  public void close() throws IOException {
    opened.close();
  }
}
