package io.tidelog.simulation;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;

/**
 * A record or a transaction marker at its offset.
 *
 * @param value null for a tombstone or a marker
 * @param transaction null outside of a transaction
 * @param marker null for a record of a producer
 */
record Entry(
    long offset,
    int leaderEpoch,
    long timestampMs,
    String key,
    String value,
    Transaction transaction,
    ControlRecordType marker) {
  /** Each transaction has its own producer epoch, because its marker bumps that. */
  record Transaction(long producerId, short epoch) {}

  static List<Entry> allOf(RecordBatch batch) {
    Transaction transaction =
        batch.isTransactional() ? new Transaction(batch.producerId(), batch.producerEpoch()) : null;
    List<Entry> entries = new ArrayList<>(4);
    for (Record record : batch) {
      boolean isMarker = batch.isControlBatch();
      entries.add(
          new Entry(
              record.offset(),
              batch.partitionLeaderEpoch(),
              record.timestamp(),
              isMarker ? null : text(record.key()),
              isMarker ? null : text(record.value()),
              transaction,
              isMarker ? ControlRecordType.parse(record.key()) : null));
    }
    return entries;
  }

  private static String text(ByteBuffer bytes) {
    return bytes == null ? null : new String(Utils.toArray(bytes), StandardCharsets.ISO_8859_1);
  }
}
