package io.tidelog.testkit.device;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.testkit.kafka.TestClients;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.NullMarked;

/** Each {@link Client} sends 30 records of 1 KiB a second to a topic, whatever the cluster does. */
@NullMarked
public final class TimedProducers implements Closeable {
  public static final int PARTITIONS = 3;

  private static final long PAUSE_MS = 33;

  /** A producer with its defaults, apart from what its name says. */
  public enum Client {
    JAVA,
    JAVA_ACKS_1,
    LIBRDKAFKA
  }

  /**
   * What became of one client's records.
   *
   * @param longestWait from a send to its acknowledgement or error
   * @param errors those of the records that the client gave up
   * @param lost the keys that were acknowledged, and that a consumer does not get
   */
  public record Outcome(Duration longestWait, List<String> errors, List<String> lost) {}

  private record Response(long atNanos, Optional<String> error) {}

  private record Sent(Client client, long atNanos, CompletableFuture<Response> response) {}

  private final String bootstrap;
  private final String topic;
  private final KafkaProducer<String, String> java;
  private final KafkaProducer<String, String> javaAcks1;
  private final Process librdkafka;
  private final Map<String, Sent> sent = new ConcurrentHashMap<>();
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final FutureTask<Integer> sender = new FutureTask<>(this::sendUntilStopped);

  public TimedProducers(String bootstrap, String topic) throws IOException {
    this.bootstrap = bootstrap;
    this.topic = topic;
    librdkafka =
        new ProcessBuilder(
                "/usr/bin/python3", "-c", SlowDevice.resource("producer.py"), bootstrap, topic)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    java = TestClients.producer(bootstrap);
    javaAcks1 = TestClients.producer(bootstrap, Map.of("acks", "1"));
  }

  /** Writes the first records, and then sends until {@link #finish}. */
  public void start() throws Exception {
    writeFirstRecords();
    new Thread(sender, "timed-producers").start();
  }

  /** Returns when each client has written to each partition. Those records do not count. */
  public void writeFirstRecords() throws Exception {
    new Thread(this::readLibrdkafka, "librdkafka-output").start();
    for (int number = 0; number < PARTITIONS; number++) {
      send(number);
    }
    awaitResponses();
    sent.clear();
  }

  private int sendUntilStopped() throws IOException, InterruptedException {
    int number = PARTITIONS;
    do {
      send(number++);
    } while (!stopped.await(PAUSE_MS, TimeUnit.MILLISECONDS));
    return number;
  }

  /** The partition that the record with this key was sent to. */
  public static int partitionOf(String key) {
    return Integer.parseInt(key.substring(key.indexOf('-') + 1)) % PARTITIONS;
  }

  private void send(int number) throws IOException {
    int partition = number % PARTITIONS;
    for (Client client : Client.values()) {
      String key = client + "-" + number;
      sent.put(key, new Sent(client, System.nanoTime(), new CompletableFuture<>()));
      switch (client) {
        case JAVA -> send(java, partition, key);
        case JAVA_ACKS_1 -> send(javaAcks1, partition, key);
        case LIBRDKAFKA ->
            librdkafka.outputWriter(UTF_8).append(partition + " " + key + "\n").flush();
      }
    }
  }

  private void send(KafkaProducer<String, String> producer, int partition, String key) {
    Future<?> unused =
        producer.send(
            new ProducerRecord<>(topic, partition, key, "x".repeat(1024)),
            (stored, failure) ->
                responded(key, Optional.ofNullable(failure).map(Exception::toString)));
  }

  private void readLibrdkafka() {
    librdkafka
        .inputReader(UTF_8)
        .lines()
        .map(line -> line.split(" ", 2))
        .forEach(
            words -> responded(words[0], Optional.of(words[1]).filter(error -> !error.isEmpty())));
  }

  private void responded(String key, Optional<String> error) {
    Objects.requireNonNull(sent.get(key)).response.complete(new Response(System.nanoTime(), error));
  }

  /** Waits for the records that were sent before this call. */
  public void awaitResponses() throws Exception {
    CompletableFuture.allOf(
            sent.values().stream().map(Sent::response).toArray(CompletableFuture<?>[]::new))
        .get(3, TimeUnit.MINUTES);
  }

  /** Stops sending, and compares the responses with what the topic has. */
  public Function<Client, Outcome> finish() throws Exception {
    stopped.countDown();
    sender.get();
    awaitResponses();
    Set<String> stored = storedKeys();
    return client -> outcomeOf(client, stored);
  }

  /** The waits of all clients' records, after {@link #finish}. */
  public List<Wait> waits() {
    return sent.values().stream()
        .map(record -> new Wait(record.atNanos, record.response.join().atNanos))
        .toList();
  }

  private Set<String> storedKeys() throws Exception {
    Set<String> keys = new HashSet<>();
    try (KafkaConsumer<String, String> consumer =
        TestClients.consumer(bootstrap, Map.of("fetch.max.wait.ms", 10))) {
      for (int index = 0; index < PARTITIONS; index++) {
        // This commits the earlier records with acks=1.
        java.send(new ProducerRecord<>(topic, index, "end", "")).get();
        TopicPartition partition = new TopicPartition(topic, index);
        consumer.assign(List.of(partition));
        consumer.seek(partition, 0);
        TestClients.readToEnd(consumer, partition).forEach(record -> keys.add(record.key()));
      }
    }
    return keys;
  }

  private Outcome outcomeOf(Client client, Set<String> stored) {
    long longestNanos = 0;
    List<String> errors = new ArrayList<>();
    List<String> lost = new ArrayList<>();
    for (Map.Entry<String, Sent> record : sent.entrySet()) {
      if (record.getValue().client == client) {
        Response response = record.getValue().response.join();
        longestNanos = Math.max(longestNanos, response.atNanos - record.getValue().atNanos);
        response.error.ifPresent(errors::add);
        if (response.error.isEmpty() && !stored.contains(record.getKey())) {
          lost.add(record.getKey());
        }
      }
    }
    return new Outcome(Duration.ofNanos(longestNanos), errors, lost);
  }

  @Override
  public void close() throws IOException {
    stopped.countDown();
    java.close(Duration.ZERO);
    javaAcks1.close(Duration.ZERO);
    librdkafka.getOutputStream().close();
  }
}
