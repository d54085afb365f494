package io.tidelog.library;

import io.tidelog.record.RecordBatchWriter;
import io.tidelog.record.RecordHeader;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * A record to append. Each {@code with} method returns a new object. Arrays are not copied, so do
 * not change them before the append has returned.
 *
 * <pre>{@code
 * log.append(NewRecord.of("order-1", "2 books").withHeader("source", "shop"));
 * }</pre>
 */
public final class NewRecord {
  private static final long TIME_OF_APPEND = -1;

  private final byte[] key;
  private final byte[] value;
  private final List<Header> headers;
  private final long timestampMs;

  private NewRecord(byte[] key, byte[] value, List<Header> headers, long timestampMs) {
    this.key = key;
    this.value = value;
    this.headers = headers;
    this.timestampMs = timestampMs;
  }

  /** A record without headers. The key and the value may be null. */
  public static NewRecord of(byte[] key, byte[] value) {
    return new NewRecord(key, value, List.of(), TIME_OF_APPEND);
  }

  /** Like {@link #of(byte[], byte[])}, in UTF-8. */
  public static NewRecord of(String key, String value) {
    return of(Bytes.of(key), Bytes.of(value));
  }

  /** Adds a header after the existing ones. The value may be null. */
  public NewRecord withHeader(String key, byte[] value) {
    List<Header> more = new ArrayList<>(headers);
    more.add(new Header(key, value));
    return new NewRecord(this.key, this.value, more, timestampMs);
  }

  /** Like {@link #withHeader(String, byte[])}, in UTF-8. */
  public NewRecord withHeader(String key, String value) {
    return withHeader(key, Bytes.of(value));
  }

  /**
   * Sets the timestamp, which is stored in milliseconds. The default is the time of the append.
   *
   * @throws IllegalArgumentException if it is before 1970 or does not fit in a long
   */
  public NewRecord withTimestamp(Instant time) {
    if (time.isBefore(Instant.EPOCH) || time.isAfter(Instant.ofEpochMilli(Long.MAX_VALUE))) {
      throw new IllegalArgumentException(
          "Invalid timestamp " + time + ": expected a time from 1970 to an hour from now.");
    }
    return new NewRecord(key, value, headers, time.toEpochMilli());
  }

  boolean hasKey() {
    return key != null;
  }

  /** A lower bound of the encoded size. */
  long payloadBytes() {
    long bytes = Bytes.length(key) + Bytes.length(value);
    for (Header header : headers) {
      bytes += header.key().length() + Bytes.length(header.value());
    }
    return bytes;
  }

  void appendTo(RecordBatchWriter writer, long nowMs) {
    List<RecordHeader> encoded = headers.isEmpty() ? List.of() : new ArrayList<>();
    for (Header header : headers) {
      encoded.add(RecordHeader.of(header.key(), header.value()));
    }
    long time = timestampMs == TIME_OF_APPEND ? nowMs : timestampMs;
    writer.append(time, Bytes.wrap(key), Bytes.wrap(value), encoded);
  }
}
