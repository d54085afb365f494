package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.tidelog.it.cluster.Ledger.Entry;
import io.tidelog.testkit.kafka.TestClients;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;

/**
 * Clients that never give up, and a {@link Ledger} of each topic. An idempotent and a transactional
 * producer write, and one consumer follows them from the first round to the last. Any exception in
 * a client is a failure.
 */
final class LedgerLoad implements AutoCloseable {
  /** The group id and the transactional id. */
  static final String ID = "ledger";

  private static final int RECORDS_PER_BATCH = 4;
  private static final int KEYS = 300;
  private static final int ONE_TOMBSTONE_IN = 4;
  private static final int ONE_ABORT_IN = 4;
  private static final int TRANSACTION_TIMEOUT_MS = 900_000;

  private interface Step {
    void run() throws Exception;
  }

  private record Sent(LoadTopic topic, Entry entry, Future<RecordMetadata> result) {}

  private final Map<LoadTopic, Ledger> ledgers = new EnumMap<>(LoadTopic.class);
  private final HealthWatch health;
  private final SplittableRandom seeds;
  private final KafkaProducer<String, String> idempotent;
  private final KafkaProducer<String, String> transactional;
  private final LedgerReader follower;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final CompletableFuture<Void> failure = new CompletableFuture<>();
  private final Map<String, CompletableFuture<Void>> writers = new LinkedHashMap<>();
  private CompletableFuture<Void> following;
  private volatile boolean isWriting;
  private volatile boolean isFollowing;
  private volatile long commits;

  /** The topics must exist. */
  LedgerLoad(String bootstrap, long seed, HealthWatch health) {
    this.health = health;
    seeds = new SplittableRandom(seed);
    for (LoadTopic topic : LoadTopic.values()) {
      if (!topic.isInternal()) {
        ledgers.put(topic, new Ledger(topic.isCompacted));
      }
    }
    idempotent = producer(bootstrap, Map.of());
    transactional =
        producer(
            bootstrap,
            Map.of("transactional.id", ID, "transaction.timeout.ms", TRANSACTION_TIMEOUT_MS));
    transactional.initTransactions();
    follower = new LedgerReader(bootstrap, ledgers.keySet());
    ledgers.forEach((topic, ledger) -> {
      // One transaction writes to several topics, and any of them can hold it up.
      List<String> topics =
          (LoadTopic.IN_TRANSACTIONS.contains(topic) ? LoadTopic.IN_TRANSACTIONS : List.of(topic))
              .stream().map(one -> one.topic).toList();
      health.watch("The producer of " + topic.topic, topics, () -> isFollowing, ledger::end);
      health.watch(
          "The consumer of " + topic.topic,
          topics,
          () -> isFollowing && follower.end(topic) < ledger.end(),
          () -> follower.end(topic));
    });
  }

  /** The linger sets the pace, because each writer waits for its batch. */
  private static KafkaProducer<String, String> producer(String bootstrap, Map<String, Object> own) {
    Map<String, Object> all = new HashMap<>(own);
    all.put("bootstrap.servers", bootstrap);
    all.put("linger.ms", 100);
    all.put("request.timeout.ms", 10_000);
    all.put("delivery.timeout.ms", Integer.MAX_VALUE);
    all.put("max.block.ms", TRANSACTION_TIMEOUT_MS);
    return TestClients.producer(all);
  }

  Map<LoadTopic, Ledger> ledgers() {
    return ledgers;
  }

  /** The offset that the last committed transaction has stored for the group. */
  long committedOffset() {
    return commits;
  }

  void start() {
    isWriting = true;
    isFollowing = true;
    for (LoadTopic topic : LoadTopic.IDEMPOTENT) {
      SplittableRandom random = seeds.split();
      startWriter("The producer of " + topic.topic, () -> note(send(idempotent, topic, random)));
    }
    SplittableRandom random = seeds.split();
    startWriter(
        "The transactional producer",
        () -> transact(random, random.nextInt(ONE_ABORT_IN) > 0 || commits == 0));
    following =
        run(
            "The consumer",
            () -> {
              while (isFollowing) {
                follower.poll();
              }
            });
  }

  /** Its last step begins after {@link #finish} was called. */
  private void startWriter(String name, Step step) {
    Step steps =
        () -> {
          while (isWriting) {
            step.run();
          }
          step.run();
        };
    writers.put(name, run(name, steps));
  }

  private CompletableFuture<Void> run(String name, Step step) {
    return CompletableFuture.runAsync(
        () -> {
          try {
            step.run();
          } catch (Exception | AssertionError e) {
            failure.completeExceptionally(new AssertionError(name + " failed: " + e, e));
          }
        },
        threads);
  }

  private static List<Sent> send(
      KafkaProducer<String, String> producer, LoadTopic topic, SplittableRandom random) {
    List<Sent> sent = new ArrayList<>();
    for (int i = 0; i < RECORDS_PER_BATCH; i++) {
      String key = "k" + random.nextInt(KEYS);
      String value =
          random.nextInt(ONE_TOMBSTONE_IN) == 0 ? null : Long.toHexString(random.nextLong());
      sent.add(
          new Sent(
              topic,
              new Entry(key, value),
              producer.send(new ProducerRecord<>(topic.topic, 0, key, value))));
    }
    return sent;
  }

  private void note(List<Sent> sent) throws ExecutionException, InterruptedException {
    for (Sent each : sent) {
      ledgers.get(each.topic).acknowledge(each.result.get().offset(), each.entry);
    }
  }

  @SuppressWarnings("removal") // The group has no member to take the metadata from.
  private void transact(SplittableRandom random, boolean commit) throws Exception {
    transactional.beginTransaction();
    List<Sent> sent = new ArrayList<>();
    LoadTopic.IN_TRANSACTIONS.forEach(topic -> sent.addAll(send(transactional, topic, random)));
    for (Sent each : sent) {
      each.result.get(); // An abort would drop a record that is not sent yet.
    }
    // No commit has offset 0. Health would report an offset past the end in an open transaction.
    long offset = commit ? commits + 1 : 0;
    transactional.sendOffsetsToTransaction(
        Map.of(LoadTopic.PLAIN_1.id(), new OffsetAndMetadata(offset)),
        new ConsumerGroupMetadata(ID));
    if (commit) {
      transactional.commitTransaction();
      commits = offset;
      note(sent);
    } else {
      transactional.abortTransaction();
    }
  }

  /** Lets the clients work for this long, unless one fails. */
  void runFor(Duration time) throws ExecutionException, InterruptedException {
    boolean unused = await(failure, time);
  }

  private boolean await(CompletableFuture<?> done, Duration limit)
      throws ExecutionException, InterruptedException {
    try {
      CompletableFuture.anyOf(failure, done).get(limit.toMillis(), TimeUnit.MILLISECONDS);
      return true;
    } catch (TimeoutException notYet) {
      return false;
    }
  }

  /** Stops the clients. Each partition must take one more write, and the consumer catch up. */
  void finish(Duration limit) throws ExecutionException, InterruptedException {
    isWriting = false;
    if (!await(
        CompletableFuture.allOf(writers.values().toArray(CompletableFuture<?>[]::new)), limit)) {
      writers.values().removeIf(CompletableFuture::isDone);
      fail("%s could not write within %s", writers.keySet(), limit);
    }
    isFollowing = false;
    assertThat(await(following, limit)).as("the consumer has stopped").isTrue();
    follower.readToEnd(ledgers, limit);
    ledgers
        .keySet()
        .forEach(topic -> assertServed("The consumer of " + topic.topic, topic, follower));
  }

  /** Checks what a reader got. If it has skipped records, also checks that health says so. */
  void assertServed(String name, LoadTopic topic, LedgerReader reader) {
    try {
      ledgers.get(topic).assertServed(name, reader.records(topic));
    } catch (Ledger.Skipped skipped) {
      health.skipped(topic.id());
      throw skipped;
    }
  }

  @Override
  public void close() {
    isWriting = false;
    isFollowing = false;
    idempotent.close(Duration.ZERO);
    transactional.close(Duration.ZERO);
    if (following != null) {
      following.join();
    }
    follower.close();
    threads.shutdownNow();
  }
}
