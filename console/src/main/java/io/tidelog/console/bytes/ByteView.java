package io.tidelog.console.bytes;

import io.tidelog.console.bytes.BatchChecks.Check;
import io.tidelog.console.bytes.Fields.Field;
import io.tidelog.console.records.TopicDecoder;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordFields;
import io.tidelog.schemas.Decoded;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * What the page needs to draw one batch: a window of its bytes with their fields, and its checks.
 *
 * @param stored the bytes as they are sent and stored
 * @param decompressed the records of a compressed batch; else null
 * @param crcEnd the byte after the range that the CRC covers; 0 if there is no such range
 * @param cost null if the records cannot be read
 * @param focus the first byte of the record that was asked for, in the window that holds the
 *     records; else null
 */
record ByteView(
    Window stored,
    Window decompressed,
    String codec,
    int crcEnd,
    Cost cost,
    List<Check> checks,
    Integer focus) {
  static final int WINDOW_BYTES = 1024;

  /** Up to {@link #WINDOW_BYTES} bytes of {@code size}, and the fields that overlap them. */
  record Window(int size, int from, String hex, List<Field> fields) {
    /** The start of the window that holds a byte; of the last one for a byte past the end. */
    static int startFor(int at, int size) {
      return Math.max(0, Math.min(at, size - 1)) / WINDOW_BYTES * WINDOW_BYTES;
    }

    static Window of(ByteBuffer all, int at, List<Field> fields) {
      int from = startFor(at, all.limit());
      return of(all.limit(), from, all.slice(from, all.limit() - from), fields);
    }

    /** A window whose bytes start at position 0 of {@code part}. */
    static Window of(int size, int from, ByteBuffer part, List<Field> fields) {
      int length = Math.min(WINDOW_BYTES, part.limit());
      List<Field> visible =
          fields.stream()
              .filter(field -> overlaps(field.at(), field.size(), from) && field.size() > 0)
              .toList();
      return new Window(size, from, Fields.hex(part, 0, length), visible);
    }

    private static boolean overlaps(int at, int size, int from) {
      return at - from < WINDOW_BYTES && at + size > from;
    }
  }

  /** Where the uncompressed bytes go. Framing is all of a record that is not the user's data. */
  record Cost(int header, int framing, int keys, int values, int headers, int records) {}

  /**
   * Which windows to return.
   *
   * @param offset moves the window of the records to the record with this offset
   * @param decoder divides keys and values into their fields; may be null
   */
  record Position(int stored, int decompressed, OptionalLong offset, TopicDecoder decoder) {
    Position(int stored, int decompressed, OptionalLong offset) {
      this(stored, decompressed, offset, null);
    }
  }

  /** Bytes that are not decoded beyond the given fields. */
  static ByteView undecoded(Window stored, List<Check> checks) {
    return new ByteView(stored, null, null, 0, null, checks, null);
  }

  /** Decodes a buffer that holds what should be exactly one batch, and at least its header. */
  static ByteView of(ByteBuffer bytes, Position position) {
    RecordBatch batch = RecordBatch.at(bytes, 0);
    BatchContents contents = BatchContents.of(bytes);
    RecordBatch plain = contents.plain();
    int origin = contents.isCompressed() ? RecordBatch.HEADER_BYTES : 0;
    Integer focus = focus(contents, position.offset(), origin);
    int at = contents.isCompressed() ? position.decompressed() : position.stored();
    at = focus == null ? at : focus;
    int end = batch.isComplete() ? batch.sizeBytes() : bytes.limit();
    int recordsEnd = plain.sizeBytes() - origin;
    RecordScan scan =
        new RecordScan(
            plain,
            origin,
            batch.isControl() ? null : position.decoder(),
            Window.startFor(at, contents.isCompressed() ? recordsEnd : bytes.limit()));
    scan.run();

    List<Field> stored = Fields.ofHeader(batch);
    Window decompressed = null;
    if (contents.isCompressed()) {
      stored.add(Fields.opaque("compressed records", RecordBatch.HEADER_BYTES, end));
      decompressed = Window.of(plain.packedRecords(), at, scan.fields);
    } else {
      stored.addAll(scan.fields);
    }
    stored.add(Fields.opaque("past the boundary", end, bytes.limit()));
    return new ByteView(
        Window.of(bytes, contents.isCompressed() ? position.stored() : at, stored),
        decompressed,
        Fields.codec(batch),
        end,
        end == bytes.limit() ? scan.cost() : null,
        BatchChecks.of(batch, contents),
        focus);
  }

  /** Compaction may have removed the offset; then it is the next record. */
  private static Integer focus(BatchContents contents, OptionalLong offset, int origin) {
    if (offset.isEmpty()) {
      return null;
    }
    int[] at = {RecordBatch.HEADER_BYTES - origin};
    try {
      Object found =
          contents.find(record -> {
            boolean isWanted = record.offset() >= offset.getAsLong();
            at[0] += isWanted ? 0 : record.sizeBytes();
            return isWanted;
          });
      return found == null ? null : at[0];
    } catch (InvalidBatchException reportedByChecks) {
      return null;
    }
  }

  /** One pass over all fields of the records: adds up their sizes and keeps the visible ones. */
  private static final class RecordScan {
    private final RecordBatch plain;
    private final int origin;
    private final TopicDecoder decoder;
    private final int windowFrom;
    private final List<Field> fields = new ArrayList<>();
    private int end = RecordBatch.HEADER_BYTES;
    private boolean isMalformed;
    private int keys;
    private int values;
    private int headers;

    RecordScan(RecordBatch plain, int origin, TopicDecoder decoder, int windowFrom) {
      this.decoder = decoder;
      this.plain = plain;
      this.origin = origin;
      this.windowFrom = windowFrom;
    }

    void run() {
      try {
        RecordFields.forEach(plain, this::add);
      } catch (InvalidBatchException reportedByChecks) {
        isMalformed = true;
      }
      fields.add(Fields.opaque("not decoded", end - origin, plain.sizeBytes() - origin));
    }

    private void add(RecordFields.Field field) {
      end = field.at() + field.sizeBytes();
      if (field.bytes() != null) {
        switch (field.name()) {
          case "key" -> keys += field.sizeBytes();
          case "value" -> values += field.sizeBytes();
          default -> headers += field.sizeBytes();
        }
      }
      if (Window.overlaps(field.at() - origin, field.sizeBytes(), windowFrom)) {
        Field whole = Fields.ofRecord(plain, field, origin);
        boolean isKey = field.name().equals("key");
        Decoded decoded =
            decoder != null && (isKey || field.name().equals("value"))
                ? decoder.locate(field.bytes(), isKey)
                : null;
        fields.addAll(decoded == null ? List.of(whole) : SchemaFields.of(whole, decoded));
      }
    }

    Cost cost() {
      if (isMalformed || end != plain.sizeBytes()) {
        return null;
      }
      int framing = end - RecordBatch.HEADER_BYTES - keys - values - headers;
      return new Cost(
          RecordBatch.HEADER_BYTES, framing, keys, values, headers, plain.recordCount());
    }
  }
}
