package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Cluster.Topic;
import io.tidelog.bench.result.Figure;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Java producers commit transactions of one record. A latency covers the whole transaction. */
final class Transactions extends Clients {
  private static final int VALUE_BYTES = 1024;

  private final Cluster cluster;
  private final Topic topic;
  private final int producers;
  private final double perSecond;
  private final AtomicInteger started = new AtomicInteger();
  private final Recorder latencies = latencies();

  /**
   * @param perSecond of all producers together; infinite for as many as they can commit
   */
  Transactions(Cluster cluster, Topic topic, int producers, double perSecond) {
    this.cluster = cluster;
    this.topic = topic;
    this.producers = producers;
    this.perSecond = perSecond;
  }

  @Override
  void start() throws Exception {
    long begunNs = System.nanoTime();
    for (int i = 0; i < producers; i++) {
      int number = i;
      run(() -> work(number, begunNs));
    }
    await("each producer has committed", () -> started.get() == producers);
  }

  private void work(int number, long begunNs) throws Exception {
    Map<String, Object> settings =
        Map.of("transactional.id", "bench-" + number, "linger.ms", 0, "retry.backoff.ms", 5);
    var record =
        new ProducerRecord<byte[], byte[]>(
            topic.name(), number % topic.partitions(), null, new byte[VALUE_BYTES]);
    try (var producer = cluster.producer(settings)) {
      producer.initTransactions();
      commit(producer, record);
      started.incrementAndGet();
      // The producers take turns. Each begins with its first turn that is still to come.
      long turn = isPaced() ? (long) ((System.nanoTime() - begunNs) / 1e9 * perSecond) : 0;
      for (turn += producers + number - turn % producers; ; turn += producers) {
        long dueNs = isPaced() ? begunNs + (long) (turn * 1e9 / perSecond) : System.nanoTime();
        if (!runsAt(dueNs)) {
          return;
        }
        commit(producer, record);
        latencies.recordValue(System.nanoTime() - dueNs);
      }
    }
  }

  private static void commit(
      KafkaProducer<byte[], byte[]> producer, ProducerRecord<byte[], byte[]> record)
      throws Exception {
    producer.beginTransaction();
    // The commit would wait too, but the client's sender can pick up EndTxn before the batch.
    producer.send(record).get();
    producer.commitTransaction();
  }

  private boolean isPaced() {
    return Double.isFinite(perSecond);
  }

  @Override
  String unit() {
    return "transaction";
  }

  @Override
  double count(Window window) {
    Histogram nanos = latencies.getIntervalHistogram();
    double done = (double) nanos.getTotalCount();
    if (isPaced()) {
      window.requireRate("transactions", done, perSecond);
    } else {
      window.sample.with(Figure.of("throughput", "transactions/s"), done / window.seconds);
    }
    window.addLatencies("transaction", nanos, true);
    return done;
  }
}
