package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.processor.internals.DefaultKafkaClientSupplier;
import org.apache.kafka.streams.state.Stores;

/**
 * Transaction n writes n to each partition of a topic. A Kafka Streams application repartitions
 * these records and counts them, exactly once.
 */
public final class CountingLoad implements AutoCloseable {
  public static final String INPUT = "numbers";
  public static final String OUTPUT = "counts";

  private static final int PARTITIONS = 3;
  public static final int KEYS = 4;
  private static final String APPLICATION = "counting";
  private static final String REPARTITION = APPLICATION + "-counts-repartition";

  /** All that the application uses. */
  static final List<String> TOPICS =
      List.of(INPUT, REPARTITION, APPLICATION + "-counts-changelog", OUTPUT);

  /** By the time of a commit's response: how many transactions there are. */
  final NavigableMap<Long, Integer> committed = new java.util.concurrent.ConcurrentSkipListMap<>();

  /** Streams would wait for ever for its producers to reach a killed broker. */
  private final List<Runnable> closers = new CopyOnWriteArrayList<>();

  private final KafkaStreams streams;
  private final KafkaProducer<String, String> producer;

  static void createTopics(Admin admin, int replicas) throws Exception {
    admin
        .createTopics(
            Stream.of(INPUT, OUTPUT)
                .map(name ->
                    new org.apache.kafka.clients.admin.NewTopic(name, PARTITIONS, (short) replicas))
                .toList())
        .all()
        .get();
  }

  CountingLoad(String bootstrap, Path root) throws IOException {
    this(bootstrap, root, Map.of());
  }

  /** Starts the application. The given configs go over those that make it fast. */
  public CountingLoad(String bootstrap, Path root, Map<String, Object> overrides)
      throws IOException {
    StreamsBuilder builder = new StreamsBuilder();
    builder.stream(
            INPUT, org.apache.kafka.streams.kstream.Consumed.with(Serdes.String(), Serdes.String()))
        .groupBy(
            (key, number) -> "key" + Integer.parseInt(number) % KEYS,
            Grouped.with(Serdes.String(), Serdes.String()))
        .count(
            Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("counts"))
                .withKeySerde(Serdes.String())
                .withCachingDisabled()
                .withLoggingEnabled(Map.of("segment.ms", "300")))
        .toStream()
        .mapValues(count -> Long.toString(count))
        .to(OUTPUT, Produced.with(Serdes.String(), Serdes.String()));
    Properties configs = new Properties();
    configs.putAll(
        Map.of(
            "bootstrap.servers",
            bootstrap,
            "application.id",
            APPLICATION,
            "state.dir",
            Files.createTempDirectory(root, "state").toString(),
            "processing.guarantee",
            "exactly_once_v2",
            "commit.interval.ms",
            20,
            "repartition.purge.interval.ms",
            1500,
            "main.consumer.session.timeout.ms",
            1500,
            "main.consumer.heartbeat.interval.ms",
            200,
            "producer.max.block.ms",
            10_000,
            "retry.backoff.ms",
            20));
    configs.putAll(overrides);
    streams =
        new KafkaStreams(
            builder.build(),
            configs,
            new DefaultKafkaClientSupplier() {
              @Override
              public org.apache.kafka.clients.producer.Producer<byte[], byte[]> getProducer(
                  Map<String, Object> own) {
                var created = super.getProducer(own);
                closers.add(() -> created.close(Duration.ZERO));
                return created;
              }
            });
    streams.setUncaughtExceptionHandler(failure -> {
      System.out.println("Streams replaces a thread after " + failure + ": " + failure.getCause());
      return StreamThreadExceptionResponse.REPLACE_THREAD;
    });
    streams.start();
    producer =
        TestClients.producer(
            bootstrap, Map.of("transactional.id", "numbers", "retry.backoff.ms", 20));
  }

  /** Runs until it is closed. Every fifth transaction is aborted first. */
  void produceFrom(int first) {
    Thread thread =
        new Thread(() -> {
          try {
            producer.initTransactions();
            for (int number = first; number < 1_000_000; number++) {
              if (number % 5 == 0) {
                send(number);
                producer.abortTransaction();
              }
              send(number);
              producer.commitTransaction();
              committed.put(System.currentTimeMillis(), number + 1);
            }
          } catch (KafkaException | IllegalStateException closed) {
            // The test has killed the broker.
          }
        });
    thread.setDaemon(true);
    thread.start();
  }

  private void send(int number) {
    producer.beginTransaction();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      Future<?> unused = producer.send(new ProducerRecord<>(INPUT, partition, null, "" + number));
    }
    producer.flush();
  }

  /** The sum of the application's committed offsets in its repartition topic. */
  static long progress(Admin admin) throws Exception {
    return offsets(admin).entrySet().stream()
        .filter(one -> !one.getKey().topic().equals(INPUT))
        .mapToLong(one -> one.getValue().offset())
        .sum();
  }

  private static Map<TopicPartition, OffsetAndMetadata> offsets(Admin admin) throws Exception {
    return admin.listConsumerGroupOffsets(APPLICATION).partitionsToOffsetAndMetadata().get();
  }

  /** Checks a broker on which nothing runs, and returns the number of transactions. */
  static int assertConsistent(String bootstrap) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
        var consumer = consumer(bootstrap)) {
      List<ConsumerRecord<String, String>> numbers = read(consumer, INPUT);
      int transactions = numbers.size() / PARTITIONS;
      for (int partition : IntStream.range(0, PARTITIONS).toArray()) {
        assertThat(
                numbers.stream()
                    .filter(one -> one.partition() == partition)
                    .map(one -> Integer.valueOf(one.value()))
                    .toList())
            .isEqualTo(IntStream.range(0, transactions).boxed().toList());
      }
      long pending = 0;
      Map<TopicPartition, OffsetAndMetadata> offsets = offsets(admin);
      consumer
          .endOffsets(offsets.keySet())
          .forEach((partition, end) ->
              assertThat(offsets.get(partition).offset()).isLessThanOrEqualTo(end));
      for (String topic : List.of(INPUT, REPARTITION)) {
        pending +=
            read(consumer, topic).stream()
                .filter(one ->
                    one.offset()
                        >= offsets
                            .getOrDefault(
                                new TopicPartition(topic, one.partition()),
                                new OffsetAndMetadata(0))
                            .offset())
                .count();
      }
      assertThat(counted(consumer) + pending)
          .as("each record is counted, or waits at one place")
          .isEqualTo(numbers.size());
      return transactions;
    }
  }

  static void assertCountsAll(String bootstrap, Path root, int transactions) throws Exception {
    CountingLoad load = new CountingLoad(bootstrap, root);
    try (load;
        var consumer = consumer(bootstrap)) {
      await()
          .atMost(Duration.ofMinutes(2))
          .pollInSameThread()
          .untilAsserted(() -> assertThat(counted(consumer)).isEqualTo(transactions * PARTITIONS));
    }
  }

  private static int counted(KafkaConsumer<String, String> consumer) {
    Map<String, Integer> last = new HashMap<>();
    List<ConsumerRecord<String, String>> counts = read(consumer, OUTPUT);
    counts.forEach(one ->
        assertThat(Integer.parseInt(one.value()))
            .isEqualTo(last.merge(one.key(), 1, Integer::sum)));
    return counts.size();
  }

  private static KafkaConsumer<String, String> consumer(String bootstrap) {
    return TestClients.consumer(
        bootstrap,
        Map.of(
            "isolation.level",
            "read_committed",
            "fetch.max.wait.ms",
            10,
            "allow.auto.create.topics",
            false));
  }

  private static List<ConsumerRecord<String, String>> read(
      KafkaConsumer<String, String> consumer, String topic) {
    List<TopicPartition> partitions =
        consumer.partitionsFor(topic).stream()
            .map(one -> new TopicPartition(topic, one.partition()))
            .toList();
    consumer.assign(partitions);
    consumer.seekToBeginning(partitions);
    Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    while (partitions.stream().anyMatch(one -> consumer.position(one) < ends.get(one))) {
      consumer.poll(Duration.ofMillis(20)).forEach(records::add);
    }
    return records;
  }

  /** Shuts the application down cleanly, which needs a broker. */
  void stop() {
    assertThat(streams.close(Duration.ofMinutes(2))).as("Streams has stopped").isTrue();
  }

  @Override
  public void close() {
    producer.close(Duration.ZERO);
    streams.close(Duration.ZERO);
    closers.forEach(Runnable::run);
  }
}
