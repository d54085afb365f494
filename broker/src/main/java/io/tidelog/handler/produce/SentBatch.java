package io.tidelog.handler.produce;

import io.tidelog.record.Compression;
import io.tidelog.record.RecordBatch;
import java.nio.ByteBuffer;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The bytes that a producer sent for one partition, as a view of the receive buffer. This class
 * reads only the batch header; the log validates the rest.
 */
final class SentBatch {
  /** Null if the request has no records for the partition. */
  private final ByteBuffer bytes;

  /** Null if the bytes are too short or have another message format. */
  private final RecordBatch header;

  private SentBatch(ByteBuffer bytes, RecordBatch header) {
    this.bytes = bytes;
    this.header = header;
  }

  static SentBatch of(PartitionProduceData data) {
    if (!(data.records() instanceof MemoryRecords memory)) {
      return new SentBatch(null, null);
    }
    ByteBuffer bytes = memory.buffer();
    if (bytes.remaining() < RecordBatch.HEADER_BYTES) {
      return new SentBatch(bytes, null);
    }
    RecordBatch header = RecordBatch.at(bytes, bytes.position());
    return new SentBatch(bytes, header.magic() == RecordBatch.MAGIC ? header : null);
  }

  /**
   * The bytes, from position to limit.
   *
   * @throws InvalidRecordException if there are none
   */
  ByteBuffer bytes() {
    if (bytes == null) {
      throw new InvalidRecordException("The request has no record batch for this partition.");
    }
    return bytes;
  }

  int sizeBytes() {
    return bytes == null ? 0 : bytes.remaining();
  }

  boolean isTransactional() {
    return header != null && header.isTransactional();
  }

  boolean isCompressed() {
    return header != null && !isCompressedWith(Compression.NONE);
  }

  boolean isCompressedWith(Compression compression) {
    return header != null && header.compressionCode() == compression.code();
  }

  boolean isIdempotent() {
    return header != null && header.producerId() >= 0;
  }

  /** Not null if the batch is transactional or idempotent. */
  RecordBatch header() {
    return header;
  }
}
