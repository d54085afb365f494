package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.NumberProducer.PARTITIONS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Java's and librdkafka's idempotent and transactional {@link NumberProducer}s, a Kafka Streams
 * application that counts the records of one of them exactly once, and a read_committed consumer
 * that checks all {@link Sequences} as they grow. A client that fails for good fails the test.
 */
final class NumberLoad implements AutoCloseable {
  static final String JAVA_IDEMPOTENT = "java-idempotent";

  private static final String LIBRDKAFKA_IDEMPOTENT = "librdkafka-idempotent";
  private static final String LIBRDKAFKA_TRANSACTIONAL = "librdkafka-transactional";

  /** They must exist, each with {@link NumberProducer#PARTITIONS} partitions. */
  static final List<String> TOPICS =
      List.of(
          JAVA_IDEMPOTENT,
          LIBRDKAFKA_IDEMPOTENT,
          LIBRDKAFKA_TRANSACTIONAL,
          CountingLoad.INPUT,
          CountingLoad.OUTPUT);

  /** Kafka's defaults, but a thread that Streams replaces does not hold its tasks for 45 s. */
  private static final Map<String, Object> STREAMS_CONFIGS =
      Map.of(
          "main.consumer.session.timeout.ms", 10_000,
          "main.consumer.heartbeat.interval.ms", 1000,
          "producer.max.block.ms", 60_000,
          "retry.backoff.ms", 100);

  private static final Duration LIMIT = Duration.ofMinutes(3);

  private final String bootstrap;
  private final HealthWatch health;
  private final NumberProducer.Java idempotent;
  private final NumberProducer counted;
  private final List<NumberProducer> producers;
  private final CountingLoad streams;
  private final Sequences followed = new Sequences();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Map<String, Future<?>> producing = new LinkedHashMap<>();
  private final CompletableFuture<AssertionError> failure = new CompletableFuture<>();
  private volatile boolean isFollowing = true;

  NumberLoad(String bootstrap, Path root, HealthWatch health, NumberProducer.Plan plan)
      throws IOException {
    this.bootstrap = bootstrap;
    this.health = health;
    idempotent = new NumberProducer.Java(bootstrap, JAVA_IDEMPOTENT, false, plan);
    counted = new NumberProducer.Java(bootstrap, CountingLoad.INPUT, true, plan);
    producers =
        List.of(
            idempotent,
            counted,
            new NumberProducer.Librdkafka(bootstrap, LIBRDKAFKA_IDEMPOTENT, false, plan, root),
            new NumberProducer.Librdkafka(bootstrap, LIBRDKAFKA_TRANSACTIONAL, true, plan, root));
    Map<String, Object> configs = new HashMap<>(STREAMS_CONFIGS);
    configs.put("commit.interval.ms", 25 * plan.pauseMs());
    streams = new CountingLoad(bootstrap, root, configs);
    for (NumberProducer producer : producers) {
      String name = "The producer of " + producer.topic;
      Future<?> running = start(name, producer::run);
      producing.put(name, running);
      health.watch(
          name, List.of(producer.topic), () -> !running.isDone(), () -> producer.acknowledged);
      for (TopicPartition partition : partitionsOf(producer.topic)) {
        health.watch(
            "The consumer of " + partition,
            List.of(producer.topic),
            () -> isFollowing && followed.size(partition) < producer.acknowledged,
            () -> followed.size(partition));
      }
    }
    // Before its first output Streams is starting, which takes long on busy cores and is no fault
    // of a node.
    health.watch(
        "Kafka Streams",
        CountingLoad.TOPICS,
        () ->
            isFollowing
                && followed.size(CountingLoad.OUTPUT) > 0
                && followed.size(CountingLoad.OUTPUT) < counted.acknowledged * PARTITIONS,
        () -> followed.size(CountingLoad.OUTPUT));
    Future<?> unused = start("The consumer", this::follow);
  }

  private interface Client {
    void run() throws Exception;
  }

  private Future<?> start(String name, Client client) {
    return threads.submit(() -> {
      try {
        client.run();
      } catch (Exception | AssertionError e) {
        failure.complete(new AssertionError(name + " failed: " + e, e));
      }
    });
  }

  private void follow() {
    KafkaConsumer<String, String> consumer = consumer();
    try {
      while (isFollowing) {
        poll(consumer, followed);
      }
    } finally {
      consumer.close(CloseOptions.timeout(Duration.ZERO));
    }
  }

  /** It throws if its position is truncated or deleted. */
  private KafkaConsumer<String, String> consumer() {
    KafkaConsumer<String, String> consumer =
        TestClients.consumer(
            bootstrap,
            Map.of(
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "none",
                "fetch.min.bytes",
                1 << 20,
                "fetch.max.wait.ms",
                100));
    consumer.assign(TOPICS.stream().flatMap(topic -> partitionsOf(topic).stream()).toList());
    consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
    return consumer;
  }

  private void poll(KafkaConsumer<String, String> consumer, Sequences sequences) {
    try {
      consumer.poll(Duration.ofMillis(100)).forEach(sequences::add);
    } catch (Sequences.Skipped skipped) {
      health.skipped(skipped.partition);
      throw skipped;
    }
  }

  static List<TopicPartition> partitionsOf(String topic) {
    return IntStream.range(0, PARTITIONS).mapToObj(i -> new TopicPartition(topic, i)).toList();
  }

  /** Of Java's idempotent producer, to all brokers together. */
  int requestsInFlight() {
    return idempotent.requestsInFlight();
  }

  /**
   * Waits until each client has written new records, and the consumer has read them.
   *
   * @return the client that took the longest
   */
  String awaitProgress() {
    return awaitAll(goals(followed, 1));
  }

  /** That a consumer has read what is acknowledged now, and this many more numbers. */
  private Map<String, BooleanSupplier> goals(Sequences read, int more) {
    Map<String, BooleanSupplier> goals = new LinkedHashMap<>();
    for (NumberProducer producer : producers) {
      long goal = producer.acknowledged + more;
      goals.put(
          producer.topic,
          () ->
              producer.acknowledged >= goal
                  && partitionsOf(producer.topic).stream().allMatch(one -> read.size(one) >= goal));
    }
    long counts = (counted.acknowledged + more) * PARTITIONS;
    goals.put("Kafka Streams", () -> read.size(CountingLoad.OUTPUT) >= counts);
    return goals;
  }

  private String awaitAll(Map<String, BooleanSupplier> goals) {
    List<String> reached = new ArrayList<>();
    awaitOrFail(
        goals.keySet(),
        () -> {
          goals.forEach((name, goal) -> {
            if (goal.getAsBoolean()) {
              reached.add(name);
            }
          });
          reached.forEach(goals::remove);
          return goals.isEmpty();
        });
    return reached.get(reached.size() - 1);
  }

  private void awaitOrFail(Object awaited, Callable<Boolean> condition) {
    try {
      await()
          .atMost(LIMIT)
          .pollInterval(Duration.ofMillis(20))
          .pollInSameThread()
          .dontCatchUncaughtExceptions()
          .until(() -> failure.isDone() || condition.call());
    } catch (ConditionTimeoutException e) {
      throw new AssertionError("Still waiting for %s after %s".formatted(awaited, LIMIT), e);
    }
    if (failure.isDone()) {
      throw failure.join();
    }
  }

  /**
   * Stops the clients. Then a new consumer must get exactly the acknowledged records.
   *
   * @return their number
   */
  long finish() throws IOException {
    for (NumberProducer producer : producers) {
      producer.stop();
    }
    Map<String, BooleanSupplier> stopped = new LinkedHashMap<>();
    producing.forEach((name, running) -> stopped.put(name, running::isDone));
    awaitAll(stopped);
    awaitAll(goals(followed, 0));
    isFollowing = false;
    streams.stop();
    Sequences all = readAll();
    for (NumberProducer producer : producers) {
      for (TopicPartition partition : partitionsOf(producer.topic)) {
        assertThat(all.size(partition))
            .as("the number of records in %s", partition)
            .isEqualTo(producer.acknowledged);
      }
    }
    assertThat(all.size(CountingLoad.OUTPUT))
        .as("the number of counts")
        .isEqualTo(counted.acknowledged * PARTITIONS);
    return TOPICS.stream().mapToLong(all::size).sum();
  }

  /** Up to the high watermarks, which a transaction that stays open would prevent. */
  private Sequences readAll() {
    Sequences all = new Sequences();
    try (KafkaConsumer<String, String> consumer = consumer();
        var uncommitted = TestClients.consumer(bootstrap)) {
      Map<TopicPartition, Long> ends =
          new LinkedHashMap<>(uncommitted.endOffsets(consumer.assignment()));
      awaitOrFail(
          ends,
          () -> {
            long before;
            do {
              before = TOPICS.stream().mapToLong(all::size).sum();
              poll(consumer, all);
            } while (TOPICS.stream().mapToLong(all::size).sum() > before);
            ends.entrySet().removeIf(end -> consumer.position(end.getKey()) >= end.getValue());
            return ends.isEmpty();
          });
    }
    return all;
  }

  @Override
  public void close() {
    isFollowing = false;
    producers.forEach(NumberProducer::close);
    streams.close();
    threads.shutdown();
  }
}
