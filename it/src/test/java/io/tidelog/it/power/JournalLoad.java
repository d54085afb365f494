package io.tidelog.it.power;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.power.JournalLoop.Event;
import io.tidelog.it.power.Ledger.Entry;
import io.tidelog.testkit.kafka.TestClients;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;

/**
 * Small writes to many partitions, and each operation that changes what a log has written. Each
 * response goes into a {@link Ledger}. An operation that fails before the cut fails the test.
 */
final class JournalLoad {
  private static final String RECREATED = "recreated";
  private static final int MAX_UNACKNOWLEDGED = 40;
  private static final int KEYS_IN_USE = 8;
  private static final int NUMBERS_PER_NEW_KEY = 300;

  /** A cut during a creation or deletion leaves either outcome. */
  private enum Existence {
    PRESENT,
    ABSENT,
    UNKNOWN
  }

  private interface Step {
    void run(Random random) throws Exception;
  }

  final List<Ledger> kept = ledgers("kept", 6);

  private final List<Ledger> trimmed = ledgers("trimmed", 3);
  private final List<Ledger> compacted = ledgers("compacted", 3);
  private final List<Ledger> lasting =
      Stream.of(kept, trimmed, compacted).flatMap(List::stream).toList();
  private final JournalSite site;
  private final Consumer<Event> events;
  private final AtomicLong numbers = new AtomicLong();
  private volatile List<Ledger> recreated = List.of();
  private volatile Existence existence = Existence.ABSENT;

  JournalLoad(JournalSite site, Consumer<Event> events) {
    this.site = site;
    this.events = events;
  }

  private static List<Ledger> ledgers(String topic, int partitions) {
    return IntStream.range(0, partitions)
        .mapToObj(index -> new Ledger(new TopicPartition(topic, index), topic.equals("compacted")))
        .toList();
  }

  void createTopics(Admin admin) throws Exception {
    Map<String, String> compaction =
        Map.of(
            "internal.segment.bytes", "4096",
            "cleanup.policy", "compact",
            "min.cleanable.dirty.ratio", "0.01",
            "delete.retention.ms", "30000");
    admin
        .createTopics(
            List.of(
                topicOf(kept).configs(Map.of("internal.segment.bytes", "65536")),
                topicOf(trimmed).configs(Map.of("internal.segment.bytes", "8192")),
                topicOf(compacted).configs(compaction)))
        .all()
        .get();
  }

  private NewTopic topicOf(List<Ledger> partitions) {
    return new NewTopic(
        partitions.getFirst().partition.topic(), partitions.size(), (short) site.ids.size());
  }

  /** Checks that no creation or deletion was undone, and returns the partitions that exist. */
  List<Ledger> existing(Admin admin) throws Exception {
    Existence found =
        admin.listTopics().names().get().contains(RECREATED) ? Existence.PRESENT : Existence.ABSENT;
    assertThat(existence).as("the topic that is now %s", found).isIn(found, Existence.UNKNOWN);
    existence = found;
    return found == Existence.ABSENT
        ? lasting
        : Stream.concat(lasting.stream(), recreated.stream()).toList();
  }

  int compactedRecords() {
    return compacted.stream().mapToInt(Ledger::compactedRecords).sum();
  }

  /** The clients from one startup to the next cut. */
  final class Run implements AutoCloseable {
    private final Admin admin = site.newAdmin();
    private final KafkaProducer<String, String> producer =
        TestClients.producer(
            site.cluster.bootstrap(),
            Map.of("enable.idempotence", false, "linger.ms", 0, "retry.backoff.ms", 10));
    private final Semaphore window = new Semaphore(MAX_UNACKNOWLEDGED);
    private final List<Thread> threads = new ArrayList<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private volatile boolean isCut;

    Run(Random seeds) {
      repeat(this::write, 2, seeds);
      repeat(this::recreate, 50, seeds);
      repeat(this::deleteRecords, 400, seeds);
      repeat(this::move, 400, seeds);
      if (site.ids.size() > 1) {
        repeat(this::changeLeaders, 400, seeds);
      }
    }

    private void repeat(Step step, int maxPauseMs, Random seeds) {
      Random random = new Random(seeds.nextLong());
      threads.add(
          Thread.ofPlatform()
              .daemon()
              .start(() -> {
                try {
                  while (!Thread.currentThread().isInterrupted()) {
                    step.run(random);
                    LockSupport.parkNanos(
                        random.nextLong(TimeUnit.MILLISECONDS.toNanos(maxPauseMs)));
                  }
                } catch (Exception | AssertionError e) {
                  failed(e);
                }
              }));
    }

    private void failed(Throwable failure) {
      if (!isCut) {
        failures.add(failure);
      }
    }

    private void write(Random random) throws InterruptedException {
      Future<?> _ = send(pick(lasting, random), random);
    }

    private Future<?> send(Ledger ledger, Random random) throws InterruptedException {
      long number = numbers.incrementAndGet();
      Entry entry =
          new Entry(
              "key" + (number / NUMBERS_PER_NEW_KEY + random.nextInt(KEYS_IN_USE)),
              number,
              ledger.isCompacted && random.nextInt(4) == 0);
      var record =
          new ProducerRecord<>(
              ledger.partition.topic(),
              ledger.partition.partition(),
              entry.key(),
              entry.isTombstone() ? null : "v".repeat(random.nextInt(100)));
      record.headers().add("number", Long.toString(number).getBytes(UTF_8));
      window.acquire();
      ledger.sending(entry);
      return producer.send(
          record,
          (metadata, failure) -> {
            window.release();
            if (failure == null) {
              ledger.acknowledged(metadata.offset(), entry);
              events.accept(Event.RECORDS);
            } else {
              failed(failure);
            }
          });
    }

    /** The new topic often has fewer bytes than the journal has of the old one. */
    private void recreate(Random random) throws Exception {
      if (existence == Existence.PRESENT) {
        existence = Existence.UNKNOWN;
        admin.deleteTopics(List.of(RECREATED)).all().get();
        existence = Existence.ABSENT;
        events.accept(Event.TOPIC_DELETIONS);
      }
      // A broker that lags could acknowledge a record for the new topic in the old one.
      JournalLoop.soon().until(() -> !hasReplicaOf(RECREATED));
      recreated = ledgers(RECREATED, 2);
      existence = Existence.UNKNOWN;
      admin.createTopics(List.of(topicOf(recreated))).all().get();
      existence = Existence.PRESENT;
      for (int left = random.nextInt(40); left > 0; left--) {
        send(pick(recreated, random), random).get();
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextInt(200)));
    }

    private boolean hasReplicaOf(String topic) throws Exception {
      return admin.describeLogDirs(site.ids).allDescriptions().get().values().stream()
          .flatMap(directories -> directories.values().stream())
          .flatMap(directory -> directory.replicaInfos().keySet().stream())
          .anyMatch(partition -> partition.topic().equals(topic));
    }

    private void deleteRecords(Random random) throws Exception {
      Ledger ledger = pick(trimmed, random);
      long offset = ledger.planDeletion(random.nextBoolean() ? 0 : random.nextInt(100));
      admin
          .deleteRecords(Map.of(ledger.partition, RecordsToDelete.beforeOffset(offset)))
          .all()
          .get();
      ledger.deletedBefore(offset);
      events.accept(Event.RECORD_DELETIONS);
    }

    private void move(Random random) throws Exception {
      TopicPartition partition = pick(lasting, random).partition;
      int id = pick(site.ids, random);
      var replica = new TopicPartitionReplica(partition.topic(), partition.partition(), id);
      List<String> others = new ArrayList<>(site.directoriesOf(id));
      others.remove(directoryOf(replica));
      String target = others.getFirst();
      admin.alterReplicaLogDirs(Map.of(replica, target)).all().get();
      JournalLoop.soon().until(() -> target.equals(directoryOf(replica)));
      events.accept(Event.MOVES);
    }

    private String directoryOf(TopicPartitionReplica replica) throws Exception {
      return admin
          .describeReplicaLogDirs(List.of(replica))
          .all()
          .get()
          .get(replica)
          .getCurrentReplicaLogDir();
    }

    /** The old leader truncates the records that the new one had not fetched. */
    private void changeLeaders(Random random) throws Exception {
      List<Integer> replicas = new ArrayList<>(site.ids);
      Collections.shuffle(replicas, random);
      Map<TopicPartition, Optional<NewPartitionReassignment>> orders = new HashMap<>();
      for (int i = 0; i < lasting.size() / 2; i++) {
        orders.put(
            pick(lasting, random).partition, Optional.of(new NewPartitionReassignment(replicas)));
      }
      admin.alterPartitionReassignments(orders).all().get();
      admin.electLeaders(ElectionType.PREFERRED, Set.copyOf(orders.keySet())).partitions().get();
    }

    /** Call it just before the cut. From then on, errors do not count. */
    void expectCut() {
      isCut = true;
    }

    @Override
    public void close() {
      isCut = true;
      producer.close(Duration.ZERO);
      admin.close(Duration.ZERO);
      threads.forEach(Thread::interrupt);
      JournalLoop.soon().until(() -> threads.stream().noneMatch(Thread::isAlive));
      if (!failures.isEmpty()) {
        throw new AssertionError("A client failed before the cut", failures.peek());
      }
    }
  }

  private static <T> T pick(List<T> choices, Random random) {
    return choices.get(random.nextInt(choices.size()));
  }
}
