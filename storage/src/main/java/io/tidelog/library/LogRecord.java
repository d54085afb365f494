package io.tidelog.library;

import io.tidelog.record.HeaderCursor;
import io.tidelog.record.RecordCursor;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** A record that was read from a log. Its arrays belong to the caller. */
public final class LogRecord {
  private final long offset;
  private final long timestampMs;
  private final byte[] key;
  private final byte[] value;
  private final List<Header> headers;

  private LogRecord(long offset, long timestampMs, byte[] key, byte[] value, List<Header> headers) {
    this.offset = offset;
    this.timestampMs = timestampMs;
    this.key = key;
    this.value = value;
    this.headers = List.copyOf(headers);
  }

  static LogRecord copyOf(RecordCursor record) {
    List<Header> headers = new ArrayList<>();
    HeaderCursor header = record.headers();
    while (header.next()) {
      headers.add(new Header(header.keyText(), Bytes.copyOf(header.value())));
    }
    return new LogRecord(
        record.offset(),
        record.timestamp(),
        Bytes.copyOf(record.key()),
        Bytes.copyOf(record.value()),
        headers);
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
