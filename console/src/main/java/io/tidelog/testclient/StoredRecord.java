package io.tidelog.testclient;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A record in a log. Its components are fields of the test API. */
@NullMarked
public record StoredRecord(
    String topic,
    int partition,
    long offset,
    long timestampMs,
    byte @Nullable [] key,
    byte @Nullable [] value,
    List<Header> headers) {
  /** One of its headers. */
  public record Header(String key, byte @Nullable [] value) {
    @Override
    public String toString() {
      return key + "=" + text(value);
    }
  }

  /** A copy whose text begins with the same characters, and takes little heap. */
  StoredRecord start(int chars) {
    List<Header> first =
        headers.stream()
            .limit(chars)
            .map(one ->
                new Header(
                    one.key.substring(0, Math.min(chars, one.key.length())),
                    start(one.value, chars)))
            .toList();
    return new StoredRecord(
        topic, partition, offset, timestampMs, start(key, chars), start(value, chars), first);
  }

  private static byte @Nullable [] start(byte @Nullable [] bytes, int chars) {
    return bytes == null ? null : Arrays.copyOf(bytes, Math.min(bytes.length, 4 * chars));
  }

  private static String text(byte @Nullable [] bytes) {
    return bytes == null ? "null" : new String(bytes, StandardCharsets.UTF_8);
  }

  @Override
  public String toString() {
    String shown = topic + "-" + partition + "@" + offset + ": " + text(key) + "=" + text(value);
    return headers.isEmpty() ? shown : shown + " " + headers;
  }
}
