package io.tidelog.it.power;

import static io.tidelog.it.cluster.NumberProducer.PARTITIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.CountingLoad;
import io.tidelog.testkit.kafka.TestClients;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/** Reads the topics from their beginning with a new read_committed consumer. */
final class Audit {
  private Audit() {}

  static List<TopicPartition> partitionsOf(String topic) {
    return IntStream.range(0, PARTITIONS)
        .mapToObj(index -> new TopicPartition(topic, index))
        .toList();
  }

  /**
   * Returns the committed records that are missing. The numbers of a partition must rise: a
   * producer repeats a number only after it has aborted it.
   */
  static Set<String> missingRecords(String bootstrap, List<Producing> producers) {
    Set<String> missing = new TreeSet<>();
    List<TopicPartition> partitions = new ArrayList<>();
    for (Producing producer : producers) {
      for (TopicPartition partition : partitionsOf(producer.topic)) {
        partitions.add(partition);
        producer.committed().forEach(number -> missing.add(number + " in " + partition));
      }
    }
    Map<String, Long> lastNumbers = new HashMap<>();
    for (var record : read(bootstrap, partitions)) {
      Consuming.assertNotAborted(record);
      long number = Long.parseLong(record.value());
      Long last = lastNumbers.put(Consuming.partitionOf(record), number);
      assertThat(last == null || last < number)
          .withFailMessage(
              "An aborted or duplicate record is read: %s has %d after %d",
              Consuming.placeOf(record), number, last)
          .isTrue();
      missing.remove(number + " in " + Consuming.partitionOf(record));
    }
    return missing;
  }

  /** Checks that Streams has counted 1, 2, 3 and so on for each key. */
  static void assertCountsAreConsecutive(String bootstrap) {
    Map<String, Long> counts = new HashMap<>();
    for (var record : read(bootstrap, partitionsOf(CountingLoad.OUTPUT))) {
      assertThat(Long.parseLong(record.value()))
          .as(Consuming.placeOf(record))
          .isEqualTo(counts.merge(record.key(), 1L, Long::sum));
    }
  }

  /** Reads up to the high watermarks, which a transaction that stays open prevents. */
  private static List<ConsumerRecord<String, String>> read(
      String bootstrap, List<TopicPartition> partitions) {
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    try (var uncommitted = TestClients.consumer(bootstrap);
        var consumer =
            TestClients.consumer(
                bootstrap,
                Map.of(
                    "isolation.level",
                    "read_committed",
                    "auto.offset.reset",
                    "earliest",
                    "max.poll.records",
                    100_000))) {
      Map<TopicPartition, Long> ends = new HashMap<>(uncommitted.endOffsets(partitions));
      consumer.assign(partitions);
      CutLoop.withinLimit()
          .untilAsserted(() -> {
            consumer.poll(Application.POLL).forEach(records::add);
            ends.entrySet().removeIf(end -> consumer.position(end.getKey()) >= end.getValue());
            assertThat(ends).as("the offsets that a new consumer does not reach").isEmpty();
          });
    }
    return records;
  }
}
