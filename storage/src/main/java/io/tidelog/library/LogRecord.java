package io.tidelog.library;

import io.tidelog.record.HeaderCursor;
import io.tidelog.record.RecordCursor;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** A record that was read from a log. Its arrays belong to the caller. */
public final class LogRecord {
  private static final int OVERHEAD_BYTES = 100;

  private final int encodedBytes;
  private final long offset;
  private final long timestampMs;
  private final byte[] key;
  private final byte[] value;
  private final List<Header> headers;

  private LogRecord(
      long offset,
      long timestampMs,
      byte[] key,
      byte[] value,
      List<Header> headers,
      int encodedBytes) {
    this.encodedBytes = encodedBytes;
    this.offset = offset;
    this.timestampMs = timestampMs;
    this.key = key;
    this.value = value;
    this.headers = headers;
  }

  static LogRecord copyOf(RecordCursor record) {
    byte[] key = record.hasKey() ? new byte[record.keySizeBytes()] : null;
    byte[] value = record.hasValue() ? new byte[record.valueSizeBytes()] : null;
    if (key != null) {
      record.copyKeyTo(key);
    }
    if (value != null) {
      record.copyValueTo(value);
    }
    List<Header> headers = record.headerCount() == 0 ? List.of() : headersOf(record);
    return new LogRecord(
        record.offset(), record.timestamp(), key, value, headers, record.sizeBytes());
  }

  private static List<Header> headersOf(RecordCursor record) {
    List<Header> headers = new ArrayList<>();
    HeaderCursor header = record.headers();
    while (header.next()) {
      headers.add(new Header(header.keyText(), Bytes.copyOf(header.value())));
    }
    return List.copyOf(headers);
  }

  /** An estimate, for the limits of buffers. */
  long heapBytes() {
    return (long) encodedBytes + OVERHEAD_BYTES;
  }

  /** The record's position in its log. */
  public long offset() {
    return offset;
  }

  /** The time that the writer set, or else the time of the append. */
  public Instant timestamp() {
    return Instant.ofEpochMilli(timestampMs);
  }

  /** The key, or null. */
  public byte[] key() {
    return key;
  }

  /** The value, or null. */
  public byte[] value() {
    return value;
  }

  /** The key decoded as UTF-8, or null. */
  public String keyAsString() {
    return Bytes.text(key);
  }

  /** The value decoded as UTF-8, or null. */
  public String valueAsString() {
    return Bytes.text(value);
  }

  /** The headers in the order in which they were written. */
  public List<Header> headers() {
    return headers;
  }

  /** The offset, key, value and any headers as text, for people to read. */
  @Override
  public String toString() {
    return offset
        + ": "
        + keyAsString()
        + "="
        + valueAsString()
        + (headers.isEmpty() ? "" : " " + headers);
  }
}
