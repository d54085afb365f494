package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.Prerequisite;
import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Whole applications deliver each record exactly once while every node is killed in turn, and when
 * they are killed together with all nodes. {@code -Dapplications.program=kafka} runs them on Kafka.
 */
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class ApplicationsIT {
  private static final Program PROGRAM =
      Program.named(System.getProperty("applications.program", "tidelog"));
  private static final List<TopicPartition> OUTPUT =
      IntStream.range(0, 3).mapToObj(index -> new TopicPartition(Pipeline.OUTPUT, index)).toList();
  private static final int MAX_CRASHES = 5;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  private final AtomicLong written = new AtomicLong();
  private final Set<Long> read = new HashSet<>();

  /** By partition and key. */
  private final Map<List<Long>, Long> lastRead = new HashMap<>();

  private Future<?> writing;

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void flink_counts_each_record_once(int nodes) throws Exception {
    try (ProcessCluster cluster = start(nodes);
        Pipeline flink = new FlinkPipeline(root, cluster.bootstrap())) {
      survivesKills(cluster, flink);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void debezium_copies_each_row_once(int nodes) throws Exception {
    Prerequisite.POSTGRESQL.require();
    try (ProcessCluster cluster = start(nodes);
        Pipeline debezium = new DebeziumPipeline(root, cluster.bootstrap(), nodes)) {
      survivesKills(cluster, debezium);
    }
  }

  private ProcessCluster start(int nodes) throws IOException {
    System.out.println("The logs and directories are in " + root);
    Map<String, String> settings = new HashMap<>(ProcessCluster.replicatedOn(nodes));
    settings.put("num.partitions", "3");
    ProcessCluster cluster = new ProcessCluster(root, nodes, settings);
    // No wait here, so that the caller closes the cluster also if a node does not start.
    for (int id = 1; id <= nodes; id++) {
      cluster.launch(PROGRAM, id, cluster.settingsOf(id), List.of());
    }
    return cluster;
  }

  private void survivesKills(ProcessCluster cluster, Pipeline pipeline) throws Exception {
    int[] ids = cluster.ids().stream().mapToInt(Integer::intValue).toArray();
    for (int id : ids) {
      cluster.awaitReady(id);
    }
    NewTopic output = new NewTopic(Pipeline.OUTPUT, OUTPUT.size(), (short) ids.length);
    cluster.admin().createTopics(List.of(output)).all().get();
    pipeline.start();
    ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
    try (var committed = reader(cluster, "read_committed");
        var all = reader(cluster, "read_uncommitted")) {
      writing = writer.scheduleWithFixedDelay(() -> write(pipeline), 0, 50, TimeUnit.MILLISECONDS);
      catchUp(committed, pipeline, written.get() + 20);
      for (int id : ids) {
        awaitReplicas(cluster);
        cluster.kill(id);
        if (ids.length > 1) {
          catchUp(committed, pipeline, written.get() + 20);
        }
        cluster.start(PROGRAM, id);
        catchUp(committed, pipeline, written.get() + 20);
      }
      // The numbers of an aborted transaction are written again, so duplicates are in the log.
      Set<Long> stored = new HashSet<>();
      int crashes = 0;
      do {
        assertThat(crashes++)
            .as("kills that left no number in the log twice")
            .isLessThan(MAX_CRASHES);
        awaitOpenTransaction(committed, all);
        cluster.killAll();
        pipeline.kill();
        cluster.start(PROGRAM, ids);
        pipeline.start();
        catchUp(committed, pipeline, written.get() + 20);
      } while (!findsDuplicate(all, pipeline, stored));
      writer.shutdown();
      assertThat(writer.awaitTermination(3, TimeUnit.MINUTES)).isTrue();
      catchUp(committed, pipeline, written.get());
      assertThat(read).hasSize(written.intValue());
      System.out.printf("%d numbers were read once, after %d crashes%n", read.size(), crashes);
    } finally {
      writer.shutdownNow();
    }
    try (HealthWatch health = HealthWatch.start(cluster.bootstrap())) {
      health.awaitWell();
    }
  }

  private void write(Pipeline pipeline) {
    try {
      pipeline.write(written.get());
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
    written.incrementAndGet();
  }

  private static KafkaConsumer<String, String> reader(ProcessCluster cluster, String isolation) {
    var consumer = TestClients.consumer(cluster.bootstrap(), Map.of("isolation.level", isolation));
    consumer.assign(OUTPUT);
    consumer.seekToBeginning(OUTPUT);
    return consumer;
  }

  /** Reads until it has all numbers below this one. */
  private void catchUp(KafkaConsumer<String, String> committed, Pipeline pipeline, long end)
      throws Exception {
    long deadlineNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(4);
    for (long missing = 0; missing < end; missing++) {
      while (!read.contains(missing)) {
        assertThat(deadlineNanos - System.nanoTime()).as("time to read %d", missing).isPositive();
        if (writing.isDone() && !writing.isCancelled()) {
          writing.get();
        }
        for (var record : committed.poll(Duration.ofMillis(200))) {
          long number = pipeline.numberIn(record.value());
          assertThat(read.add(number)).as("%d is read for the first time", number).isTrue();
          List<Long> lane = List.of((long) record.partition(), number % Pipeline.KEYS);
          assertThat(number).as("the order").isGreaterThan(lastRead.getOrDefault(lane, -1L));
          lastRead.put(lane, number);
        }
      }
    }
  }

  private static void awaitOpenTransaction(
      KafkaConsumer<String, String> committed, KafkaConsumer<String, String> all) {
    // The stable offsets come last, so that a commit between the two reads does not count.
    eventually()
        .until(() -> {
          Map<TopicPartition, Long> ends = all.endOffsets(OUTPUT);
          Map<TopicPartition, Long> stable = committed.endOffsets(OUTPUT);
          return OUTPUT.stream().anyMatch(one -> stable.get(one) < ends.get(one));
        });
  }

  private static boolean findsDuplicate(
      KafkaConsumer<String, String> all, Pipeline pipeline, Set<Long> stored) throws IOException {
    Map<TopicPartition, Long> ends = all.endOffsets(OUTPUT);
    while (OUTPUT.stream().anyMatch(partition -> all.position(partition) < ends.get(partition))) {
      for (var record : all.poll(Duration.ofMillis(200))) {
        if (!stored.add(pipeline.numberIn(record.value()))) {
          return true;
        }
      }
    }
    return false;
  }

  /** The next kill must not take the only replica that is in sync. */
  private static void awaitReplicas(ProcessCluster cluster) {
    eventually()
        .untilAsserted(() ->
            assertThat(cluster.partitions())
                .isNotEmpty()
                .allMatch(one -> one.isr().size() == one.replicas().size(), "in sync"));
  }
}
