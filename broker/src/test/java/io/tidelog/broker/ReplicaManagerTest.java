package io.tidelog.broker;

import static io.tidelog.broker.ScriptedCluster.DATA;
import static io.tidelog.broker.ScriptedCluster.change;
import static io.tidelog.broker.ScriptedCluster.reassignment;
import static io.tidelog.net.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.tidelog.replica.FollowerReplica;
import io.tidelog.replica.Partition;
import io.tidelog.replica.ReplicaListener;
import io.tidelog.replica.Topic;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeClusterRequest;
import org.apache.kafka.common.requests.DescribeClusterResponse;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;
import org.apache.kafka.common.requests.DescribeLogDirsResponse;
import org.apache.kafka.common.requests.DescribeTopicPartitionsRequest;
import org.apache.kafka.common.requests.DescribeTopicPartitionsResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How a broker's replicas and descriptions follow the metadata of its cluster. */
class ReplicaManagerTest {
  private ScriptedCluster cluster;
  private DataClient client;

  @BeforeEach
  void start() throws IOException {
    cluster = new ScriptedCluster(Map.of());
    client = cluster.client().acks(1);
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  @Test
  void a_listener_learns_each_role_once() throws IOException {
    Topic topic = cluster.create("orders", 1, 2);
    cluster.create("elsewhere", 2, 3);
    List<String> events = new ArrayList<>();
    cluster
        .replicas()
        .addListener(
            new ReplicaListener() {
              @Override
              public void becameLeader(Topic of, Partition partition) {
                events.add("leads " + partition.leaderEpoch());
              }

              @Override
              public void becameFollower(Topic of, Partition partition) {
                events.add(partition instanceof FollowerReplica ? "follows" : "waits");
              }

              @Override
              public void removed(Topic of, Partition old) {
                events.add(old.log().isClosed() ? "too late" : "removed");
              }
            });

    cluster.publish(change(topic).setIsr(List.of(1)));
    cluster.configure(ConfigResource.Type.TOPIC, "orders", "retention.ms", "1234");
    assertThat(cluster.current(topic).log().settings().retentionMs()).isEqualTo(1234);
    cluster.publish(change(topic).setLeader(-1));
    cluster.publish(change(topic).setLeader(2).setIsr(List.of(2)));
    cluster.publish(reassignment(topic, 2, 3));
    assertThat(directories()).noneMatch("orders-0"::equals);
    cluster.publish(reassignment(topic, 1));
    cluster.publish(new RemoveTopicRecord().setTopicId(topic.id()));

    assertThat(events)
        .containsExactly("leads 0", "waits", "follows", "removed", "leads 4", "removed");
  }

  @Test
  void a_wait_for_a_commit_ends_if_another_broker_has_led_meanwhile() throws IOException {
    Topic topic = cluster.create("orders", 1, 2);
    client.produce(topic, 0, Batches.of("a"));
    Partition old = cluster.current(topic);
    CompletableFuture<Void> waiting = old.awaitCommit(0);
    assertThat(waiting).isNotDone();

    cluster.publish(change(topic).setLeader(2), change(topic).setLeader(1).setIsr(List.of(1)));

    assertThat(cluster.current(topic).awaitCommit(0)).isCompleted();
    for (CompletableFuture<Void> stale : List.of(waiting, old.awaitCommit(0))) {
      assertThatThrownBy(() -> stale.getNow(null))
          .hasCauseInstanceOf(NotLeaderOrFollowerException.class);
    }
  }

  @Test
  void a_leader_that_shuts_down_accepts_nothing_that_the_election_could_lose_or_repeat()
      throws IOException {
    Topic topic = cluster.create("orders", 1, 2);
    Topic alone = cluster.create("alone", 1, 2);
    cluster.publish(change(alone).setIsr(List.of(1)));
    client.produce(topic, 0, Batches.of("a"));

    CompletableFuture<?> drained = cluster.replicas().drainLeaders();

    for (int acks : new int[] {1, -1}) {
      assertThat(client.acks(acks).produce(topic, 0, Batches.of("b")).errorCode())
          .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
      assertThat(client.produce(alone, 0, Batches.of("b")).errorCode()).isZero();
    }
    assertThat(drained).isNotDone();
    cluster.current(topic).onFollowerFetch(2, ScriptedCluster.brokerEpoch(2), 1, 0);
    await(drained::isDone);

    client.wire().sendUnanswered(client.acks(0).produceRequest(topic, 0, Batches.of("c")));
    cluster.configure(
        ConfigResource.Type.TOPIC, "orders", "message.timestamp.type", "LogAppendTime");
    var idempotent =
        client.acks(-1).timeoutMs(1).produce(topic, 0, Batches.idempotent(7, 0, 0, "d"));
    assertThat(Errors.forCode(idempotent.errorCode())).isEqualTo(Errors.REQUEST_TIMED_OUT);

    assertThat(idempotent.baseOffset()).isEqualTo(2);
  }

  @Test
  void an_elected_replica_that_does_not_serve_yet_reports_no_storage_error() throws IOException {
    Topic topic = cluster.create("orders", 2, 1);
    cluster.publish(
        change(topic)
            .setLeader(1)
            .setIsr(List.of(1))
            .setLeaderRecoveryState(LeaderRecoveryState.RECOVERING.value()));

    assertThat(
            List.of(
                client.listOffsets(topic, 0, -1).errorCode(),
                client.fetch(topic, 0, 0).errorCode(),
                client.produce(topic, 0, Batches.of("a")).errorCode()))
        .containsOnly(Errors.NOT_LEADER_OR_FOLLOWER.code());
  }

  @Test
  void a_fetch_without_an_epoch_keeps_waiting_while_a_follower_is_removed() throws Exception {
    Topic topic = cluster.create("orders", 1, 2);
    SessionClient consumer = new SessionClient(cluster.connect()).waiting(60_000, 1);
    cluster.dispatch(consumer.name(topic, 0, 0)::send);

    cluster.publish(reassignment(topic, 1));
    client.produce(topic, 0, Batches.of("a"));

    assertThat(Batches.values(SessionClient.partitions(consumer.receive()).get(0)))
        .containsExactly("a");
  }

  @Test
  void a_truncation_delays_only_the_next_role_of_its_own_partition() throws Exception {
    CompletableFuture<Void> held = new CompletableFuture<>();
    CompletableFuture<Void> released = new CompletableFuture<>();
    cluster.stop();
    cluster.use(
        DiskCalls.observe(
            cluster.disk(),
            (call, path, arguments) -> {
              if (call.equals("truncate") && path.toString().endsWith(".log")) {
                held.complete(null);
                released.join();
              }
            }));
    cluster.start();
    Topic slow = cluster.create("slow", 1, 2);
    Topic other = cluster.create("other", 2, 1);
    cluster.client().acks(1).produce(slow, 0, Batches.of("a"));
    cluster.publish(change(slow).setLeader(2));
    Partition following = cluster.current(slow);
    CompletableFuture<Void> truncation =
        following.submit(() -> {
          LogReplica.of(following.log()).truncateAsFollower(1, 0);
          return null;
        });
    try {
      TestBroker.await(held);
      assertTimeoutPreemptively(
          Duration.ofMillis(RawClient.TIMEOUT_MS),
          () -> cluster.publish(change(slow).setLeader(1), change(other).setLeader(1)));
      assertThat(cluster.current(other).isStillLeader()).isTrue();
      assertThat(cluster.current(slow).isLeader()).isFalse();
    } finally {
      released.complete(null);
    }

    TestBroker.await(truncation);
    await(() -> cluster.current(slow).isStillLeader());
    assertThat(cluster.client().acks(1).produce(slow, 0, Batches.of("b")).baseOffset()).isZero();
  }

  @Test
  void a_topic_that_is_recreated_in_one_change_starts_empty() throws IOException {
    Topic old = cluster.create("orders", 1);
    client.produce(old, 0, Batches.of("a"));
    Topic next = new Topic("orders", Uuid.randomUuid(), List.of());

    cluster.publish(
        new RemoveTopicRecord().setTopicId(old.id()),
        new TopicRecord().setName("orders").setTopicId(next.id()),
        ScriptedCluster.partition(next.id(), 1));

    assertThat(client.produce(old, 0, Batches.of("b")).errorCode())
        .isEqualTo(Errors.UNKNOWN_TOPIC_ID.code());
    assertThat(client.produce(next, 0, Batches.of("c")).baseOffset()).isZero();
  }

  @Test
  void startup_sets_reassigned_replicas_and_those_of_unknown_topics_aside() throws IOException {
    Topic kept = cluster.create("kept", 1);
    Topic moved = cluster.create("moved", 1);
    Topic deleted = cluster.create("deleted", 1);
    for (Topic topic : List.of(kept, moved, deleted)) {
      client.produce(topic, 0, Batches.of("a"));
    }
    cluster.stop();
    cluster.publish(reassignment(moved, 2), new RemoveTopicRecord().setTopicId(deleted.id()));
    cluster.start();

    assertThat(directories())
        .anyMatch(name -> name.matches("moved-0\\..*-stray"))
        .anyMatch(name -> name.matches("deleted-0\\..*-stray"));
    assertThat(Batches.values(cluster.client().fetch(kept, 0, 0))).containsExactly("a");
  }

  @Test
  void a_replica_that_cannot_be_created_is_offline_until_a_retry_succeeds() throws IOException {
    cluster.disk().failWhen(call -> true);
    Topic topic = cluster.create("orders", 1);
    cluster.disk().heal();
    assertThat(client.produce(topic, 0, Batches.of("a")).errorCode())
        .isEqualTo(Errors.KAFKA_STORAGE_ERROR.code());

    cluster.advanceMs(5000);
    assertThat(client.produce(topic, 0, Batches.of("a")).errorCode()).isZero();
  }

  @Test
  void a_partition_on_other_brokers_has_no_log_and_redirects_clients() throws IOException {
    Topic topic = cluster.create("elsewhere", 3, 2);
    cluster.create("here", 2, 1);

    PartitionData fetched = client.fetch(topic, 0, 0);
    assertThat(fetched.errorCode()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
    assertThat(fetched.currentLeader().leaderId()).isEqualTo(3);
    assertThat(client.produce(topic, 0, Batches.of("a")).currentLeader().leaderId()).isEqualTo(3);
    var all = new DescribeLogDirsRequest.Builder(new DescribeLogDirsRequestData().setTopics(null));
    var directories = client.wire().call(all.build(), DescribeLogDirsResponse.class).data();
    assertThat(directories.results().get(0).topics())
        .extracting(held -> held.name())
        .containsExactly("here");
  }

  @Test
  void descriptions_show_fenced_brokers_as_offline() throws IOException {
    Topic topic = cluster.create("orders", 2, 3);
    cluster.publish(
        ScriptedCluster.registration(3).setFenced(true), change(topic).setIsr(List.of(2)));

    MetadataResponse metadata = metadata();
    assertThat(metadata.brokers())
        .extracting(Node::id, Node::host, Node::rack)
        .containsExactly(tuple(1, "broker-1", "rack-1"), tuple(2, "broker-2", "rack-2"));
    MetadataResponsePartition partition = partitionOf(metadata);
    assertThat(partition.leaderId()).isEqualTo(2);
    assertThat(partition.replicaNodes()).containsExactly(2, 3);
    assertThat(partition.isrNodes()).containsExactly(2);
    assertThat(partition.offlineReplicas()).containsExactly(3);

    var withFenced = new DescribeClusterRequestData().setIncludeFencedBrokers(true);
    var request = new DescribeClusterRequest.Builder(withFenced).build();
    assertThat(client.wire().call(request, DescribeClusterResponse.class).data().brokers())
        .extracting(broker -> broker.isFenced())
        .containsExactly(false, false, true);

    cluster.publish(
        change(topic).setLeader(-1).setIsr(List.of()).setEligibleLeaderReplicas(List.of(2)));
    assertThat(partitionOf(metadata()).errorCode()).isEqualTo(Errors.LEADER_NOT_AVAILABLE.code());
    var pages = new DescribeTopicPartitionsRequest(new DescribeTopicPartitionsRequestData());
    var page = client.wire().call(pages, DescribeTopicPartitionsResponse.class).data();
    var described = page.topics().find("orders").partitions().get(0);
    assertThat(described.leaderId()).isEqualTo(-1);
    assertThat(described.eligibleLeaderReplicas()).containsExactly(2);
  }

  @Test
  void a_selector_class_that_is_missing_is_rejected_with_the_settings() {
    Map<String, String> settings =
        Map.of(
            "process.roles", "broker",
            "node.id", "1",
            "log.dirs", "/data",
            "listeners", "PLAINTEXT://127.0.0.1:19092",
            "controller.listener.names", "CONTROLLER",
            "controller.quorum.voters", "2@127.0.0.1:19093",
            "replica.selector.class", "com.example.Missing");
    assertThatThrownBy(() -> BrokerSettings.of(settings))
        .isInstanceOf(InvalidSettingException.class)
        .hasMessageContaining("\"com.example.Missing\" for replica.selector.class");
  }

  private MetadataResponse metadata() throws IOException {
    return client.wire().call(MetadataRequest.Builder.allTopics().build(), MetadataResponse.class);
  }

  private static MetadataResponsePartition partitionOf(MetadataResponse metadata) {
    return metadata.data().topics().find("orders").partitions().get(0);
  }

  private List<String> directories() throws IOException {
    return cluster.disk().list(DATA);
  }
}
