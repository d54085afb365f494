package io.tidelog.tiered.metadata;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;

/**
 * The remote segments that one partition of {@code __remote_log_metadata} lists. The broker and the
 * offline tools build it alike. One thread applies batches, and any thread may read.
 */
public final class SegmentCatalog {
  private static final int PARTITION_HEAP_BYTES = 1024;

  private final int index;
  private final Map<TopicIdPartition, RemoteSegments> partitions = new ConcurrentHashMap<>();
  private long nextOffset;
  private long heapBytes;

  /** The first reason why records are missing; null if none is. */
  private volatile String gap;

  public SegmentCatalog(int index) {
    this.index = index;
  }

  /** The offset after the last applied record. */
  public long nextOffset() {
    return nextOffset;
  }

  /** Continues at another offset. Records that were applied stay so. */
  public void seek(long offset) {
    nextOffset = offset;
  }

  /** Applies the records of a valid batch, from the next offset on. */
  public void apply(RecordBatch batch) {
    if (batch.baseOffset() > nextOffset) {
      skipTo(batch.baseOffset());
    }
    try {
      for (Record record : batch) {
        if (record.offset() >= nextOffset && !batch.isControlBatch()) {
          apply(record);
        }
      }
    } catch (KafkaException malformed) {
      markIncomplete("the batch at offset " + batch.baseOffset() + " is malformed");
    }
    nextOffset = Math.max(nextOffset, batch.nextOffset());
  }

  private void apply(Record record) {
    RemoteLogMetadata decoded;
    TopicIdPartition partition;
    try {
      decoded = MetadataRecords.decode(record.value());
      partition = decoded.topicIdPartition();
    } catch (RuntimeException malformed) {
      markIncomplete("the record at offset " + record.offset() + " is not remote log metadata");
      return;
    }
    RemoteSegments segments = of(partition);
    heapBytes -= segments.heapBytes();
    segments.apply(decoded);
    heapBytes += segments.heapBytes();
  }

  /** Continues after offsets that are lost. */
  public void skipTo(long offset) {
    markIncomplete("offsets %d to %d are lost or deleted".formatted(nextOffset, offset - 1));
    nextOffset = offset;
  }

  public void markIncomplete(String reason) {
    if (gap == null) {
      gap = reason;
    }
  }

  /** Why segments may be missing here, as a sentence. */
  public Optional<String> problem() {
    return Optional.ofNullable(gap)
        .map(reason ->
            "%s-%d: %s, so remote segments may be unknown."
                .formatted(MetadataRecords.TOPIC, index, reason));
  }

  /** The live view of a partition. */
  public RemoteSegments of(TopicIdPartition partition) {
    return partitions.computeIfAbsent(partition, key -> new RemoteSegments(key, () -> gap == null));
  }

  /** The partitions that have segments, in a fixed order. */
  public List<RemoteSegments> all() {
    return partitions.values().stream()
        .filter(segments -> segments.count() > 0)
        .sorted(Comparator.comparing(segments -> segments.partition().toString()))
        .toList();
  }

  /** The entry of a live partition stays, because it knows which offsets were deleted. */
  void forgetEmpty(Predicate<RemoteSegments> isDeleted) {
    partitions.values().removeIf(segments -> segments.count() == 0 && isDeleted.test(segments));
  }

  /** An estimate. */
  long heapBytes() {
    return heapBytes + (long) PARTITION_HEAP_BYTES * partitions.size();
  }
}
