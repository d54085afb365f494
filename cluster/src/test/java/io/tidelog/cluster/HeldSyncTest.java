package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.cluster.raft.RaftNode;
import io.tidelog.controller.ClusterControl;
import io.tidelog.disk.NioDisk;
import io.tidelog.health.Finding;
import io.tidelog.health.Reporter;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.testkit.WatchedSyncs;
import io.tidelog.testkit.kafka.RawClient;
import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.raft.RaftClient;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A sync that does not end holds up its own partition, and nothing else. */
class HeldSyncTest {
  private static final Map<Integer, List<Integer>> LED_BY_1 = Map.of(0, List.of(1, 2));
  private static final Map<String, String> FSYNC = Map.of("tidelog.durability", "fsync");

  @TempDir Path root;
  private final CompletableFuture<Void> reached = new CompletableFuture<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private volatile boolean holds;
  private volatile String heldFile = ".*held-0.\\d+\\.log";

  private void beforeSync(Path file) {
    if (holds && file.toString().matches(heldFile)) {
      reached.complete(null);
      released.join();
    }
  }

  /** All topics have one leader and one follower, and so share a fetcher. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void other_partitions_are_produced_replicated_and_consumed(int heldNode) throws Exception {
    // No lag ends the wait for the held follower.
    Map<String, String> settings = Map.of("replica.lag.time.max.ms", "600000");
    try (TestCluster cluster = new TestCluster(root, 2, settings)) {
      cluster.useDisk(heldNode, new WatchedSyncs(new NioDisk(), this::beforeSync));
      cluster.start(1, 2);
      cluster
          .admin()
          .createTopics(
              List.of(
                  new NewTopic("held", LED_BY_1).configs(FSYNC),
                  new NewTopic("durable", LED_BY_1).configs(FSYNC),
                  new NewTopic("plain", LED_BY_1)))
          .all()
          .get();
      try (KafkaProducer<String, String> waiting = Clients.producer(cluster.bootstrap(), Map.of());
          KafkaProducer<String, String> other = Clients.producer(cluster.bootstrap(), Map.of())) {
        waiting.send(new ProducerRecord<>("held", "before")).get();
        holds = true;
        Future<RecordMetadata> held = waiting.send(new ProducerRecord<>("held", "during"));
        try {
          reached.get();
          for (String topic : List.of("plain", "durable")) {
            other.send(new ProducerRecord<>(topic, "a")).get();
            other.send(new ProducerRecord<>(topic, "b")).get();
            assertThat(values(cluster, topic)).containsExactly("a", "b");
          }
          assertThat(values(cluster, "held")).containsExactly("before");
          assertThat(held).isNotDone();
          assertThat(cluster.broker(heldNode).internals().store().pendingSyncsMs())
              .containsOnlyKeys(cluster.directory(heldNode));
        } finally {
          released.complete(null);
        }

        held.get();
        eventually().until(() -> values(cluster, "held").equals(List.of("before", "during")));
      }
    }
  }

  @Test
  void a_topic_is_deleted_and_created_again_while_the_sync_of_its_records_is_held()
      throws Exception {
    try (TestCluster cluster = new TestCluster(root, 1, Map.of())) {
      cluster.useDisk(1, new WatchedSyncs(new NioDisk(), this::beforeSync));
      cluster.start(1);
      NewTopic topic = new NewTopic("held", 1, (short) 1);
      cluster.admin().createTopics(List.of(topic)).all().get();
      produce(cluster, "old", 1);
      holds = true;
      CompletableFuture<Void> flush = log(cluster, 1).syncs().flush();
      try {
        reached.get();
        holds = false;
        cluster.admin().deleteTopics(List.of("held")).all().get();
        cluster.admin().createTopics(List.of(topic)).all().get();
        produce(cluster, "new", 1);
      } finally {
        released.complete(null);
      }

      assertThat(catchThrowable(flush::get)).isNotNull();
      assertThat(values(cluster, "held")).containsExactly("new");
    }
  }

  @Test
  void a_follower_changes_its_role_while_the_sync_of_its_first_roll_is_held() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 2, Map.of())) {
      cluster.useDisk(2, new WatchedSyncs(new NioDisk(), this::beforeSync));
      cluster.start(1, 2);
      NewTopic topic = new NewTopic("held", LED_BY_1).configs(Map.of("segment.bytes", "1048576"));
      cluster.admin().createTopics(List.of(topic)).all().get();
      heldFile = ".*held-0.leader-epoch-checkpoint.*";
      holds = true;
      try {
        produce(cluster, "v".repeat(600_000), 2);
        reached.get();
        LogReplica.of(log(cluster, 2)).resign();
      } finally {
        released.complete(null);
      }
    }
  }

  /** Kafka's Raft client syncs past the node's disk, so a listener holds its thread instead. */
  @Test
  void a_broker_whose_metadata_log_hangs_stays_unfenced_and_acknowledges_only_while_it_leads()
      throws Exception {
    Map<String, String> settings =
        Map.of("broker.heartbeat.interval.ms", "200", "broker.session.timeout.ms", "5000");
    try (TestCluster cluster = TestCluster.start(root, 3, settings)) {
      int active = cluster.admin().describeMetadataQuorum().quorumInfo().get().leaderId();
      List<Integer> replicas = List.of(active, active % 3 + 1);
      cluster.admin().createTopics(List.of(new NewTopic("held", Map.of(0, replicas)))).all().get();
      produce(cluster, "before", 1);
      BrokerInternals stuck = cluster.broker(active).internals();
      ClusterControl control = stuck.node().cluster().orElseThrow();
      Field raft = control.getClass().getDeclaredField("raft");
      raft.setAccessible(true);
      ((RaftNode) raft.get(control)).client().register(blockingListener());
      try {
        Reporter reporter = new Reporter(stuck.node(), stuck.transactions(), stuck.around());
        eventually()
            .until(() ->
                reporter.report(List.of()).features().problems().stream()
                    .anyMatch(problem -> problem.kind().equals(Finding.Kind.SYNC_STALLED)));

        ClusterControl other =
            cluster.broker(active % 3 + 1).internals().node().cluster().orElseThrow();
        eventually().until(() -> other.activeController().orElse(active) != active);
        eventually().until(() -> control.whyNotReady().isEmpty());
        produce(cluster, "while it leads", 1);

        // As after an election that the leader has not heard of.
        LogReplica.of(log(cluster, replicas.get(1))).resign();
        assertNotAcknowledged(cluster, active);
      } finally {
        released.complete(null);
      }
    }
  }

  @Test
  void a_leader_whose_metadata_thread_hangs_acknowledges_nothing_after_an_election()
      throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3, Map.of())) {
      cluster.useDisk(1, new WatchedSyncs(new NioDisk(), this::beforeSync));
      cluster.start(1, 2, 3);
      cluster.admin().createTopics(List.of(new NewTopic("held", LED_BY_1))).all().get();
      produce(cluster, "before", 1);
      ClusterControl control = cluster.broker(1).internals().node().cluster().orElseThrow();
      heldFile = ".*fresh-0.*";
      holds = true;
      try (RawClient other = RawClient.connect(address(cluster, 2))) {
        var fresh = new CreatableTopic().setName("fresh").setNumPartitions(1);
        CreateTopicsRequestData create = new CreateTopicsRequestData();
        create.topics().add(fresh.setReplicationFactor((short) 3));
        other.call(create);
        reached.get();
        eventually().until(control::isMetadataStalled);
        PartitionLog successor = log(cluster, 2);
        var only = new ReassignablePartition().setPartitionIndex(0).setReplicas(List.of(2));
        var topic = new ReassignableTopic().setName("held").setPartitions(List.of(only));
        other.call(new AlterPartitionReassignmentsRequestData().setTopics(List.of(topic)));
        eventually().until(() -> LogReplica.of(successor).ledEpoch() > 0);
        assertNotAcknowledged(cluster, 1);
      } finally {
        released.complete(null);
      }
      eventually().until(() -> !control.isMetadataStalled());
    }
  }

  private static String address(TestCluster cluster, int node) {
    return "127.0.0.1:" + cluster.broker(node).port();
  }

  /** Sends the request itself, because a producer may learn of the new leader from any broker. */
  private static void assertNotAcknowledged(TestCluster cluster, int node) throws Exception {
    MemoryRecords records =
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]));
    var partition = new PartitionProduceData().setRecords(records);
    ProduceRequestData produce = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(1000);
    produce
        .topicData()
        .add(new TopicProduceData().setName("held").setPartitionData(List.of(partition)));
    try (RawClient client = RawClient.connect(address(cluster, node))) {
      assertThat(client.call(produce, 12).errorCounts()).containsOnlyKeys(Errors.REQUEST_TIMED_OUT);
    }
  }

  @SuppressWarnings("unchecked")
  private RaftClient.Listener<ApiMessageAndVersion> blockingListener() {
    return (RaftClient.Listener<ApiMessageAndVersion>)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {RaftClient.Listener.class},
            (proxy, method, arguments) ->
                method.getDeclaringClass() == Object.class
                    ? method.invoke(this, arguments)
                    : released.join());
  }

  private static PartitionLog log(TestCluster cluster, int node) {
    return cluster.broker(node).internals().store().partitions().stream()
        .filter(log -> log.topicPartition().topic().equals("held"))
        .findAny()
        .orElseThrow();
  }

  private static void produce(TestCluster cluster, String value, int times) throws Exception {
    Map<String, Object> configs = Map.of("acks", "1", "enable.idempotence", false);
    try (KafkaProducer<String, String> producer = Clients.producer(cluster.bootstrap(), configs)) {
      for (int i = 0; i < times; i++) {
        producer.send(new ProducerRecord<>("held", value)).get();
      }
    }
  }

  private static List<String> values(TestCluster cluster, String topic) {
    return Clients.values(cluster.bootstrap(), new TopicPartition(topic, 0));
  }
}
