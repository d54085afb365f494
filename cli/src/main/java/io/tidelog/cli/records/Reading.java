package io.tidelog.cli.records;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.toMap;

import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.StartingPoint;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.storage.text.Suggestion;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Reads records and writes each to the output, until it has enough records, reaches the end, is
 * woken up or finds the output closed. It commits a group's offsets only for the records that it
 * has written.
 */
final class Reading {
  static final String UNASSIGNED =
      "the group has assigned no partitions yet; still waiting. `tidelog explain group` and `tidelog health` show why.";

  private static final Duration POLL = Duration.ofMillis(200);

  private final KafkaConsumer<byte[], byte[]> consumer;
  private final BrokerOptions broker;
  private final InstantSource clock;
  private final Warnings warnings;
  private final Until until;
  private final OpenTransactions transactions;

  /** The end offsets when the partitions were assigned, or after the transactions open then. */
  private final Map<TopicPartition, Long> ends = new HashMap<>();

  /** The first offset that is not printed; absent without --to, and until its time has come. */
  private final Map<TopicPartition, Long> limits = new HashMap<>();

  private final Map<TopicPartition, OffsetAndMetadata> written = new HashMap<>();
  private boolean isMember;
  private boolean hasPartitions;

  /** When reading began, or the group last added partitions. They get the whole timeout. */
  private long assignedAtNs = System.nanoTime();

  /**
   * Where reading stops.
   *
   * @param to null for no such position
   * @param atEnd whether to stop where the topic ended when reading began
   */
  record Until(StartingPoint to, boolean atEnd) {}

  Reading(
      KafkaConsumer<byte[], byte[]> consumer,
      BrokerOptions broker,
      InstantSource clock,
      Warnings warnings,
      Until until,
      OpenTransactions transactions) {
    this.consumer = consumer;
    this.broker = broker;
    this.clock = clock;
    this.warnings = warnings;
    this.until = until;
    this.transactions = transactions;
  }

  /** The configs of a consumer that changes nothing on its own. */
  static Map<String, Object> consumerSettings(String offsetReset) {
    Map<String, Object> settings = new HashMap<>();
    settings.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
    settings.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
    settings.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    settings.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
    settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, offsetReset);
    return settings;
  }

  /**
   * Reads on its own.
   *
   * @param partition null for all
   */
  void assign(List<String> topics, Integer partition, StartingPoint start) {
    List<TopicPartition> partitions =
        topics.stream().flatMap(topic -> partitionsOf(topic, partition).stream()).toList();
    consumer.assign(partitions);
    transactions.look(partitions);
    ends.putAll(consumer.endOffsets(partitions));
    hasPartitions = true;
    switch (start.kind()) {
      case BEGINNING -> consumer.seekToBeginning(partitions);
      case END -> consumer.seekToEnd(partitions);
      case OFFSET -> seekToOffset(partitions, start.number());
      case TIME -> offsetsAt(partitions, start.number()).forEach(consumer::seek);
    }
  }

  /** Moves each assigned partition to its last records. */
  void seekToTail(int count) {
    new Tail(consumer, broker.timeoutMs()).seek(ends, count);
  }

  private List<TopicPartition> partitionsOf(String topic, Integer partition) {
    List<PartitionInfo> known;
    try {
      known = consumer.partitionsFor(topic);
    } catch (WakeupException | InterruptException e) {
      throw e;
    } catch (KafkaException e) {
      throw broker.failure(topic + " could not be read", e);
    }
    List<TopicPartition> wanted =
        known.stream()
            .filter(info -> partition == null || info.partition() == partition)
            .map(info -> new TopicPartition(topic, info.partition()))
            .toList();
    if (wanted.isEmpty()) {
      throw CommandException.failed(
          known.isEmpty()
              ? "topic %s does not exist%s"
                  .formatted(topic, Suggestion.hint(topic, consumer.listTopics().keySet()))
              : "%s has no partition %d; its partition count is %d"
                  .formatted(topic, partition, known.size()));
    }
    return wanted;
  }

  private void seekToOffset(List<TopicPartition> partitions, long offset) {
    Map<TopicPartition, Long> starts = consumer.beginningOffsets(partitions);
    for (TopicPartition partition : partitions) {
      long first = starts.get(partition);
      long next = transactions.logEnd(partition, ends.get(partition));
      if (offset < first || offset > next) {
        throw CommandException.failed(
            "offset %d is out of range: %s has log start offset %d and log end offset %d"
                .formatted(offset, partition, first, next));
      }
      consumer.seek(partition, offset);
    }
  }

  /** The first offset at or after a time, or the end if there is none. */
  private Map<TopicPartition, Long> offsetsAt(List<TopicPartition> partitions, long timeMs) {
    Map<TopicPartition, Long> offsets = new HashMap<>(consumer.endOffsets(partitions));
    Map<TopicPartition, Long> times = new HashMap<>();
    partitions.forEach(p -> times.put(p, timeMs));
    consumer
        .offsetsForTimes(times)
        .forEach((partition, first) -> {
          if (first != null) {
            offsets.put(partition, first.offset());
          }
        });
    return offsets;
  }

  /** Reads as a member of the group that the consumer was made for. */
  void join(List<String> topics) {
    isMember = true;
    consumer.subscribe(
        topics,
        new ConsumerRebalanceListener() {
          @Override
          public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            hasPartitions = true;
            transactions.look(consumer.assignment());
            ends.putAll(consumer.endOffsets(partitions));
            if (!partitions.isEmpty()) {
              assignedAtNs = System.nanoTime();
            }
          }

          @Override
          public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            written.keySet().removeAll(partitions);
          }
        });
  }

  /** Reads and writes until there is a reason to stop. */
  void run(Printing printing) {
    printing.restartWait();
    boolean hasWarned = false;
    while (!printing.isDone()) {
      findLimits();
      if (isAtEnd()) {
        Map<TopicPartition, Long> held = findHeldBack();
        if (held.isEmpty()) {
          return;
        }
        extendEnds(awaitTransactions(held, printing));
        continue;
      }
      ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
      findLimits();
      for (TopicPartition partition : records.partitions()) {
        write(partition, records.records(partition), printing);
      }
      if (!printing.flush()) {
        return;
      }
      commit();
      if (transactions.lookAgain(consumer.assignment())) {
        transactions.report(this::positionIfWanted);
      }
      long assignedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - assignedAtNs);
      boolean isOverdue = Math.min(printing.quietMs(), assignedMs) > broker.timeoutMs();
      if (isOverdue && expectsNothingNew()) {
        warnOfMissingTail();
        return;
      } else if (isOverdue && !hasPartitions && !hasWarned) {
        // A rebalance may take minutes.
        hasWarned = true;
        warnings.print(UNASSIGNED);
      }
    }
    if (printing.isIdle()) {
      transactions.report(this::positionIfWanted);
    }
  }

  /** The high watermark of each partition whose wanted records a transaction may hide. */
  private Map<TopicPartition, Long> findHeldBack() {
    Map<TopicPartition, Long> held = transactions.highWatermarks(consumer.assignment());
    held.entrySet()
        .removeIf(end -> {
          long position = positionIfWanted(end.getKey());
          return position < 0 || position >= end.getValue();
        });
    if (until.to() != null && until.to().kind() == StartingPoint.Kind.TIME) {
      // A transaction that began after that time hides nothing that is wanted.
      transactions
          .uncommittedOffsets(
              held.keySet().stream().filter(limits::containsKey).toList(), until.to())
          .forEach((partition, limit) -> {
            if (consumer.position(partition) >= limit) {
              held.remove(partition);
            }
          });
    }
    return held;
  }

  /** Waits until some of these partitions have a later end, and returns those ends. */
  private Map<TopicPartition, Long> awaitTransactions(
      Map<TopicPartition, Long> held, Printing printing) {
    printing.restartWait();
    while (true) {
      Map<TopicPartition, Long> later = new HashMap<>(consumer.endOffsets(held.keySet()));
      later.entrySet().removeIf(end -> end.getValue() <= ends.get(end.getKey()));
      if (!later.isEmpty()) {
        printing.restartWait();
        return later;
      } else if (printing.isIdle() || printing.quietMs() > broker.timeoutMs()) {
        throw incomplete(held);
      } else if (transactions.lookAgain(consumer.assignment())) {
        transactions.report(this::positionIfWanted);
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
  }

  private void extendEnds(Map<TopicPartition, Long> later) {
    ends.putAll(later);
    if (until.to() != null && until.to().kind() != StartingPoint.Kind.OFFSET) {
      List<TopicPartition> limited = later.keySet().stream().filter(limits::containsKey).toList();
      limits.putAll(limitsOf(limited));
    }
    consumer.resume(later.keySet());
  }

  private CommandException incomplete(Map<TopicPartition, Long> held) {
    TopicPartition first = Collections.min(held.keySet(), comparing(TopicPartition::toString));
    return CommandException.failed(
        "the output may lack committed records: an open transaction holds back offsets %d to %d of %s%s. `tidelog explain lso %s` names it, and a larger --timeout waits longer for it."
            .formatted(
                consumer.position(first),
                held.get(first) - 1,
                first,
                held.size() == 1 ? "" : ", and " + (held.size() - 1) + " more partition(s)",
                first.topic()));
  }

  /** -1 if the partition is not assigned, or --to asks for nothing from its position on. */
  private long positionIfWanted(TopicPartition partition) {
    if (!consumer.assignment().contains(partition)) {
      return -1;
    }
    long position = consumer.position(partition);
    // The limit of a time or of "end" is the consumer's end, if a transaction hides the real one.
    boolean isLimitHeld =
        until.to() != null
            && until.to().kind() != StartingPoint.Kind.OFFSET
            && limitOf(partition) >= ends.getOrDefault(partition, 0L);
    return position < limitOf(partition) || isLimitHeld ? position : -1;
  }

  private void findLimits() {
    StartingPoint to = until.to();
    if (to == null || (to.kind() == StartingPoint.Kind.TIME && clock.millis() < to.number())) {
      return;
    }
    List<TopicPartition> open =
        consumer.assignment().stream().filter(p -> !limits.containsKey(p)).toList();
    if (open.isEmpty()) {
      return;
    } else if (to.kind() == StartingPoint.Kind.TIME) {
      transactions.look(consumer.assignment()); // The time may have come after reading began.
    }
    limits.putAll(limitsOf(open));
  }

  private Map<TopicPartition, Long> limitsOf(List<TopicPartition> partitions) {
    StartingPoint to = until.to();
    if (to.kind() == StartingPoint.Kind.TIME) {
      return offsetsAt(partitions, to.number());
    }
    return partitions.stream()
        .collect(
            toMap(p -> p, p -> to.kind() == StartingPoint.Kind.END ? ends.get(p) : to.number()));
  }

  private void write(
      TopicPartition partition, List<ConsumerRecord<byte[], byte[]>> records, Printing printing) {
    long limit = limitOf(partition);
    ConsumerRecord<byte[], byte[]> last = null;
    for (ConsumerRecord<byte[], byte[]> record : records) {
      if (record.offset() >= limit) {
        consumer.pause(List.of(partition));
        consumer.seek(partition, record.offset()); // The end of a transaction may raise the limit.
        break;
      } else if (!printing.offer(record)) {
        break;
      }
      last = record;
    }
    if (last != null) { // With the epoch, the group's next consumer detects a truncation.
      written.put(partition, new OffsetAndMetadata(last.offset() + 1, last.leaderEpoch(), ""));
    }
  }

  private long limitOf(TopicPartition partition) {
    Long limit = limits.get(partition);
    return limit == null ? Long.MAX_VALUE : limit;
  }

  private long stopOf(TopicPartition partition) {
    return Math.min(
        limitOf(partition),
        until.atEnd() ? ends.getOrDefault(partition, Long.MAX_VALUE) : Long.MAX_VALUE);
  }

  /** Whether all that is still to be printed was in the log when reading began. */
  private boolean expectsNothingNew() {
    return until.atEnd()
        || (!limits.isEmpty()
            && consumer.assignment().stream().allMatch(p -> stopOf(p) <= ends.getOrDefault(p, 0L)));
  }

  private void commit() {
    if (isMember && !written.isEmpty()) {
      consumer.commitSync(written);
      written.clear();
    }
  }

  /** With the consumer group protocol, a member's first assignment can be empty. */
  private boolean isAtEnd() {
    return (until.atEnd() || !limits.isEmpty())
        && !consumer.assignment().isEmpty()
        && consumer.assignment().stream().allMatch(p -> consumer.position(p) >= stopOf(p));
  }

  /**
   * If the last records of a log are lost, fetches stay empty below the end offset. A broker that
   * still responds to ListOffsets is in that state; for any other the request times out.
   */
  private void warnOfMissingTail() {
    if (!hasPartitions) {
      throw CommandException.unreachable(
          "the group assigned no partitions within %d s"
              .formatted(TimeUnit.MILLISECONDS.toSeconds(broker.timeoutMs())));
    }
    for (TopicPartition partition : consumer.endOffsets(consumer.assignment()).keySet()) {
      long position = consumer.position(partition);
      long end = Math.min(limitOf(partition), ends.getOrDefault(partition, position));
      if (position < end) {
        warnings.print(
            "the broker returned no records for offsets %d to %d of %s; they may be lost. Run `tidelog verify`."
                .formatted(position, end - 1, partition));
      }
    }
  }
}
