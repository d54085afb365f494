package io.tidelog.console.records;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tidelog.console.backend.Chunk;
import io.tidelog.console.backend.PartitionRecords;
import io.tidelog.record.ControlType;
import io.tidelog.record.HeaderCursor;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.TimestampType;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** One entry of a page of records, as JSON shows it. */
sealed interface RecordView {
  /** What a record's headers may take beyond the limit for one value. */
  int EXTRA_HEADER_BYTES = 8192;

  /** What the JSON around a record or a header counts as. */
  int FRAMING_BYTES = 64;

  /**
   * @param kind record or control
   * @param headers the first of {@code headerCount}
   * @param control the type of a control record
   * @param transaction committed, aborted or open; null outside a transaction
   */
  record Stored(
      String kind,
      int partition,
      long offset,
      long timestamp,
      String timestampType,
      Payload key,
      Payload value,
      List<Header> headers,
      int headerCount,
      String compression,
      @JsonInclude(JsonInclude.Include.NON_NULL) Long producerId,
      @JsonInclude(JsonInclude.Include.NON_NULL) String transaction,
      @JsonInclude(JsonInclude.Include.NON_NULL) String control,
      @JsonInclude(JsonInclude.Include.NON_NULL) Decoded decoded)
      implements RecordView {}

  record Header(String key, Payload value) {}

  /**
   * @param kind corrupt, or unsupported if the bytes are valid but cannot be shown
   */
  record Unreadable(
      String kind,
      int partition,
      long offset,
      long lastOffset,
      String reason,
      Long segment,
      Long position)
      implements RecordView {}

  static RecordView of(int partition, Chunk.Unreadable range) {
    return new Unreadable(
        range.corrupt() ? "corrupt" : "unsupported",
        partition,
        range.offset(),
        range.nextOffset() - 1,
        range.reason(),
        range.segment(),
        range.position());
  }

  /** The record that the cursor is at. */
  static RecordView of(
      RecordQuery query,
      int partition,
      RecordBatch batch,
      RecordCursor record,
      PartitionRecords.Outcome outcome) {
    return new Stored(
        batch.isControl() ? "control" : "record",
        partition,
        record.offset(),
        record.timestamp(),
        batch.timestampType() == TimestampType.LOG_APPEND_TIME ? "LogAppendTime" : "CreateTime",
        payload(record, true, batch, query),
        payload(record, false, batch, query),
        headers(record.headers(), query.payloadBytes()),
        record.headerCount(),
        lowerCase(batch.compression()),
        batch.hasProducerId() ? batch.producerId() : null,
        outcome == null ? null : lowerCase(outcome),
        batch.isControl() ? lowerCase(controlType(record.key())) : null,
        query.topic().isInternal() && !batch.isControl()
            ? Decoded.of(query.topic().name(), record)
            : null);
  }

  private static Payload payload(
      RecordCursor record, boolean isKey, RecordBatch batch, RecordQuery query) {
    return batch.isControl()
        ? Payload.of(isKey ? record.key() : record.value(), query.payloadBytes())
        : Payload.of(record, isKey, query);
  }

  private static ControlType controlType(ByteBuffer key) {
    try {
      return ControlType.ofKey(key);
    } catch (InvalidBatchException malformed) {
      return ControlType.UNKNOWN;
    }
  }

  private static List<Header> headers(HeaderCursor headers, int payloadBytes) {
    List<Header> shown = new ArrayList<>();
    long left = payloadBytes + (long) EXTRA_HEADER_BYTES;
    while (headers.next()) {
      ByteBuffer key = headers.key();
      ByteBuffer value = headers.value();
      left -=
          FRAMING_BYTES
              + (long) key.remaining()
              + (value == null ? 0 : Math.min(value.remaining(), payloadBytes));
      if (left < 0) {
        break;
      }
      shown.add(
          new Header(
              StandardCharsets.UTF_8.decode(key).toString(), Payload.of(value, payloadBytes)));
    }
    return shown;
  }

  /** About how much of a page a record of this size takes. */
  static long shownBytes(int recordBytes, RecordQuery query) {
    long raw = Math.min(recordBytes, 3L * query.payloadBytes() + EXTRA_HEADER_BYTES);
    return FRAMING_BYTES
        + raw
        + (query.topic().isInternal() ? 4L * Math.min(recordBytes, Decoded.MAX_BYTES) : 0);
  }

  private static String lowerCase(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }
}
