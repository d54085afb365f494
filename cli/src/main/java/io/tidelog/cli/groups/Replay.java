package io.tidelog.cli.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.Partitions;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Appends the records that a group's dead letters name. The position in the dead-letter topic moves
 * only past those that are stored, so a failure repeats records and loses none.
 */
final class Replay {
  /** Names the group, so that other readers of the topic can skip the record. */
  static final String HEADER = "tidelog.replayed.for";

  private static final String PREFIX = "__dlq.errors.";
  private static final Duration POLL = Duration.ofMillis(100);
  private static final int MAX_RECORD_BYTES = 32 << 20;

  /** The dead letters of one partition. */
  static final class Count {
    long records;
    long skipped;
  }

  private final BrokerOptions broker;
  private final String group;
  private final String target;
  private final boolean sends;
  private final SortedMap<TopicPartition, Count> counts = new TreeMap<>(Partitions.ORDER);
  private final AtomicReference<Exception> failure = new AtomicReference<>();
  private KafkaProducer<byte[], byte[]> producer;

  /**
   * @param target null to append each record to its own partition
   * @param sends false to only count
   */
  Replay(BrokerOptions broker, String group, String target, boolean sends) {
    this.broker = broker;
    this.group = group;
    this.target = target;
    this.sends = sends;
  }

  SortedMap<TopicPartition, Count> counts() {
    return counts;
  }

  /** Stops at the end offsets that it finds first, because a record may fail and return at once. */
  void run(List<TopicPartition> partitions) {
    try (KafkaConsumer<byte[], byte[]> letters = consumer(Map.of("group.id", group + ".replay"));
        KafkaConsumer<byte[], byte[]> originals = consumer(Map.of("max.poll.records", 10_000))) {
      producer = sends ? producer() : null;
      Map<TopicPartition, Long> ends = letters.endOffsets(partitions);
      for (TopicPartition partition : partitions) {
        letters.assign(List.of(partition));
        long end = ends.get(partition);
        while (letters.position(partition) < end) {
          replay(
              poll(letters, partition).stream().filter(one -> one.offset() < end).toList(),
              originals);
          if (sends) {
            producer.flush();
            requireNoFailure();
            long next = Math.min(end, letters.position(partition));
            letters.commitSync(Map.of(partition, new OffsetAndMetadata(next)));
          }
        }
      }
    } finally {
      if (producer != null) {
        producer.close(Duration.ZERO);
      }
    }
  }

  private void replay(
      List<ConsumerRecord<byte[], byte[]>> letters, KafkaConsumer<byte[], byte[]> originals) {
    Map<TopicPartition, NavigableMap<Long, ConsumerRecord<byte[], byte[]>>> bySource =
        new HashMap<>();
    for (ConsumerRecord<byte[], byte[]> letter : letters) {
      String topic = header(letter, "topic");
      String partition = header(letter, "partition");
      String offset = header(letter, "offset");
      // Groups may share the topic, and anybody may have written to it.
      if (header(letter, "group").equals(group)
          && Topic.isValid(topic)
          && partition.matches("\\d{1,9}")
          && offset.matches("\\d{1,18}")) {
        bySource
            .computeIfAbsent(
                new TopicPartition(topic, Integer.parseInt(partition)), first -> new TreeMap<>())
            .put(Long.valueOf(offset), letter);
      }
    }
    bySource.forEach((source, byOffset) -> replay(source, byOffset, originals));
  }

  /** Reads the originals, because a dead letter lacks their headers, and by default their data. */
  private void replay(
      TopicPartition source,
      NavigableMap<Long, ConsumerRecord<byte[], byte[]>> letters,
      KafkaConsumer<byte[], byte[]> originals) {
    boolean exists = source.partition() < originals.partitionsFor(source.topic()).size();
    long end = exists ? originals.endOffsets(List.of(source)).get(source) : 0;
    originals.assign(exists ? List.of(source) : List.of());
    while (!letters.isEmpty()) {
      Map<Long, ConsumerRecord<byte[], byte[]>> found = new HashMap<>();
      long readTo = Long.MAX_VALUE;
      if (letters.firstKey() < end) {
        originals.seek(source, letters.firstKey());
        poll(originals, source).forEach(record -> found.put(record.offset(), record));
        readTo = originals.position(source);
      }
      Map<Long, ConsumerRecord<byte[], byte[]>> passed = letters.headMap(readTo);
      passed.forEach((offset, letter) -> send(source, exists, letter, found.get(offset)));
      passed.clear();
    }
  }

  private void send(
      TopicPartition source,
      boolean sourceExists,
      ConsumerRecord<byte[], byte[]> letter,
      ConsumerRecord<byte[], byte[]> original) {
    boolean hasCopy = letter.key() != null || letter.value() != null;
    // After a topic was created again, another record has the offset.
    boolean usesOriginal =
        original != null
            && (!hasCopy
                || (Arrays.equals(letter.key(), original.key())
                    && Arrays.equals(letter.value(), original.value())));
    Count count = counts.computeIfAbsent(source, first -> new Count());
    if (!(usesOriginal || hasCopy) || (target == null && !sourceExists)) {
      count.skipped++;
      return;
    }
    count.records++;
    if (sends) {
      requireNoFailure();
      ConsumerRecord<byte[], byte[]> data = usesOriginal ? original : letter;
      Headers headers =
          usesOriginal ? new RecordHeaders(original.headers().toArray()) : new RecordHeaders();
      headers.remove(HEADER).add(HEADER, group.getBytes(UTF_8));
      var unused =
          producer.send(
              target == null
                  ? new ProducerRecord<>(
                      source.topic(), source.partition(), data.key(), data.value(), headers)
                  : new ProducerRecord<>(target, null, data.key(), data.value(), headers),
              (stored, e) -> failure.compareAndSet(null, e));
    }
  }

  private void requireNoFailure() {
    Exception cause = failure.get();
    if (cause != null) {
      throw cause instanceof KafkaException known ? known : new KafkaException(cause);
    }
  }

  /** Returns as soon as the position has advanced, if only over a gap. */
  private List<ConsumerRecord<byte[], byte[]>> poll(
      KafkaConsumer<byte[], byte[]> consumer, TopicPartition partition) {
    long from = consumer.position(partition);
    for (long waitedMs = 0; waitedMs < broker.timeoutMs(); waitedMs += POLL.toMillis()) {
      List<ConsumerRecord<byte[], byte[]>> records = consumer.poll(POLL).records(partition);
      if (consumer.position(partition) > from) {
        return records;
      }
    }
    throw new TimeoutException("Offset %d of %s could not be read.".formatted(from, partition));
  }

  private static String header(ConsumerRecord<?, ?> letter, String name) {
    Header header = letter.headers().lastHeader(PREFIX + name);
    return header == null || header.value() == null ? "" : new String(header.value(), UTF_8);
  }

  private KafkaConsumer<byte[], byte[]> consumer(Map<String, Object> more) {
    Map<String, Object> own = new HashMap<>(more);
    own.put("enable.auto.commit", false);
    own.put("auto.offset.reset", "earliest");
    own.put("allow.auto.create.topics", false);
    // A fetch that waits at the end of the log would delay the one after the next seek.
    own.put("fetch.max.wait.ms", 10);
    return broker.connect(
        own,
        all -> new KafkaConsumer<>(all, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
  }

  private KafkaProducer<byte[], byte[]> producer() {
    return broker.connect(
        Map.of(
            "acks",
            "all",
            "max.request.size",
            MAX_RECORD_BYTES,
            "max.block.ms",
            broker.timeoutMs()),
        all -> new KafkaProducer<>(all, new ByteArraySerializer(), new ByteArraySerializer()));
  }
}
