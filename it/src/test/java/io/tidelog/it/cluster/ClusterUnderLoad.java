package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.TRANSACTION_STATE_TOPIC_NAME;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.ProcessCluster.Program;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.utils.Utils;

/**
 * Three processes under a {@link CopyLoad} and a {@link HealthWatch}, and what must hold whatever a
 * test does to them.
 */
final class ClusterUnderLoad implements AutoCloseable {
  static final List<String> LOAD_TOPICS = List.of(CopyLoad.INPUT, CopyLoad.OUTPUT);

  private static final int PARTITIONS = CopyLoad.PARTITIONS;
  private static final int COORDINATOR_PARTITION = Utils.abs(CopyLoad.ID.hashCode()) % PARTITIONS;
  private static final List<String> TOPICS =
      List.of(
          CopyLoad.INPUT, CopyLoad.OUTPUT, GROUP_METADATA_TOPIC_NAME, TRANSACTION_STATE_TOPIC_NAME);

  /** What a node is to the load. */
  enum Role {
    LEADER,
    TRANSACTION_COORDINATOR,
    ACTIVE_CONTROLLER,
    GROUP_COORDINATOR
  }

  private final ProcessCluster cluster;
  private CopyLoad load;
  private HealthWatch health;

  /** Starts nothing. */
  ClusterUnderLoad(Path root, Map<String, String> settings) {
    Map<String, String> all = new HashMap<>(settings);
    all.put("min.insync.replicas", "2");
    all.put("auto.leader.rebalance.enable", "false");
    cluster = new ProcessCluster(root, 3, all);
  }

  /** Starts the nodes and the load. The input topic gets small segments. */
  void start() throws Exception {
    start(Program.TIDELOG);
  }

  void start(Program program) throws Exception {
    cluster.start(program, 1, 2, 3);
    NewTopic input =
        new NewTopic(CopyLoad.INPUT, PARTITIONS, (short) 3)
            .configs(Map.of("internal.segment.bytes", "4096"));
    NewTopic output = new NewTopic(CopyLoad.OUTPUT, PARTITIONS, (short) 3);
    cluster.admin().createTopics(List.of(input, output)).all().get();
    load = new CopyLoad(cluster.bootstrap());
    health = HealthWatch.start(cluster.bootstrap());
    load.reportTo(health);
    load.awaitProgress();
  }

  ProcessCluster cluster() {
    return cluster;
  }

  CopyLoad load() {
    return load;
  }

  ClusterPartition input(int index) {
    return new ClusterPartition(cluster, CopyLoad.INPUT, index);
  }

  /** The node that has a role now. The round chooses among the leaders. */
  int nodeOf(Role role, int round) throws Exception {
    return switch (role) {
      case LEADER -> leaderOf(input(round % PARTITIONS));
      case TRANSACTION_COORDINATOR -> leaderOf(stateIn(TRANSACTION_STATE_TOPIC_NAME));
      case GROUP_COORDINATOR -> leaderOf(stateIn(GROUP_METADATA_TOPIC_NAME));
      case ACTIVE_CONTROLLER ->
          cluster.admin().describeMetadataQuorum().quorumInfo().get().leaderId();
    };
  }

  private ClusterPartition stateIn(String topic) {
    return new ClusterPartition(cluster, topic, COORDINATOR_PARTITION);
  }

  private static int leaderOf(ClusterPartition partition) throws Exception {
    return partition.describe().leader().id();
  }

  /** The partitions of these topics, as one broker describes them now. */
  List<TopicPartitionInfo> describe(List<String> topics) throws Exception {
    return cluster.admin().describeTopics(topics).allTopicNames().get().values().stream()
        .flatMap(topic -> topic.partitions().stream())
        .toList();
  }

  /** Whether every replica is in its ISR. */
  boolean isInSync() throws Exception {
    return describe(TOPICS).stream().allMatch(partition -> partition.isr().size() == 3);
  }

  /** Starts a node, and waits until it is in every ISR. It leads nothing then. */
  void restart(int id) throws Exception {
    cluster.start(Program.TIDELOG, id);
    eventually().until(this::isInSync);
  }

  /** Gives every node its share of the leaders again, so that the clients use its copies. */
  void electPreferredLeaders() throws Exception {
    eventually()
        .untilAsserted(() -> {
          cluster.admin().electLeaders(ElectionType.PREFERRED, null).partitions().get();
          assertThat(describe(TOPICS))
              .allMatch(partition -> partition.replicas().get(0).equals(partition.leader()));
        });
    load.awaitProgress();
  }

  /** Waits until a node is in no ISR of the load's own topics. */
  void awaitOutOfSync(int id) {
    eventually()
        .untilAsserted(() ->
            assertThat(describe(LOAD_TOPICS))
                .flatMap(TopicPartitionInfo::isr)
                .map(Node::id)
                .doesNotContain(id));
  }

  /**
   * Ends the load and checks its results. The load itself has checked, after each abort, that no
   * committed offset went back.
   *
   * @return the number of records in each partition
   */
  int finish() throws Exception {
    int produced = load.finish();
    eventually().untilAsserted(this::assertNoOpenTransaction);
    List<String> expected = IntStream.range(0, produced).mapToObj(Integer::toString).toList();
    for (ClusterPartition partition : partitionsOf(LOAD_TOPICS)) {
      assertThat(partition.values()).as("the records of %s", partition.id()).isEqualTo(expected);
    }
    var offsets = cluster.admin().listConsumerGroupOffsets(CopyLoad.ID);
    assertThat(offsets.partitionsToOffsetAndMetadata().get().values())
        .map(OffsetAndMetadata::offset)
        .hasSize(PARTITIONS)
        .containsOnly((long) produced);
    Stream.concat(
            partitionsOf(LOAD_TOPICS).stream(),
            Stream.of(stateIn(GROUP_METADATA_TOPIC_NAME), stateIn(TRANSACTION_STATE_TOPIC_NAME)))
        .forEach(partition -> partition.awaitEqualBytes(1, 2, 3));
    health.awaitWell();
    return produced;
  }

  private void assertNoOpenTransaction() throws Exception {
    var partitions = partitionsOf(TOPICS).stream().map(ClusterPartition::id).toList();
    assertThat(cluster.admin().describeProducers(partitions).all().get().values())
        .flatMap(state -> state.activeProducers())
        .isNotEmpty()
        .allMatch(producer -> producer.currentTransactionStartOffset().isEmpty());
    assertThat(cluster.admin().listTransactions().all().get())
        .singleElement()
        .matches(transaction -> transaction.state() == TransactionState.COMPLETE_COMMIT);
  }

  private List<ClusterPartition> partitionsOf(List<String> topics) {
    return topics.stream()
        .flatMap(topic ->
            IntStream.range(0, PARTITIONS)
                .mapToObj(index -> new ClusterPartition(cluster, topic, index)))
        .toList();
  }

  @Override
  public void close() {
    if (load != null) {
      load.close();
    }
    cluster.close();
    if (health != null) {
      health.close();
    }
  }
}
