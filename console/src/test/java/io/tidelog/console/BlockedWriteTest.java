package io.tidelog.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerHooks;
import io.tidelog.broker.BrokerInternals;
import io.tidelog.broker.BrokerSettings;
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
import io.tidelog.store.Platform;
import io.tidelog.store.Scheduler;
import io.tidelog.store.Surroundings;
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
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.InitProducerIdResponse;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node whose only event loop is held in a write, while the test moves the clock. */
class BlockedWriteTest {
  /** Also the default session timeout of consumer and share groups. */
  private static final int TIMEOUT_MS = 45_000;

  private static final int STALL_MS = 3 * TIMEOUT_MS;

  private final MovableClock clock = new MovableClock();
  private final CompletableFuture<Void> held = new CompletableFuture<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private volatile boolean holdsWrites;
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
            .with("group.initial.rebalance.delay.ms", "0")
            .with("offsets.topic.num.partitions", "1")
            .with("transaction.state.log.num.partitions", "1")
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
    node.node().autoCreator().findOrCreate("payments").get();
    node.groups().ready().get();
    node.transactions().ready().get();
  }

  @AfterEach
  void stop() throws IOException {
    if (holdsWrites) {
      released.complete(null);
    }
    client.close();
    console.close();
    broker.close();
  }

  @Test
  void members_expire_only_for_time_in_which_their_heartbeats_could_be_read() throws Exception {
    String classicMember = joinClassicGroup();
    call(
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId("consumer")
            .setMemberId("member")
            .setRebalanceTimeoutMs(TIMEOUT_MS)
            .setSubscribedTopicNames(List.of("absent"))
            .setTopicPartitions(List.of()),
        1);
    call(
        new ShareGroupHeartbeatRequestData()
            .setGroupId("share")
            .setMemberId("member")
            .setSubscribedTopicNames(List.of("absent")),
        1);

    holdLoop();
    pass(STALL_MS);
    assertThat(groupStates()).containsExactly("Stable", "Stable", "Stable");
    releaseLoop();
    pass(0);
    assertThat(groupStates()).containsExactly("Stable", "Stable", "Stable");
    call(
        new HeartbeatRequestData()
            .setGroupId("classic")
            .setMemberId(classicMember)
            .setGenerationId(1),
        3);

    awaitIdleLoop();
    pass(TIMEOUT_MS);
    await().untilAsserted(() -> assertThat(groupStates()).containsOnly("Empty"));
  }

  @Test
  void transactions_time_out_only_for_time_in_which_they_could_be_ended() throws Exception {
    beginTransaction("loaded");
    stop();
    start();
    beginTransaction("new");

    holdLoop();
    pass(STALL_MS);
    assertThat(transactionStates()).containsOnly("Ongoing");
    releaseLoop();
    pass(0);
    assertThat(transactionStates()).containsOnly("Ongoing");

    pass(TIMEOUT_MS);
    await().untilAsserted(() -> assertThat(transactionStates()).containsOnly("CompleteAbort"));
  }

  @Test
  void healthz_responds_during_the_stall_and_health_reports_it_for_fifteen_minutes()
      throws Exception {
    ApiClient http = new ApiClient(console.url().orElseThrow());
    holdLoop();
    pass(8000);
    assertThat(http.get("/healthz").status()).isEqualTo(200);
    releaseLoop();

    pass(60_000);
    assertThat(problems())
        .filteredOn(problem -> problem.kind() == Kind.LOOP_BLOCKED)
        .singleElement()
        .extracting(Problem::detail)
        .asString()
        .matches("an event loop read no requests for \\d+ s, until \\d+ s ago");
    pass(Duration.ofMinutes(14).toMillis());
    assertThat(problems()).noneMatch(problem -> problem.kind() == Kind.LOOP_BLOCKED);
  }

  private String joinClassicGroup() throws IOException {
    JoinGroupRequestData join =
        new JoinGroupRequestData()
            .setGroupId("classic")
            .setProtocolType("test")
            .setSessionTimeoutMs(TIMEOUT_MS)
            .setRebalanceTimeoutMs(TIMEOUT_MS);
    join.protocols().add(new JoinGroupRequestProtocol().setName("only"));
    String member = ((JoinGroupResponse) call(join, 3)).data().memberId();
    call(
        new SyncGroupRequestData().setGroupId("classic").setMemberId(member).setGenerationId(1), 3);
    return member;
  }

  private void beginTransaction(String id) throws IOException {
    var init =
        new InitProducerIdRequestData().setTransactionalId(id).setTransactionTimeoutMs(TIMEOUT_MS);
    var producer = ((InitProducerIdResponse) call(init, 4)).data();
    AddPartitionsToTxnRequestData add =
        new AddPartitionsToTxnRequestData()
            .setV3AndBelowTransactionalId(id)
            .setV3AndBelowProducerId(producer.producerId())
            .setV3AndBelowProducerEpoch(producer.producerEpoch());
    add.v3AndBelowTopics()
        .add(new AddPartitionsToTxnTopic().setName("payments").setPartitions(List.of(0)));
    call(add, 3);
  }

  private AbstractResponse call(ApiMessage request, int version) throws IOException {
    AbstractResponse response = client.call(request, version);
    assertThat(response.errorCounts()).containsOnlyKeys(Errors.NONE);
    return response;
  }

  private void holdLoop() throws Exception {
    call(produceRequest(), 7); // A worker may append a log's first batch.
    holdsWrites = true;
    client.send(produceRequest(), 7);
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

  /** Moves the clock, and runs the timeouts that are due. */
  private void pass(long millis) throws Exception {
    clock.advance(millis);
    Scheduler timers = tasks.lane(Scheduler.Lane.TIMERS);
    timers.execute(() -> {}); // Its threads sleep in real time.
    await().until(((ClockScheduler) timers)::isIdle);
    node.transactions().expireNow().get();
  }

  private List<String> groupStates() throws Exception {
    return node.groups().list(null, new ListGroupsRequestData()).get().groups().stream()
        .map(ListedGroup::groupState)
        .toList();
  }

  private List<String> transactionStates() throws Exception {
    return List.of(
        node.transactions().describe("loaded").get().transactionState(),
        node.transactions().describe("new").get().transactionState());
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
        public void write(ByteBuffer source, long position) throws IOException {
          holdIfLoop();
          super.write(source, position);
        }

        @Override
        public void write(ByteBuffer[] sources, long position) throws IOException {
          holdIfLoop();
          super.write(sources, position);
        }
      };
    }

    private void holdIfLoop() {
      if (holdsWrites && Thread.currentThread().getName().startsWith("tidelog-loop-")) {
        held.complete(null);
        released.join();
      }
    }
  }
}
