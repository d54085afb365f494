package io.tidelog.record;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Finds the record and field at a byte position of a batch, for tools that explain bytes. The batch
 * must be uncompressed and {@link RecordBatch#isComplete complete}. {@link RecordCursor} documents
 * the layout. An instance serves one query.
 */
public final class RecordFields {
  private final ByteBuffer bytes;
  private final int wanted;
  private final int recordCount;

  /** Receives every field; null if only the wanted byte matters. */
  private final Consumer<Field> visitor;

  private int record;
  private int fieldStart;
  private Field found;

  /**
   * A field of a record.
   *
   * @param record index of the record in its batch
   * @param name as in the table of {@link RecordCursor}
   * @param at where the field starts, counted from the start of the batch
   * @param sizeBytes how long it is
   * @param number its value if it is a number
   * @param bytes its value if it is bytes, else null
   */
  public record Field(
      int record, String name, int at, int sizeBytes, long number, ByteBuffer bytes) {}

  private RecordFields(RecordBatch batch, int wanted, Consumer<Field> visitor) {
    this.visitor = visitor;
    this.bytes = batch.packedRecords();
    this.wanted = wanted - RecordBatch.HEADER_BYTES;
    this.recordCount = batch.recordCount();
  }

  /**
   * The field at a byte.
   *
   * @param at counted from the start of the batch, past its header
   * @return empty if the byte lies after the last record
   * @throws InvalidBatchException if a record up to there is malformed
   */
  public static Optional<Field> at(RecordBatch batch, int at) {
    RecordFields fields = new RecordFields(batch, at, null);
    fields.search();
    return Optional.ofNullable(fields.found);
  }

  /**
   * Visits every field that has at least one byte, in order.
   *
   * @throws InvalidBatchException at the first malformed record, after the fields before the defect
   */
  public static void forEach(RecordBatch batch, Consumer<Field> visitor) {
    new RecordFields(batch, Integer.MAX_VALUE, visitor).search();
  }

  private void search() {
    while (found == null && record < recordCount) {
      long length = number("length", Varint.readInt(bytes));
      if (length < 0 || length > bytes.remaining()) {
        throw malformed("length is " + length + ", but " + bytes.remaining() + " bytes are left");
      }
      int end = bytes.position() + (int) length;
      if (visitor != null) {
        visitBody(end);
      } else if (found == null && wanted < end) {
        searchBody();
      }
      bytes.position(end);
      fieldStart = end;
      record++;
    }
  }

  private void visitBody(int end) {
    int limit = bytes.limit();
    if (bytes.position() == end) {
      throw malformed("length is 0");
    }
    bytes.limit(end);
    readBody();
    if (bytes.hasRemaining()) {
      throw malformed("its fields are shorter than its length");
    }
    bytes.limit(limit);
  }

  private void searchBody() {
    readBody();
    if (found == null) {
      throw malformed("its fields are shorter than its length");
    }
  }

  private void readBody() {
    number("attributes", bytes.get());
    number("timestampDelta", Varint.readLong(bytes));
    number("offsetDelta", Varint.readInt(bytes));
    payload("key");
    payload("value");
    long headers = number("headerCount", Varint.readInt(bytes));
    for (int header = 0; found == null && header < headers; header++) {
      payload("header " + header + " key");
      payload("header " + header + " value");
    }
  }

  private void payload(String name) {
    if (found != null) {
      return;
    }
    int length = (int) number(name + "Length", Varint.readInt(bytes));
    if (length > bytes.remaining()) {
      throw malformed(
          name + " length is " + length + ", but " + bytes.remaining() + " bytes are left");
    }
    int start = bytes.position();
    fieldStart = start + Math.max(length, 0);
    bytes.position(fieldStart);
    if (length > 0 && isWanted(bytes.position())) {
      take(new Field(record, name, fromBatch(start), length, length, bytes.slice(start, length)));
    }
  }

  /** Handles a number just read, which spans from the previous field's end to the position. */
  private long number(String name, long value) {
    int end = bytes.position();
    if (isWanted(end)) {
      take(new Field(record, name, fromBatch(fieldStart), end - fieldStart, value, null));
    }
    fieldStart = end;
    return value;
  }

  private boolean isWanted(int fieldEnd) {
    return visitor != null || (found == null && wanted < fieldEnd);
  }

  private void take(Field field) {
    if (visitor != null) {
      visitor.accept(field);
    } else {
      found = field;
    }
  }

  private static int fromBatch(int at) {
    return RecordBatch.HEADER_BYTES + at;
  }

  private InvalidBatchException malformed(String what) {
    return new InvalidBatchException(
        InvalidBatchException.Reason.INVALID_RECORD, "record " + record + ": " + what);
  }
}
