package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.controller.Controller;
import io.tidelog.controller.CreatedTopic;
import io.tidelog.controller.NewTopic;
import io.tidelog.controller.Outcome;
import io.tidelog.disk.Disk;
import io.tidelog.disk.NioDisk;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.testkit.LiveThreads;
import io.tidelog.testkit.TestDurability;
import io.tidelog.testkit.kafka.RawClient;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/**
 * A broker on a free port, with its topics within a test's reach. Closing it fails the test if one
 * of its event loops has made a blocking disk call. By default it has four loops, as with eight
 * processors.
 */
public final class TestBroker implements Closeable {
  private static final String LOOPS = "num.network.threads";
  private static final int PATIENCE_S = 20;

  private final Broker broker;
  private final Disk disk;
  private final List<Path> directories;
  private final LoopGuard guard;
  private boolean isHarmed;
  private FindingKind[] left = {};

  private TestBroker(Broker broker, Disk disk, List<Path> directories, LoopGuard guard) {
    this.guard = guard;
    this.broker = broker;
    this.disk = disk;
    this.directories = directories;
  }

  static TestBroker start(Path directory) throws IOException {
    return start(BrokerSettings.embedded(directory));
  }

  public static TestBroker start(BrokerSettings settings) throws IOException {
    return start(settings, InstantSource.system());
  }

  static TestBroker start(BrokerSettings settings, InstantSource clock) throws IOException {
    return start(
        settings,
        new Surroundings(
            new NioDisk(),
            clock,
            new SplittableRandom(),
            ThreadScheduler.start(3, LoggerFactory.getLogger(Broker.class)::error),
            BrokerHooks.loggedEvents()));
  }

  /** A broker over a disk of the test's. */
  static TestBroker start(BrokerSettings settings, Disk disk) throws IOException {
    Surroundings around =
        new Surroundings(
            disk,
            InstantSource.system(),
            new SplittableRandom(),
            ThreadScheduler.start(3, (sentence, cause) -> {}),
            (kind, sentence) -> {});
    return start(settings, around);
  }

  /** A broker with everything passed in. */
  static TestBroker start(BrokerSettings settings, Surroundings around) throws IOException {
    return start(settings, around, BrokerHooks.NONE);
  }

  static TestBroker start(BrokerSettings settings, Surroundings around, BrokerHooks hooks)
      throws IOException {
    return startWithoutTestDurability(
        BrokerSettings.of(TestDurability.applyTo(settings.explicit())), around, hooks);
  }

  /** For the tests of guarantees, which run on the broker's own default. */
  static TestBroker startWithoutTestDurability(
      BrokerSettings settings, Surroundings around, BrokerHooks hooks) throws IOException {
    LoopGuard guard = new LoopGuard();
    return new TestBroker(
        Broker.start(
            settings.with(LOOPS, settings.explicit().getOrDefault(LOOPS, "4")),
            guard.watch(around),
            hooks),
        around.disk(),
        settings.dataDirectories(),
        guard);
  }

  /** There is harm on its disk: nothing is claimed about what it leaves. */
  TestBroker harmed() {
    isHarmed = true;
    return this;
  }

  /** What verify finds in what it leaves is of these kinds. */
  TestBroker leaving(FindingKind... kinds) {
    left = kinds.clone();
    return this;
  }

  public Broker broker() {
    return broker;
  }

  Controller controller() {
    return broker.internals().node().controller();
  }

  MetadataCache topics() {
    return broker.internals().node().cache();
  }

  /** Creates a topic with one partition. */
  Topic create(String name) {
    return create(name, 1, Map.of());
  }

  Topic create(String name, int partitions, Map<String, String> configs) {
    NewTopic wish = NewTopic.named(name).withPartitions(partitions).withConfigs(configs);
    Outcome<CreatedTopic> outcome =
        await(controller().createTopics(List.of(wish), Controller.Mode.APPLY)).get(0);
    if (outcome.isRejected()) {
      throw outcome.error();
    }
    return topics().find(name).orElseThrow();
  }

  void delete(Topic topic) {
    await(controller().deleteTopics(List.of(topic.id())));
  }

  PartitionLog log(Topic topic, int partition) {
    return topic.partition(partition).orElseThrow().log();
  }

  public RawClient connect() throws IOException {
    return RawClient.connect(broker.address());
  }

  /** A client for the APIs of records, at their newest versions. */
  DataClient dataClient() throws IOException {
    return new DataClient(connect());
  }

  /** Threads that are ours by name; those of a test's own tools come and go. */
  static Set<Thread> threads() {
    return LiveThreads.named(name -> name.startsWith("tidelog"));
  }

  /** That none is left; one that its pool no longer counts may be on its last instructions. */
  static void requireNoThreadButThose(Set<Thread> before) {
    Set<Thread> left = threads();
    left.removeAll(before);
    try {
      for (Thread ending : left) {
        ending.join(10_000);
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    assertThat(left).noneMatch(Thread::isAlive);
  }

  static <T> T await(java.util.concurrent.CompletableFuture<T> future) {
    return future.orTimeout(PATIENCE_S, TimeUnit.SECONDS).join();
  }

  /** Stops it; in what it leaves verify finds nothing but what the test said. */
  @Override
  public void close() throws IOException {
    broker.close();
    guard.requireNoViolation();
    if (!isHarmed) {
      SoundDirectories.require(disk, directories, left);
    }
  }
}
