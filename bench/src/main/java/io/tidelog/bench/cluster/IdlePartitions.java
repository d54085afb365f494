package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Cluster.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;

/** Adds partitions that hold one record each, and that no client uses afterwards. */
final class IdlePartitions {
  private static final int PER_TOPIC = 50;
  private static final int PER_REQUEST = 1000;
  private static final int VALUE_BYTES = 100;

  private final Cluster cluster;
  private int count;

  IdlePartitions(Cluster cluster) {
    this.cluster = cluster;
  }

  int count() {
    return count;
  }

  /** Returns when there are so many, with all replicas in sync. */
  void growTo(int wanted) throws Exception {
    while (count < wanted) {
      List<Topic> topics = new ArrayList<>();
      for (int end = Math.min(wanted, count + PER_REQUEST); count < end; ) {
        Topic topic = new Topic("idle-" + count, Math.min(PER_TOPIC, end - count));
        topics.add(topic);
        count += topic.partitions();
      }
      cluster.createAll(topics);
      writeToEach(cluster, topics);
    }
    cluster.awaitAllInSync();
  }

  static void writeToEach(Cluster cluster, List<Topic> topics) throws Exception {
    try (var producer =
        cluster.producer(Map.of("linger.ms", 100, "batch.size", 1024, "retry.backoff.ms", 10))) {
      List<Future<RecordMetadata>> sent = new ArrayList<>();
      for (Topic topic : topics) {
        for (int i = 0; i < topic.partitions(); i++) {
          sent.add(
              producer.send(new ProducerRecord<>(topic.name(), i, null, new byte[VALUE_BYTES])));
        }
      }
      for (Future<RecordMetadata> each : sent) {
        each.get();
      }
    }
  }
}
