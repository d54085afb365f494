package io.tidelog.metadata;

import io.tidelog.storage.limit.Limit;
import java.util.List;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** What the records of one change must satisfy to be written, on one node and in a cluster. */
public final class MetadataBatch {
  /** Kafka's Raft client neither writes nor fetches a larger batch. */
  private static final int MAX_BYTES = 8 << 20;

  /** These two are at least what the batch format adds. */
  private static final int HEADER_BYTES = 128;

  private static final int RECORD_BYTES = 16;

  private MetadataBatch() {}

  /**
   * Throws PolicyViolationException unless the records fit into one batch.
   *
   * @param limit logs and counts the rejection
   */
  public static void check(List<ApiMessageAndVersion> records, Limit limit) {
    long bytes = HEADER_BYTES;
    for (ApiMessageAndVersion record : records) {
      try {
        bytes +=
            RECORD_BYTES
                + MetadataRecordSerde.INSTANCE.recordSize(record, new ObjectSerializationCache());
      } catch (RuntimeException unwritable) {
        throw rejected(unwritable.getMessage(), limit);
      }
      if (bytes > MAX_BYTES) {
        throw rejected("it has more than " + MAX_BYTES + " bytes. Split the request", limit);
      }
    }
  }

  private static PolicyViolationException rejected(String reason, Limit limit) {
    return new PolicyViolationException(
        limit.report("Rejected a change that the metadata log cannot hold: " + reason + "."));
  }
}
