package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static io.tidelog.it.cluster.NodeConnection.PATIENT_MS;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * A new partition during a fault. It knows which records must survive, and has a consumer that
 * fails if its position is truncated. Not thread-safe.
 */
final class WatchedPartition implements AutoCloseable {
  static final int ACKS_ALL = -1;
  private static final String DOOMED = "doomed";

  private final ClusterPartition partition;
  private final List<Integer> replicas;
  private final List<String> expected = new ArrayList<>();
  private final List<String> consumed = new ArrayList<>();
  private final KafkaConsumer<String, String> consumer;

  /** Each has an acks=all request that waits on a deposed leader. */
  private final List<NodeConnection> waiting = new ArrayList<>();

  /** Writes and reads the first records. The first replica leads. */
  WatchedPartition(ProcessCluster cluster, String topic, List<Integer> replicas) throws Exception {
    this.replicas = replicas;
    partition = ClusterPartition.create(cluster, topic, Map.of(), replicas.toArray(Integer[]::new));
    writeTo(awaitLeaderAmong(replicas));
    consumer = TestClients.consumer(cluster.bootstrap(), Map.of("auto.offset.reset", "none"));
    consumer.assign(List.of(partition.id()));
    consumer.seek(partition.id(), 0);
    consumeAll();
  }

  ClusterPartition partition() {
    return partition;
  }

  MetadataResponsePartition stateOn(int id) throws IOException {
    return NodeConnection.stateOn(partition, id);
  }

  /** Waits until these nodes agree that one of them leads, and returns it. */
  int awaitLeaderAmong(List<Integer> ids) {
    return eventually()
        .until(
            () -> {
              int leader = stateOn(ids.get(0)).leaderId();
              for (int id : ids) {
                if (stateOn(id).leaderId() != leader) {
                  return -1;
                }
              }
              return leader;
            },
            ids::contains);
  }

  /** Writes more records than a deposed leader has taken, so that they cover the same offsets. */
  void writeTo(int leader) throws IOException {
    for (int i = 0; i < 10; i++) {
      assertThat(write(leader, "record " + expected.size())).isEqualTo(Errors.NONE);
    }
  }

  /** Sends a record with acks=all that the leader is expected to keep, and returns the error. */
  Errors write(int leader, String value) throws IOException {
    try (NodeConnection node = new NodeConnection(partition, leader)) {
      expect(value);
      return node.produce(ACKS_ALL, PATIENT_MS, value);
    }
  }

  /** Notes a record that another client has written. */
  void expect(String value) {
    expected.add(value);
  }

  /**
   * Checks a node that takes itself for the leader, but that its followers have left. It appends
   * records, but neither acknowledges them with acks=all nor serves them.
   */
  void assertCommitsNothing(int leader, int timeoutMs) throws IOException {
    NodeConnection patient = new NodeConnection(partition, leader);
    waiting.add(patient);
    patient.beginProduce(ACKS_ALL, PATIENT_MS, DOOMED);
    try (NodeConnection node = new NodeConnection(partition, leader)) {
      assertThat(node.produce(1, PATIENT_MS, DOOMED)).isEqualTo(Errors.NONE);
      assertThat(node.produce(ACKS_ALL, timeoutMs, DOOMED)).isEqualTo(Errors.REQUEST_TIMED_OUT);
      assertThat(textOn(leader)).contains(DOOMED);
      assertThat(node.fetch()).isNotEmpty().doesNotContain(DOOMED);
    }
    poll();
  }

  /** Checks the partition after the fault has ended. */
  void assertRecovers() throws IOException {
    for (NodeConnection node : waiting) {
      assertThat(node.endProduce()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    }
    for (int id : replicas) {
      eventually().until(() -> stateOn(id).isrNodes().containsAll(replicas));
    }
    writeTo(awaitLeaderAmong(replicas));
    partition.awaitEqualBytes(replicas.get(0), replicas.stream().mapToInt(id -> id).toArray());
    assertThat(textOn(replicas.get(0)).contains(DOOMED)).as("has uncommitted records").isFalse();
    consumeAll();
    assertThat(partition.values()).isEqualTo(expected);
  }

  private String textOn(int id) throws IOException {
    return new String(partition.bytesOn(id), ISO_8859_1);
  }

  private void consumeAll() {
    long deadline = System.nanoTime() + Duration.ofMillis(PATIENT_MS).toNanos();
    while (consumed.size() < expected.size() && deadline - System.nanoTime() > 0) {
      poll();
    }
    assertThat(consumed).isEqualTo(expected);
  }

  private void poll() {
    consumer.poll(Duration.ofMillis(100)).forEach(record -> consumed.add(record.value()));
  }

  @Override
  public void close() throws IOException {
    consumer.close();
    for (NodeConnection node : waiting) {
      node.close();
    }
  }
}
