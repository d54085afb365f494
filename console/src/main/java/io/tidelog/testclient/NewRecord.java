package io.tidelog.testclient;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A record to send. Its components are fields of the test API.
 *
 * @param partition null for that of its key
 * @param timestampMs null for the broker's time
 */
@NullMarked
public record NewRecord(
    String topic,
    @Nullable Integer partition,
    @Nullable Long timestampMs,
    byte @Nullable [] key,
    byte @Nullable [] value,
    List<StoredRecord.Header> headers) {
  /** Not compact, because the class file would then lack the annotations of the arrays. */
  public NewRecord(
      String topic,
      @Nullable Integer partition,
      @Nullable Long timestampMs,
      byte @Nullable [] key,
      byte @Nullable [] value,
      List<StoredRecord.Header> headers) {
    this.topic = topic;
    this.partition = partition;
    this.timestampMs = timestampMs;
    this.key = key;
    this.value = value;
    this.headers = headers == null ? List.of() : headers;
  }
}
