package io.tidelog.cli.decode;

import io.tidelog.cli.terminal.Row;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * The contents of one message in format 0 or 1, read with Kafka's parser.
 *
 * @param compression the name of the codec
 * @param timestampType CreateTime, LogAppendTime or NoTimestampType
 * @param entries the message itself, or those that it wraps if it is compressed
 */
public record LegacyRecords(String compression, String timestampType, List<Entry> entries) {

  /** One record; its timestamp is negative if it has none, and key and value may be null. */
  public record Entry(long offset, long timestampMs, ByteBuffer key, ByteBuffer value) {

    /** A row with its offset and timestamp. */
    public Row row() {
      Row row = Row.under("record").with("offset", offset);
      return timestampMs < 0 ? row : row.with("timestamp", Instant.ofEpochMilli(timestampMs));
    }
  }

  /**
   * Parses a whole message, from its offset field on.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  public static LegacyRecords parse(ByteBuffer message) {
    try {
      RecordBatch batch = MemoryRecords.readableRecords(message).batchIterator().next();
      List<Entry> entries = new ArrayList<>();
      for (Record record : batch) {
        entries.add(new Entry(record.offset(), record.timestamp(), record.key(), record.value()));
      }
      return new LegacyRecords(
          batch.compressionType().toString(), batch.timestampType().toString(), entries);
    } catch (RuntimeException e) {
      throw new IllegalArgumentException("malformed message: " + e.getMessage(), e);
    }
  }
}
