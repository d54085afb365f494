package io.tidelog.bench.wire;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.LongFunction;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Requests that differ from each other, so each is encoded when it is sent. */
public final class GeneratedWork implements Work {
  private static final short OFFSET_COMMIT = 9;

  private final ApiKeys api;
  private final short version;
  private final LongFunction<ApiMessage> requests;
  private final Check check;
  private long sent;

  private interface Check {
    void response(ByteBuffer response) throws RefusedException;
  }

  private GeneratedWork(
      ApiKeys api, short version, LongFunction<ApiMessage> requests, Check check) {
    this.api = api;
    this.version = version;
    this.requests = requests;
    this.check = check;
  }

  /** Produces to a topic's first partition. The function gets the request's number. */
  public static Work produce(Topic topic, LongFunction<MemoryRecords> batches) {
    return new GeneratedWork(
        ApiKeys.PRODUCE,
        ProduceWork.VERSION,
        number -> ProduceWork.request(topic, List.of(0), batches.apply(number)),
        response -> ProduceWork.check(response, 1));
  }

  /** Commits an offset of a topic's first partition, for a number of groups in turn. */
  public static Work commit(Topic topic, int groups) {
    return new GeneratedWork(
        ApiKeys.OFFSET_COMMIT,
        OFFSET_COMMIT,
        number -> commit(topic, topic.name() + "-" + number % groups, number),
        GeneratedWork::checkCommit);
  }

  private static ApiMessage commit(Topic topic, String group, long offset) {
    var partitions = List.of(new OffsetCommitRequestPartition().setCommittedOffset(offset));
    return new OffsetCommitRequestData()
        .setGroupId(group)
        .setTopics(
            List.of(
                new OffsetCommitRequestTopic().setName(topic.name()).setPartitions(partitions)));
  }

  private static void checkCommit(ByteBuffer response) throws RefusedException {
    var body = RawConnection.body(response, ApiKeys.OFFSET_COMMIT, OFFSET_COMMIT);
    var topic = new OffsetCommitResponseData(body, OFFSET_COMMIT).topics().get(0);
    RefusedException.throwIfError("OffsetCommit", topic.partitions().get(0).errorCode(), null);
  }

  @Override
  public ByteBuffer request(int connection) {
    return Frame.onHeap(api, version, requests.apply(sent++));
  }

  @Override
  public long answered(int connection, ByteBuffer response) throws IOException {
    check.response(response);
    return 0;
  }
}
