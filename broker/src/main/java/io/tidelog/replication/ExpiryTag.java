package io.tidelog.replication;

import io.tidelog.healing.LostRangeTag;
import io.tidelog.storage.replica.CompactedCopy;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/**
 * Reports the leader's {@link CompactedCopy#expiredBelow} to a follower that fetches below it. It
 * is a tagged field of the partition in a Fetch response. Kafka and earlier releases ignore it.
 */
public final class ExpiryTag {
  /** Follows the tags of {@link LostRangeTag}, and is added after them. */
  private static final int TAG = 21_582;

  private ExpiryTag() {}

  /** Call it after the read, so that it covers a compaction in between. */
  public static void add(PartitionData response, long expiredBelow, long fetchOffset) {
    if (fetchOffset < expiredBelow) {
      byte[] bytes = ByteBuffer.allocate(Long.BYTES).putLong(expiredBelow).array();
      response.unknownTaggedFields().add(new RawTaggedField(TAG, bytes));
    }
  }

  static CompactedCopy.Source sourceOf(PartitionData response, int leaderEpoch) {
    long expiredBelow = 0;
    for (RawTaggedField field : response.unknownTaggedFields()) {
      if (field.tag() == TAG && field.size() == Long.BYTES) {
        expiredBelow = ByteBuffer.wrap(field.data()).getLong();
      }
    }
    return new CompactedCopy.Source(leaderEpoch, response.highWatermark(), expiredBelow);
  }
}
