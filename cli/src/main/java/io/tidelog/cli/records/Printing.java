package io.tidelog.cli.records;

import io.tidelog.cli.terminal.Progress;
import io.tidelog.cli.terminal.Streams;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.NullMarked;

/**
 * Prints the records that pass the filter, and knows when there were enough or none for too long.
 * It prints on a thread of its own, because a member of a group must keep polling while a slow
 * reader blocks the output. Only one {@link Batch} is under way at a time.
 */
@NullMarked
final class Printing implements AutoCloseable {
  /** Less than the output's buffer, so that a flush is usually the only write. */
  private static final int FLUSH_BYTES = 48 * 1024;

  private final ExecutorService printer =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("printer").daemon().factory());
  private final Streams streams;
  private final Progress progress;
  private final Decoding decoding;
  private final Selection selection;
  private final RecordFormat format;
  private final Limits limits;
  private long printed;
  private boolean isOutputClosed;
  private volatile boolean isStopped;
  private long quietSinceNs = System.nanoTime();

  /** When to stop: after this many records, or this long without one. */
  record Limits(long count, long idleMs) {}

  /**
   * Which records are printed.
   *
   * @param latest if present, holds all records back until {@link #printHeldBack}, before the
   *     filter
   */
  record Selection(Optional<Latest> latest, Predicate<Consumed> filter) {}

  /** The records of one poll, on their way to the output. */
  final class Batch {
    private final List<ConsumerRecord<byte[], byte[]>> records;
    private final Future<?> task;
    private volatile int written;
    private volatile boolean isCancelled;

    private Batch(List<ConsumerRecord<byte[], byte[]>> records) {
      this.records = records;
      this.task = printer.submit(this::write);
    }

    private void write() {
      int next = 0;
      while (next < records.size() && !isCancelled && !isDone()) {
        long bytes = 0;
        while (next < records.size() && bytes < FLUSH_BYTES && !isDone()) {
          ConsumerRecord<byte[], byte[]> record = records.get(next++);
          bytes += (long) record.serializedKeySize() + record.serializedValueSize();
          if (selection.latest().isPresent()) {
            selection.latest().get().add(record);
          } else {
            print(record);
          }
        }
        if (flush()) {
          written = next;
        }
      }
    }

    /** Returns whether printing has ended within this time, and throws its failure. */
    boolean await(Duration time) {
      try {
        task.get(time.toMillis(), TimeUnit.MILLISECONDS);
        return true;
      } catch (TimeoutException _) {
        return false;
      } catch (ExecutionException e) {
        throw e.getCause() instanceof RuntimeException failure
            ? failure
            : new IllegalStateException(e.getCause());
      } catch (InterruptedException e) {
        throw new InterruptException(e);
      }
    }

    void await() {
      await(Duration.ofMillis(Long.MAX_VALUE));
    }

    /** Ends printing at the next flush, and waits for that. */
    void cancel() {
      isCancelled = true;
      await();
    }

    /** The first records, which the output has taken or the filter has left out. */
    List<ConsumerRecord<byte[], byte[]>> written() {
      return records.subList(0, written);
    }

    List<ConsumerRecord<byte[], byte[]>> unwritten() {
      return records.subList(written, records.size());
    }
  }

  Printing(
      Streams streams,
      Progress progress,
      Decoding decoding,
      Selection selection,
      RecordFormat format,
      Limits limits) {
    this.streams = streams;
    this.progress = progress;
    this.decoding = decoding;
    this.selection = selection;
    this.format = format;
    this.limits = limits;
  }

  Batch start(List<ConsumerRecord<byte[], byte[]>> records) {
    return new Batch(records);
  }

  private void print(ConsumerRecord<byte[], byte[]> record) {
    Consumed consumed = new Consumed(record, decoding);
    if (selection.filter().test(consumed)) {
      format.write(consumed);
      printed++;
    }
  }

  /** {@link Streams#finish} tells a closed pipe from a failure, and reports the latter. */
  private boolean flush() {
    progress.at(printed);
    isOutputClosed = streams.out().checkError();
    return !isOutputClosed;
  }

  /** Prints the records that had to wait until all were read. */
  void printHeldBack() {
    selection
        .latest()
        .ifPresent(latest ->
            latest.drain(record -> {
              if (isDone()) {
                return false;
              }
              print(record);
              return printed % 1024 != 0 || flush();
            }));
  }

  /** Ends a complete output. */
  void finish() {
    progress.erase();
    format.finish(printed);
  }

  /** From any thread. */
  void stop() {
    isStopped = true;
  }

  /** Whether {@link #stop} came while more records were wanted. */
  boolean isInterrupted() {
    return isStopped && printed < limits.count() && !isOutputClosed;
  }

  /** Whether no more records are taken. */
  boolean isDone() {
    return printed == limits.count() || isOutputClosed || isStopped;
  }

  void restartWait() {
    quietSinceNs = System.nanoTime();
  }

  /** The time since {@link #restartWait}. */
  long quietMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - quietSinceNs);
  }

  long idleMs() {
    return limits.idleMs();
  }

  boolean isIdle() {
    return quietMs() > limits.idleMs();
  }

  long printed() {
    return printed;
  }

  @Override
  public void close() {
    stop();
    printer.close();
    selection.latest().ifPresent(Latest::close);
  }
}
