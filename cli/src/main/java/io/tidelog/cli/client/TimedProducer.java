package io.tidelog.cli.client;

import java.time.Duration;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The producer of all commands. It fails its records once the oldest ones make no progress. For one
 * thread.
 *
 * <p>Kafka's {@code delivery.timeout.ms} cannot do that: it does not apply while the producer waits
 * for a producer id, and it expires records that only queue behind others on a slow link.
 */
@NullMarked
public final class TimedProducer<T> implements AutoCloseable {
  private static final String DELIVERY_TIMEOUT = ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG;
  private static final long TICK_MS = 100;

  private final KafkaProducer<T, T> producer;
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile @Nullable TimeoutException expiry;
  private volatile long tick;

  /** The oldest first. Only the last one still gets records. */
  private final Deque<Cohort> cohorts = new ConcurrentLinkedDeque<>(List.of(new Cohort(0)));

  /** Counts the records of one tick. An entry for each record would slow a large produce. */
  private record Cohort(long tick, AtomicLong sent, AtomicLong done) {
    Cohort(long tick) {
      this(tick, new AtomicLong(), new AtomicLong());
    }

    boolean isDone() {
      return done.get() >= sent.get();
    }
  }

  private TimedProducer(Properties settings, Serializer<T> serializer, long timeoutMs) {
    ProducerConfig config = new ProducerConfig(settings);
    long lingerMs = config.getLong(ProducerConfig.LINGER_MS_CONFIG);
    int givenMs = config.getInt(DELIVERY_TIMEOUT);
    boolean isGiven = givenMs != Integer.MAX_VALUE;
    // A command that is under way survives one request that times out, as when its leader hangs.
    long firstMs = isGiven ? givenMs : timeoutMs;
    long laterMs = isGiven ? givenMs : 2 * timeoutMs;
    producer = new KafkaProducer<>(settings, serializer, serializer);
    Thread watcher =
        new Thread(() -> watch(firstMs, laterMs, lingerMs), "tidelog-producer-timeout");
    watcher.setDaemon(true);
    watcher.start();
  }

  /** Connects, with the command's own configs. */
  public static <T> TimedProducer<T> open(
      BrokerOptions broker, Map<String, Object> configs, Serializer<T> serializer) {
    Map<String, Object> own = new HashMap<>(configs);
    own.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, serializer.getClass());
    own.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, serializer.getClass());
    own.putIfAbsent(ProducerConfig.MAX_BLOCK_MS_CONFIG, broker.timeoutMs());
    own.put(DELIVERY_TIMEOUT, Integer.MAX_VALUE);
    return broker.connect(own, all -> new TimedProducer<>(all, serializer, broker.timeoutMs()));
  }

  /** It counts ticks, so the time for which the process was suspended does not count. */
  private void watch(long firstMs, long laterMs, long lingerMs) {
    Cohort oldest = cohorts.getFirst();
    long seen = 0;
    long limitMs = firstMs;
    long waitedMs = 0;
    try {
      for (long now = 1; !closed.await(TICK_MS, TimeUnit.MILLISECONDS); now++) {
        tick = now;
        waitedMs += TICK_MS;
        while (!oldest.equals(cohorts.getLast()) && oldest.isDone()) {
          limitMs = oldest.done.get() > 0 ? laterMs : limitMs;
          cohorts.removeFirst();
          oldest = cohorts.getFirst();
          seen = 0;
          waitedMs = 0;
        }
        if (oldest.isDone() || oldest.done.get() > seen) {
          seen = oldest.done.get();
          limitMs = seen > 0 ? laterMs : limitMs;
          waitedMs = 0;
        } else if (waitedMs - lingerMs > limitMs) {
          expiry =
              new TimeoutException(
                  "no acknowledgement within %,d ms; unacknowledged records may have been stored"
                      .formatted(limitMs));
          close();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** As Kafka's. After the timeout, the callback gets a {@link TimeoutException}. */
  public void send(ProducerRecord<T, T> record, Callback callback) {
    if (cohorts.getLast().tick != tick) {
      cohorts.addLast(new Cohort(tick));
    }
    Cohort cohort = cohorts.getLast();
    Callback counting =
        (stored, failure) -> {
          cohort.done.incrementAndGet();
          callback.onCompletion(stored, failure == null || expiry == null ? failure : expiry);
        };
    try {
      var unused = producer.send(record, counting);
      cohort.sent.incrementAndGet();
    } catch (KafkaException | IllegalStateException e) {
      if (expiry == null) {
        throw e;
      }
      counting.onCompletion(null, e);
    }
  }

  /** Waits until every record is acknowledged or has failed. */
  public void flush() {
    producer.flush();
  }

  /** Needs a transactional id. */
  public void beginTransaction() {
    producer.initTransactions();
    producer.beginTransaction();
  }

  public void commitTransaction() {
    producer.commitTransaction();
  }

  /** The partition count. The broker may create the topic. */
  public int partitionCount(String topic) {
    TimeoutException expired = expiry;
    if (expired != null) {
      throw expired;
    }
    return producer.partitionsFor(topic).size();
  }

  /** Fails the records that are still pending. */
  @Override
  public void close() {
    close(Duration.ZERO);
  }

  /** Waits at most so long to send the pending records and to abort a transaction. Thread-safe. */
  public void close(Duration wait) {
    closed.countDown();
    producer.close(wait);
  }
}
