package io.tidelog.cli.records;

import static java.util.Comparator.comparing;

import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.StartingPoint;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.storage.text.Suggestion;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Reads records and writes each to the output, until it has enough records, reaches the end, is
 * woken up or finds the output closed.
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

  /** Present for a member of a group. */
  private Optional<Commits> commits = Optional.empty();

  private boolean hasPartitions;

  /** When a position last advanced, or the group added partitions. They get the whole timeout. */
  private long advancedAtNs = System.nanoTime();

  /**
   * Where reading stops.
   *
   * @param from a time here is also the lower bound of a time in {@code to}
   * @param to null for no such position
   * @param atEnd whether to stop where the topic ended when reading began
   */
  record Until(StartingPoint from, StartingPoint to, boolean atEnd) {
    boolean isTime() {
      return to != null && to.kind() == StartingPoint.Kind.TIME;
    }

    /** Timestamps come in any order, so each record up to the end of the log is tested. */
    boolean includes(long timestamp) {
      return !isTime()
          || (timestamp < to.number()
              && (from.kind() != StartingPoint.Kind.TIME || timestamp >= from.number()));
    }
  }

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
    Commits member = new Commits(consumer, warnings);
    commits = Optional.of(member);
    consumer.subscribe(
        topics,
        new ConsumerRebalanceListener() {
          @Override
          public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            hasPartitions = true;
            transactions.look(consumer.assignment());
            ends.putAll(consumer.endOffsets(partitions));
            if (!partitions.isEmpty()) {
              advancedAtNs = System.nanoTime();
            }
          }

          @Override
          public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            hasPartitions = false;
            member.revoke(partitions);
          }

          @Override
          public void onPartitionsLost(Collection<TopicPartition> partitions) {
            hasPartitions = false;
            member.lose();
          }
        });
  }

  /** A group waits for a topic to be created, so a mistyped name looks like an empty topic. */
  void requireTopics(List<String> topics) {
    topics.forEach(topic -> partitionsOf(topic, null));
  }

  /** Reads and writes until there is a reason to stop. */
  void run(Printing printing) {
    try {
      read(printing);
    } finally {
      commits.ifPresent(Commits::commit);
    }
  }

  private void read(Printing printing) {
    printing.restartWait();
    advancedAtNs = System.nanoTime();
    boolean hasWarned = false;
    while (!printing.isDone()) {
      findLimits();
      if (isAtEnd()) {
        commits.ifPresent(Commits::commit);
        Map<TopicPartition, Long> held = findHeldBack();
        if (held.isEmpty()) {
          return;
        }
        extendEnds(awaitTransactions(held, printing));
        continue;
      }
      ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
      if (!records.isEmpty()) {
        findLimits();
        print(wanted(records), printing);
        printing.restartWait();
      }
      if (!records.isEmpty() || !records.nextOffsets().isEmpty()) {
        advancedAtNs = System.nanoTime(); // Also over aborted records, which may take long.
      }
      commits.ifPresent(Commits::commitIfDue);
      if (transactions.lookAgain(consumer.assignment())) {
        transactions.report(this::positionIfWanted);
      }
      long overdueMs =
          TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - advancedAtNs) - broker.timeoutMs();
      if (printing.isIdle() && hasPartitions && findUnread().isEmpty()) {
        transactions.report(this::positionIfWanted);
        return;
      } else if (overdueMs > printing.idleMs() || (overdueMs > 0 && expectsNothingNew())) {
        throw stalled();
      } else if (overdueMs > 0 && !hasPartitions && !hasWarned) {
        // A rebalance may take minutes.
        hasWarned = true;
        warnings.print(UNASSIGNED);
      }
    }
  }

  private void print(List<ConsumerRecord<byte[], byte[]>> records, Printing printing) {
    Printing.Batch batch = printing.start(records);
    commits.ifPresentOrElse(member -> member.await(batch), batch::await);
  }

  /** The high watermark of each partition whose wanted records a transaction may hide. */
  private Map<TopicPartition, Long> findHeldBack() {
    Map<TopicPartition, Long> held = transactions.highWatermarks(consumer.assignment());
    held.entrySet()
        .removeIf(end -> {
          long position = positionIfWanted(end.getKey());
          return position < 0 || position >= end.getValue();
        });
    if (until.isTime() && !held.isEmpty()) {
      held.keySet()
          .removeAll(
              transactions.withoutWanted(
                  held, consumer::position, until::includes, broker.timeoutMs()));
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
      later.forEach(limits::replace);
    }
    advancedAtNs = System.nanoTime();
    consumer.resume(later.keySet());
  }

  private CommandException incomplete(Map<TopicPartition, Long> held) {
    TopicPartition first = Collections.min(held.keySet(), comparing(TopicPartition::toString));
    return CommandException.failed(
        "the output may lack committed records: an open transaction holds back offsets %d to %d of %s%s. `tidelog explain lso %s` names it, and a larger --timeout waits longer for it."
            .formatted(
                consumer.position(first), held.get(first) - 1, first, others(held), first.topic()));
  }

  /** -1 if the partition is not assigned, or --to asks for nothing from its position on. */
  private long positionIfWanted(TopicPartition partition) {
    if (!consumer.assignment().contains(partition)) {
      return -1;
    }
    long position = consumer.position(partition);
    // The limit of a time or of "end" is the consumer's end, if a transaction hides the real one.
    boolean isLimitHeld = until.to() != null && until.to().kind() != StartingPoint.Kind.OFFSET;
    return position < limitOf(partition) || isLimitHeld ? position : -1;
  }

  private void findLimits() {
    StartingPoint to = until.to();
    if (to == null || (until.isTime() && clock.millis() < to.number())) {
      return;
    }
    List<TopicPartition> open =
        consumer.assignment().stream().filter(p -> !limits.containsKey(p)).toList();
    if (!open.isEmpty() && until.isTime() && !until.atEnd()) {
      // The time may have come after reading began.
      transactions.look(consumer.assignment());
      ends.putAll(consumer.endOffsets(open));
      advancedAtNs = System.nanoTime();
    }
    open.forEach(
        p -> limits.put(p, to.kind() == StartingPoint.Kind.OFFSET ? to.number() : ends.get(p)));
  }

  /** The records to print. Pauses each partition that has reached its end. */
  private List<ConsumerRecord<byte[], byte[]>> wanted(ConsumerRecords<byte[], byte[]> records) {
    List<ConsumerRecord<byte[], byte[]>> wanted = new ArrayList<>(records.count());
    for (TopicPartition partition : records.partitions()) {
      long stop = stopOf(partition);
      for (ConsumerRecord<byte[], byte[]> record : records.records(partition)) {
        if (record.offset() >= stop) {
          consumer.pause(List.of(partition));
          consumer.seek(partition, record.offset()); // The end of a transaction may raise the stop.
          break;
        } else if (until.includes(record.timestamp())) {
          wanted.add(record);
        } else {
          commits.ifPresent(member -> member.postpone(record));
        }
      }
    }
    return wanted;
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

  /** With the consumer group protocol, a member's first assignment can be empty. */
  private boolean isAtEnd() {
    return (until.atEnd() || !limits.isEmpty())
        && !consumer.assignment().isEmpty()
        && consumer.assignment().stream().allMatch(p -> consumer.position(p) >= stopOf(p));
  }

  /**
   * The ends of the partitions that have more records to print. Silence alone proves nothing, so
   * this asks the leaders, and fails if one does not respond.
   */
  private Map<TopicPartition, Long> findUnread() {
    Map<TopicPartition, Long> unread = new HashMap<>(consumer.endOffsets(consumer.assignment()));
    unread.replaceAll((partition, end) -> Math.min(end, stopOf(partition)));
    unread.entrySet().removeIf(end -> consumer.position(end.getKey()) >= end.getValue());
    return unread;
  }

  /** If the last records of a log are lost, fetches stay empty below the end offset. */
  private CommandException stalled() {
    long seconds = TimeUnit.MILLISECONDS.toSeconds(broker.timeoutMs());
    if (consumer.assignment().isEmpty()) {
      return CommandException.unreachable(
          "the group assigned no partitions within %d s".formatted(seconds));
    }
    Map<TopicPartition, Long> unread = findUnread();
    if (unread.isEmpty()) {
      return CommandException.failed(
          "the output is incomplete: the log now ends earlier than when reading began. Run `tidelog health`.");
    }
    TopicPartition first = Collections.min(unread.keySet(), comparing(TopicPartition::toString));
    return CommandException.failed(
        "the output is incomplete: within %d s the broker returned no records for offsets %d to %d of %s%s; they may be lost. Run `tidelog health` and `tidelog verify`."
            .formatted(
                seconds, consumer.position(first), unread.get(first) - 1, first, others(unread)));
  }

  private static String others(Map<TopicPartition, Long> partitions) {
    return partitions.size() == 1 ? "" : ", and " + (partitions.size() - 1) + " more partition(s)";
  }
}
