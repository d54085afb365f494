package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.testkit.kafka.TestClients;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.awaitility.core.ConditionFactory;

/** A partition of a cluster of processes, as clients and the disks show it. */
record ClusterPartition(ProcessCluster cluster, String topic, int index) {
  /** Creates a topic with one partition. The first replica leads. */
  static ClusterPartition create(
      ProcessCluster cluster, String topic, Map<String, String> configs, Integer... replicas)
      throws Exception {
    NewTopic wanted = new NewTopic(topic, Map.of(0, List.of(replicas))).configs(configs);
    cluster.admin().createTopics(List.of(wanted)).all().get();
    ClusterPartition partition = new ClusterPartition(cluster, topic, 0);
    partition.awaitIsr(replicas);
    return partition;
  }

  /** Polls patiently, and treats an exception as "not yet". */
  static ConditionFactory eventually() {
    return await().atMost(Duration.ofSeconds(120)).pollInSameThread().ignoreExceptions();
  }

  TopicPartition id() {
    return new TopicPartition(topic, index);
  }

  TopicPartitionInfo describe() throws Exception {
    return cluster
        .admin()
        .describeTopics(List.of(topic))
        .allTopicNames()
        .get()
        .get(topic)
        .partitions()
        .get(index);
  }

  void awaitIsr(Integer... ids) {
    eventually()
        .untilAsserted(
            () -> assertThat(describe().isr()).map(Node::id).containsExactlyInAnyOrder(ids));
  }

  void awaitLeader(int id) {
    eventually().untilAsserted(() -> assertThat(describe().leader().id()).isEqualTo(id));
  }

  void beginReassignment(Integer... replicas) throws Exception {
    NewPartitionReassignment target = new NewPartitionReassignment(List.of(replicas));
    cluster.admin().alterPartitionReassignments(Map.of(id(), Optional.of(target))).all().get();
  }

  /** Reassigns the partition, and waits until the first replica leads and all are in sync. */
  void moveTo(Integer... replicas) throws Exception {
    beginReassignment(replicas);
    eventually()
        .untilAsserted(
            () -> assertThat(describe().replicas()).map(Node::id).containsExactly(replicas));
    awaitIsr(replicas);
    cluster.admin().electLeaders(ElectionType.PREFERRED, Set.of(id())).partitions().get();
    awaitLeader(replicas[0]);
  }

  /** The {@code .log} files of a replica, in order. */
  List<Path> segmentsOn(int id) throws IOException {
    try (Stream<Path> files = Files.list(cluster.directory(id).resolve(id().toString()))) {
      return files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
    }
  }

  /** The segments of a replica joined, because each replica rolls by itself. */
  byte[] bytesOn(int id) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (Path segment : segmentsOn(id)) {
      Files.copy(segment, all);
    }
    return all.toByteArray();
  }

  void awaitEqualBytes(int first, int... others) {
    eventually()
        .untilAsserted(() -> {
          byte[] expected = bytesOn(first);
          assertThat(expected).isNotEmpty();
          for (int other : others) {
            assertThat(Arrays.mismatch(expected, bytesOn(other)))
                .as("the first byte of %s that differs on nodes %d and %d", id(), first, other)
                .isEqualTo(-1);
          }
        });
  }

  /** All values, for a read_committed consumer. An error that the consumer throws is a failure. */
  List<String> values() {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            cluster.bootstrap(),
            "isolation.level",
            "read_committed",
            "auto.offset.reset",
            "none",
            "fetch.max.wait.ms",
            50);
    try (KafkaConsumer<String, String> consumer = TestClients.consumer(settings)) {
      consumer.assign(List.of(id()));
      consumer.seekToBeginning(List.of(id()));
      List<String> values = new ArrayList<>();
      TestClients.readToEnd(consumer, id()).forEach(record -> values.add(record.value()));
      return values;
    }
  }
}
