package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Cluster.Topic;
import io.tidelog.bench.result.Figure;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Java producers write records of 1 KiB with acks=all, and groups of Java consumers read them. A
 * latency counts from the time at which a record was due.
 */
final class Traffic extends Clients {
  static final Figure THROUGHPUT = Figure.of("throughput", "records/s");

  private static final int VALUE_BYTES = 1024;
  private static final int KEY_BYTES = 8;
  private static final Duration POLL = Duration.ofMillis(100);

  /** At high rates, the records of a millisecond are sent together. */
  private static final long MIN_PAUSE_NS = 1_000_000;

  /** The producers. Records without a key fill one partition's batch at a time. */
  record Producers(int count, int lingerMs, int batchBytes, boolean isKeyed) {}

  /** The consumers. Each group reads all records. */
  record Consumers(int groups, int members, int commitEveryMs) {}

  /**
   * How fast records are sent.
   *
   * @param perSecond infinite for the highest rate
   * @param backlog the most records that are sent and not yet consumed
   */
  record Pace(double perSecond, int backlog) {}

  private final Cluster cluster;
  private final Topic topic;
  private final Producers writers;
  private final Consumers readers;
  private final Pace pace;
  private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
  private final List<KafkaConsumer<byte[], byte[]>> consumers = new ArrayList<>();
  private final Recorder acknowledged = latencies();
  private final Recorder consumed = latencies();
  private final Map<String, Double> metricsBefore = new HashMap<>();

  /** A record takes a permit for each group, and each group returns one. */
  private final Semaphore backlog;

  Traffic(Cluster cluster, Topic topic, Producers writers, Consumers readers, Pace pace) {
    this.cluster = cluster;
    this.topic = topic;
    this.writers = writers;
    this.readers = readers;
    this.pace = pace;
    this.backlog = new Semaphore(pace.backlog * readers.groups);
  }

  @Override
  void start() throws Exception {
    AtomicIntegerArray assigned = new AtomicIntegerArray(readers.groups * readers.members);
    String name = cluster.newName();
    for (int i = 0; i < assigned.length(); i++) {
      Map<String, Object> settings = cluster.clientSettings();
      settings.put("group.id", name + "-" + i / readers.members);
      settings.put("max.partition.fetch.bytes", 10 << 20);
      settings.put("auto.commit.interval.ms", readers.commitEveryMs);
      var consumer =
          new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
      consumers.add(consumer);
      int index = i;
      run(() -> consume(consumer, assigned, index));
    }
    await("the consumers have their partitions", () -> isBalanced(assigned));
    for (int i = 0; i < writers.count; i++) {
      producers.add(
          cluster.producer(
              Map.of(
                  "linger.ms", writers.lingerMs,
                  "batch.size", writers.batchBytes,
                  "buffer.memory", 128 << 20)));
    }
    run(this::produce);
    await("a record is consumed", () -> consumed.getIntervalHistogram().getTotalCount() > 0);
  }

  private boolean isBalanced(AtomicIntegerArray assigned) {
    int[] counts = IntStream.range(0, assigned.length()).map(assigned::get).toArray();
    return Arrays.stream(counts).allMatch(count -> count > 0)
        && Arrays.stream(counts).sum() == topic.partitions() * readers.groups;
  }

  private void consume(
      KafkaConsumer<byte[], byte[]> consumer, AtomicIntegerArray assigned, int index) {
    try (consumer) {
      consumer.subscribe(List.of(topic.name()));
      while (isRunning()) {
        var records = consumer.poll(POLL);
        for (var record : records) {
          consumed.recordValue(System.nanoTime() - ByteBuffer.wrap(record.value()).getLong());
        }
        backlog.release(records.count());
        if (records.isEmpty()) {
          // A new group skips the records that are sent before it has its positions.
          consumer.assignment().forEach(consumer::position);
          assigned.set(index, consumer.assignment().size());
        }
      }
    }
  }

  private void produce() throws InterruptedException {
    Random random = new Random(1);
    byte[] noise = new byte[1 << 20];
    random.nextBytes(noise);
    try {
      producers.forEach(producer -> producer.partitionsFor(topic.name()));
      long begunNs = System.nanoTime();
      for (long sent = 0; isRunning(); ) {
        long dueNs = begunNs + (long) (sent * 1e9 / pace.perSecond);
        long earlyNs = dueNs - System.nanoTime();
        if (earlyNs > 0) {
          LockSupport.parkNanos(Math.max(MIN_PAUSE_NS, earlyNs));
        } else if (backlog.tryAcquire(readers.groups, POLL.toMillis(), TimeUnit.MILLISECONDS)) {
          int from = random.nextInt(noise.length - VALUE_BYTES);
          send(
              producers.get((int) (sent++ % producers.size())),
              Arrays.copyOfRange(noise, from, from + VALUE_BYTES),
              isPaced() ? dueNs : System.nanoTime());
        }
      }
    } finally {
      producers.forEach(KafkaProducer::close);
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The callback handles both outcomes.
  private void send(KafkaProducer<byte[], byte[]> producer, byte[] value, long dueNs) {
    byte[] key = writers.isKeyed ? Arrays.copyOf(value, KEY_BYTES) : null;
    ByteBuffer.wrap(value).putLong(dueNs);
    producer.send(
        new ProducerRecord<>(topic.name(), key, value),
        (metadata, exception) -> {
          if (exception == null) {
            acknowledged.recordValue(System.nanoTime() - dueNs);
          } else {
            fail(exception);
          }
        });
  }

  private boolean isPaced() {
    return Double.isFinite(pace.perSecond);
  }

  @Override
  String unit() {
    return "record";
  }

  @Override
  double count(Window window) {
    Histogram acks = acknowledged.getIntervalHistogram();
    Histogram reads = consumed.getIntervalHistogram();
    double records = (double) acks.getTotalCount();
    double readByEach = (double) reads.getTotalCount() / readers.groups;
    if (isPaced()) {
      window.requireRate("acknowledged records", records, pace.perSecond);
      window.requireRate("consumed records", readByEach, pace.perSecond);
    } else {
      window.sample.with(THROUGHPUT, Math.min(records, readByEach) / window.seconds);
    }
    window.addLatencies("ack", acks, isPaced());
    window.addLatencies("end-to-end", reads, isPaced());
    var ofProducers = producers.stream().map(KafkaProducer::metrics);
    var ofConsumers = consumers.stream().map(KafkaConsumer::metrics);
    Map<String, Double> added = addedTo(Stream.concat(ofProducers, ofConsumers).toList());
    double retries = added.get("producer-metrics record-retry-total");
    if (retries > 0) {
      window.faults.add("the producers retried %.0f records".formatted(retries));
    }
    // A broker that responds sooner gets more and smaller requests for the same records.
    window
        .sample
        .with(
            Figure.of("produces", "per 100 records"),
            100 * added.get("producer-metrics request-total") / records)
        .with(
            Figure.of("fetches", "per 100 records"),
            100 * added.get("consumer-fetch-manager-metrics fetch-total") / records);
    return records;
  }

  /** The growth of the clients' totals since the last call, by group and name. */
  private Map<String, Double> addedTo(List<? extends Map<MetricName, ? extends Metric>> clients) {
    Map<String, Double> totals = new HashMap<>();
    for (Map<MetricName, ? extends Metric> client : clients) {
      client.forEach((name, metric) -> {
        if (name.tags().size() == 1
            && name.name().endsWith("-total")
            && metric.metricValue() instanceof Double value) {
          totals.merge(name.group() + " " + name.name(), value, Double::sum);
        }
      });
    }
    Map<String, Double> added = new HashMap<>();
    totals.forEach((name, total) -> added.put(name, total - metricsBefore.getOrDefault(name, 0.0)));
    metricsBefore.putAll(totals);
    return added;
  }
}
