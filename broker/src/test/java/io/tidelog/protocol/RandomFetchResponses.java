package io.tidelog.protocol;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Fetch responses with any values that a version allows. Half of them have one rare field. */
final class RandomFetchResponses {
  private static final int RARE_FIELDS = 13;

  /** Compact lengths need another byte after 126 and after 16,382. */
  private static final int[] SLICE_BYTES = {0, 1, 126, 127, 1000, 16_382, 16_383};

  private RandomFetchResponses() {}

  static FetchResponseData of(Random random, short version) {
    FetchResponseData response = new FetchResponseData().setThrottleTimeMs(random.nextInt());
    if (version >= 7) {
      response.setErrorCode((short) random.nextInt()).setSessionId(random.nextInt());
    }
    for (int topics = random.nextInt(4); topics > 0; topics--) {
      FetchableTopicResponse topic =
          new FetchableTopicResponse()
              .setTopic("topic-" + topics)
              .setTopicId(new Uuid(random.nextLong(), random.nextLong()));
      for (int partitions = count(random); partitions > 0; partitions--) {
        topic.partitions().add(partition(random, version, partitions < 3));
      }
      response.responses().add(topic);
    }
    if (version >= 12 && random.nextBoolean()) {
      addRareField(random, version, response);
    }
    return response;
  }

  private static int count(Random random) {
    return random.nextInt(30) == 0 ? 126 + random.nextInt(2) : random.nextInt(3);
  }

  private static PartitionData partition(Random random, short version, boolean mayHaveRecords) {
    PartitionData partition =
        new PartitionData()
            .setPartitionIndex(random.nextInt())
            .setErrorCode((short) random.nextInt())
            .setHighWatermark(random.nextLong())
            .setLastStableOffset(random.nextLong())
            .setLogStartOffset(random.nextLong())
            .setPreferredReadReplica(version >= 11 ? random.nextInt() : -1)
            .setAbortedTransactions(random.nextBoolean() ? null : aborted(random))
            .setRecords(MemoryRecords.EMPTY);
    if (mayHaveRecords && random.nextInt(4) > 0) {
      byte[] bytes = new byte[SLICE_BYTES[random.nextInt(SLICE_BYTES.length)]];
      random.nextBytes(bytes);
      partition.setRecords(new SliceRecords(new BytesSlice(bytes)));
    }
    return partition;
  }

  private static List<AbortedTransaction> aborted(Random random) {
    List<AbortedTransaction> aborted = new ArrayList<>();
    for (int left = count(random); left > 0; left--) {
      aborted.add(
          new AbortedTransaction().setProducerId(random.nextLong()).setFirstOffset(left * 7L));
    }
    return aborted;
  }

  private static void addRareField(Random random, short version, FetchResponseData response) {
    PartitionData partition = partition(random, version, true);
    FetchableTopicResponse topic = new FetchableTopicResponse().setPartitions(List.of(partition));
    response.responses().add(topic);
    RawTaggedField unknown = new RawTaggedField(9, new byte[] {1, 2});
    switch (random.nextInt(RARE_FIELDS)) {
      case 0 -> partition.divergingEpoch().setEpoch(3);
      case 1 -> partition.divergingEpoch().setEndOffset(3);
      case 2 -> partition.currentLeader().setLeaderId(3);
      case 3 -> partition.currentLeader().setLeaderEpoch(3);
      case 4 -> partition.snapshotId().setEpoch(3);
      case 5 -> partition.snapshotId().setEndOffset(3);
      case 6 -> partition.setRecords(null);
      case 7 -> partition.setRecords(MemoryRecords.readableRecords(ByteBuffer.allocate(70)));
      case 8 -> partition.unknownTaggedFields().add(unknown);
      case 9 -> topic.unknownTaggedFields().add(unknown);
      case 10 -> response.unknownTaggedFields().add(unknown);
      case 11 -> {
        AbortedTransaction aborted = new AbortedTransaction();
        aborted.unknownTaggedFields().add(unknown);
        partition.setAbortedTransactions(List.of(aborted));
      }
      default -> {
        if (version >= 16) {
          response.nodeEndpoints().add(new NodeEndpoint().setHost("host"));
        }
      }
    }
  }
}
