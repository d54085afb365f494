package io.tidelog.cli.records;

import io.tidelog.cli.terminal.CommandException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Reads as a member of a share group. A record gets the chosen acknowledgement only after it was
 * written to the output; every other record is released.
 */
final class ShareReading {
  private static final Duration POLL = Duration.ofMillis(200);

  /** Up to this count, records are acquired singly: a surplus would use up delivery attempts. */
  private static final int MAX_EXACT_COUNT = 1_000;

  private final ShareConsumer<byte[], byte[]> consumer;
  private final AcknowledgeType acknowledgement;
  private final Warnings warnings;
  private boolean isAcknowledged = true;

  ShareReading(
      ShareConsumer<byte[], byte[]> consumer, AcknowledgeType acknowledgement, Warnings warnings) {
    this.consumer = consumer;
    this.acknowledgement = acknowledgement;
    this.warnings = warnings;
  }

  static Map<String, Object> settings(String group, long count) {
    Map<String, Object> settings = new HashMap<>();
    settings.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
    settings.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
    settings.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
    settings.put(ConsumerConfig.GROUP_ID_CONFIG, group);
    settings.put(ConsumerConfig.SHARE_ACKNOWLEDGEMENT_MODE_CONFIG, "explicit");
    settings.put(ConsumerConfig.SHARE_ACQUIRE_MODE_CONFIG, "record_limit");
    if (count <= MAX_EXACT_COUNT) {
      settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 1);
    }
    return settings;
  }

  /** The configs of an ordinary consumer that a share consumer rejects. A profile may have them. */
  static List<String> foreignSettings() {
    return List.of(
        ConsumerConfig.AUTO_OFFSET_RESET_CONFIG,
        ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
        ConsumerConfig.ISOLATION_LEVEL_CONFIG,
        ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG,
        ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG,
        ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG,
        ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG,
        ConsumerConfig.GROUP_PROTOCOL_CONFIG,
        ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG);
  }

  /**
   * Returns whether the broker took every acknowledgement.
   *
   * @param timeoutMs after this time without partitions, it warns once
   */
  boolean run(List<String> topics, Printing printing, long timeoutMs) {
    consumer.subscribe(topics);
    printing.restartWait();
    boolean isAssigned = false;
    boolean hasWarned = false;
    while (!printing.isDone() && !(isAssigned && printing.isIdle())) {
      List<ConsumerRecord<byte[], byte[]>> records = poll(POLL);
      if (!records.isEmpty()) {
        print(records, printing);
      }
      if (!records.isEmpty() || (!isAssigned && hasFetched())) {
        isAssigned = true;
        printing.restartWait();
      } else if (!isAssigned && printing.quietMs() > timeoutMs) {
        if (!hasWarned) {
          hasWarned = true;
          warnings.print(Reading.UNASSIGNED);
        }
        if (printing.isIdle()) {
          throw CommandException.unreachable("the group assigned no partitions in time");
        }
      }
    }
    return isAcknowledged;
  }

  /** While a slow reader blocks the output, renews the locks of the records that wait. */
  private void print(List<ConsumerRecord<byte[], byte[]>> records, Printing printing) {
    Duration patience = Duration.ofMillis(consumer.acquisitionLockTimeoutMs().orElse(30_000) / 2);
    Printing.Batch batch = printing.start(records);
    List<ConsumerRecord<byte[], byte[]>> held = records;
    while (!batch.await(patience)) {
      if (acknowledge(held, batch, AcknowledgeType.RENEW)) {
        held = poll(patience); // Returns the renewed records, and no others.
      } else {
        held = List.of();
      }
    }
    acknowledge(held, batch, AcknowledgeType.RELEASE);
  }

  /** Returns whether the broker has taken the acknowledgement of an unwritten record. */
  private boolean acknowledge(
      List<ConsumerRecord<byte[], byte[]>> held,
      Printing.Batch batch,
      AcknowledgeType ofUnwritten) {
    Set<ConsumerRecord<byte[], byte[]>> written =
        Collections.newSetFromMap(new IdentityHashMap<>());
    written.addAll(batch.written());
    held.forEach(record ->
        consumer.acknowledge(record, written.contains(record) ? acknowledgement : ofUnwritten));
    return commit() && !written.containsAll(held);
  }

  private List<ConsumerRecord<byte[], byte[]>> poll(Duration timeout) {
    List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
    consumer.poll(timeout).forEach(records::add);
    return records;
  }

  /** A share consumer has no method that returns its assignment. */
  private boolean hasFetched() {
    return consumer.metrics().values().stream()
        .filter(metric -> metric.metricName().name().equals("fetch-total"))
        .anyMatch(metric -> ((Number) metric.metricValue()).doubleValue() > 0);
  }

  private boolean commit() {
    boolean isTaken = true;
    for (Map.Entry<TopicIdPartition, Optional<KafkaException>> result :
        consumer.commitSync().entrySet()) {
      if (result.getValue().isPresent()) {
        isTaken = false;
        warnings.print(
            "records of %s were printed but not acknowledged, so they may be delivered again (%s)"
                .formatted(result.getKey().topicPartition(), result.getValue().get().getMessage()));
      }
    }
    isAcknowledged &= isTaken;
    return isTaken;
  }
}
