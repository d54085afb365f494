package io.tidelog.it;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractRequest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Requests as no client of a library sends them: what Kafka answers is answered here. */
@Timeout(value = 180, unit = TimeUnit.SECONDS)
@Tag("long")
class AnswersAsKafkaIT {
  private static final int FILLED = 0;
  private static final int EMPTY = 1;
  private static final int MIN = Integer.MIN_VALUE;
  private static final int MAX = Integer.MAX_VALUE;
  private static final short BY_NAME = 12;
  private static final short BY_ID = 18;

  private static BothBrokers both;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    both = BothBrokers.start(directory);
    both.createOffsetsTopic();
    both.create("log", 2);
    both.create("a_b", 2);
    both.agreeOn("produce", side -> produce());
  }

  @AfterAll
  static void stop() {
    both.close();
  }

  @Test
  void limits_of_a_fetch_below_one_byte() throws Exception {
    for (short version : new short[] {4, BY_NAME, BY_ID}) {
      for (int all : new int[] {MIN, -1, 0, 1, MAX}) {
        for (int ofOne : new int[] {MIN, -1, 0, 1, MAX}) {
          both.agreeOn(
              "Fetch v%d of %d bytes, %d for a partition".formatted(version, all, ofOne),
              side -> fetch(side, version, new Wish(0, -1, all, ofOne)));
        }
      }
    }
  }

  @Test
  void sessions_that_nobody_has_opened() throws Exception {
    for (short version : new short[] {7, BY_NAME, BY_ID}) {
      for (int id :
          new int[] {0, 1, 77, 2_147_483_639, 2_147_483_640, MAX, -1, -268_435_455, MIN}) {
        for (int epoch : new int[] {-1, 0, 1, 2, MAX, -2, MIN}) {
          both.agreeOn(
              "Fetch v%d in session %d at epoch %d".formatted(version, id, epoch),
              side -> fetch(side, version, new Wish(id, epoch, MAX, MAX)));
        }
      }
    }
  }

  @Test
  void offsets_for_odd_times_and_epochs() throws Exception {
    for (short version : new short[] {1, 4, 7, 11}) {
      for (int partition : new int[] {FILLED, EMPTY, 2, -1}) {
        for (long time : new long[] {-1, -2, -3, -4, -5, -6, -7, Long.MIN_VALUE, 0, 1000, 3000}) {
          both.agreeOn(
              "ListOffsets v%d of %d for %d".formatted(version, partition, time),
              side ->
                  offset(
                      version,
                      new ListOffsetsPartition().setPartitionIndex(partition).setTimestamp(time)));
        }
      }
    }
    for (int epoch : new int[] {MIN, -2, -1, 0, 1}) {
      both.agreeOn(
          "ListOffsets at leader epoch " + epoch,
          side ->
              offset(
                  (short) 11,
                  new ListOffsetsPartition().setTimestamp(-1).setCurrentLeaderEpoch(epoch)));
      for (int partition : new int[] {FILLED, EMPTY}) {
        both.agreeOn(
            "the end of epoch 0 of %d at leader epoch %d".formatted(partition, epoch),
            side -> endOfFirstEpoch(partition, epoch));
      }
    }
  }

  @Test
  void names_that_collide() throws Exception {
    for (boolean isCheck : new boolean[] {true, false}) {
      both.agreeOn("beside another topic", side -> create(isCheck, 1, "a.b"));
      both.agreeOn("with no partitions", side -> create(isCheck, 0, "a.b"));
      both.agreeOn("the topic itself", side -> create(isCheck, 1, "a_b"));
      both.agreeOn("in one request", side -> create(isCheck, 1, "c.d_e", "c_d.e", "a.b"));
      both.agreeOn("like an internal one", side -> create(isCheck, 1, "__consumer.offsets"));
      both.agreeOn(
          "like one that does not exist", side -> create(isCheck, 1, "__share.group_state"));
      both.agreeOn("more partitions of the other", side -> grow(isCheck, "a.b"));
      both.agreeOn("more partitions", side -> grow(isCheck, "a_b"));
    }
    both.agreeOn("beside two that collide", side -> create(false, 1, "c_d_e"));
  }

  /** What a fetch asks for: a session, and limits of bytes. */
  private record Wish(int session, int epoch, int maxBytes, int partitionMaxBytes) {}

  private static AbstractRequest fetch(BothBrokers.Side side, short version, Wish wish) {
    List<FetchPartition> partitions = new ArrayList<>();
    for (int partition : new int[] {FILLED, EMPTY}) {
      partitions.add(
          new FetchPartition()
              .setPartition(partition)
              .setPartitionMaxBytes(wish.partitionMaxBytes));
    }
    FetchTopic topic = new FetchTopic().setPartitions(partitions);
    FetchRequestData body =
        new FetchRequestData()
            .setMaxBytes(wish.maxBytes)
            .setSessionId(wish.session)
            .setSessionEpoch(wish.epoch)
            .setTopics(
                List.of(
                    version == BY_ID ? topic.setTopicId(side.id("log")) : topic.setTopic("log")));
    return request(ApiKeys.FETCH, body, version);
  }

  private static AbstractRequest offset(short version, ListOffsetsPartition partition) {
    return request(
        ApiKeys.LIST_OFFSETS,
        new ListOffsetsRequestData()
            .setReplicaId(-1)
            .setTopics(
                List.of(new ListOffsetsTopic().setName("log").setPartitions(List.of(partition)))),
        version);
  }

  private static AbstractRequest endOfFirstEpoch(int partition, int leaderEpoch) {
    OffsetForLeaderEpochRequestData body = new OffsetForLeaderEpochRequestData().setReplicaId(-2);
    body.topics()
        .add(
            new OffsetForLeaderTopic()
                .setTopic("log")
                .setPartitions(
                    List.of(
                        new OffsetForLeaderPartition()
                            .setPartition(partition)
                            .setCurrentLeaderEpoch(leaderEpoch))));
    return request(ApiKeys.OFFSET_FOR_LEADER_EPOCH, body, (short) 4);
  }

  private static AbstractRequest create(boolean isCheck, int partitions, String... names) {
    CreateTopicsRequestData body =
        new CreateTopicsRequestData().setTimeoutMs(10_000).setValidateOnly(isCheck);
    for (String name : names) {
      body.topics()
          .mustAdd(
              new CreatableTopic()
                  .setName(name)
                  .setNumPartitions(partitions)
                  .setReplicationFactor((short) 1));
    }
    return request(ApiKeys.CREATE_TOPICS, body, (short) 4);
  }

  private static AbstractRequest grow(boolean isCheck, String name) {
    CreatePartitionsRequestData body =
        new CreatePartitionsRequestData().setTimeoutMs(10_000).setValidateOnly(isCheck);
    body.topics().add(new CreatePartitionsTopic().setName(name).setCount(3).setAssignments(null));
    return request(ApiKeys.CREATE_PARTITIONS, body, (short) 3);
  }

  private static AbstractRequest produce() {
    MemoryRecords batch =
        MemoryRecords.withRecords(
            Compression.NONE,
            new SimpleRecord(1000, "one".getBytes(StandardCharsets.UTF_8)),
            new SimpleRecord(2000, "two".getBytes(StandardCharsets.UTF_8)));
    ProduceRequestData body = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(10_000);
    body.topicData()
        .add(
            new TopicProduceData()
                .setName("log")
                .setPartitionData(
                    List.of(new PartitionProduceData().setIndex(FILLED).setRecords(batch))));
    return request(ApiKeys.PRODUCE, body, (short) 11);
  }

  /** As it arrives, so that no builder corrects it. */
  private static AbstractRequest request(ApiKeys api, ApiMessage body, short version) {
    return AbstractRequest.parseRequest(
            api, version, MessageUtil.toByteBufferAccessor(body, version))
        .request;
  }
}
