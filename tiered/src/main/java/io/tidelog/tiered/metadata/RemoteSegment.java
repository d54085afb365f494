package io.tidelog.tiered.metadata;

import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;

/** One remote segment in one state. Immutable, and smaller than Kafka's class for it. */
public final class RemoteSegment {
  /** This object, its id and its entries in the maps of {@link RemoteSegments}. */
  private static final int FIXED_HEAP_BYTES = 240;

  private final TopicIdPartition partition;
  private final Uuid id;
  private final long startOffset;
  private final long endOffset;
  private final long maxTimestampMs;
  private final long eventTimestampMs;
  private final int sizeBytes;
  private final int brokerId;
  private final boolean isTxnIndexEmpty;
  private final RemoteLogSegmentState state;

  /** Pairs of a leader epoch and its first offset in this segment, ascending. Never empty. */
  private final long[] epochs;

  /** Null if the plugin has none. */
  private final CustomMetadata custom;

  /**
   * @param partition equal to the segment's; all segments of a partition share one object
   */
  RemoteSegment(TopicIdPartition partition, RemoteLogSegmentMetadata from) {
    this.partition = partition;
    id = from.remoteLogSegmentId().id();
    startOffset = from.startOffset();
    endOffset = from.endOffset();
    maxTimestampMs = from.maxTimestampMs();
    eventTimestampMs = from.eventTimestampMs();
    sizeBytes = from.segmentSizeInBytes();
    brokerId = from.brokerId();
    isTxnIndexEmpty = from.isTxnIdxEmpty();
    state = from.state();
    custom = from.customMetadata().orElse(null);
    epochs = new long[2 * from.segmentLeaderEpochs().size()];
    int at = 0;
    for (Map.Entry<Integer, Long> epoch : from.segmentLeaderEpochs().entrySet()) {
      epochs[at++] = epoch.getKey();
      epochs[at++] = epoch.getValue();
    }
  }

  public static RemoteSegment of(RemoteLogSegmentMetadata metadata) {
    return new RemoteSegment(metadata.topicIdPartition(), metadata);
  }

  public TopicIdPartition partition() {
    return partition;
  }

  public Uuid id() {
    return id;
  }

  /** The id for the tools, which use no class of Kafka. */
  public String idText() {
    return id.toString();
  }

  /** The state for the tools. */
  public String stateName() {
    return state.name();
  }

  public long startOffset() {
    return startOffset;
  }

  /** Inclusive. */
  public long endOffset() {
    return endOffset;
  }

  public int sizeBytes() {
    return sizeBytes;
  }

  public long maxTimestampMs() {
    return maxTimestampMs;
  }

  public RemoteLogSegmentState state() {
    return state;
  }

  /** Whether it is uploaded and not being deleted. Only such a segment may be read. */
  public boolean isFinished() {
    return state == RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
  }

  /** When it entered its state. */
  public long eventTimestampMs() {
    return eventTimestampMs;
  }

  /** The broker that gave it its state. */
  public int brokerId() {
    return brokerId;
  }

  public boolean isTxnIndexEmpty() {
    return isTxnIndexEmpty;
  }

  /** The first offset of each leader epoch in this segment, as a new map. */
  public NavigableMap<Integer, Long> epochs() {
    NavigableMap<Integer, Long> starts = new TreeMap<>();
    for (int at = 0; at < epochs.length; at += 2) {
      starts.put((int) epochs[at], epochs[at + 1]);
    }
    return starts;
  }

  public int firstEpoch() {
    return (int) epochs[0];
  }

  public int lastEpoch() {
    return (int) epochs[epochs.length - 2];
  }

  /** Whether it holds this offset as written in this leader epoch. */
  public boolean holds(int epoch, long offset) {
    int at = indexOf(epoch);
    return at >= 0 && Math.max(startOffset, epochs[at + 1]) <= offset && offset <= endOf(epoch);
  }

  /** The last offset of one of its epochs in this segment. */
  long endOf(int epoch) {
    int next = indexOf(epoch) + 2;
    return next < epochs.length ? Math.min(endOffset, epochs[next + 1] - 1) : endOffset;
  }

  private int indexOf(int epoch) {
    for (int at = 0; at < epochs.length; at += 2) {
      if (epochs[at] == epoch) {
        return at;
      }
    }
    return -1;
  }

  long heapBytes() {
    return FIXED_HEAP_BYTES + 8L * epochs.length + (custom == null ? 0 : custom.value().length);
  }

  public RemoteLogSegmentMetadata toKafka() {
    return new RemoteLogSegmentMetadata(
        new RemoteLogSegmentId(partition, id),
        startOffset,
        endOffset,
        maxTimestampMs,
        brokerId,
        eventTimestampMs,
        sizeBytes,
        Optional.ofNullable(custom),
        state,
        epochs(),
        isTxnIndexEmpty);
  }

  /** The record that changes its state and keeps its custom metadata. */
  public RemoteLogSegmentMetadataUpdate update(
      RemoteLogSegmentState next, long nowMs, int byBrokerId) {
    return new RemoteLogSegmentMetadataUpdate(
        new RemoteLogSegmentId(partition, id),
        nowMs,
        Optional.ofNullable(custom),
        next,
        byBrokerId);
  }

  @Override
  public String toString() {
    return "%s offsets %d to %d (%s)"
        .formatted(partition.topicPartition(), startOffset, endOffset, id);
  }
}
