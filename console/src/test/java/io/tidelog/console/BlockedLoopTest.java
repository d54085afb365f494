package io.tidelog.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.console.testing.ApiClient;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.ForwardingFile;
import io.tidelog.disk.NioDisk;
import io.tidelog.faults.ClockScheduler;
import io.tidelog.faults.MovableClock;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding.Kind;
import io.tidelog.health.Reporter;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node whose only event loop is held in a read, while the test moves the clock. */
class BlockedLoopTest {
  private final MovableClock clock = new MovableClock();
  private final CompletableFuture<Void> held = new CompletableFuture<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private volatile boolean holdsReads;
  @TempDir private Path data;
  private ClockScheduler tasks;
  private Broker broker;
  private BrokerInternals node;
  private Console console;
  private RawClient client;

  @BeforeEach
  void start() throws Exception {
    BrokerSettings settings =
        BrokerSettings.embedded(data)
            .with("num.network.threads", "1")
            .with("tidelog.durability", "page-cache")
            .with(ConsoleSettings.ADDRESS, "127.0.0.1:0");
    tasks = ClockScheduler.start(clock);
    broker =
        Broker.start(
            settings,
            new Surroundings(
                new HoldingDisk(),
                clock,
                new SplittableRandom(1),
                withMovedNanoTime(tasks),
                BrokerHooks.loggedEvents()));
    node = broker.internals();
    console = Console.start(node, new ConsoleSettings(settings));
    client = RawClient.connect(broker.address());
    node.node().autoCreator().findOrCreate("orders").get();
  }

  @AfterEach
  void stop() throws IOException {
    if (holdsReads) {
      released.complete(null);
    }
    client.close();
    console.close();
    broker.close();
  }

  @Test
  void healthz_responds_during_the_stall_and_health_reports_it_for_fifteen_minutes()
      throws Exception {
    ApiClient http = new ApiClient(console.url().orElseThrow());
    holdLoop();
    clock.advance(8000);
    assertThat(http.get("/healthz").status()).isEqualTo(200);
    releaseLoop();

    clock.advance(60_000);
    assertThat(problems())
        .filteredOn(problem -> problem.kind() == Kind.LOOP_BLOCKED)
        .singleElement()
        .extracting(Problem::detail)
        .asString()
        .matches("an event loop read no requests for \\d+ s, until \\d+ s ago");
    clock.advance(Duration.ofMinutes(14).toMillis());
    assertThat(problems()).noneMatch(problem -> problem.kind() == Kind.LOOP_BLOCKED);
  }

  private AbstractResponse call(ApiMessage request, int version) throws IOException {
    AbstractResponse response = client.call(request, version);
    assertThat(response.errorCounts()).containsOnlyKeys(Errors.NONE);
    return response;
  }

  private void holdLoop() throws Exception {
    call(produceRequest(), 7);
    holdsReads = true;
    var partitions = List.of(new FetchPartition().setPartitionMaxBytes(1000));
    client.send(
        new FetchRequestData()
            .setTopics(List.of(new FetchTopic().setTopic("orders").setPartitions(partitions))),
        12);
    held.get();
  }

  private static ProduceRequestData produceRequest() {
    var records =
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord("value".getBytes(UTF_8)));
    ProduceRequestData request = new ProduceRequestData().setAcks((short) 1);
    request
        .topicData()
        .add(
            new TopicProduceData()
                .setName("orders")
                .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));
    return request;
  }

  private void releaseLoop() throws IOException {
    released.complete(null);
    assertThat(client.receive().errorCounts()).containsOnlyKeys(Errors.NONE);
    awaitIdleLoop();
  }

  /** A step of the clock within a round would be another stall. */
  private void awaitIdleLoop() {
    await()
        .until(
            () -> node.components().metrics().listeners().get(0).loops().get(0).roundNanos() == 0);
  }

  private List<Problem> problems() {
    return new Reporter(node.node(), node.transactions(), node.around())
        .report(List.of())
        .features()
        .problems();
  }

  /** The event loops read the platform's clock, which a {@link ClockScheduler} leaves alone. */
  private Scheduler withMovedNanoTime(Scheduler scheduler) {
    Platform platform =
        (Platform)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Platform.class},
                (proxy, method, arguments) ->
                    method.getName().equals("nanoTime")
                        ? TimeUnit.MILLISECONDS.toNanos(clock.elapsedMs())
                        : method.invoke(Platform.SYSTEM, arguments));
    return (Scheduler)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Scheduler.class},
            (proxy, method, arguments) ->
                method.getName().equals("platform")
                    ? platform
                    : method.invoke(scheduler, arguments));
  }

  private final class HoldingDisk extends ForwardingDisk {
    HoldingDisk() {
      super(new NioDisk());
    }

    @Override
    public DiskFile create(Path file) throws IOException {
      return holding(super.create(file));
    }

    @Override
    public DiskFile open(Path file) throws IOException {
      return holding(super.open(file));
    }

    private DiskFile holding(DiskFile file) {
      return new ForwardingFile(file) {
        @Override
        public int read(ByteBuffer target, long position) throws IOException {
          holdIfLoop();
          return super.read(target, position);
        }
      };
    }

    private void holdIfLoop() {
      if (holdsReads && Thread.currentThread().getName().startsWith("tidelog-loop-")) {
        held.complete(null);
        released.join();
      }
    }
  }
}
