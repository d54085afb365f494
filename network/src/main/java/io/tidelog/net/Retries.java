package io.tidelog.net;

import io.tidelog.protocol.Request;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ProduceRequest;
import org.jspecify.annotations.NullMarked;

/**
 * What the requests of a connection show about its client's retries. Closing a connection drops the
 * unread requests, and its reset can destroy responses. That is harmless only if the client repeats
 * those requests, and the repetition writes no duplicates.
 */
@NullMarked
enum Retries {
  /** It has neither fetched nor produced, so its next request may be any produce request. */
  UNKNOWN,
  FETCHES,
  IDEMPOTENT,
  /** It has produced without idempotence. This is final. */
  UNSAFE;

  private static final int PRODUCER_ID_AT = 43;

  boolean areHarmless() {
    return this == FETCHES || this == IDEMPOTENT;
  }

  /** Call it before the request is dispatched. */
  Retries after(Request request) {
    if (this != UNSAFE && request.body() instanceof ProduceRequest produce) {
      // Idempotence is a setting of the producer, so only its first request is searched.
      boolean isIdempotent = produce.acks() == -1 && (this == IDEMPOTENT || hasProducerId(produce));
      return isIdempotent ? IDEMPOTENT : UNSAFE;
    }
    return this == UNKNOWN && request.apiKey() == ApiKeys.FETCH ? FETCHES : this;
  }

  /** The batches are not validated yet. */
  private static boolean hasProducerId(ProduceRequest produce) {
    for (TopicProduceData topic : produce.data().topicData()) {
      for (PartitionProduceData partition : topic.partitionData()) {
        if (partition.records() instanceof MemoryRecords records
            && records.sizeInBytes() >= DefaultRecordBatch.RECORD_BATCH_OVERHEAD) {
          return records.buffer().slice().getLong(PRODUCER_ID_AT) >= 0;
        }
      }
    }
    return false;
  }
}
