package io.tidelog.bench.machine;

import io.tidelog.testkit.device.TimedProducers;
import io.tidelog.testkit.device.Wait;
import io.tidelog.testkit.kafka.TestClients;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.NullMarked;

/** The clients of {@link HungDiskBench} whose waits count, but whose records are not read back. */
@NullMarked
final class HangClients implements AutoCloseable {
  private static final int BUSY_PRODUCERS = 3;
  private static final Duration BUSY_PAUSE = Duration.ofMillis(5);
  private static final Duration NEWCOMER_PAUSE = Duration.ofSeconds(3);

  /**
   * @param busy those of the busy producers' records
   * @param newcomers from the start of each set of new clients until all have written
   */
  record Waits(List<Wait> busy, List<Wait> newcomers) {}

  private final String bootstrap;
  private final String topic;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final List<Future<List<Wait>>> busy = new ArrayList<>();
  private final List<Future<List<Wait>>> newcomers = new ArrayList<>();

  HangClients(String bootstrap, String topic) {
    this.bootstrap = bootstrap;
    this.topic = topic;
  }

  /** Java producers with acks=1 and without linger write small records to this partition. */
  void startBusyProducers(int partition) {
    for (int i = 0; i < BUSY_PRODUCERS; i++) {
      busy.add(threads.submit(() -> writeUntilStopped(partition)));
    }
  }

  private List<Wait> writeUntilStopped(int partition) throws Exception {
    Queue<Wait> waits = new ConcurrentLinkedQueue<>();
    try (KafkaProducer<String, String> producer =
        TestClients.producer(bootstrap, Map.of("acks", "1", "linger.ms", "0"))) {
      ProducerRecord<String, String> record = new ProducerRecord<>(topic, partition, "busy", "x");
      producer.send(record).get();
      while (!stopped.await(BUSY_PAUSE.toNanos(), TimeUnit.NANOSECONDS)) {
        long sentNs = System.nanoTime();
        Future<?> unused =
            producer.send(
                record, (stored, failure) -> waits.add(new Wait(sentNs, System.nanoTime())));
      }
    }
    return List.copyOf(waits);
  }

  /** Throughout this time, new clients of each kind start, and write once to each partition. */
  void startNewcomers(Duration time) {
    for (long delayMs = 0; delayMs < time.toMillis(); delayMs += NEWCOMER_PAUSE.toMillis()) {
      long ownDelayMs = delayMs;
      newcomers.add(threads.submit(() -> arriveAfter(ownDelayMs)));
    }
  }

  private List<Wait> arriveAfter(long delayMs) throws Exception {
    if (stopped.await(delayMs, TimeUnit.MILLISECONDS)) {
      return List.of();
    }
    long begunNs = System.nanoTime();
    try (TimedProducers producers = new TimedProducers(bootstrap, topic)) {
      producers.writeFirstRecords();
      return List.of(new Wait(begunNs, System.nanoTime()));
    }
  }

  /** Stops sending, and waits for all responses. */
  Waits finish() throws Exception {
    stopped.countDown();
    return new Waits(collect(busy), collect(newcomers));
  }

  private static List<Wait> collect(List<Future<List<Wait>>> clients) throws Exception {
    List<Wait> waits = new ArrayList<>();
    for (Future<List<Wait>> client : clients) {
      waits.addAll(client.get());
    }
    return waits;
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
