package io.tidelog.embedded.isolated;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Deleted topics and killed consumers leave nothing on the heap. {@code ./dev soak churn} sets the
 * rounds and the nodes.
 *
 * <p>No backup round runs, because the backup keeps a buffer as large as its largest pack so far.
 */
class ChurnTest {
  private static final int ROUNDS = Integer.getInteger("churn.rounds", 500);
  private static final int NODES = Integer.getInteger("churn.nodes", 1);

  /** Lazily loaded classes, and bounded tables such as the last 1,000 deleted names. */
  private static final long SLACK_BYTES_PER_NODE = 1 << 20;

  private static final Set<String> CLASSES_OF_A_ROUND =
      Set.of(
          "io.tidelog.storage.log.PartitionLog",
          "io.tidelog.storage.segment.Segment",
          "io.tidelog.storage.producer.ProducerState",
          "io.tidelog.replica.Topic",
          "io.tidelog.metrics.TopicTraffic",
          // One for each session. A leader can briefly hold a follower's old session too.
          "io.tidelog.handler.fetch.FetchedPartitions",
          "io.tidelog.share.SharePartition",
          "io.tidelog.net.Connection");

  /** Each partition of a coordinator keeps a buffer of 512 KiB from its first write on. */
  private static final Map<String, String> SETTINGS =
      Map.of(
          "share.coordinator.state.topic.num.partitions", "1",
          "connections.max.idle.ms", "86400000");

  @TempDir Path root;

  private record Heap(long bytes, Map<String, Long> instances) {}

  @Test
  void no_log_session_or_connection_of_a_round_stays() throws Exception {
    churn(1, 2, 12, ChurnTest::newOrRepeatedName);
  }

  @Tag("long")
  @Test
  void none_stays_on_a_leader_or_follower_of_a_cluster() throws Exception {
    churn(3, 2, 32, ChurnTest::newOrRepeatedName);
  }

  @Tag("long")
  @ParameterizedTest(name = "new names: {0}")
  @ValueSource(booleans = {true, false})
  void the_heap_is_as_large_as_after_100_rounds(boolean hasNewNames) throws Exception {
    long grownBytes = churn(NODES, 100, ROUNDS, round -> hasNewNames ? "jobs-" + round : "jobs");
    assertThat(grownBytes).isLessThan(NODES * SLACK_BYTES_PER_NODE);
  }

  private static String newOrRepeatedName(int round) {
    return round % 2 == 0 ? "jobs" : "jobs-" + round;
  }

  /** Checks the instances, and returns by how much the heap has grown after the first rounds. */
  private long churn(int nodeCount, int firstRounds, int rounds, IntFunction<String> topics)
      throws Exception {
    try (SoakNodes nodes = new SoakNodes(root, nodeCount)) {
      nodes.start(SETTINGS);
      try (SoakRouter router = new SoakRouter(nodes)) {
        SoakLoad load = new SoakLoad(nodes, router);
        load.startCoordinators();
        SoakChurn churn = new SoakChurn(nodes, router, load);
        churn.prepare();
        runRounds(churn, 0, firstRounds, topics);
        Heap before = heapAtRest(nodes);
        runRounds(churn, firstRounds, rounds, topics);
        long busyBytes = SoakReading.liveHeapBytes();
        Heap after = heapAtRest(nodes);
        System.out.printf(
            "CHURN after %d rounds: %s%nCHURN after %d rounds: %s, and %d bytes before the rest%n",
            firstRounds, before, rounds, after, busyBytes);

        // The admin client and the nodes open some connections on demand.
        long noise = Math.min((rounds - firstRounds) / 2, 10L * nodeCount);
        after.instances.forEach((name, count) ->
            assertThat(count - before.instances.get(name)).as("more " + name).isLessThan(noise));
        return after.bytes - before.bytes;
      }
    }
  }

  private static void runRounds(SoakChurn churn, int from, int to, IntFunction<String> topics)
      throws Exception {
    for (int round = from; round < to; round++) {
      churn.runRound(topics.apply(round));
    }
  }

  /** Members expire, then their groups, and then what the node remembers of both. */
  private static Heap heapAtRest(SoakNodes nodes) throws Exception {
    for (int step = 0; step < 4; step++) {
      nodes.settle();
      nodes.idle(Duration.ofMinutes(30));
    }
    nodes.settle();
    Map<String, Long> instances = new TreeMap<>();
    for (String name : CLASSES_OF_A_ROUND) {
      instances.put(Class.forName(name).getName(), 0L); // Fails for a class that was renamed.
    }
    SoakReading.classHistogram()
        .lines()
        .map(line -> line.strip().split(" +"))
        .filter(row -> row.length > 3)
        .forEach(row -> instances.computeIfPresent(row[3], (_, _) -> Long.valueOf(row[1])));
    return new Heap(SoakReading.liveHeapBytes(), instances);
  }
}
