package io.tidelog.backup.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeoutException;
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

  /** A clock and timers on which each response takes a set time. */
  private static final class SlowMachine implements Platform, Scheduler.Driven {
    private record Timer(long dueMs, Runnable work) {}

    private final Queue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::dueMs));
    private long nowMs;
    long responseMs;
    int responseLines;
    Runnable afterResponse = () -> {};

    Source sourceOf(Broker broker) {
      BrokerInternals node = broker.internals();
      Barrier barrier =
          new Barrier(
              node.node().cache(), node.node().store(), node.transactions(), this, Runnable::run);
      return new NodeSource(node.node(), barrier, this, () -> "");
    }

    @Override
    public <T> T await(Future<T> future, long timeoutMs)
        throws InterruptedException, ExecutionException, TimeoutException {
      T response = future.get();
      afterResponse.run();
      responseLines += ((List<?>) response).size();
      nowMs += Math.min(responseMs, timeoutMs);
      while (!timers.isEmpty() && timers.peek().dueMs() <= nowMs) {
        timers.remove().work().run();
      }
      if (responseMs > timeoutMs) {
        throw new TimeoutException();
      }
      return response;
    }

    @Override
    public long nanoTime() {
      return nowMs * 1_000_000;
    }

    @Override
    public void after(long delayMs, Runnable work) {
      timers.add(new Timer(nowMs + delayMs, work));
    }

    @Override
    public void execute(Runnable work) {
      work.run();
    }

    @Override
    public void every(long periodMs, Runnable work) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Pool newPool(String name, int threads) {
      throw new UnsupportedOperationException();
    }

    @Override
    public ScheduledExecutorService newTimer(String name) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void start(String name, Runnable work) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }

  @Test
  void the_time_limits_of_a_cut_grow_on_a_slow_machine_and_shrink_afterwards(@TempDir Path data)
      throws Exception {
    try (Broker broker = Broker.start(BrokerSettings.embedded(data))) {
      SlowMachine machine = new SlowMachine();
      Source source = machine.sourceOf(broker);

      machine.responseMs = 5_000;
      assertThatThrownBy(source::cut).hasMessageContaining("did not respond in 3000 ms");
      assertThatThrownBy(source::cut).hasMessageContaining("could not be held for long enough");
      source.cut();

      machine.responseMs = 1;
      source.cut();
      machine.responseMs = Long.MAX_VALUE;
      assertThatThrownBy(source::cut).hasMessageContaining("did not respond in 3000 ms");
    }
  }

  @Test
  void an_idle_cut_describes_no_partition_and_the_next_has_any_change(@TempDir Path data)
      throws Exception {
    try (Broker broker = Broker.start(BrokerSettings.embedded(data).with("num.partitions", "20"));
        var producer = TestClients.producer("127.0.0.1:" + broker.port())) {
      producer.send(new ProducerRecord<>("orders", 7, null, "first")).get();
      SlowMachine machine = new SlowMachine();
      Source source = machine.sourceOf(broker);
      List<Source.Log> logs = source.cut().logs();

      machine.responseLines = 0;
      assertThat(source.cut().logs()).hasSize(20).isSameAs(logs);
      assertThat(machine.responseLines).isEqualTo(3);

      producer.send(new ProducerRecord<>("orders", 7, null, "second")).get();
      assertThat(source.cut().logs().get(7).end()).isEqualTo(2);
      broker
          .internals()
          .node()
          .store()
          .find(logs.get(7).id().partition())
          .orElseThrow()
          .advanceStart(1);
      assertThat(source.cut().logs().get(7).start()).isEqualTo(1);
    }
  }

  @Test
  void a_cut_takes_the_end_of_the_schemas_after_the_ends_of_all_records(@TempDir Path data)
      throws Exception {
    try (Broker broker = Broker.start(BrokerSettings.embedded(data));
        var producer = TestClients.producer("127.0.0.1:" + broker.port())) {
      SlowMachine machine = new SlowMachine();
      machine.afterResponse =
          () -> {
            for (String topic : List.of("_schemas", "orders")) {
              assertThat(producer.send(new ProducerRecord<>(topic, "next")))
                  .succeedsWithin(Duration.ofMinutes(1));
            }
          };
      machine.afterResponse.run();

      Map<String, Long> ends =
          machine.sourceOf(broker).cut().logs().stream()
              .collect(Collectors.toMap(log -> log.id().topic(), Source.Log::end));

      // Ends from the same step would be equal here, and in any order on two brokers.
      assertThat(ends.get("_schemas")).isGreaterThan(ends.get("orders"));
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
