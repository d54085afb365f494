package io.tidelog.backup.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerInternals;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.store.Platform;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BarrierTest {
  @Test
  void no_cut_splits_a_transaction_from_its_offsets(@TempDir Path data) throws Exception {
    AtomicBoolean isRunning = new AtomicBoolean(true);
    try (Broker broker =
        Broker.start(
            BrokerSettings.embedded(data)
                .with("offsets.topic.num.partitions", "1")
                .with("transaction.state.log.num.partitions", "1")
                .with("num.partitions", "4"))) {
      BrokerInternals node = broker.internals();
      Source source =
          new NodeSource(
              node.node(),
              new Barrier(
                  node.node().cache(),
                  node.node().store(),
                  node.transactions(),
                  node.around().scheduler(),
                  Runnable::run),
              Platform.SYSTEM,
              () -> "");
      AtomicInteger commits = new AtomicInteger();
      CompletableFuture<?> load =
          CompletableFuture.runAsync(() -> produce(broker.port(), isRunning, commits));
      await().atMost(Duration.ofMinutes(1)).until(() -> commits.get() > 0);
      while (commits.get() < 100 && !load.isDone()) {
        long acknowledged = commits.get();
        // Each transaction has a record and a marker in each log.
        Set<Long> markers =
            source.cut().logs().stream()
                .filter(log -> !log.id().topic().equals("__transaction_state"))
                .map(log -> log.end() / 2)
                .collect(Collectors.toSet());
        assertThat(markers).hasSize(1).allMatch(count -> count >= acknowledged);
      }
      isRunning.set(false);
      load.get();
    } finally {
      isRunning.set(false);
    }
  }

  private static void produce(int port, AtomicBoolean isRunning, AtomicInteger commits) {
    Map<String, Object> configs =
        Map.of(
            "bootstrap.servers",
            "127.0.0.1:" + port,
            "transactional.id",
            "t",
            "group.id",
            "g",
            "retry.backoff.ms",
            1,
            "linger.ms",
            0);
    try (var producer = TestClients.producer(configs);
        var consumer = TestClients.consumer(configs)) {
      producer.initTransactions();
      while (isRunning.get()) {
        producer.beginTransaction();
        for (int partition = 0; partition < 4; partition++) {
          Future<?> unused = producer.send(new ProducerRecord<>("orders", partition, null, "x"));
        }
        producer.sendOffsetsToTransaction(
            Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0)),
            consumer.groupMetadata());
        producer.commitTransaction();
        commits.incrementAndGet();
      }
    }
  }
}
