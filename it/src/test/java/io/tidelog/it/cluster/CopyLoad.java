package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.TestClients;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Two clients with default timeouts. One writes 0, 1, 2 and so on to each partition of a topic,
 * idempotently. The other copies that topic exactly once, and aborts every fifth transaction. It
 * resumes at the group's committed offsets, and fails if one is not what it last committed.
 */
final class CopyLoad implements AutoCloseable {
  static final String INPUT = "numbers";
  static final String OUTPUT = "copies";
  static final int PARTITIONS = 3;

  /** The group id and the transactional id. */
  static final String ID = "copier";

  private static final int RECORDS_PER_ROUND = 10;
  private static final int ABORT_INTERVAL = 5;

  /** The longest times without an acknowledgement from all partitions, and without a commit. */
  record Pauses(Duration produce, Duration transactions) {}

  private static final class Progress {
    private final AtomicInteger steps = new AtomicInteger();
    private final AtomicLong longestNanos = new AtomicLong();
    private long lastNanos = System.nanoTime();

    void step() {
      long now = System.nanoTime();
      longestNanos.accumulateAndGet(now - lastNanos, Math::max);
      lastNanos = now;
      steps.incrementAndGet();
    }

    Duration takeLongest() {
      return Duration.ofNanos(longestNanos.getAndSet(0));
    }
  }

  private final String bootstrap;
  private final ExecutorService threads = Executors.newFixedThreadPool(2);
  private final Progress rounds = new Progress();
  private final Progress commits = new Progress();
  private final AtomicInteger copied = new AtomicInteger();
  private final Future<Void> producing;
  private final Future<Void> copying;
  private volatile boolean isProducing = true;
  private volatile boolean isCopying = true;

  CopyLoad(String bootstrap) {
    this.bootstrap = bootstrap;
    producing = threads.submit(this::produce);
    copying = threads.submit(this::copy);
  }

  void reportTo(HealthWatch health) {
    health.watch(
        "The producer", List.of(INPUT), () -> isProducing, () -> (long) rounds.steps.get());
    health.watch(
        "The copier", List.of(INPUT, OUTPUT), () -> isCopying, () -> (long) commits.steps.get());
  }

  private Void produce() throws Exception {
    try (var producer = producer(Map.of("linger.ms", 20))) {
      for (int next = 0; isProducing; next += RECORDS_PER_ROUND) {
        List<Future<?>> sent = new ArrayList<>();
        for (int i = 0; i < RECORDS_PER_ROUND * PARTITIONS; i++) {
          String value = Integer.toString(next + i / PARTITIONS);
          sent.add(producer.send(new ProducerRecord<>(INPUT, i % PARTITIONS, null, value)));
        }
        for (Future<?> each : sent) {
          each.get();
        }
        rounds.step();
      }
    }
    return null;
  }

  private Void copy() {
    Map<TopicPartition, Long> committed = new HashMap<>();
    try (var consumer = consumer();
        var producer = producer(Map.of("transactional.id", ID))) {
      producer.initTransactions();
      consumer.subscribe(List.of(INPUT));
      int transactions = 0;
      while (isCopying) {
        ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(100));
        if (records.isEmpty()) {
          continue;
        }
        producer.beginTransaction();
        for (ConsumerRecord<String, String> record : records) {
          producer.send(new ProducerRecord<>(OUTPUT, record.partition(), null, record.value()));
        }
        if (addOffsets(producer, consumer, records) && ++transactions % ABORT_INTERVAL != 0) {
          producer.commitTransaction();
          records.nextOffsets().forEach((name, next) -> committed.put(name, next.offset()));
          copied.addAndGet(records.count());
          commits.step();
        } else {
          producer.abortTransaction();
          rewind(consumer, committed);
        }
      }
    }
    return null;
  }

  /** False if the group has rebalanced. */
  private static boolean addOffsets(
      KafkaProducer<String, String> producer,
      KafkaConsumer<String, String> consumer,
      ConsumerRecords<String, String> records) {
    try {
      producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
      return true;
    } catch (CommitFailedException rebalanced) {
      return false;
    }
  }

  private static void rewind(
      KafkaConsumer<String, String> consumer, Map<TopicPartition, Long> expected) {
    Map<TopicPartition, OffsetAndMetadata> found = consumer.committed(consumer.assignment());
    for (TopicPartition partition : consumer.assignment()) {
      long offset = found.get(partition) == null ? 0 : found.get(partition).offset();
      assertThat(offset)
          .as("the committed offset of %s", partition)
          .isEqualTo(expected.getOrDefault(partition, 0L));
      consumer.seek(partition, offset);
    }
  }

  private KafkaProducer<String, String> producer(Map<String, Object> settings) {
    return TestClients.producer(bootstrap, settings);
  }

  private KafkaConsumer<String, String> consumer() {
    return TestClients.consumer(
        bootstrap,
        Map.of("group.id", ID, "enable.auto.commit", false, "auto.offset.reset", "earliest"));
  }

  /** Waits until both clients have made several steps. */
  void awaitProgress() throws ExecutionException, InterruptedException {
    int roundsGoal = rounds.steps.get() + 10;
    int commitsGoal = commits.steps.get() + 10;
    await(() -> rounds.steps.get() >= roundsGoal && commits.steps.get() >= commitsGoal);
  }

  private void await(Callable<Boolean> condition) throws ExecutionException, InterruptedException {
    eventually().until(() -> hasFailed() || condition.call());
    for (Future<Void> client : List.of(producing, copying)) {
      if (client.isDone()) {
        client.get();
      }
    }
  }

  private boolean hasFailed() {
    return copying.isDone() || (isProducing && producing.isDone());
  }

  /** The pauses that have ended since the last call. */
  Pauses takePauses() {
    return new Pauses(rounds.takeLongest(), commits.takeLongest());
  }

  /** Stops producing, copies the rest, and returns the number of records in each partition. */
  int finish() throws ExecutionException, InterruptedException {
    isProducing = false;
    producing.get();
    int produced = rounds.steps.get() * RECORDS_PER_ROUND;
    await(() -> copied.get() >= produced * PARTITIONS);
    isCopying = false;
    copying.get();
    return produced;
  }

  @Override
  public void close() {
    isProducing = false;
    isCopying = false;
    threads.shutdownNow();
  }
}
