package io.tidelog.cli;

import static io.tidelog.cli.HealthViews.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.console.Console;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.ForwardingFile;
import io.tidelog.disk.NioDisk;
import io.tidelog.metrics.LoopStats;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.TestDurability;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Broker 1 has one event loop, whose write to one of two directories is blocked. */
class HungDiskHealthTest {
  @TempDir Path root;

  private final List<Broker> brokers = new ArrayList<>();
  private final CompletableFuture<Void> held = new CompletableFuture<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();

  /** Writes below it hang; null while none does. */
  private volatile Path hanging;

  private volatile long skippedMs;
  private int port;
  private Path hungDirectory;
  private RawClient producer;

  @BeforeEach
  void choosePorts() throws IOException {
    port = Ports.firstOfFree(4);
  }

  @AfterEach
  void stop() throws IOException {
    released.complete(null);
    Utils.closeQuietly(producer, "producer");
    for (Broker broker : brokers) {
      broker.closeWithoutHandover();
    }
  }

  @Test
  void health_names_the_directory_of_a_single_node() throws Exception {
    BrokerSettings settings = settings(1, Map.of(ConsoleSettings.ADDRESS, address(3)));
    Broker broker = startSick(settings);
    try (Console console = Console.start(broker.internals(), new ConsoleSettings(settings))) {
      HealthViews views = new HealthViews(console, address(1));
      blockLoopOf(broker);

      skippedMs += 10_000;
      assertThat(CommandRun.of("health", "--bootstrap", address(1)).out())
          .as("the first survey")
          .contains("a write or sync in " + hungDirectory);
      assertNamesTheDirectory(address(1));
      views.show(ExitCode.FAILED, "offline-partitions", "sync-stalled");

      released.complete(null);

      assertThat(producer.receive().errorCounts()).containsOnlyKeys(Errors.NONE);
      views.show(ExitCode.OK);
    }
  }

  @Test
  void a_backup_whose_upload_never_ends_is_not_ok() throws Exception {
    Path store = root.resolve("backup");
    startSick(
        settings(
            1,
            Map.of(
                "tidelog.backup.location",
                store.toUri().toString(),
                "tidelog.backup.interval.ms",
                "100")));
    eventually(() -> assertThat(health()).contains("check=backup status=ok"));

    hanging = store;
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", address(1)))) {
      admin.createTopics(List.of(new NewTopic("t", Map.of(0, List.of(1))))).all().get();
    }
    held.get();

    skippedMs += 21_000;
    assertThat(health()).contains("it is still uploading").doesNotContain("check=backup status=ok");
    skippedMs += 40_000;
    assertThat(health()).contains("finding=backup-stale");
    released.complete(null);
    eventually(() -> assertThat(health()).contains("check=backup status=ok"));
  }

  @Test
  void a_single_node_times_and_logs_a_blocked_write_before_anybody_asks() throws Exception {
    Broker broker = startSick(settings(1, Map.of()));
    Path directory = root.resolve("1a");
    try (CapturedLog log = CapturedLog.start()) {
      // As a worker does, which marks nothing as blocked.
      var write = broker.internals().node().store().health().pendingWrites().in(directory).begin();

      eventually(() -> {
        skippedMs += 10_000;
        assertThat(log.linesWith("A write or sync in " + directory)).hasSize(1);
      });

      assertThat(health()).as("the first survey").contains("a write or sync in " + directory);
      write.decrementAndGet();
    }
  }

  private String health() {
    return CommandRun.of("health", "--bootstrap", address(1)).out();
  }

  @Test
  @Tag("long")
  void health_names_the_directory_of_a_partition_without_another_replica() throws Exception {
    String listeners = "PLAINTEXT://" + address(2) + ",CONTROLLER://" + address(0);
    Broker controller = Broker.start(inCluster(2, "broker,controller", listeners));
    brokers.add(controller);
    blockLoopOf(startSick(inCluster(1, "broker", "PLAINTEXT://" + address(1))));

    skippedMs += 10_000;
    assertNamesTheDirectory(address(2));
    assertNamesTheDirectory(address(1));
  }

  private void assertNamesTheDirectory(String bootstrap) {
    eventually(() -> {
      CommandRun run = CommandRun.of("health", "--bootstrap", bootstrap, "--timeout", "2");

      assertThat(run.out())
          .as(run.err())
          .containsOnlyOnce("a write or sync in")
          .contains("broker 1: a write or sync in " + hungDirectory + " has been pending")
          .contains("broker 1: it leads 1 partition whose writes are blocked")
          .doesNotContain("0 offline");
      assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
    });
  }

  private void blockLoopOf(Broker broker) throws Exception {
    producer = RawClient.connect(address(1));
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", address(1)))) {
      admin.createTopics(List.of(new NewTopic("t", Map.of(0, List.of(1))))).all().get();
    }
    eventually(
        () -> assertThat(producer.call(produce(), 7).errorCounts()).containsOnlyKeys(Errors.NONE));
    var topic = broker.internals().node().cache().find("t").orElseThrow();
    hungDirectory = topic.partitions().get(0).log().directory().getParent();
    hanging = hungDirectory.resolve("t-0");
    producer.send(produce(), 7);
    held.get();
    eventually(
        () -> assertThat(topic.partitions().get(0).log().appender().hasBlockedWrite()).isTrue());
    eventually(() -> assertThat(loopOf(broker).roundNanos()).isZero());
  }

  /** A step of the clock within a round would look like a blocked loop. */
  private static LoopStats loopOf(Broker broker) {
    return broker.internals().components().metrics().listeners().get(0).loops().get(0);
  }

  private static ProduceRequestData produce() {
    var partition =
        new PartitionProduceData()
            .setRecords(MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1])));
    ProduceRequestData produce = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(60_000);
    produce
        .topicData()
        .add(new TopicProduceData().setName("t").setPartitionData(List.of(partition)));
    return produce;
  }

  private String address(int number) {
    return "127.0.0.1:" + (port + number);
  }

  private BrokerSettings inCluster(int id, String roles, String listeners) {
    return settings(
        id,
        Map.of(
            "cluster.id",
            "MkU3OEVBNTcwNTJENDM2Qk",
            "tidelog.cluster.enable",
            "true",
            "process.roles",
            roles,
            "listeners",
            listeners,
            "controller.listener.names",
            "CONTROLLER",
            "controller.quorum.voters",
            "2@" + address(0)));
  }

  private BrokerSettings settings(int id, Map<String, String> more) {
    Map<String, String> all = new HashMap<>();
    all.put("node.id", "" + id);
    all.put("listeners", "PLAINTEXT://" + address(id));
    all.put("log.dirs", root.resolve(id + "a") + "," + root.resolve(id + "b"));
    all.put("num.network.threads", "1");
    all.putAll(more);
    return BrokerSettings.of(TestDurability.applyTo(all));
  }

  private Broker startSick(BrokerSettings settings) throws IOException {
    Scheduler threads = ThreadScheduler.start(2, (message, failure) -> failure.printStackTrace());
    brokers.add(
        0,
        Broker.start(
            settings,
            new Surroundings(
                new HangingDisk(),
                InstantSource.system(),
                new SplittableRandom(),
                skipping(threads),
                BrokerHooks.loggedEvents())));
    return brokers.get(0);
  }

  /** Its monotonic clocks are ahead by {@link #skippedMs}. */
  private Scheduler skipping(Scheduler scheduler) {
    ClassLoader loader = getClass().getClassLoader();
    Object platform =
        Proxy.newProxyInstance(
            loader,
            new Class<?>[] {Platform.class},
            (proxy, method, arguments) ->
                method.getName().equals("nanoTime")
                    ? System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(skippedMs)
                    : call(Platform.SYSTEM, method, arguments));
    return (Scheduler)
        Proxy.newProxyInstance(
            loader,
            new Class<?>[] {Scheduler.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "platform" -> platform;
                  case "elapsedMs" -> (Long) method.invoke(scheduler, arguments) + skippedMs;
                  default -> method.invoke(scheduler, arguments);
                });
  }

  private static Object call(Object target, Method method, Object[] arguments) throws Throwable {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  private final class HangingDisk extends ForwardingDisk {
    HangingDisk() {
      super(new NioDisk());
    }

    @Override
    public DiskFile create(Path file) throws IOException {
      return hanging(super.create(file));
    }

    @Override
    public DiskFile open(Path file) throws IOException {
      return hanging(super.open(file));
    }

    private DiskFile hanging(DiskFile file) {
      return new ForwardingFile(file) {
        @Override
        public void write(ByteBuffer source, long position) throws IOException {
          hold(path());
          super.write(source, position);
        }

        @Override
        public void write(ByteBuffer[] sources, long position) throws IOException {
          hold(path());
          super.write(sources, position);
        }
      };
    }

    private void hold(Path file) {
      if (hanging != null && file.startsWith(hanging)) {
        held.complete(null);
        released.join();
      }
    }
  }
}
