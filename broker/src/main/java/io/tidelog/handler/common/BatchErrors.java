package io.tidelog.handler.common;

import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.config.LogSettings;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.Errors;

/**
 * The error code of a Produce response for an invalid batch. It decides whether the producer gives
 * up, retries, or splits the batch.
 */
public final class BatchErrors {
  private BatchErrors() {}

  /**
   * The error code for a rejected batch.
   *
   * @param sent the bytes that the producer sent, from position to limit
   * @param settings of the topic
   */
  public static Errors of(InvalidBatchException invalid, ByteBuffer sent, LogSettings settings) {
    return switch (invalid.reason()) {
      case CORRUPT -> Errors.CORRUPT_MESSAGE;
      case INVALID_RECORD -> Errors.INVALID_RECORD;
      case UNSUPPORTED_MAGIC -> isOldFormat(sent) ? Errors.INVALID_RECORD : Errors.CORRUPT_MESSAGE;
      case UNSUPPORTED_COMPRESSION -> Errors.UNSUPPORTED_COMPRESSION_TYPE;
      case INVALID_TIMESTAMP -> Errors.INVALID_TIMESTAMP;
      case TOO_LARGE ->
          exceedsOnlySegmentSize(sent.remaining(), settings)
              ? Errors.RECORD_LIST_TOO_LARGE
              : Errors.MESSAGE_TOO_LARGE;
    };
  }

  /** Magic 0 and 1 come from old clients. Any other unsupported magic is corruption. */
  private static boolean isOldFormat(ByteBuffer sent) {
    byte magic = sent.get(sent.position() + RecordBatch.MAGIC_AT);
    return magic >= 0 && magic < RecordBatch.MAGIC;
  }

  private static boolean exceedsOnlySegmentSize(int sizeBytes, LogSettings settings) {
    return sizeBytes > settings.segmentBytes() && sizeBytes <= settings.maxMessageBytes();
  }
}
