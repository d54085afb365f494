package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Cluster.Topic;
import io.tidelog.bench.cluster.NativeProducer.Counts;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.wire.Pause;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.requests.ElectLeadersRequest;
import org.apache.kafka.common.requests.ElectLeadersResponse;

/** The events that make a producer send records again. Each kind gets a new topic and producer. */
final class Retries {
  private static final int PARTITIONS = 3;
  private static final int ELECTION_TIMEOUT_MS = 15_000;

  private final Cluster cluster;
  private final Links links;

  Retries(Cluster cluster, Links links) {
    this.cluster = cluster;
    this.links = links;
  }

  /** Once a second, each partition moves to its next replica. */
  Counts elections(int count) throws Exception {
    Topic topic = createTopic(Retries::rotated);
    int controller = cluster.activeController();
    return NativeProducer.count(
        cluster,
        topic,
        () -> {
          for (int election = 1; election <= count; election++) {
            long begunNs = System.nanoTime();
            int steps = election;
            lead(topic, partition -> rotated(partition + steps), controller);
            long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNs);
            Pause.millis(Math.max(500, 1000 - tookMs));
          }
        });
  }

  /** One follower pauses for a second, during which the partitions move between the other nodes. */
  Counts slowFollower(int count) throws Exception {
    int controller = cluster.activeController();
    int slow = next(controller);
    List<List<Integer>> orders =
        List.of(List.of(next(slow), controller, slow), List.of(controller, next(slow), slow));
    Topic topic = createTopic(partition -> orders.get(0));
    RunningServer follower = cluster.nodes().node(slow);
    return NativeProducer.count(
        cluster,
        topic,
        () -> {
          for (int pause = 1; pause <= count; pause++) {
            List<Integer> order = orders.get(pause % 2);
            cluster.reorder(topic, partition -> order);
            follower.signal("STOP");
            try {
              Pause.millis(700);
              elect(controller);
              Pause.millis(300);
            } finally {
              follower.signal("CONT");
            }
            cluster.awaitLeaders(topic, partition -> order.get(0));
            Pause.millis(2000);
          }
        });
  }

  /** One follower cannot reach the leader, until shortly after it has left the ISR. */
  Counts brokenLink() throws Exception {
    int controller = cluster.activeController();
    int follower = next(controller);
    Topic topic = createTopic(partition -> List.of(next(follower), controller, follower));
    RunningServer leader = cluster.nodes().node(next(follower));
    return NativeProducer.count(
        cluster,
        topic,
        () -> {
          links.cut(follower, leader);
          try {
            cluster.awaitOutOfSync(topic, follower);
            Pause.millis(3000);
          } finally {
            links.restore(leader);
          }
        });
  }

  private Topic createTopic(IntFunction<List<Integer>> replicas) throws Exception {
    Topic topic = cluster.createTopic(PARTITIONS);
    lead(topic, replicas, cluster.activeController());
    return topic;
  }

  private void lead(Topic topic, IntFunction<List<Integer>> replicas, int controller)
      throws Exception {
    cluster.reorder(topic, replicas);
    elect(controller);
    cluster.awaitLeaders(topic, partition -> replicas.apply(partition).get(0));
  }

  /** An admin client might ask the node that pauses. */
  private void elect(int node) throws IOException {
    try (RawClient client = RawClient.connect("127.0.0.1:" + cluster.nodes().node(node).port())) {
      client.call(
          new ElectLeadersRequest.Builder(ElectionType.PREFERRED, null, ELECTION_TIMEOUT_MS)
              .build(),
          ElectLeadersResponse.class);
    }
  }

  private static List<Integer> rotated(int steps) {
    return List.of(next(steps), next(steps + 1), next(steps + 2));
  }

  private static int next(int node) {
    return node % 3 + 1;
  }
}
