package io.tidelog.bench.wire;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Reads a topic once from its beginning. Each request fetches one batch of every partition. */
public final class WideFetchWork implements Work {
  private static final short VERSION = 17;
  private static final int NO_SESSION = -1;

  private final Topic topic;
  private final int batchBytes;
  private final int batchRecords;
  private long requests;
  private long responses;

  /** For a topic whose batches all have this size. */
  public WideFetchWork(Topic topic, int batchBytes, int batchRecords) {
    this.topic = topic;
    this.batchBytes = batchBytes;
    this.batchRecords = batchRecords;
  }

  @Override
  public ByteBuffer request(int connection) {
    long offset = requests++ * batchRecords;
    List<FetchPartition> partitions =
        IntStream.range(0, topic.partitions())
            .mapToObj(index ->
                new FetchPartition()
                    .setPartition(index)
                    .setFetchOffset(offset)
                    .setPartitionMaxBytes(batchBytes))
            .toList();
    return Frame.of(
        ApiKeys.FETCH,
        VERSION,
        new FetchRequestData()
            .setMinBytes(1)
            .setMaxBytes(batchBytes * topic.partitions())
            .setSessionEpoch(NO_SESSION)
            .setTopics(List.of(new FetchTopic().setTopicId(topic.id()).setPartitions(partitions))));
  }

  @Override
  public long answered(int connection, ByteBuffer answer) throws IOException {
    FetchResponseData response =
        new FetchResponseData(RawConnection.body(answer, ApiKeys.FETCH, VERSION), VERSION);
    RefusedException.throwIfError("Fetch", response.errorCode(), null);
    long offset = responses++ * batchRecords;
    long bytes = 0;
    for (PartitionData partition : response.responses().get(0).partitions()) {
      RefusedException.throwIfError("Fetch", partition.errorCode(), null);
      ByteBuffer records = ((MemoryRecords) partition.records()).buffer();
      if (records.remaining() == batchBytes && records.getLong(records.position()) == offset) {
        bytes += batchBytes;
      }
    }
    if (bytes != (long) batchBytes * topic.partitions()) {
      throw new RefusedException("Fetch did not return offset " + offset + " of every partition");
    }
    return bytes;
  }
}
