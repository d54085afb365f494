package io.tidelog.it.cluster;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Checks what a read_committed consumer gets from a {@link NumberLoad}. The records without a key
 * are 0, 1, 2 and so on in each partition. The counts of each key are 1, 2, 3 and so on. One thread
 * adds records, and any may ask for their number.
 */
final class Sequences {
  /** A consumer got a record without the ones before it. */
  static final class Skipped extends AssertionError {
    final TopicPartition partition;

    private Skipped(TopicPartition partition, String message) {
      super(message);
      this.partition = partition;
    }
  }

  private record Sequence(TopicPartition partition, String key) {}

  private final Map<Sequence, Long> next = new HashMap<>();
  private final Map<TopicPartition, Long> sizes = new ConcurrentHashMap<>();

  void add(ConsumerRecord<String, String> record) {
    TopicPartition partition = new TopicPartition(record.topic(), record.partition());
    Sequence sequence = new Sequence(partition, record.key());
    long expected = next.getOrDefault(sequence, record.key() == null ? 0L : 1L);
    long found = Long.parseLong(record.value());
    if (found != expected) {
      String place =
          ": %s has %d at offset %d, expected %d"
              .formatted(partition, found, record.offset(), expected);
      if (found > expected) {
        throw new Skipped(partition, "Records are lost or reordered" + place);
      }
      throw new AssertionError(
          (found == NumberProducer.ABORTED ? "An aborted record is read" : "A record is read twice")
              + place);
    }
    next.put(sequence, expected + 1);
    sizes.merge(partition, 1L, Long::sum);
  }

  long size(TopicPartition partition) {
    return sizes.getOrDefault(partition, 0L);
  }

  /** Of all partitions together. */
  long size(String topic) {
    return sizes.keySet().stream()
        .filter(partition -> partition.topic().equals(topic))
        .mapToLong(this::size)
        .sum();
  }
}
