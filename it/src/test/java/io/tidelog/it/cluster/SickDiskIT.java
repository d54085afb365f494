package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.it.Prerequisite;
import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.device.HungRole;
import io.tidelog.testkit.device.SlowDevice;
import io.tidelog.testkit.device.SlowDevice.Speed;
import io.tidelog.testkit.device.TimedProducers;
import io.tidelog.testkit.device.TimedProducers.Client;
import io.tidelog.testkit.device.TimedProducers.Outcome;
import io.tidelog.testkit.device.TopicView;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Three nodes with their default timeouts, each on real ext4 whose device hangs or is saturated.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("long")
@Tag("cluster")
class SickDiskIT {
  private static final int SATURATED_SECONDS = Integer.getInteger("saturated.seconds", 600);
  private static final Map<String, String> SETTINGS = Map.of("num.network.threads", "1");

  private final List<SlowDevice> devices = new ArrayList<>();
  private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(1);
  private Path root;
  private ProcessCluster cluster;

  @BeforeEach
  void prepare(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) {
    this.root = root;
    cluster = new ProcessCluster(root, 3, SETTINGS);
    Prerequisite.SLOW_DEVICES.require();
    Prerequisite.PYTHON_CLIENTS.require();
  }

  @AfterEach
  void close() throws IOException {
    threads.shutdownNow();
    devices.forEach(SlowDevice::release);
    cluster.close();
    for (SlowDevice device : devices) {
      device.close();
    }
  }

  @ParameterizedTest
  @EnumSource
  void clients_write_while_one_disk_hangs_and_its_node_rejoins(HungRole role) throws Exception {
    start(Speed.CLOUD);
    int node = role.node(cluster.activeController());
    TopicView view = create(role, node);
    try (TimedProducers producers = new TimedProducers(cluster.bootstrap(), view.topic())) {
      producers.start();

      devices.get(node - 1).hang();
      within(60).until(() -> view.isServedWithout(node));
      producers.awaitResponses();
      devices.get(node - 1).resume();

      within(120).until(view::isInSync);
      assertAllStored(producers);
    }
  }

  /**
   * Large batches share a write. With small ones, some acknowledged records are always on their
   * way. A node that is no voter seldom syncs, so it notices nothing before its loop blocks.
   */
  @ParameterizedTest
  @CsvSource({"3, 5, 40000, 100", "1, 1, 50, 1"})
  void a_leader_under_a_fast_producer_with_acks_1_hands_over(
      int voters, int burstRecords, int valueBytes, int pauseMs) throws Exception {
    cluster = new ProcessCluster(root, voters, SETTINGS);
    start(Speed.CLOUD);
    int node = HungRole.LEADER.node(cluster.activeController());
    TopicView view = create(HungRole.LEADER, node);
    Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    AtomicInteger sent = new AtomicInteger();
    Map<String, String> configs =
        Map.of("acks", "1", "batch.size", "65536", "linger.ms", burstRecords > 1 ? "5" : "0");
    try (var producer = TestClients.producer(cluster.bootstrap(), configs)) {
      Runnable burst =
          () -> {
            for (int i = 0; i < burstRecords; i++) {
              String key = "" + sent.incrementAndGet();
              Future<?> unused =
                  producer.send(
                      new ProducerRecord<>(view.topic(), node - 1, key, "x".repeat(valueBytes)),
                      (stored, error) -> {
                        if (error == null) {
                          acknowledged.add(key);
                        }
                      });
            }
          };
      Future<?> sending = threads.scheduleWithFixedDelay(burst, 0, pauseMs, TimeUnit.MILLISECONDS);
      within(60).until(() -> acknowledged.size() > 200);

      devices.get(node - 1).hang();
      within(60).until(() -> view.isServedWithout(node));
      sending.cancel(false);
      producer.flush();
      devices.get(node - 1).resume();
    }
    within(120).until(view::isInSync);
    try (var consumer = TestClients.consumer(cluster.bootstrap())) {
      TopicPartition partition = new TopicPartition(view.topic(), node - 1);
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      TestClients.readToEnd(consumer, partition)
          .forEach(record -> acknowledged.remove(record.key()));
    }
    assertThat(acknowledged).as("lost records").isEmpty();
  }

  @Test
  void the_cluster_recovers_by_itself_after_all_disks_have_hung_together() throws Exception {
    start(Speed.CLOUD);
    TopicView view = create(HungRole.LEADER, 1);
    try (TimedProducers producers = new TimedProducers(cluster.bootstrap(), view.topic())) {
      producers.start();

      devices.forEach(SlowDevice::hang);
      throughout(45, () -> cluster.ids().stream().allMatch(cluster::isAlive));
      devices.forEach(SlowDevice::resume);

      producers.awaitResponses();
      // A request that was sent during the hang may still change an ISR.
      within(120).during(Duration.ofSeconds(15)).until(view::isInSync);
      assertAllStored(producers);
    }
  }

  /** Node 1 gets more than its disk can write, so each flush takes longer than the one before. */
  @Test
  void a_saturated_disk_keeps_its_partitions() throws Exception {
    start(Speed.NARROW);
    TopicView view = create(HungRole.LEADER, 1);
    cluster.admin().createTopics(List.of(new NewTopic("bulk", Map.of(0, List.of(1))))).all().get();
    NumberProducer.Plan plan = new NumberProducer.Plan(0, 1_000, 1, 5);
    try (var bulk = TestClients.bytesProducer(cluster.bootstrap(), Map.of("acks", "1"));
        NumberProducer transactions =
            new NumberProducer.Java(cluster.bootstrap(), view.topic(), true, plan)) {
      Future<?> running =
          threads.submit(() -> {
            transactions.run();
            return null;
          });
      within(120).until(() -> transactions.acknowledged() > 0);
      long writtenBefore = devices.get(0).writtenBytes();

      throughout(
          SATURATED_SECONDS,
          () -> {
            Future<?> unused = bulk.send(new ProducerRecord<>("bulk", new byte[600_000]));
            return view.isInSync() && view.hasItsFirstLeaders();
          });

      long written = devices.get(0).writtenBytes() - writtenBefore;
      System.out.printf(
          "%d MB written, %d commits%n", written / 1_000_000, transactions.acknowledged());
      assertThat(written).isGreaterThan(SATURATED_SECONDS * 500_000L);
      transactions.stop();
      running.get();
    }
  }

  private void start(Speed ofFirstNode) throws Exception {
    mount(ofFirstNode);
    cluster.start(Program.TIDELOG, 1, 2, 3);
  }

  private void mount(Speed ofFirstNode) throws IOException {
    for (int id = 1; id <= 3; id++) {
      devices.add(new SlowDevice(cluster.directory(id), id == 1 ? ofFirstNode : Speed.CLOUD));
    }
  }

  private TopicView create(HungRole role, int node) throws Exception {
    NewTopic topic = role.topic(node);
    cluster.admin().createTopics(List.of(topic)).all().get();
    TopicView view = new TopicView(cluster.address(HungRole.next(node)), topic.name());
    within(60).until(view::isInSync);
    return view;
  }

  private static void assertAllStored(TimedProducers producers) throws Exception {
    assertAllStored(producers, key -> false);
  }

  private static void assertAllStored(TimedProducers producers, Predicate<String> mayLoseWithAcks1)
      throws Exception {
    Function<Client, Outcome> outcomes = producers.finish();
    for (Client client : Client.values()) {
      Outcome outcome = outcomes.apply(client);
      System.out.println(client + " waited up to " + outcome.longestWait());
      assertThat(outcome.lost())
          .as("lost records")
          .allMatch(key -> client == Client.JAVA_ACKS_1 && mayLoseWithAcks1.test(key));
      assertThat(outcome.errors()).as("errors of %s", client).isEmpty();
    }
  }

  private static ConditionFactory within(int seconds) {
    return await()
        .atMost(Duration.ofSeconds(seconds))
        .pollInterval(Duration.ofMillis(500))
        .pollInSameThread();
  }

  /** Checks twice a second, and fails at the first violation. */
  private static void throughout(int seconds, Callable<Boolean> condition) {
    within(2 * seconds)
        .during(Duration.ofSeconds(seconds))
        .until(() -> {
          assertThat(condition.call()).isTrue();
          return true;
        });
  }
}
