package io.tidelog.healing;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.RangeMarkers;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.PartitionLog;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/**
 * Reports to another replica where the lost range ends that made its fetch fail. It is a tagged
 * field of the partition in a Fetch response with an error, and Kafka ignores it. In a response
 * with records, it means that the leader may still need the follower's log.
 *
 * <p>With it, a follower copies the range as missing. Otherwise one batch that no replica has would
 * keep every new follower out of the ISR, and {@code min.insync.replicas} would stop all writes.
 *
 * @param end the offset after them
 * @param leaderEpoch the epoch of all of them; -1 if they are below the log start offset
 */
public record LostRangeTag(long end, int leaderEpoch) {
  /** Far above the tags that Kafka assigns. */
  private static final int TAG = 21_580;

  /** Has the {@link RangeMarkers}, if a healing fetch asks for read_committed. */
  private static final int MARKERS_TAG = 21_581;

  private static final int BYTES = Long.BYTES + Integer.BYTES;

  /** The tag for a read of a replica that failed at an offset; null if none applies. */
  public static LostRangeTag at(PartitionLog log, long offset) {
    if (offset < log.view().start()) {
      return new LostRangeTag(log.view().start(), -1);
    }
    OffsetRange lost = LogHealing.of(log).rangeAfter(offset);
    if (lost == null) {
      return null;
    }
    // Any offsets before the range are a gap that compaction has left.
    return new LostRangeTag(
        LogHealing.of(log).endOfEpochAt(offset, lost.end()), log.epochAt(offset));
  }

  /** Says that the last leader epochs of a replica may be a guess; null if they are not. */
  public static LostRangeTag ofOpenEnd(PartitionLog log) {
    return LogHealing.of(log).hasOpenEnd() ? new LostRangeTag(Long.MAX_VALUE, -1) : null;
  }

  /** The tag of a response, or null. */
  public static LostRangeTag of(PartitionData response) {
    for (RawTaggedField field : response.unknownTaggedFields()) {
      if (field.tag() == TAG && field.size() == BYTES) {
        ByteBuffer bytes = ByteBuffer.wrap(field.data());
        return new LostRangeTag(bytes.getLong(), bytes.getInt());
      }
    }
    return null;
  }

  static List<RecordBatch> markersOf(PartitionData response) {
    return response.unknownTaggedFields().stream()
        .filter(field -> field.tag() == MARKERS_TAG)
        .flatMap(field -> RangeMarkers.decode(field.data()).stream())
        .toList();
  }

  /** Call it after {@link #addTo}, because tags must ascend. */
  public static void addMarkers(PartitionData response, byte[] markers) {
    response.unknownTaggedFields().add(new RawTaggedField(MARKERS_TAG, markers));
  }

  public void addTo(PartitionData response) {
    byte[] bytes = ByteBuffer.allocate(BYTES).putLong(end).putInt(leaderEpoch).array();
    response.unknownTaggedFields().add(new RawTaggedField(TAG, bytes));
  }
}
