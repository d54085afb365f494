package io.tidelog.cli.records;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.TimedProducer;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.storage.text.Suggestion;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.header.Header;

/**
 * Sends records one after another and stops at the first that fails. Acknowledgements come on the
 * producer's thread; all else is for one thread.
 */
final class Sending implements AutoCloseable {
  /** The default of batch.size. */
  private static final int BATCH_BYTES = 16_384;

  private final String topic;
  private final BrokerOptions broker;
  private final TimedProducer<byte[]> producer;
  private final Warnings warnings;
  private int partitionCount;
  private boolean wasLarge;
  private long sent;
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicReference<Failed> firstFailure = new AtomicReference<>();

  /** A record that was not acknowledged, with its number in the input, and why. */
  private record Failed(long number, String place, Exception cause) {}

  Sending(String topic, BrokerOptions broker, TimedProducer<byte[]> producer, Warnings warnings) {
    this.warnings = warnings;
    this.topic = topic;
    this.broker = broker;
    this.producer = producer;
  }

  /** Records that the broker has acknowledged. */
  long acknowledged() {
    return acknowledged.get();
  }

  /**
   * Sends a record.
   *
   * @param place where it comes from, for a message
   * @throws CommandException if this record, or an earlier one, could not be stored
   */
  void send(Input record, String place) {
    if (partitionCount == 0) {
      findTopic(place);
    }
    // A small record can join the batch of a large one. If the broker rejects that batch as too
    // large, the producer splits it into the same batch again until its timeout.
    boolean isLarge = sizeOf(record) > BATCH_BYTES;
    if (wasLarge && !isLarge) {
      producer.flush();
    }
    wasLarge = isLarge;
    requireNoFailure();
    long number = sent++;
    try {
      producer.send(
          new ProducerRecord<>(
              topic,
              record.partition(),
              record.timestamp(),
              record.key(),
              record.value(),
              record.headers()),
          (metadata, e) -> {
            if (e == null) {
              acknowledged.incrementAndGet();
            } else {
              keepIfFirst(new Failed(number, place, e));
            }
          });
    } catch (InterruptException e) {
      throw e;
    } catch (KafkaException e) {
      keepIfFirst(new Failed(number, place, e));
    }
  }

  /** Batches fail in any order, and a user continues at the record that the error names. */
  private void keepIfFirst(Failed failed) {
    firstFailure.updateAndGet(
        known -> known == null || failed.number() < known.number() ? failed : known);
  }

  private static long sizeOf(Input record) {
    long size = lengthOf(record.key()) + lengthOf(record.value());
    for (Header header : record.headers()) {
      size += header.key().length() + lengthOf(header.value());
    }
    return size;
  }

  private static long lengthOf(byte[] bytes) {
    return bytes == null ? 0 : bytes.length;
  }

  /** Says so if the producer's first request creates the topic, whose name may be mistyped. */
  private void findTopic(String place) {
    Optional<String> hintIfMissing = Optional.empty();
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      try {
        admin.admin().describeTopics(List.of(topic)).allTopicNames().get();
      } catch (ExecutionException e) {
        if (e.getCause() instanceof UnknownTopicOrPartitionException) {
          hintIfMissing =
              Optional.of(
                  Suggestion.hint(
                      topic,
                      admin.await(
                          "the topics could not be listed", admin.admin().listTopics().names())));
        } else if (e.getCause() instanceof TimeoutException timeout) {
          fail(
              place, timeout); // The producer would wait as long again. It reports all else itself.
        }
      } catch (InterruptedException e) {
        throw new InterruptException(e);
      }
    }
    try {
      partitionCount = producer.partitionCount(topic);
    } catch (TimeoutException e) {
      if (hintIfMissing.isPresent()) {
        throw CommandException.unreachable(
            "topic %s does not exist, and the broker did not create it (`tidelog topics create` does)%s"
                .formatted(topic, hintIfMissing.get()));
      }
      fail(place, e);
    } catch (KafkaException e) {
      fail(place, e);
    }
    hintIfMissing.ifPresent(hint ->
        warnings.print("created the topic %s, which did not exist%s".formatted(topic, hint)));
  }

  private void fail(String place, Exception cause) {
    keepIfFirst(new Failed(sent, place, cause));
    requireNoFailure();
  }

  /** The producer would wait for a missing partition until its timeout. */
  void requirePartition(int partition, String place) {
    if (partition >= partitionCount) {
      findTopic(place);
    }
    if (partition >= partitionCount) {
      throw stopped(
          "%s is for partition %d, but the partition count of %s is %d (add partitions with `tidelog topics alter`, or use --repartition)"
              .formatted(place, partition, topic, partitionCount));
    }
  }

  /** Waits until all is acknowledged. */
  void finish() {
    producer.flush();
    requireNoFailure();
  }

  /** Waits for what was sent, and answers the failure that says why nothing more is. */
  CommandException stopped(String why) {
    finish();
    return CommandException.failed(
        acknowledged() == 0
            ? why + "; nothing was sent"
            : "%s; the %,d records before it were sent".formatted(why, acknowledged()));
  }

  private void requireNoFailure() {
    if (firstFailure.get() != null) {
      producer.flush();
      Failed failed = firstFailure.get();
      CommandException failure =
          broker.failure(
              "%s could not be sent to %s (records sent: %,d)"
                  .formatted(failed.place(), topic, acknowledged()),
              failed.cause());
      // The producer's own limits are named in its message; the broker's limit is not.
      if (failed.cause() instanceof RecordTooLargeException
          && !failure.getMessage().contains("configuration")) {
        throw CommandException.failed(
            failure.getMessage() + " Raise the topic's max.message.bytes.");
      }
      throw failure;
    }
  }

  @Override
  public void close() {
    try (producer) {
      producer.flush();
    }
  }
}
