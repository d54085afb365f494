package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.Ledger.Entry;
import io.tidelog.testkit.kafka.TestClients;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/**
 * A read_committed consumer from offset 0, and all that it got. It throws if its position is
 * truncated or deleted. One thread at a time may use it, and any may ask for its {@link #end}.
 */
final class LedgerReader implements AutoCloseable {
  private final KafkaConsumer<String, String> consumer;
  private final Map<TopicPartition, NavigableMap<Long, Entry>> records = new HashMap<>();

  LedgerReader(String bootstrap, Collection<LoadTopic> topics) {
    consumer =
        TestClients.consumer(
            bootstrap,
            Map.of(
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "none",
                "request.timeout.ms",
                10_000,
                "fetch.max.wait.ms",
                200));
    topics.forEach(topic -> records.put(topic.id(), new ConcurrentSkipListMap<>()));
    consumer.assign(records.keySet());
    records.keySet().forEach(partition -> consumer.seek(partition, 0));
  }

  void poll() {
    for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
      records
          .get(new TopicPartition(record.topic(), record.partition()))
          .put(record.offset(), new Entry(record.key(), record.value()));
    }
  }

  /** Reads past the last acknowledged records, and past whatever the leaders have after them. */
  void readToEnd(Map<LoadTopic, Ledger> ledgers, Duration limit) {
    long deadline = System.nanoTime() + limit.toNanos();
    Map<TopicPartition, Long> ends = new HashMap<>(consumer.endOffsets(records.keySet(), limit));
    ledgers.forEach((topic, ledger) -> ends.merge(topic.id(), ledger.end(), Math::max));
    ends.forEach((partition, end) -> {
      for (long at = consumer.position(partition, limit);
          at < end;
          at = consumer.position(partition, limit)) {
        assertThat(deadline - System.nanoTime())
            .withFailMessage("%s is served only up to offset %d of %d", partition, at, end)
            .isPositive();
        poll();
      }
    });
  }

  NavigableMap<Long, Entry> records(LoadTopic topic) {
    return records.get(topic.id());
  }

  /** The offset after the last record that it got. */
  long end(LoadTopic topic) {
    return records(topic).isEmpty() ? 0 : records(topic).lastKey() + 1;
  }

  long position(LoadTopic topic) {
    return consumer.position(topic.id());
  }

  @Override
  public void close() {
    consumer.close(CloseOptions.timeout(Duration.ZERO));
  }
}
