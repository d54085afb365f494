package io.tidelog.broker;

import static io.tidelog.broker.ScriptedCluster.change;
import static io.tidelog.net.Await.await;
import static org.apache.kafka.common.config.ConfigResource.Type.BROKER;
import static org.apache.kafka.common.config.ConfigResource.Type.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.DiskFile;
import io.tidelog.health.ThrottledReplicas;
import io.tidelog.net.Await;
import io.tidelog.replica.LeaderReplica;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.append.Offer;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.SourceId;
import io.tidelog.storage.log.FencedLogException;
import io.tidelog.storage.producer.TransactionGuard;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopicCollection;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.replica.RackAwareReplicaSelector;
import org.apache.kafka.common.requests.DeleteRecordsRequest;
import org.apache.kafka.common.requests.DeleteRecordsResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * What producers, consumers and followers get from the leader of a partition with three replicas.
 */
class PartitionLeaderTest {
  /** Longer than a client waits, so only a wake-up passes the test. */
  private static final int FOREVER_MS = 600_000;

  private static final long MAX_LAG_MS = 30_000;

  private ScriptedCluster cluster;
  private Topic topic;
  private DataClient client;
  private SessionClient second;
  private SessionClient third;

  @BeforeEach
  void start() throws IOException {
    cluster =
        new ScriptedCluster(
            Map.of("replica.selector.class", RackAwareReplicaSelector.class.getName()));
    topic = cluster.create("orders", 1, 2, 3);
    client = cluster.client().acks(1).timeoutMs(FOREVER_MS);
    second = cluster.follower(2);
    third = cluster.follower(3);
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  @Test
  void acks_1_responds_at_once_and_consumers_wait_for_the_whole_isr() throws Exception {
    assertThat(produce("a", "b").errorCode()).isZero();
    assertThat(Batches.values(client.fetch(topic, 0, 0))).isEmpty();
    DataClient waiting = cluster.client().waiting(FOREVER_MS, 1);
    cluster.dispatch(() -> waiting.wire().send(waiting.fetchRequest(topic, 0, 0)));

    assertThat(Batches.values(fetch(second, 0))).containsExactly("a", "b");
    assertThat(fetch(second, 2).highWatermark()).isZero();
    assertThat(fetch(third, 2).highWatermark()).isEqualTo(2);

    FetchResponse woken = (FetchResponse) waiting.wire().receive();
    assertThat(Batches.values(SessionClient.partitions(woken.data()).get(0)))
        .containsExactly("a", "b");
    assertThat(topic.traffic().read().bytesOut()).isEqualTo(Batches.of("a", "b").sizeInBytes());
  }

  @Test
  void acks_all_times_out_until_every_in_sync_follower_has_the_batch() throws Exception {
    client.acks(-1).timeoutMs(1);
    assertThat(error(produce("a").errorCode())).isEqualTo(Errors.REQUEST_TIMED_OUT);
    fetch(second, 1);
    fetch(third, 1);

    DataClient producer = appendWithAcksAll("b", 1);
    fetch(second, 2);
    assertThat(producer.wire().available()).isZero();
    fetch(third, 2);
    assertThat(result(producer).errorCode()).isZero();
  }

  /** Each pending request would be stored again by its retry. */
  @Test
  void without_idempotence_a_connection_has_one_request_waiting_for_the_followers()
      throws Exception {
    DataClient producer = cluster.client().timeoutMs(FOREVER_MS);
    for (String value : List.of("a", "b", "c")) {
      producer.wire().send(producer.produceRequest(topic, 0, Batches.of(value)));
    }
    second.waiting(FOREVER_MS, 1);
    assertThat(Batches.values(fetch(second, 0))).containsExactly("a");
    second.waiting(0, 1);
    fetch(second, 1);
    fetch(third, 1);
    assertThat(result(producer).errorCode()).isZero();
    assertThat(Batches.values(fetch(third.waiting(FOREVER_MS, 1), 1))).containsExactly("b");

    cluster.publish(change(topic).setLeader(2));

    assertThat(error(result(producer).errorCode())).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(error(result(producer).errorCode())).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(cluster.current(topic).offsets().end()).isEqualTo(2);
  }

  @Test
  void an_idempotent_producer_keeps_its_pipelining() throws Exception {
    DataClient producer = cluster.client().timeoutMs(FOREVER_MS);
    for (int i = 0; i < 3; i++) {
      var record = new SimpleRecord(0, new byte[1]);
      var batch = MemoryRecords.withIdempotentRecords(Compression.NONE, 7, (short) 0, i, record);
      producer.wire().send(producer.produceRequest(topic, 0, batch));
    }
    Await.await(() -> cluster.current(topic).offsets().end() == 3);
    assertThat(producer.wire().available()).isZero();
  }

  @Test
  void a_request_for_two_partitions_waits_for_both() throws Exception {
    Topic other = cluster.create("payments", 1, 2);
    DataClient producer = cluster.client().timeoutMs(FOREVER_MS);
    ProduceRequest both = producer.produceRequest(topic, 0, Batches.of("a"));
    var more = producer.produceRequest(other, 0, Batches.of("b")).data().topicData();
    both.data().topicData().add(more.iterator().next().duplicate());
    producer.wire().send(both);
    fetch(cluster.follower(2).waiting(FOREVER_MS, 1), 0);
    cluster.follower(2).waiting(FOREVER_MS, 1).name(other, 0, 0).fetch();

    fetch(second, 1);
    fetch(third, 1);
    cluster.publish(change(other).setLeader(2));

    assertThat(((ProduceResponse) producer.wire().receive()).data().responses())
        .extracting(each -> error(each.partitionResponses().get(0).errorCode()))
        .containsExactly(Errors.NONE, Errors.NOT_LEADER_OR_FOLLOWER);
  }

  @Test
  void with_fsync_acks_1_waits_for_the_followers_too() throws Exception {
    cluster.configure(TOPIC, "orders", "tidelog.durability", "fsync");
    client.timeoutMs(1);
    assertThat(error(produce("a").errorCode())).isEqualTo(Errors.REQUEST_TIMED_OUT);
  }

  @Test
  void a_committed_batch_is_not_acknowledged_once_the_isr_is_too_small() throws Exception {
    cluster.configure(TOPIC, "orders", "min.insync.replicas", "3");
    produce("a");
    fetch(second, 1);
    fetch(third, 1);
    assertThat(cluster.current(topic).commitResult(0)).isEqualTo(Errors.NONE);
    cluster.publish(change(topic).setIsr(List.of(1, 2)));
    assertThat(cluster.current(topic).commitResult(0))
        .isEqualTo(Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
  }

  @Test
  void only_the_leader_of_the_current_epoch_returns_the_end_of_an_epoch() throws Exception {
    produce("a");
    cluster.publish(change(topic).setLeader(1));
    produce("b");
    assertThat(endOfEpochZero(1).endOffset()).isEqualTo(1);
    assertThat(error(endOfEpochZero(2).errorCode())).isEqualTo(Errors.UNKNOWN_LEADER_EPOCH);

    cluster.publish(change(topic).setLeader(2));
    assertThat(error(endOfEpochZero(1).errorCode())).isEqualTo(Errors.FENCED_LEADER_EPOCH);
    assertThat(error(endOfEpochZero(2).errorCode())).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
  }

  @Test
  void a_follower_without_cluster_action_reads_nothing_and_commits_nothing() throws Exception {
    produce("a");
    fetch(second, 1);
    cluster.deny(Permission.CLUSTER_ACTION);
    for (long offset : List.of(0L, 1L)) {
      assertThat(error(fetch(third, offset).errorCode()))
          .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
    }
    assertThat(cluster.current(topic).log().view().highWatermark()).isZero();
  }

  @Test
  void a_waiting_follower_wakes_on_an_append_and_on_a_new_high_watermark() throws Exception {
    fetch(second, 0);
    cluster.dispatch(() -> second.waiting(FOREVER_MS, 1).send());
    produce("a");
    assertThat(Batches.values(receive(second))).containsExactly("a");

    cluster.dispatch(() -> second.name(topic, at(1)).send());
    fetch(third, 1);
    assertThat(receive(second).highWatermark()).isEqualTo(1);
  }

  /** A follower that learns it later is away when the next record of a distant producer arrives. */
  @Test
  void a_follower_that_serves_consumers_learns_a_high_watermark_within_a_millisecond()
      throws Exception {
    topic = cluster.create("payments", 1, 2);
    produce("a");
    fetch(second, 0);
    AtomicLong nanos = cluster.stopLoopClock();

    cluster.dispatch(() -> second.waiting(FOREVER_MS, 1).name(topic, at(1)).send());
    produce("b");
    PartitionData withAppend = receive(second);
    assertThat(withAppend.highWatermark()).isEqualTo(1);
    assertThat(Batches.values(withAppend)).containsExactly("b");

    cluster.dispatch(() -> second.name(topic, at(2)).send());
    nanos.addAndGet(1_000_000);
    assertThat(receive(second).highWatermark()).isEqualTo(2);
  }

  @Test
  void losing_the_leadership_fails_waiting_requests_and_names_the_new_leader() throws Exception {
    DataClient producer = appendWithAcksAll("a", 0);
    cluster.dispatch(() -> second.waiting(FOREVER_MS, 1).name(topic, at(1)).send());

    cluster.publish(change(topic).setLeader(2));

    ProduceResponseData response = ((ProduceResponse) producer.wire().receive()).data();
    PartitionProduceResponse result = first(response);
    assertThat(error(result.errorCode())).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(result.currentLeader().leaderId()).isEqualTo(2);
    assertThat(result.currentLeader().leaderEpoch()).isEqualTo(1);
    assertThat(response.nodeEndpoints().find(2).host()).isEqualTo("broker-2");
    assertThat(error(receive(second).errorCode())).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(error(produce("b").errorCode())).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(cluster.current(topic).log().view().end()).isEqualTo(1);
  }

  @Test
  void a_stopping_leader_names_only_its_successor() throws Exception {
    cluster.replicas().drainLeaders().join();

    client.wire().send(client.produceRequest(topic, 0, Batches.of("a")));
    ProduceResponseData response = ((ProduceResponse) client.wire().receive()).data();
    assertThat(error(first(response).errorCode())).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(first(response).currentLeader().leaderId()).isEqualTo(-1);
    assertThat(response.nodeEndpoints()).isEmpty();

    cluster.publish(change(topic).setLeader(2));
    assertThat(produce("a").currentLeader().leaderId()).isEqualTo(2);
  }

  @Test
  void a_deposed_leader_does_not_name_itself_to_a_consumer() throws Exception {
    ((LeaderReplica) cluster.current(topic)).leader().depose();

    PartitionData rejected = client.fetch(topic, 0, 0);

    assertThat(error(rejected.errorCode())).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(rejected.currentLeader().leaderId()).isEqualTo(-1);
  }

  @Test
  void a_write_completes_in_the_next_epochs_of_its_leader_when_the_new_isr_has_it()
      throws Exception {
    DataClient producer = appendWithAcksAll("a", 0);
    Partition first = cluster.current(topic);
    fetch(second, 1);

    cluster.publish(change(topic).setLeader(1));
    cluster.publish(ScriptedCluster.reassignment(topic, 1, 3));

    assertThat(first.commitResult(0)).isEqualTo(Errors.REQUEST_TIMED_OUT);
    fetch(third, 1);
    assertThat(result(producer).errorCode()).isZero();
  }

  @Test
  void a_queued_batch_takes_the_next_epoch_but_a_coordinator_is_fenced() throws Exception {
    Partition first = cluster.current(topic);
    Offer queued = new Offer(Batches.of("a").buffer(), first.leaderEpoch());
    cluster.publish(ScriptedCluster.reassignment(topic, 1));

    first.requireMinIsr();
    first.appender().appendAll(List.of(queued));

    assertThat(first.commitResult(queued.outcome().lastOffset())).isEqualTo(Errors.NONE);
    assertThat(first.epochAt(0)).isEqualTo(1);
    assertThat(first.isCommitted(1)).isFalse();
    assertThatThrownBy(() -> first.appendState(Batches.of("b").buffer(), TransactionGuard.NONE))
        .isInstanceOf(FencedLogException.class);
  }

  @Test
  void a_follower_with_a_backlog_does_not_wait_for_min_bytes() throws Exception {
    client.produce(topic, 0, Batches.sized(1, 1000));
    client.produce(topic, 0, Batches.sized(1, 1000));
    second.waiting(FOREVER_MS, 1500);
    assertThat(Batches.offsets(fetch(second, at(0).setPartitionMaxBytes(1500))))
        .containsExactly(0L);
  }

  @Test
  void a_session_follows_the_partition_into_a_new_epoch() throws Exception {
    fetch(second, 0);
    cluster.publish(change(topic).setLeader(1));
    PartitionData fenced = SessionClient.partitions(second.fetch()).get(0);
    assertThat(error(fenced.errorCode())).isEqualTo(Errors.FENCED_LEADER_EPOCH);
    assertThat(fenced.currentLeader().leaderEpoch()).isEqualTo(1);

    produce("a");
    assertThat(Batches.values(fetch(second, 0))).containsExactly("a");
  }

  @Test
  void acks_all_is_rejected_below_min_isr_until_a_follower_returns() throws Exception {
    cluster.configure(TOPIC, "orders", "min.insync.replicas", "2");
    cluster.advanceMs(MAX_LAG_MS + 1);
    ScriptedCluster.Proposal shrink = cluster.nextProposal();
    assertThat(shrink.isr()).containsExactly(1);
    cluster.accept(shrink);

    client.acks(-1);
    assertThat(error(produce("a").errorCode())).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
    assertThat(cluster.current(topic).log().view().end()).isZero();

    fetch(second, 0);
    cluster.accept(cluster.nextProposal());
    DataClient producer = appendWithAcksAll("b", 0);
    fetch(second, 1);
    assertThat(result(producer).errorCode()).isZero();
    assertThat(cluster.replicas().isrShrinks()).isEqualTo(1);
    assertThat(cluster.replicas().isrExpands()).isEqualTo(1);
  }

  @Test
  void a_batch_behind_one_that_came_too_early_gets_the_same_error_once() throws Exception {
    cluster.configure(TOPIC, "orders", "min.insync.replicas", "2");
    cluster.configure(TOPIC, "orders", "message.timestamp.after.max.ms", "" + Long.MAX_VALUE);
    assertThat(sendSequence(0)).isEqualTo(Errors.NONE);
    cluster.advanceMs(MAX_LAG_MS + 1);
    cluster.accept(cluster.nextProposal());
    client.acks(-1);
    assertThat(sendSequence(1)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
    fetch(second, 1);
    cluster.accept(cluster.nextProposal());

    assertThat(List.of(sendSequence(2), sendSequence(3))).containsOnly(Errors.NOT_ENOUGH_REPLICAS);
    assertThat(sendSequence(2)).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    client.acks(1);
    assertThat(List.of(sendSequence(1), sendSequence(2))).containsOnly(Errors.NONE);
  }

  private Errors sendSequence(int sequence) throws IOException {
    return error(client.produce(topic, 0, Batches.idempotent(5, 0, sequence, "a")).errorCode());
  }

  @Test
  void an_idle_session_keeps_its_follower_in_the_isr() throws Exception {
    fetch(second, 0);
    for (int i = 0; i < 3; i++) {
      second.waiting(1, 1).fetch();
      cluster.advanceMs(MAX_LAG_MS / 2);
    }
    assertThat(cluster.nextProposal().isr()).containsExactly(1, 2);
  }

  @Test
  void a_follower_that_is_ahead_gets_the_diverging_epoch_and_commits_nothing() throws Exception {
    produce("a");
    cluster.publish(change(topic).setLeader(1).setIsr(List.of(1, 2)));
    produce("b", "c");

    for (long offset : List.of(3L, 9L)) {
      PartitionData response = fetch(second, at(offset).setLastFetchedEpoch(0));
      assertThat(response.divergingEpoch().endOffset()).isEqualTo(1);
      assertThat(response.highWatermark()).isZero();
      assertThat(Batches.values(response)).isEmpty();
    }
    assertThat(error(fetch(second, 9).errorCode())).isEqualTo(Errors.OFFSET_OUT_OF_RANGE);
  }

  @Test
  void a_broker_without_a_replica_cannot_fetch_as_a_follower() throws Exception {
    produce("a");
    assertThat(error(fetch(cluster.follower(4), 0).errorCode()))
        .isEqualTo(Errors.UNKNOWN_LEADER_EPOCH);
  }

  @Test
  void a_new_leader_withholds_the_latest_offset_until_its_high_watermark_is_current()
      throws Exception {
    produce("a");
    cluster.publish(change(topic).setLeader(1));
    long latest = ListOffsetsRequest.LATEST_TIMESTAMP;
    assertThat(error(client.listOffsets(topic, 0, latest).errorCode()))
        .isEqualTo(Errors.OFFSET_NOT_AVAILABLE);
    assertThat(error(client.listOffsets(topic, 0, 0).errorCode()))
        .isEqualTo(Errors.OFFSET_NOT_AVAILABLE);
    assertThat(client.listOffsets(topic, 0, ListOffsetsRequest.EARLIEST_TIMESTAMP).offset())
        .isZero();

    fetch(second, 1);
    fetch(third, 1);
    assertThat(client.listOffsets(topic, 0, latest).offset()).isEqualTo(1);
  }

  @Test
  void delete_records_waits_for_the_live_followers() throws Exception {
    produce("a", "b");
    fetch(second, 2);
    fetch(third, 2);
    RawClient admin = cluster.connect();
    admin.send(deleteRecords(1));
    assertThat(error(deleted(admin).errorCode())).isEqualTo(Errors.REQUEST_TIMED_OUT);

    admin.send(deleteRecords(FOREVER_MS));
    fetch(second, at(2).setLogStartOffset(2));
    cluster.publish(ScriptedCluster.registration(3).setFenced(true));
    DeleteRecordsPartitionResult result = deleted(admin);
    assertThat(result.errorCode()).isZero();
    assertThat(result.lowWatermark()).isEqualTo(2);
  }

  @Test
  void delete_records_completes_in_the_next_epoch_of_its_leader() throws Exception {
    produce("a", "b");
    fetch(second, 2);
    fetch(third, 2);
    RawClient admin = cluster.connect();
    admin.send(deleteRecords(FOREVER_MS));
    await(() -> cluster.current(topic).offsets().start() == 2);

    cluster.publish(ScriptedCluster.reassignment(topic, 1, 2));
    fetch(second, at(2).setLogStartOffset(2));

    assertThat(deleted(admin).errorCode()).isZero();
  }

  @Test
  void the_throttle_pauses_only_followers_that_are_out_of_sync() throws Exception {
    cluster.publish(change(topic).setIsr(List.of(1, 2)));
    cluster.configure(BROKER, "1", "leader.replication.throttled.rate", "1000");
    cluster.configure(TOPIC, "orders", "leader.replication.throttled.replicas", "0:2, 0:1");
    client.produce(topic, 0, Batches.sized(1, 3000));

    assertThat(Batches.offsets(fetch(second, 0))).hasSize(1);
    assertThat(Batches.offsets(fetch(second, 0))).hasSize(1);
    assertThat(Batches.offsets(fetch(second, 1))).isEmpty();
    assertThat(Batches.offsets(fetch(third, 0))).isEmpty();
    cluster.advanceMs(5000);
    assertThat(third.fetch().responses()).isEmpty();
    cluster.advanceMs(2000);
    assertThat(Batches.offsets(SessionClient.partitions(third.fetch()).get(0))).hasSize(1);
  }

  @Test
  void the_throttle_forgets_old_traffic_of_the_isr_but_not_that_of_a_copy() throws Exception {
    cluster.publish(change(topic).setIsr(List.of(1, 2)));
    cluster.configure(BROKER, "1", "leader.replication.throttled.rate", "1000");
    cluster.configure(TOPIC, "orders", "leader.replication.throttled.replicas", "*");
    client.produce(topic, 0, Batches.sized(1, 100_000));
    fetch(second, 0);
    fetch(second, 1);
    assertThat(Batches.offsets(fetch(third, 0))).isEmpty();

    cluster.advanceMs(11_000);
    assertThat(Batches.offsets(fetch(third, 0))).hasSize(1);
    fetch(second, 0);
    cluster.advanceMs(11_000);
    assertThat(Batches.offsets(fetch(third, 0))).isEmpty();
  }

  @Test
  void health_names_the_throttle_that_holds_back_a_replica_unless_it_is_being_added()
      throws Exception {
    cluster.publish(change(topic).setIsr(List.of(1, 2)));
    for (String side : List.of("leader", "follower")) {
      cluster.configure(BROKER, "1", side + ".replication.throttled.rate", "1000");
      cluster.configure(TOPIC, "orders", side + ".replication.throttled.replicas", "*");
    }
    client.produce(topic, 0, Batches.sized(1, 3000));
    fetch(second, 0);
    fetch(second, 1);
    assertThat(throttleProblems()).isEmpty();
    fetch(third, 0);
    assertThat(throttleProblems())
        .containsExactly(
            "leader.replication.throttled.rate keeps a replica of orders-0 out of the ISR");
    assertThat(ThrottledReplicas.of(cluster.cache(), cluster.replicas()).get(0).advice())
        .contains(
            "unset --topic orders leader.replication.throttled.replicas follower.replication.throttled.replicas`");
    cluster.publish(change(topic).setAddingReplicas(List.of(3)));
    assertThat(throttleProblems()).isEmpty();

    cluster.publish(change(topic).setLeader(2).setIsr(List.of(2)));
    cluster.replicas().followerThrottle().record(3000);
    assertThat(cluster.replicas().followerThrottle().isExceeded()).isTrue();
    assertThat(throttleProblems()).singleElement().asString().startsWith("follower.replication");
    cluster.advanceMs(10_000);
    assertThat(throttleProblems()).isEmpty();
  }

  private List<String> throttleProblems() {
    return ThrottledReplicas.of(cluster.cache(), cluster.replicas()).stream()
        .map(problem -> problem.detail())
        .toList();
  }

  @Test
  void a_consumer_is_sent_to_the_in_sync_replica_of_its_rack() throws Exception {
    produce("a");
    fetch(second, 1);
    fetch(third, 1);
    cluster.publish(change(topic).setIsr(List.of(1, 2)));

    PartitionData redirected = fetch(new SessionClient(cluster.connect()).inRack("rack-2"), 0);
    assertThat(redirected.preferredReadReplica()).isEqualTo(2);
    assertThat(Batches.values(redirected)).isEmpty();
    for (String rack : List.of("", "rack-1", "rack-3")) {
      PartitionData served = fetch(new SessionClient(cluster.connect()).inRack(rack), 0);
      assertThat(served.preferredReadReplica()).isEqualTo(-1);
      assertThat(Batches.values(served)).containsExactly("a");
    }
  }

  @Test
  void a_follower_serves_committed_records_to_consumers_that_know_read_replicas() throws Exception {
    produce("a");
    fetch(second, 1);
    fetch(third, 1);
    produce("b");
    cluster.publish(change(topic).setLeader(2));

    assertThat(Batches.values(client.fetch(topic, 0, 0))).containsExactly("a");
    assertThat(error(client.fetchVersion(10).fetch(topic, 0, 0).errorCode()))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(error(fetch(third, 0).errorCode())).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(error(client.listOffsets(topic, 0, -1).errorCode()))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
  }

  @Test
  void a_consumer_sees_a_corrupt_range_only_when_no_replica_has_it() throws Exception {
    for (String value : List.of("a", "b", "c")) {
      produce(value);
    }
    fetch(second, 3);
    fetch(third, 3);
    cluster.stop();
    Path segment = ScriptedCluster.DATA.resolve("orders-0/00000000000000000000.log");
    try (DiskFile file = cluster.disk().open(segment)) {
      file.write(ByteBuffer.wrap(new byte[] {'x'}), 2L * Batches.of("a").sizeInBytes() - 2);
    }
    cluster.start();
    client = cluster.client();

    assertThat(error(client.fetch(topic, 0, 1).errorCode()))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(error(fetch(cluster.follower(2), 1).errorCode())).isEqualTo(Errors.CORRUPT_MESSAGE);
    LogHealing healing = LogHealing.of(cluster.current(topic).log());
    healing.searched(new LogHealing.Search(healing.ranges(), List.of(new SourceId.Replica(3)), 0));
    assertThat(error(client.fetch(topic, 0, 1).errorCode()))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    healing.searched(new LogHealing.Search(healing.ranges(), List.of(), 0));
    assertThat(error(client.fetch(topic, 0, 1).errorCode())).isEqualTo(Errors.CORRUPT_MESSAGE);
  }

  @Test
  void an_unclean_leader_reports_its_recovery() throws Exception {
    cluster.publish(change(topic).setLeader(1).setIsr(List.of(1)).setLeaderRecoveryState((byte) 1));
    cluster.advanceMs(1000);
    fetch(second, 0);
    assertThat(cluster.nextProposal().wanted().leaderRecoveryState()).isZero();
  }

  private PartitionProduceResponse produce(String... values) throws IOException {
    return client.produce(topic, 0, Batches.of(values));
  }

  /** Returns the producer once its batch is in the log. */
  private DataClient appendWithAcksAll(String value, long offset) throws IOException {
    DataClient producer = cluster.client().timeoutMs(FOREVER_MS);
    producer.wire().send(producer.produceRequest(topic, 0, Batches.of(value)));
    PartitionData copied = fetch(cluster.follower(2).waiting(FOREVER_MS, 1), offset);
    assertThat(Batches.values(copied)).containsExactly(value);
    return producer;
  }

  private static PartitionProduceResponse result(DataClient producer) throws IOException {
    return first(((ProduceResponse) producer.wire().receive()).data());
  }

  private static PartitionProduceResponse first(ProduceResponseData response) {
    return response.responses().iterator().next().partitionResponses().get(0);
  }

  private FetchPartition at(long offset) {
    return SessionClient.at(0, offset)
        .setLogStartOffset(0)
        .setCurrentLeaderEpoch(cluster.current(topic).leaderEpoch());
  }

  private PartitionData fetch(SessionClient reader, long offset) throws IOException {
    return fetch(reader, at(offset));
  }

  /** A full fetch, which opens a new session. */
  private PartitionData fetch(SessionClient reader, FetchPartition wanted) throws IOException {
    reader.session(reader.sessionId(), 0).name(topic, wanted).send();
    return receive(reader);
  }

  private static PartitionData receive(SessionClient reader) throws IOException {
    return SessionClient.partitions(reader.receive()).get(0);
  }

  private EpochEndOffset endOfEpochZero(int currentEpoch) throws IOException {
    OffsetForLeaderPartition wanted =
        new OffsetForLeaderPartition().setLeaderEpoch(0).setCurrentLeaderEpoch(currentEpoch);
    OffsetForLeaderTopicCollection topics = new OffsetForLeaderTopicCollection();
    topics.add(new OffsetForLeaderTopic().setTopic("orders").setPartitions(List.of(wanted)));
    var request = OffsetsForLeaderEpochRequest.Builder.forConsumer(topics).build();
    var response = client.wire().call(request, OffsetsForLeaderEpochResponse.class).data();
    return response.topics().find("orders").partitions().get(0);
  }

  private static DeleteRecordsRequest deleteRecords(int timeoutMs) {
    DeleteRecordsTopic all =
        new DeleteRecordsTopic()
            .setName("orders")
            .setPartitions(List.of(new DeleteRecordsPartition().setOffset(-1)));
    return new DeleteRecordsRequest.Builder(
            new DeleteRecordsRequestData().setTimeoutMs(timeoutMs).setTopics(List.of(all)))
        .build();
  }

  private static DeleteRecordsPartitionResult deleted(RawClient admin) throws IOException {
    DeleteRecordsResponse response = (DeleteRecordsResponse) admin.receive();
    return response.data().topics().find("orders").partitions().find(0);
  }

  private static Errors error(short code) {
    return Errors.forCode(code);
  }
}
