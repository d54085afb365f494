package io.tidelog.bench.machine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** The loads of {@link MachinesBench}. Each gets new brokers, and Java clients. */
enum MachineLoad {
  /** 2,000 records of 1 KiB a second to 100 partitions on three nodes. */
  STEADY(true) {
    @Override
    Run prepare(Brokers brokers) throws Exception {
      brokers.create(TOPIC, 100, Map.of());
      KafkaProducer<byte[], byte[]> producer = brokers.producer(Map.of());
      return times -> times.atRate(2_000, i -> send(producer, TOPIC, i % 100));
    }
  },

  /** 32 producers with a partition each. An acknowledgement means that the record is on disk. */
  DURABLE(false) {
    @Override
    Run prepare(Brokers brokers) throws Exception {
      brokers.create(TOPIC, 32, brokers.durableTopic());
      List<Latencies.Operation> clients = new ArrayList<>();
      for (int i = 0; i < 32; i++) {
        int partition = i;
        KafkaProducer<byte[], byte[]> producer = brokers.producer(NO_LINGER);
        clients.add(() -> send(producer, TOPIC, partition).get());
      }
      return times -> times.backToBack(clients);
    }
  },

  /** One producer commits transactions of one record, back to back. */
  TRANSACTIONS(false) {
    @Override
    Run prepare(Brokers brokers) throws Exception {
      brokers.create(TOPIC, 1, Map.of());
      KafkaProducer<byte[], byte[]> producer = transactional(brokers);
      Latencies.Operation transaction =
          () -> {
            producer.beginTransaction();
            send(producer, TOPIC, 0).get();
            producer.commitTransaction();
          };
      return times -> times.backToBack(List.of(transaction));
    }
  },

  /** As {@link #TRANSACTIONS}, beside 15 MB/s to the 12 partitions of another topic. */
  BESIDE_WRITE_BACK(false) {
    @Override
    Run prepare(Brokers brokers) throws Exception {
      Run transactions = TRANSACTIONS.prepare(brokers);
      brokers.create("bulk", 12, Map.of());
      KafkaProducer<byte[], byte[]> bulk = brokers.producer(Map.of());
      byte[] large = new byte[250_000];
      return times -> {
        FutureTask<Void> neighbour =
            new FutureTask<>(() -> {
              new Latencies(times.span()).atRate(60, i -> send(bulk, "bulk", i % 12, large));
              return null;
            });
        new Thread(neighbour, "neighbour").start();
        transactions.into(times);
        neighbour.get();
      };
    }
  },

  /** 100 records a second on three nodes, beside another topic's 6 MB/s and occasional aborts. */
  BESIDE_ABORTS(true) {
    @Override
    Run prepare(Brokers brokers) throws Exception {
      return besideTransactions(brokers, true);
    }
  },

  /** As {@link #BESIDE_ABORTS}, but the transactions commit. */
  BESIDE_COMMITS(true) {
    @Override
    Run prepare(Brokers brokers) throws Exception {
      return besideTransactions(brokers, false);
    }
  },

  /** DeleteRecords of 100 partitions, after a write to each that is not timed. */
  DELETE_RECORDS(false) {
    @Override
    Run prepare(Brokers brokers) throws Exception {
      brokers.create(TOPIC, 100, Map.of());
      KafkaProducer<byte[], byte[]> producer = brokers.producer(Map.of());
      Map<TopicPartition, RecordsToDelete> all = each(100, () -> RecordsToDelete.beforeOffset(-1));
      return times -> {
        for (long endNs = System.nanoTime() + times.span().toNanos(); System.nanoTime() < endNs; ) {
          Brokers.writeToEach(producer, TOPIC, 100, VALUE);
          times.time(() -> brokers.admin().deleteRecords(all).all().get());
        }
      };
    }
  },

  /** 250 groups commit 200 partitions every 5 s, as auto-commit does. */
  OFFSET_COMMITS(false) {
    @Override
    Run prepare(Brokers brokers) throws Exception {
      IntFunction<CompletionStage<?>> commit = offsetCommits(brokers);
      return times -> times.atRate(COMMITS_PER_SECOND, commit);
    }
  },

  /** As many commits as {@link #OFFSET_COMMITS} has in a sample, without its pauses. */
  HURRIED_COMMITS(false) {
    @Override
    Run prepare(Brokers brokers) throws Exception {
      IntFunction<CompletionStage<?>> commit = offsetCommits(brokers);
      return times -> {
        for (int i = 0; i < times.span().toSeconds() * COMMITS_PER_SECOND; i++) {
          int number = i;
          times.time(() -> commit.apply(number).toCompletableFuture().get());
        }
      };
    }
  };

  private static final int COMMITS_PER_SECOND = 50;
  private static final String TOPIC = "load";
  private static final byte[] VALUE = new byte[1024];
  private static final Map<String, Object> NO_LINGER = Map.of("linger.ms", 0);

  final boolean isCluster;

  /** Takes one sample. */
  @FunctionalInterface
  interface Run {
    void into(Latencies times) throws Exception;
  }

  MachineLoad(boolean isCluster) {
    this.isCluster = isCluster;
  }

  abstract Run prepare(Brokers brokers) throws Exception;

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static IntFunction<CompletionStage<?>> offsetCommits(Brokers brokers) throws Exception {
    brokers.create(TOPIC, 200, Map.of());
    Map<TopicPartition, OffsetAndMetadata> all = each(200, () -> new OffsetAndMetadata(1));
    brokers.admin().alterConsumerGroupOffsets("group-0", all).all().get();
    return i ->
        brokers
            .admin()
            .alterConsumerGroupOffsets("group-" + i % 250, all)
            .all()
            .toCompletionStage();
  }

  /**
   * The transaction ends after two thirds of the sample, when the topic has much unwritten data.
   */
  private static Run besideTransactions(Brokers brokers, boolean aborts) throws Exception {
    brokers.create(TOPIC, 12, Map.of());
    brokers.create("bystander", 3, Map.of());
    KafkaProducer<byte[], byte[]> bulk = brokers.producer(Map.of());
    KafkaProducer<byte[], byte[]> bystander = brokers.producer(NO_LINGER);
    KafkaProducer<byte[], byte[]> producer = transactional(brokers);
    byte[] large = new byte[500_000];
    return times -> {
      FutureTask<Void> neighbour =
          new FutureTask<>(() -> {
            long endNs = System.nanoTime() + times.span().toNanos() * 2 / 3;
            do {
              Brokers.writeToEach(bulk, TOPIC, 12, large);
              LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
            } while (System.nanoTime() < endNs);
            producer.beginTransaction();
            Brokers.writeToEach(producer, TOPIC, 12, VALUE);
            if (aborts) {
              producer.abortTransaction();
            } else {
              producer.commitTransaction();
            }
            return null;
          });
      new Thread(neighbour, "neighbour").start();
      times.atRate(100, i -> send(bystander, "bystander", i % 3));
      neighbour.get();
    };
  }

  private static KafkaProducer<byte[], byte[]> transactional(Brokers brokers) {
    KafkaProducer<byte[], byte[]> producer =
        brokers.producer(
            Map.of("transactional.id", "load", "linger.ms", 0, "max.block.ms", 180_000));
    producer.initTransactions();
    return producer;
  }

  private static CompletableFuture<Void> send(
      KafkaProducer<byte[], byte[]> producer, String topic, int partition) {
    return send(producer, topic, partition, VALUE);
  }

  private static CompletableFuture<Void> send(
      KafkaProducer<byte[], byte[]> producer, String topic, int partition, byte[] value) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    var unused =
        producer.send(
            new ProducerRecord<>(topic, partition, null, value),
            (stored, failure) -> {
              if (failure == null) {
                done.complete(null);
              } else {
                done.completeExceptionally(failure);
              }
            });
    return done;
  }

  private static <T> Map<TopicPartition, T> each(int partitions, Supplier<T> value) {
    return IntStream.range(0, partitions)
        .boxed()
        .collect(Collectors.toMap(index -> new TopicPartition(TOPIC, index), index -> value.get()));
  }
}
