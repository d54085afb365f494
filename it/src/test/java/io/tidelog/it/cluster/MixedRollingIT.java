package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.TestDurability;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.ElectionType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes that are brokers and controllers change their program, one at a time. */
@Tag("long")
@Tag("cluster")
class MixedRollingIT {
  private static final String TOPIC = "numbers";
  private static final int PARTITIONS = 3;

  private final AtomicInteger acknowledged = new AtomicInteger();
  private final AtomicBoolean isDone = new AtomicBoolean();

  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void kafka_is_replaced_by_tidelog_and_back_under_load_and_nothing_is_lost(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    Map<String, String> settings =
        Map.of("min.insync.replicas", "2", TestDurability.NAME, TestDurability.UNSET);
    try (ProcessCluster cluster = new ProcessCluster(root, 3, settings)) {
      cluster.start(Program.KAFKA, 1, 2, 3);
      cluster.admin().createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 3))).all().get();
      List<ClusterPartition> partitions =
          IntStream.range(0, PARTITIONS)
              .mapToObj(index -> new ClusterPartition(cluster, TOPIC, index))
              .toList();
      String bootstrap = cluster.bootstrap();
      CompletableFuture<Void> load = CompletableFuture.runAsync(() -> produce(bootstrap));
      try {
        awaitProgress(load);
        for (Program program : List.of(Program.TIDELOG, Program.KAFKA)) {
          for (int id = 1; id <= 3; id++) {
            cluster.stop(id);
            awaitProgress(load);
            cluster.start(program, id);
            partitions.forEach(partition -> partition.awaitIsr(1, 2, 3));
            cluster.admin().electLeaders(ElectionType.PREFERRED, null).partitions().get();
            for (ClusterPartition partition : partitions) {
              partition.awaitLeader(partition.describe().replicas().get(0).id());
            }
            awaitProgress(load);
          }
        }
      } finally {
        isDone.set(true);
      }
      load.get();

      List<String> expected =
          IntStream.range(0, acknowledged.get()).mapToObj(Integer::toString).toList();
      for (ClusterPartition partition : partitions) {
        assertThat(partition.values()).isEqualTo(expected);
        partition.awaitEqualBytes(1, 2, 3);
      }
    }
  }

  private void awaitProgress(CompletableFuture<Void> load) {
    int before = acknowledged.get();
    eventually().until(() -> load.isDone() || acknowledged.get() >= before + 100);
    load.getNow(null);
  }

  /** Writes 0, 1, 2 and so on to every partition, idempotently and with acks=all. */
  private void produce(String bootstrap) {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", bootstrap, "compression.type", "lz4", "linger.ms", 50);
    try (KafkaProducer<String, String> producer = TestClients.producer(settings)) {
      while (!isDone.get()) {
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (int i = 0; i < 10 * PARTITIONS; i++) {
          String value = Integer.toString(acknowledged.get() + i / PARTITIONS);
          sent.add(producer.send(new ProducerRecord<>(TOPIC, i % PARTITIONS, null, value)));
        }
        for (Future<RecordMetadata> each : sent) {
          each.get();
        }
        acknowledged.addAndGet(10);
      }
    } catch (Exception e) {
      throw new AssertionError("A record was not acknowledged", e);
    }
  }
}
