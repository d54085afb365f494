package io.tidelog.cli.records;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Commits a group's offsets, and keeps its member polling while the output is blocked. A commit
 * never passes a record that the output has not taken, unless the filter has left it out.
 */
@NullMarked
final class Commits {
  private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private final Consumer<byte[], byte[]> consumer;
  private final Warnings warnings;
  private final Map<TopicPartition, OffsetAndMetadata> uncommitted = new HashMap<>();

  /** The first offset that --to has left out. The group's next reader must get that record. */
  private final Map<TopicPartition, Long> postponed = new HashMap<>();

  /** A partition of which a record after the postponed one was printed. */
  private @Nullable TopicPartition repeated;

  private boolean hasReportedRepeats;
  private Printing.@Nullable Batch underWay;
  private long committedAtNs = System.nanoTime();

  Commits(Consumer<byte[], byte[]> consumer, Warnings warnings) {
    this.consumer = consumer;
    this.warnings = warnings;
  }

  /** Waits until the batch is printed, or a rebalance has ended it. */
  void await(Printing.Batch batch) {
    underWay = batch;
    boolean hasPaused = false;
    try {
      while (!batch.await(POLL_INTERVAL)) {
        note(batch.written());
        commitIfDue();
        hasPaused = true;
        consumer.pause(consumer.assignment());
        rewind(consumer.poll(Duration.ZERO)); // A new partition is not paused yet.
      }
    } finally {
      settle();
    }
    if (hasPaused) {
      consumer.resume(consumer.assignment());
    }
  }

  private void settle() {
    Printing.Batch batch = underWay;
    underWay = null;
    if (batch != null) {
      batch.cancel();
      note(batch.written());
      rewind(batch.unwritten());
      if (!hasReportedRepeats && repeated != null) {
        hasReportedRepeats = true;
        warnings.print(
            "the group stays before offset %d of %s, whose timestamp is not before --to; it will get the printed records after such an offset again"
                .formatted(postponed.get(repeated), repeated));
      }
    }
  }

  private void note(List<ConsumerRecord<byte[], byte[]>> written) {
    ConsumerRecord<byte[], byte[]> noted = null;
    for (ConsumerRecord<byte[], byte[]> record : written.reversed()) {
      if (noted != null
          && noted.partition() == record.partition()
          && noted.topic().equals(record.topic())) {
        continue;
      }
      TopicPartition partition = partitionOf(record);
      if (record.offset() < postponed.getOrDefault(partition, Long.MAX_VALUE)) {
        // With the epoch, the group's next consumer detects a truncation.
        uncommitted.put(
            partition, new OffsetAndMetadata(record.offset() + 1, record.leaderEpoch(), ""));
        noted = record;
      } else {
        repeated = partition;
      }
    }
  }

  /** Has the consumer return these records again. */
  private void rewind(Iterable<ConsumerRecord<byte[], byte[]>> records) {
    Map<TopicPartition, Long> firsts = new HashMap<>();
    records.forEach(record -> firsts.putIfAbsent(partitionOf(record), record.offset()));
    firsts.keySet().retainAll(consumer.assignment());
    firsts.forEach(consumer::seek);
  }

  void postpone(ConsumerRecord<byte[], byte[]> record) {
    postponed.putIfAbsent(partitionOf(record), record.offset());
  }

  /** Commits what was printed before another member gets the partitions. */
  void revoke(Collection<TopicPartition> partitions) {
    settle();
    try {
      commit();
    } catch (CommitFailedException | RebalanceInProgressException _) {
      warnOfRepeats();
    } finally {
      postponed.keySet().removeAll(partitions);
    }
  }

  /** The group has removed this member, so it can commit nothing. */
  void lose() {
    settle();
    if (!uncommitted.isEmpty()) {
      warnOfRepeats();
    }
    uncommitted.clear();
    postponed.clear();
  }

  private void warnOfRepeats() {
    warnings.print(
        "the group rebalanced before the last printed records were committed, so it will get them again");
  }

  void commitIfDue() {
    if (!uncommitted.isEmpty() && System.nanoTime() - committedAtNs >= INTERVAL_NS) {
      Map<TopicPartition, OffsetAndMetadata> offsets = Map.copyOf(uncommitted);
      try {
        commit();
      } catch (CommitFailedException | RebalanceInProgressException _) {
        uncommitted.putAll(offsets); // The next polls complete the rebalance.
      }
    }
  }

  void commit() {
    if (uncommitted.isEmpty()) {
      return;
    }
    Map<TopicPartition, OffsetAndMetadata> offsets = Map.copyOf(uncommitted);
    uncommitted.clear(); // After a timeout, closing the consumer must not wait once more.
    committedAtNs = System.nanoTime();
    try {
      consumer.commitSync(offsets);
    } catch (WakeupException stopped) {
      consumer.commitSync(offsets);
      throw stopped;
    }
  }

  private static TopicPartition partitionOf(ConsumerRecord<byte[], byte[]> record) {
    return new TopicPartition(record.topic(), record.partition());
  }
}
