package io.tidelog.broker;

import static io.tidelog.net.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import io.tidelog.lag.GroupLag;
import io.tidelog.lag.GroupLags;
import io.tidelog.lag.GroupWatch;
import io.tidelog.lag.PartitionLag;
import io.tidelog.lag.TopicLag;
import io.tidelog.metrics.ApiStats;
import io.tidelog.metrics.Traffic;
import io.tidelog.metrics.snapshot.BrokerMonitor;
import io.tidelog.metrics.snapshot.Health;
import io.tidelog.metrics.snapshot.OpenTransactions;
import io.tidelog.metrics.snapshot.TopicStats;
import io.tidelog.replica.Topic;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a running broker reports about its clients and its disk. */
class BrokerMonitorTest {
  private static final Duration WAIT = Duration.ofSeconds(20);

  private final SimClock clock = new SimClock(System.currentTimeMillis());
  private final SimDisk disk = new SimDisk(1, clock);
  private TestBroker broker;
  private DataClient client;
  private BrokerMonitor monitor;

  @BeforeEach
  void start() throws IOException {
    BrokerSettings settings =
        BrokerSettings.embedded(SimBroker.DIRECTORY)
            .with("num.network.threads", "2")
            .with("tidelog.reserved.disk.bytes", "10000")
            .with("group.coordinator.append.linger.ms", "0")
            .with("offsets.topic.num.partitions", "2")
            .with("transaction.state.log.num.partitions", "2");
    broker = TestBroker.start(settings, SimBroker.around(disk, clock, SimBroker.background()));
    client = broker.dataClient();
    monitor = broker.broker().internals().components().monitor();
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    broker.close();
  }

  private Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.broker().port()));
  }

  private TopicStats topic(String name) {
    return monitor.topics().stream().filter(t -> t.name().equals(name)).findAny().orElseThrow();
  }

  private ApiStats api(ApiKeys key) {
    return monitor.apis().stream().filter(stats -> stats.api() == key).findAny().orElseThrow();
  }

  @Test
  void traffic_counts_what_was_stored_rejected_and_fetched_on_all_loops() throws IOException {
    Topic topic = broker.create("t");
    MemoryRecords batch = Batches.idempotent(7, 0, 0, "a", "b", "c");
    MemoryRecords corrupt = Batches.damaged(Batches.of("d"), 65);
    client.produce(topic, 0, batch);
    try (DataClient other = broker.dataClient().produceVersion(9)) {
      assertThat(other.produce(topic, 0, batch).errorCode()).as("a duplicate").isZero();
      other.produce(topic, 0, corrupt);
    }
    client.fetch(topic, 0, 0);
    client.fetch(topic, 0, 99);

    int size = batch.sizeInBytes();
    Traffic expected = new Traffic(size, size, 3, 3, 2, 1, 1, corrupt.sizeInBytes());
    assertThat(topic("t").traffic()).isEqualTo(expected);
    assertThat(monitor.totalTraffic()).isEqualTo(expected);
    assertThat(topic("t").partitions().get(0).sizeBytes()).isEqualTo(size);
    assertThat(api(ApiKeys.PRODUCE).latency().count()).isEqualTo(3);
    assertThat(api(ApiKeys.PRODUCE).versions())
        .containsExactly(entry((short) 9, 2L), entry(ApiKeys.PRODUCE.latestVersion(), 1L));
    assertThat(api(ApiKeys.PRODUCE).errors()).containsExactly(entry(Errors.CORRUPT_MESSAGE, 1L));
    assertThat(api(ApiKeys.FETCH).errors()).containsExactly(entry(Errors.OFFSET_OUT_OF_RANGE, 1L));
    await(() -> monitor.listeners().get(0).connections() == 1);
  }

  @Test
  void counters_survive_new_partitions_and_end_with_their_topic() throws Exception {
    Topic topic = broker.create("t");
    client.produce(topic, 0, Batches.of("a", "b"));
    try (Admin admin = admin()) {
      admin.createPartitions(Map.of("t", NewPartitions.increaseTo(2))).all().get();
    }
    assertThat(topic("t").traffic().messagesIn()).isEqualTo(2);
    broker.delete(topic);
    assertThat(monitor.topics()).isEmpty();
    client.produce(broker.create("t"), 0, Batches.of("c"));
    assertThat(topic("t").traffic().messagesIn()).isEqualTo(1);
    assertThat(monitor.totalTraffic().messagesIn()).isEqualTo(3);
  }

  @Test
  void a_throttled_request_is_counted_with_its_delay() throws Exception {
    Topic topic = broker.create("t");
    try (Admin admin = admin()) {
      ClientQuotaEntity user = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "ANONYMOUS"));
      var quota = List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1_000.0));
      admin.alterClientQuotas(List.of(new ClientQuotaAlteration(user, quota))).all().get();
    }
    int delayMs =
        client
            .wire()
            .call(client.produceRequest(topic, 0, Batches.sized(1, 18_000)))
            .throttleTimeMs();
    assertThat(api(ApiKeys.PRODUCE).throttled()).isEqualTo(1);
    assertThat(api(ApiKeys.PRODUCE).throttleMs()).isPositive().isEqualTo(delayMs);
  }

  private GroupLags lags() {
    return monitor.features().find(GroupWatch.class).orElseThrow().lags(WAIT);
  }

  @Test
  void reading_starts_no_coordinator_that_has_no_state() {
    assertThat(lags()).isEqualTo(new GroupLags(List.of(), true));
    assertThat(monitor.transactions(WAIT)).contains(new OpenTransactions(0, 0));
    assertThat(broker.topics().all()).isEmpty();
  }

  @Test
  void the_lag_of_many_groups_is_right_after_a_restart() throws Exception {
    Topic topic = broker.create("t", 2, Map.of());
    client.produce(topic, 0, Batches.sized(50, 1));
    int groups = 40;
    try (Admin admin = admin()) {
      for (int i = 0; i < groups; i++) {
        var offsets = Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(2L * i));
        admin.alterConsumerGroupOffsets("g%02d".formatted(i), offsets).all().get();
      }
    }
    stop();
    start();
    await(() -> lags().isComplete());
    GroupLags lags = lags();
    assertThat(lags.groups()).hasSize(groups);
    List<PartitionLag> partitions =
        List.of(new PartitionLag(0, 6, 44), new PartitionLag(1, -1, -1));
    assertThat(lags.groups().get(3))
        .isEqualTo(new GroupLag("g03", "Empty", 0, List.of(new TopicLag("t", 44, partitions))));
    assertThat(lags.groups().get(groups - 1).lag()).as("committed beyond the end").isZero();
  }

  @Test
  void stale_groups_with_generated_ids_do_not_displace_the_lag_of_other_groups() throws Exception {
    Topic topic = broker.create("t", 200, Map.of());
    String active = "payments-with-a-member-and-the-longest-id";
    try (Admin admin = admin()) {
      var offsets = Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(0));
      admin.alterConsumerGroupOffsets(active, offsets).all().get();
      admin.alterConsumerGroupOffsets("stopped", offsets).all().get();
    }
    await(() -> lags().isComplete());
    for (int i = 0; i < 500; i++) {
      var commit = CoordinatedState.commitOf(topic, "anonymous." + i, 0);
      assertThat(CoordinatedState.commit(client.wire(), commit)).isEqualTo("NONE");
    }
    var join =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId(active)
            .setMemberId("member")
            .setRebalanceTimeoutMs(60_000)
            .setTopicPartitions(List.of())
            .setSubscribedTopicNames(List.of("t"));
    client.wire().call(DataClient.parsed(ApiKeys.CONSUMER_GROUP_HEARTBEAT, join, (short) 1));

    GroupLags lags = lags();

    assertThat(lags.isComplete()).isFalse();
    assertThat(lags.groups())
        .filteredOn(group -> group.topics().get(0).partitions().isEmpty())
        .extracting(GroupLag::groupId)
        .containsExactly("anonymous.498", "anonymous.499");
  }

  @Test
  void an_open_transaction_has_an_age() throws IOException {
    broker.create("t");
    try (TransactionClient producer = new TransactionClient(broker.connect(), "id", 3)) {
      assertThat(producer.start()).isEqualTo(Errors.NONE);
      assertThat(monitor.transactions(WAIT)).contains(new OpenTransactions(0, 0));
      assertThat(producer.add(new TopicPartition("t", 0))).isEqualTo(Errors.NONE);
      clock.advanceMs(7_000);
      assertThat(monitor.transactions(WAIT)).contains(new OpenTransactions(1, 7_000));
    }
  }

  @Test
  void sealed_segments_of_a_compacted_topic_are_its_backlog() throws IOException {
    Map<String, String> lazy =
        Map.of("cleanup.policy", "compact", "min.cleanable.dirty.ratio", "1");
    Topic topic = broker.create("t", 1, lazy);
    MemoryRecords batch =
        MemoryRecords.withRecords(
            Compression.NONE,
            new SimpleRecord(clock.millis(), Batches.bytes("key"), Batches.bytes("value")));
    client.produce(topic, 0, batch);
    assertThat(monitor.compaction().dirtyBytes()).isZero();
    broker.log(topic, 0).rollIfNotEmpty();
    assertThat(monitor.compaction().dirtyBytes()).isEqualTo(batch.sizeInBytes());
    assertThat(monitor.compaction().maxDirtyRatio()).isEqualTo(1);
  }

  @Test
  void a_full_disk_is_reported_and_the_broker_stays_ready() throws IOException {
    Topic topic = broker.create("t");
    assertThat(monitor.directories().get(0).isFull()).isFalse();
    disk.limitSpace(100);
    clock.advanceMs(60_000);
    await(() -> monitor.directories().get(0).isFull());
    assertThat(client.produce(topic, 0, Batches.of("a")).errorCode()).isNotZero();
    assertThat(monitor.directories().get(0).freeBytes()).isLessThanOrEqualTo(100);
    assertThat(monitor.readiness().isOk()).isTrue();
    assertThat(monitor.readiness().message()).contains("a disk is full");
    disk.limitSpace(1 << 30);
  }

  @Test
  void a_failed_fsync_takes_its_directory_offline() throws IOException {
    Topic topic = broker.create("t", 2, Map.of("tidelog.durability", "fsync"));
    long fsyncs = monitor.fsyncs().count();
    client.produce(topic, 1, Batches.of("a"));
    assertThat(monitor.fsyncs().count()).isGreaterThan(fsyncs);
    assertThat(monitor.readiness()).isEqualTo(new Health(true, "The broker is ready."));

    disk.failWhen(call ->
        call.kind() == DiskCall.Kind.SYNC && call.path().toString().matches(".*/t-0/.*log"));
    client.produce(topic, 0, Batches.of("b"));
    assertThat(topic("t").partitions()).extracting("isOffline").containsExactly(true, false);
    Health offline =
        new Health(false, "1 of 1 data directories is offline: a disk failure has closed 1 log.");
    assertThat(monitor.readiness()).isEqualTo(offline);
    assertThat(monitor.liveness()).isEqualTo(offline);
    assertThatThrownBy(broker.harmed()::close).hasMessageContaining("t-0");
  }

  @Test
  void a_blocked_loop_shows_in_its_round_and_does_not_block_a_reading() throws Exception {
    Topic topic = broker.create("t");
    client.produce(topic, 0, Batches.of("a"));
    CompletableFuture<Void> blocked = new CompletableFuture<>();
    CompletableFuture<Void> release = new CompletableFuture<>();
    broker
        .log(topic, 0)
        .addListener(log -> {
          blocked.complete(null);
          release.join();
        });
    try {
      client
          .wire()
          .sendBytes(client.wire().frame(client.produceRequest(topic, 0, Batches.of("b"))));
      TestBroker.await(blocked);
      long first = longestRoundNanos();
      assertThat(topic("t").partitions().get(0).highWatermark()).isEqualTo(2);
      assertThat(longestRoundNanos()).isGreaterThan(first);
    } finally {
      release.complete(null);
    }
    await(() -> longestRoundNanos() == 0);
  }

  private long longestRoundNanos() {
    return monitor.listeners().get(0).loops().stream()
        .mapToLong(loop -> loop.blockedNanos())
        .max()
        .orElseThrow();
  }

  @Test
  void shutdown_ends_readiness_and_makes_no_partition_offline() throws IOException {
    broker.create("t");
    broker.close();
    assertThat(monitor.readiness()).isEqualTo(new Health(false, "The broker is shutting down."));
    assertThat(monitor.directories().get(0).isOffline()).isFalse();
  }
}
