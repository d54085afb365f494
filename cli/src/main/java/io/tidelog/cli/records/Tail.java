package io.tidelog.cli.records;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds where the last records of partitions start. Subtracting from the end offset is not enough,
 * because compaction and transaction markers leave gaps, so it reads ever larger windows backwards.
 */
final class Tail {
  static final int MAX_RECORDS = 1_000_000;
  private static final Duration POLL = Duration.ofMillis(100);

  private final KafkaConsumer<byte[], byte[]> consumer;
  private final long timeoutMs;

  /** The search in one partition. It reads the offsets from {@code from} to below {@code to}. */
  private static final class Window {
    final Deque<Long> lastOffsets = new ArrayDeque<>();
    final long logStart;
    long from;
    long to;
    int missing;

    Window(long logStart, long end, int count) {
      this.logStart = logStart;
      this.from = Math.max(logStart, end - count);
      this.to = end;
      this.missing = count;
    }

    void saw(long offset) {
      if (offset < to) {
        lastOffsets.addLast(offset);
        if (lastOffsets.size() > missing) {
          lastOffsets.removeFirst();
        }
      }
    }

    /** The start of the tail if it is now known. Otherwise moves the window back. */
    OptionalLong finish() {
      if (lastOffsets.size() == missing) {
        return OptionalLong.of(missing == 0 ? to : lastOffsets.getFirst());
      } else if (from == logStart) {
        return OptionalLong.of(logStart);
      }
      missing -= lastOffsets.size();
      lastOffsets.clear();
      long size = to - from;
      to = from;
      from = size > (to - logStart) / 4 ? logStart : to - 4 * size;
      return OptionalLong.empty();
    }
  }

  Tail(KafkaConsumer<byte[], byte[]> consumer, long timeoutMs) {
    this.consumer = consumer;
    this.timeoutMs = timeoutMs;
  }

  /** Positions each assigned partition at the first of its last records below the end offset. */
  void seek(Map<TopicPartition, Long> ends, int count) {
    Map<TopicPartition, Window> searching = new HashMap<>();
    consumer
        .beginningOffsets(ends.keySet())
        .forEach((partition, start) ->
            searching.put(partition, new Window(start, ends.get(partition), count)));
    Map<TopicPartition, Long> starts = new HashMap<>();
    while (!searching.isEmpty()) {
      read(searching);
      searching.forEach(
          (partition, window) -> window.finish().ifPresent(start -> starts.put(partition, start)));
      searching.keySet().removeAll(starts.keySet());
    }
    starts.forEach(consumer::seek);
    consumer.resume(ends.keySet());
  }

  private void read(Map<TopicPartition, Window> windows) {
    windows.forEach((partition, window) -> consumer.seek(partition, window.from));
    consumer.resume(windows.keySet());
    long quietSinceNs = System.nanoTime();
    // Fetches stay empty for ever where the last records of a log are lost.
    while (pauseFinished(windows)
        && TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - quietSinceNs) < timeoutMs) {
      for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
        windows.get(new TopicPartition(record.topic(), record.partition())).saw(record.offset());
        quietSinceNs = System.nanoTime();
      }
    }
    consumer.pause(windows.keySet());
  }

  /** Returns whether any window is not read to its end yet. */
  private boolean pauseFinished(Map<TopicPartition, Window> windows) {
    List<TopicPartition> finished =
        windows.keySet().stream().filter(p -> consumer.position(p) >= windows.get(p).to).toList();
    consumer.pause(finished);
    return finished.size() < windows.size();
  }
}
