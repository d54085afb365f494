package io.tidelog.cli.records;

import io.tidelog.cli.terminal.Progress;
import io.tidelog.cli.terminal.Streams;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Prints the records that pass the filter, and knows when there were enough or none for too long.
 */
final class Printing {
  private final Streams streams;
  private final Progress progress;
  private final Decoding decoding;
  private final Predicate<Consumed> filter;
  private final RecordFormat format;
  private final Limits limits;
  private long printed;
  private boolean hasRead;
  private long quietSinceNs = System.nanoTime();

  /** When to stop: after this many records, or this long without one. */
  record Limits(long count, long idleMs) {}

  Printing(
      Streams streams,
      Progress progress,
      Decoding decoding,
      Predicate<Consumed> filter,
      RecordFormat format,
      Limits limits) {
    this.streams = streams;
    this.progress = progress;
    this.decoding = decoding;
    this.filter = filter;
    this.format = format;
    this.limits = limits;
  }

  /** Prints or filters out a record. Returns false, and does neither, if there were enough. */
  boolean offer(ConsumerRecord<byte[], byte[]> record) {
    if (printed == limits.count()) {
      return false;
    }
    hasRead = true;
    Consumed consumed = new Consumed(record, decoding);
    if (filter.test(consumed)) {
      format.write(consumed);
      printed++;
    }
    return true;
  }

  /** Ends the records of one poll. Returns false if nobody reads the output any more. */
  boolean flush() {
    progress.at(printed);
    boolean isOpen = !streams.out().checkError();
    if (hasRead) {
      hasRead = false;
      restartWait();
    }
    return isOpen;
  }

  void restartWait() {
    quietSinceNs = System.nanoTime();
  }

  /** How long no record has arrived. */
  long quietMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - quietSinceNs);
  }

  boolean isDone() {
    return printed == limits.count() || isIdle();
  }

  boolean isIdle() {
    return quietMs() > limits.idleMs();
  }

  long printed() {
    return printed;
  }
}
