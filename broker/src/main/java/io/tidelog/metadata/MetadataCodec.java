package io.tidelog.metadata;

import io.tidelog.record.ControlType;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordBatchWriter;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Encodes and decodes batches of metadata records. A record has no key and no headers and the
 * batch's timestamp; its value is:
 *
 * <pre>
 *   size     field         meaning
 *   uvarint  frameVersion  1
 *   uvarint  type          the record's API key: 2 a topic, 3 a partition, 4 a config, …
 *   uvarint  version       of the message that follows
 *   …        message       in Kafka's message format
 * </pre>
 *
 * <p>Used by one thread.
 */
public final class MetadataCodec {
  private static final MetadataRecordSerde SERDE = MetadataRecordSerde.INSTANCE;

  private final RecordBatchWriter writer = new RecordBatchWriter(KafkaCodecs.create());
  private final RecordCursor cursor = new RecordCursor(KafkaCodecs.create());

  /** Encodes the records as one batch. Its buffer is valid until the next call. */
  public RecordBatch encode(List<ApiMessageAndVersion> records, long timestampMs) {
    var batch = writer.begin();
    for (ApiMessageAndVersion entry : records) {
      ObjectSerializationCache sizes = new ObjectSerializationCache();
      ByteBuffer value = ByteBuffer.allocate(SERDE.recordSize(entry, sizes));
      SERDE.write(entry, sizes, new ByteBufferAccessor(value));
      batch.append(timestampMs, null, value.flip());
    }
    return batch.finish();
  }

  /** As {@link #encode}, for control records. */
  RecordBatch encodeControl(List<Quorum.Control> records, long timestampMs) {
    var batch = writer.begin().control();
    for (Quorum.Control record : records) {
      batch.appendControl(timestampMs, record.type(), record.value());
    }
    return batch.finish();
  }

  /**
   * Decodes a batch; empty for a control batch.
   *
   * @throws org.apache.kafka.server.common.serialization.MetadataParseException if a value is
   *     malformed
   */
  public List<ApiMessageAndVersion> decode(RecordBatch batch) {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    if (batch.isControl()) {
      return records;
    }
    cursor.open(batch, UnpackLimits.DEFAULT);
    while (cursor.next()) {
      ByteBuffer value = cursor.value();
      records.add(SERDE.read(new ByteBufferAccessor(value), value.remaining()));
    }
    return records;
  }

  /** Decodes a control batch; empty for any other batch. */
  List<Quorum.Control> decodeControl(RecordBatch batch) {
    List<Quorum.Control> records = new ArrayList<>();
    if (!batch.isControl()) {
      return records;
    }
    cursor.open(batch, UnpackLimits.DEFAULT);
    while (cursor.next()) {
      records.add(new Quorum.Control(ControlType.ofKey(cursor.key()), cursor.value()));
    }
    return records;
  }
}
