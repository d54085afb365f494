package io.tidelog.embedded.isolated;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.embedded.isolated.SoakRouter.Call;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchMetadata;

/**
 * A topic that is created, written, read and deleted. Its consumers are killed: they close no
 * session, leave no group and acknowledge nothing, and their connections are reset.
 */
record SoakChurn(SoakNodes nodes, SoakRouter router, SoakLoad load) {
  /** {@link SoakGroups} has the load with new group ids. */
  private static final String GROUP = "readers";

  private static final String SHARE_GROUP = "workers";

  private static final int PARTITIONS = 2;
  private static final int MAX_ATTEMPTS = 100;

  void prepare() throws Exception {
    var earliest = new ConfigEntry("share.auto.offset.reset", "earliest");
    var group = new ConfigResource(ConfigResource.Type.GROUP, SHARE_GROUP);
    var change = new AlterConfigOp(earliest, AlterConfigOp.OpType.SET);
    nodes.admin().incrementalAlterConfigs(Map.of(group, List.of(change))).all().get();
  }

  /** Takes at least a second of the nodes' time, so that killed members expire meanwhile. */
  void runRound(String topic) throws Exception {
    NewTopic wish = new NewTopic(topic, PARTITIONS, (short) nodes.ids().size());
    Uuid id = nodes.admin().createTopics(List.of(wish)).topicId(topic).get();
    TopicPartition partition = new TopicPartition(topic, 0);
    load.write(List.of(partition, new TopicPartition(topic, 1)));
    joinAndCommit(topic);
    fetchAndDie(partition);
    shareFetchAndDie(partition, id);
    nodes.admin().deleteTopics(List.of(topic)).all().get();
    nodes.advance(Duration.ofSeconds(1));
  }

  private void joinAndCommit(String topic) throws IOException {
    var join =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId(GROUP)
            .setMemberId(Uuid.randomUuid().toString())
            .setRebalanceTimeoutMs(300_000)
            .setSubscribedTopicNames(List.of(topic))
            .setTopicPartitions(List.of());
    var joined = (ConsumerGroupHeartbeatResponseData) router.send(Call.toGroup(GROUP, 1, join));
    var offsets =
        new OffsetCommitRequestTopic()
            .setName(topic)
            .setPartitions(List.of(new OffsetCommitRequestPartition()));
    var commit =
        new OffsetCommitRequestData()
            .setGroupId(GROUP)
            .setMemberId(joined.memberId())
            .setGenerationIdOrMemberEpoch(joined.memberEpoch())
            .setTopics(List.of(offsets));
    router.send(Call.toGroup(GROUP, 9, commit));
  }

  /** The session's second fetch waits for records. */
  private void fetchAndDie(TopicPartition partition) throws IOException {
    var open = fetch(partition, 0).setSessionEpoch(FetchMetadata.INITIAL_EPOCH);
    var response = (FetchResponseData) router.send(new Call(partition, 12, open));
    assertThat(response.responses().getFirst().partitions().getFirst().records().sizeInBytes())
        .isPositive();
    assertThat(response.sessionId()).isPositive();
    var next =
        fetch(partition, 1)
            .setSessionId(response.sessionId())
            .setSessionEpoch(1)
            .setMinBytes(1)
            .setMaxWaitMs(500);
    router.sendAlone(new Call(partition, 12, next)).vanish();
  }

  private static FetchRequestData fetch(TopicPartition partition, long offset) {
    var position = new FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(1 << 20);
    var topic = new FetchTopic().setTopic(partition.topic()).setPartitions(List.of(position));
    return new FetchRequestData().setTopics(List.of(topic));
  }

  /** The first attempts may come before the coordinator has initialized the share partition. */
  private void shareFetchAndDie(TopicPartition partition, Uuid topicId) throws IOException {
    String member = Uuid.randomUuid().toString();
    var join =
        new ShareGroupHeartbeatRequestData()
            .setGroupId(SHARE_GROUP)
            .setMemberId(member)
            .setSubscribedTopicNames(List.of(partition.topic()));
    var topic = new ShareFetchRequestData.FetchTopic().setTopicId(topicId);
    topic.partitions().add(new ShareFetchRequestData.FetchPartition());
    var fetch =
        new ShareFetchRequestData()
            .setGroupId(SHARE_GROUP)
            .setMemberId(member)
            .setMinBytes(1)
            .setMaxWaitMs(500)
            .setMaxRecords(10)
            .setBatchSize(10);
    fetch.topics().add(topic);
    for (int attempt = 0; ; attempt++) {
      router.send(Call.toGroup(SHARE_GROUP, 1, join));
      RawClient consumer = router.sendAlone(new Call(partition, 1, fetch));
      AbstractResponse response = consumer.receive();
      consumer.vanish();
      if (hasAcquired((ShareFetchResponseData) response.data())) {
        return;
      }
      assertThat(attempt).as("attempts, with %s", response).isLessThan(MAX_ATTEMPTS);
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(attempt));
    }
  }

  private static boolean hasAcquired(ShareFetchResponseData response) {
    return response.responses().stream()
        .flatMap(topic -> topic.partitions().stream())
        .anyMatch(partition -> !partition.acquiredRecords().isEmpty());
  }
}
