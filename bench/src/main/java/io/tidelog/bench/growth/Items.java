package io.tidelog.bench.growth;

import io.tidelog.bench.load.Serving;
import io.tidelog.bench.wire.Calls;
import io.tidelog.bench.wire.FetchWork;
import io.tidelog.bench.wire.GeneratedWork;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Pipeline;
import io.tidelog.bench.wire.ProduceWork;
import io.tidelog.bench.wire.RawConnection;
import io.tidelog.bench.wire.Topic;
import io.tidelog.bench.wire.Work;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * A kind of item that a broker can have many of.
 *
 * @param name the kind
 * @param count N, the number on the smaller broker
 * @param pairs how many pairs of samples to take: more where they vary more
 * @param creator creates the items
 */
record Items(String name, int count, int pairs, Creator creator) {
  private static final int DEPTH = 64;
  private static final int TOPICS_PER_REQUEST = 500;
  private static final int ROLLS_PER_SAMPLE = 100;
  private static final Duration NO_DEADLINE = Duration.ofMinutes(10);
  private static final byte[] VALUE = new byte[100];

  static final List<Items> ALL =
      List.of(
          new Items("topics", 500, 7, Items::topics),
          new Items("partitions", 1000, 11, Items::partitions),
          new Items("segments", 1000, 11, Items::segments),
          new Items("producers", 10_000, 11, Items::producers),
          new Items("groups", 1000, 7, Items::groups),
          new Items("connections", 500, 21, Items::connections));

  /** Creates a number of items on a broker, and returns the operations to measure there. */
  interface Creator {
    List<Operation> create(Serving broker, int count) throws Exception;
  }

  /** Runs for about a given time and returns how many operations it did. */
  interface Run {
    long run(Duration span) throws IOException;
  }

  /** An operation whose cost must not depend on the number of items. */
  record Operation(String name, Run run) {}

  private static List<Operation> topics(Serving broker, int count) throws IOException {
    RawConnection connection = broker.connect(1).get(0);
    for (int from = 0; from < count; from += TOPICS_PER_REQUEST) {
      IntStream numbers = IntStream.range(from, Math.min(count, from + TOPICS_PER_REQUEST));
      Calls.createTopics(
          connection, numbers.mapToObj(i -> broker.server().nextTopicName()).toList());
    }
    Run createAndDelete =
        span -> {
          long done = 0;
          for (long end = System.nanoTime() + span.toNanos(); System.nanoTime() < end; done++) {
            String name = broker.server().nextTopicName();
            Calls.createTopics(connection, List.of(name));
            Calls.deleteTopic(connection, name);
          }
          return done;
        };
    return List.of(new Operation("create and delete", createAndDelete));
  }

  private static List<Operation> partitions(Serving broker, int count) throws Exception {
    Work work = ProduceWork.inTurn(broker.topic(count), Payload.ONE_KIB.batch());
    send(broker.connect(1), work, count);
    return List.of(timed("produce", broker.connect(1), work));
  }

  /** Each batch is 10 ms later than the one before, so each rolls a segment. */
  private static List<Operation> segments(Serving broker, int count) throws Exception {
    Topic topic = broker.topic(1, Map.of("segment.ms", "1"));
    long yesterdayMs = System.currentTimeMillis() - Duration.ofDays(1).toMillis();
    Work rolls = GeneratedWork.produce(topic, number -> batchAt(yesterdayMs + 10 * number));
    List<RawConnection> connection = broker.connect(1);
    send(connection, rolls, count);
    var oneBatch = new FetchWork.Step(batchAt(0).sizeInBytes(), 1);
    return List.of(
        timed("fetch", connection, new FetchWork(topic, oneBatch, count)),
        new Operation("roll", span -> send(connection, rolls, ROLLS_PER_SAMPLE)));
  }

  private static List<Operation> producers(Serving broker, int count) throws Exception {
    Work work =
        GeneratedWork.produce(
            broker.topic(1),
            number ->
                MemoryRecords.withIdempotentRecords(
                    Compression.NONE,
                    number % count,
                    (short) 0,
                    (int) (number / count),
                    new SimpleRecord(System.currentTimeMillis(), VALUE)));
    send(broker.connect(1), work, count);
    return List.of(timed("idempotent produce", broker.connect(1), work));
  }

  private static List<Operation> groups(Serving broker, int count) throws Exception {
    // Starts the coordinator and waits until it has loaded.
    try (Admin admin =
        Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.server().port()))) {
      admin.listConsumerGroupOffsets("group-0").all().get();
      admin.listGroups().all().get();
    }
    Work work = GeneratedWork.commit(broker.topic(1), count);
    send(broker.connect(1), work, count);
    return List.of(timed("offset commit", broker.connect(1), work));
  }

  private static List<Operation> connections(Serving broker, int count) throws Exception {
    Work work = ProduceWork.inTurn(broker.topic(1), Payload.ONE_KIB.batch());
    // The broker has the connections of the calls before this one, too.
    int open = broker.connections();
    List<RawConnection> connections = broker.connect(open + count).subList(open, open + count);
    send(connections, work, count);
    return List.of(timed("produce", connections, work));
  }

  private static MemoryRecords batchAt(long timestampMs) {
    return MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(timestampMs, VALUE));
  }

  private static long send(List<RawConnection> connections, Work work, long requests)
      throws IOException {
    return new Pipeline(connections, work, DEPTH).run(NO_DEADLINE, requests).requests();
  }

  private static Operation timed(String name, List<RawConnection> connections, Work work) {
    return new Operation(
        name, span -> new Pipeline(connections, work, DEPTH).run(span, Long.MAX_VALUE).requests());
  }
}
