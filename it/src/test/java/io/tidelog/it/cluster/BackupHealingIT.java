package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.LogCopy;
import io.tidelog.disk.NioDisk;
import io.tidelog.it.BrokerProcess;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A single node is killed under load and damaged, and heals itself from its backup. */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("cluster")
class BackupHealingIT {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  private final NavigableMap<Long, String> acknowledged = new ConcurrentSkipListMap<>();
  private final AtomicBoolean isRunning = new AtomicBoolean(true);
  private BrokerProcess broker;

  @Test
  void consumers_get_every_record_that_the_backup_had() throws Exception {
    broker = serve(0);
    try (Admin admin = Admin.create(client())) {
      admin
          .createTopics(
              List.of(
                  new NewTopic("orders", 1, (short) 1)
                      .configs(Map.of("internal.segment.bytes", "20000"))))
          .all()
          .get();
    }
    Map<String, Object> client = client();
    CompletableFuture<Void> load = CompletableFuture.runAsync(() -> produce(client));
    try (HealthWatch health = HealthWatch.start(broker.bootstrap())) {
      health.watch("The producer", List.of("orders"), () -> true, () -> (long) acknowledged.size());
      for (String damage : List.of("bit", "segment", "directory")) {
        long wanted = acknowledged.size() + 1000;
        soon().ignoreExceptions().until(() -> backedUpTo() > wanted);
        broker.kill();
        long backedUpTo = backedUpTo();
        Map<Long, String> promised =
            new HashMap<>(
                damage.equals("directory") ? acknowledged.headMap(backedUpTo) : acknowledged);
        strike(damage);

        broker = serve(broker.port());

        int before = acknowledged.size();
        assertThat(readTo(promised.size())).as(damage).containsAllEntriesOf(promised);
        soon().until(() -> acknowledged.size() > before + 100);
        if (damage.equals("directory")) {
          health.skipped(ORDERS); // The records after the last point are lost.
        } else {
          health.awaitWell();
        }
      }
    } finally {
      isRunning.set(false);
      load.get();
      broker.close();
    }
  }

  private static ConditionFactory soon() {
    return await().atMost(Duration.ofMinutes(2)).pollInSameThread();
  }

  private String location() {
    return root.resolve("store").toUri().toString();
  }

  private BrokerProcess serve(int port) throws IOException {
    return BrokerProcess.start(
        BrokerProcess.Options.of(root.resolve("data"))
            .onPort(port)
            .with("tidelog.backup.location=" + location(), "tidelog.backup.interval.ms=500"));
  }

  private Map<String, Object> client() {
    return Map.of("bootstrap.servers", broker.bootstrap());
  }

  private void produce(Map<String, Object> client) {
    try (var producer = TestClients.producer(client)) {
      for (int number = 0; isRunning.get(); number++) {
        String value = number + "x".repeat(100);
        Future<?> unused =
            producer.send(
                new ProducerRecord<>("orders", value),
                (written, failure) -> {
                  if (failure == null) {
                    acknowledged.put(written.offset(), value);
                  }
                });
        if (number % 10 == 0) {
          producer.flush();
        }
      }
    }
  }

  private long backedUpTo() throws IOException {
    try (Archive archive =
        Archive.of(Map.of("tidelog.backup.location", location()), new NioDisk())) {
      return archive.head().orElseThrow().point().logs().stream().mapToLong(LogCopy::end).sum();
    }
  }

  private void strike(String damage) throws IOException {
    Path folder = root.resolve("data/orders-0");
    List<Path> segments;
    try (Stream<Path> files = Files.list(folder)) {
      segments = files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
    }
    switch (damage) {
      case "bit" -> {
        byte[] bytes = Files.readAllBytes(segments.get(1));
        bytes[bytes.length / 2] ^= 1;
        Files.write(segments.get(1), bytes);
      }
      case "segment" -> Files.delete(segments.get(3));
      default -> Utils.delete(folder.toFile());
    }
  }

  /** With the consumer's defaults, so that any error but a retriable one fails the test. */
  private Map<Long, String> readTo(long end) {
    Map<Long, String> values = new HashMap<>();
    try (var consumer = TestClients.consumer(client())) {
      consumer.assign(List.of(ORDERS));
      consumer.seek(ORDERS, 0);
      while (consumer.position(ORDERS) < end) {
        consumer.poll(Duration.ofMillis(100)).forEach(one -> values.put(one.offset(), one.value()));
      }
    }
    return values;
  }
}
