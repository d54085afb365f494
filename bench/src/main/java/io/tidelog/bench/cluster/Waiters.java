package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Cluster.Topic;
import io.tidelog.bench.wire.StreamConnection;
import io.tidelog.bench.wire.WaitingFetcher;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;

/** Connections whose fetches wait on an empty topic until they time out. */
final class Waiters extends Clients {
  private final Cluster cluster;
  private final Topic topic;
  private final int count;
  private final int maxWaitMs;
  private final AtomicInteger started = new AtomicInteger();
  private final LongAdder fetches = new LongAdder();

  Waiters(Cluster cluster, Topic topic, int count, int maxWaitMs) {
    this.cluster = cluster;
    this.topic = topic;
    this.count = count;
    this.maxWaitMs = maxWaitMs;
  }

  @Override
  void start() throws Exception {
    List<TopicPartitionInfo> partitions = cluster.describe(topic);
    Random random = new Random(1);
    for (int i = 0; i < count; i++) {
      TopicPartitionInfo partition = partitions.get(i % partitions.size());
      WaitingFetcher fetcher =
          new WaitingFetcher(
              new StreamConnection(cluster.sockets(), partition.leader().port(), "waiter-" + i),
              new TopicPartition(topic.name(), partition.partition()));
      // Also completes the TLS handshake before the next connection begins.
      fetcher.fetch(0);
      int firstWaitMs = random.nextInt(maxWaitMs);
      run(() -> work(fetcher, firstWaitMs));
    }
    await("all fetches wait", () -> started.get() == count);
  }

  private void work(WaitingFetcher fetcher, int firstWaitMs) throws IOException {
    try (fetcher) {
      fetcher.fetch(firstWaitMs);
      started.incrementAndGet();
      while (isRunning()) {
        fetcher.fetch(maxWaitMs);
        fetches.increment();
      }
    }
  }

  @Override
  String unit() {
    return "fetch";
  }

  @Override
  double count(Window window) {
    double done = (double) fetches.sumThenReset();
    window.requireRate("fetches", done, count * 1e3 / maxWaitMs);
    return done;
  }
}
