package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.broker.node.SyncedTopics;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.disk.DiskFile;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding;
import io.tidelog.health.Reporter;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.storage.checkpoint.SyncedDecisions;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each power cut here takes all records that were neither synced nor written back. */
@Timeout(60)
class SyncedDecisionsTest {
  private static final String ORDERS = "orders";
  private static final String STATES = "__transaction_state";
  private static final int KEEPS_EPOCH = 3;
  private static final int BUMPS_EPOCH = 13;

  /** It is a day ahead of the records' timestamps, as with event time. */
  private final SimClock clock = new SimClock(System.currentTimeMillis() + 86_400_000);

  private final Map<Path, Long> durableBytes = new ConcurrentHashMap<>();
  private SimDisk disk = new SimDisk(1);
  private volatile Predicate<DiskCall> failing = call -> false;
  private boolean syncs = true;
  private long producerId;
  private short epoch;
  private int sequence;

  @ParameterizedTest
  @CsvSource({"3, true", "13, true", "3, false", "13, false"})
  void only_a_coordinator_that_syncs_knows_a_transaction_that_was_written_back_later(
      int version, boolean syncs) throws IOException {
    this.syncs = syncs;
    try (Run run = new Run(version).withNewProducer()) {
      run.write("first").commit().writeBack(STATES);
      run.write("second").writeBack(ORDERS).commit().write("lost").commit().cutPower();
    }
    try (Run run = new Run(version)) {
      assertThat(run.transactions.hasUndecided()).isEqualTo(!syncs);
      if (syncs) {
        run.withNewProducer().write("after").commit();
        assertThat(run.committed()).containsExactly("first", "second", "after");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void only_syncs_keep_the_next_commit_from_exposing_aborted_records(boolean syncs)
      throws IOException {
    this.syncs = syncs;
    try (Run run = new Run(KEEPS_EPOCH).withNewProducer()) {
      run.write("first").commit().write("aborted").writeBack(ORDERS).writeBack(STATES).abort();
      run.write("lost").cutPower();
    }
    try (Run run = new Run(KEEPS_EPOCH)) {
      assertThat(run.commit().committed())
          .isEqualTo(syncs ? List.of("first") : List.of("first", "aborted"));
    }
  }

  @Test
  void a_commit_that_a_power_cut_took_does_not_end_the_next_transaction_after_a_clean_restart()
      throws IOException {
    try (Run run = new Run(KEEPS_EPOCH).withNewProducer()) {
      run.write("first").commit().writeBack(ORDERS);
      clock.advanceMs(1);
      // After a lost record, the next sequence number would be rejected.
      assertThat(run.producer.add(new TopicPartition(ORDERS, 0))).isEqualTo(Errors.NONE);
      run.commit().writeBack(STATES).cutPower();
    }
    try (Run run = new Run(KEEPS_EPOCH)) {
      run.write("aborted");
    }
    try (Run run = new Run(KEEPS_EPOCH)) {
      assertThat(run.transactions.hasUndecided()).isFalse();
      assertThat(run.abort().committed()).containsExactly("first");
    }
  }

  @Test
  void a_killed_broker_continues_a_transaction_whose_previous_marker_is_deleted()
      throws IOException {
    try (Run run = new Run(KEEPS_EPOCH).withNewProducer()) {
      run.write("deleted").commit().deleteAll().write("open");
      disk = disk.snapshot();
    }
    try (Run run = new Run(KEEPS_EPOCH)) {
      assertThat(run.transactions.hasUndecided()).isFalse();
      assertThat(run.commit().committed()).containsExactly("open");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_commit_that_no_timestamp_identifies_waits_only_if_the_coordinator_has_damage(
      boolean hasDamage) throws IOException {
    long corruptAt;
    try (Run run = new Run(KEEPS_EPOCH).withNewProducer()) {
      run.write("deleted").abort().deleteAll().write("kept").writeBack(ORDERS).commit();
      corruptAt = run.log(STATES).sizeBytes() - 2;
      run.withNewProducer().cutPower();
    }
    if (hasDamage) {
      Path states = SimBroker.DIRECTORY.resolve(STATES + "-0/00000000000000000000.log");
      new SweepCase(SweepCase.How.FLIP, states, (int) corruptAt, SweepCase.Stop.CLEAN).doTo(disk);
    }
    try (Run run = new Run(KEEPS_EPOCH)) {
      assertThat(run.transactions.hasUndecided()).isEqualTo(hasDamage);
      assertThat(run.committed()).isEqualTo(hasDamage ? List.of() : List.of("kept"));
    }
  }

  @Test
  void a_lost_marker_is_not_written_twice_while_the_group_coordinator_has_it_queued()
      throws IOException {
    try (Run run = new Run(BUMPS_EPOCH).withNewProducer()) {
      CoordinatedState.of(run.broker, run.topic(ORDERS));
      assertThat(run.producer.commitOffset("group-0", run.topic(ORDERS), 7)).isEqualTo(Errors.NONE);
      long states = run.commit().log(STATES).view().end();
      AtomicInteger queued = new AtomicInteger();
      run.transactions.setOffsetMarkerWriter((partition, marker) -> {
        queued.incrementAndGet();
        return new CompletableFuture<>();
      });

      PartitionLog offsets = run.log("__consumer_offsets");
      offsets.truncateTo(offsets.view().end() - 1);
      await(() -> run.log(STATES).view().end() >= states + 3); // Each verdict writes one state.

      assertThat(queued).hasValue(1);
    }
  }

  @Test
  void a_flush_that_fails_at_startup_is_reported_until_its_retry_succeeds() throws IOException {
    try (Run run = new Run(BUMPS_EPOCH).withNewProducer()) {
      run.write("first").commit();
      disk = disk.snapshot();
    }
    failing =
        call ->
            call.path().endsWith(ORDERS + "-0/leader-epoch-checkpoint.tmp")
                && call.kind() == DiskCall.Kind.SYNC;
    disk.failWhen(failing);

    try (Run run = new Run(BUMPS_EPOCH, ThreadScheduler.start(1, (sentence, cause) -> {}))) {
      assertThat(run.problems()).containsExactly(Finding.Kind.FLUSH_FAILING);
      failing = call -> false;
      await(() -> run.problems().isEmpty());

      assertThat(run.write("second").commit().committed()).containsExactly("first", "second");
    }
  }

  @Test
  void a_partition_syncs_for_an_abort_and_not_for_a_commit() throws IOException {
    try (Run run = new Run(BUMPS_EPOCH).withNewProducer()) {
      assertThat(run.write("a").commit().log(ORDERS).syncs().syncedEnd()).isZero();
      assertThat(run.write("b").abort().log(ORDERS).syncs().syncedEnd()).isEqualTo(4);
      assertThat(run.write("c").commit().log(ORDERS).syncs().syncedEnd()).isEqualTo(4);
      assertThat(run.committed()).containsExactly("a", "c");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {KEEPS_EPOCH, BUMPS_EPOCH})
  void a_commit_takes_two_syncs_and_a_lost_completion_is_repeated(int version) throws IOException {
    try (Run run = new Run(version).withNewProducer()) {
      run.write("a").commit();
      AtomicInteger count = new AtomicInteger();
      failing = call -> call.kind() == DiskCall.Kind.SYNC && count.incrementAndGet() < 0;

      run.write("b").commit().writeBack(ORDERS);

      assertThat(count).hasValue(2);
      assertThat(run.log(STATES).syncs().syncedEnd()).isEqualTo(run.log(STATES).view().end() - 1);
      run.cutPower();
    }
    try (Run run = new Run(version)) {
      run.completed(Errors.NONE).write("aborted").abort().write("c").commit();
      assertThat(run.committed()).containsExactly("a", "b", "c");
    }
  }

  @Test
  void a_broker_that_syncs_no_transaction_still_syncs_schemas_and_share_snapshots()
      throws IOException {
    syncs = false;
    try (Run run = new Run(BUMPS_EPOCH).withNewProducer()) {
      run.write("aborted").abort();
      run.broker.create("_schemas");
      PartitionLog schemas = run.log("_schemas");
      byte[] schema = {1};
      schemas.append(
          MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(schema, schema)).buffer(),
          0,
          AppendSource.CLIENT);
      await(() -> schemas.view().highWatermark() == 1);

      assertThat(schemas.syncs().syncedEnd()).isOne();
      assertThat(SyncedTopics.decisionsIn("__share_group_state", false)).isPresent();
      assertThat(run.log(ORDERS).syncs().syncedEnd()).isZero();
      assertThat(run.log(STATES).syncs().syncedEnd()).isZero();
    }
  }

  @Test
  void health_reports_a_disk_while_most_of_its_syncs_are_slow() throws IOException {
    try (Run run = new Run(BUMPS_EPOCH, new SimBroker.HeldScheduler()).withNewProducer()) {
      failing =
          call -> {
            clock.advanceMs(call.kind() == DiskCall.Kind.SYNC ? 500 : 0);
            return false;
          };
      run.write("a").commit().write("b").commit();
      assertThat(run.problems()).isEmpty();
      run.write("c").commit().write("d").commit();
      assertThat(run.problems()).containsExactly(Finding.Kind.SYNC_SLOW);

      failing = call -> false;
      run.write("e").commit().write("f").commit().write("g").commit().write("h").commit();
      assertThat(run.problems()).isEmpty();
    }
  }

  @Test
  void health_names_the_directory_of_a_sync_that_hangs() throws IOException {
    SimBroker.HeldScheduler scheduler = new SimBroker.HeldScheduler();
    try (Run run = new Run(BUMPS_EPOCH, scheduler).withNewProducer()) {
      run.write("a");
      scheduler.hold();
      CompletableFuture<Void> flush = run.log(ORDERS).syncs().flush();
      clock.advanceMs(9_000);
      assertThat(run.problems()).isEmpty();
      clock.advanceMs(1_000);
      assertThat(run.problems()).containsExactly(Finding.Kind.SYNC_STALLED);

      scheduler.release();
      flush.join();

      await(() -> run.problems().isEmpty());
    }
  }

  @Test
  void a_directory_claims_synced_decisions_only_while_such_a_broker_has_it() throws IOException {
    SyncedDecisions afterShutdown = new SyncedDecisions(disk, SimBroker.DIRECTORY);
    try (Run run = new Run(BUMPS_EPOCH).withNewProducer()) {
      run.write("open").writeBack(ORDERS).cutPower();
    }
    SyncedDecisions afterCut = new SyncedDecisions(disk, SimBroker.DIRECTORY);
    assertThat(afterShutdown.exists()).isFalse();
    assertThat(afterCut.exists()).isTrue();

    new Run(BUMPS_EPOCH).close();
    assertThat(afterCut.exists()).as("while the transaction of the crash is open").isTrue();
    SimDisk claiming = disk.snapshot();
    try (Run run = new Run(BUMPS_EPOCH)) {
      run.commit().write("later");
    }
    assertThat(afterCut.exists()).isFalse();

    disk = claiming;
    syncs = false;
    try (Run run = new Run(BUMPS_EPOCH)) {
      run.withNewProducer();
      assertThat(new SyncedDecisions(disk, SimBroker.DIRECTORY).exists()).isFalse();
    }
  }

  private static void await(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      assertThat(Thread.interrupted()).as("timed out").isFalse();
      LockSupport.parkNanos(100_000);
    }
  }

  /** One run of the broker. The producer survives from one to the next. */
  private final class Run implements Closeable {
    private final TestBroker broker;
    private final Transactions transactions;
    private final TransactionClient producer;
    private final int version;

    Run(int version) throws IOException {
      this(version, SimBroker.background());
    }

    Run(int version, Scheduler scheduler) throws IOException {
      this.version = version;
      BrokerSettings settings =
          BrokerSettings.embedded(SimBroker.DIRECTORY)
              .with("offsets.topic.num.partitions", "1")
              .with("transaction.state.log.num.partitions", "1");
      broker =
          TestBroker.start(
                  syncs ? settings : settings.with("tidelog.transaction.sync.enable", "false"),
                  SimBroker.around(disk, clock, scheduler))
              .harmed();
      if (broker.topics().all().isEmpty()) {
        broker.create(ORDERS);
      }
      GivenUp.allIn(broker, STATES);
      disk.failWhen(this::noteSync);
      transactions = broker.broker().internals().transactions();
      producer = new TransactionClient(broker.connect(), "id", version);
      producer.goOnAs(producerId, epoch);
      Partition orders = topic(ORDERS).partitions().get(0);
      await(() ->
          orders.activeProducers().stream()
              .noneMatch(open -> open.mayHaveEnded() && !transactions.isUndecided(orders, open)));
    }

    private boolean noteSync(DiskCall call) {
      for (String topic : List.of(ORDERS, STATES)) {
        if (call.kind() == DiskCall.Kind.SYNC
            && broker.topics().find(topic).isPresent()
            && call.path().equals(activeFile(topic))) {
          writeBack(topic);
        }
      }
      return failing.test(call);
    }

    List<Finding.Kind> problems() {
      BrokerInternals parts = broker.broker().internals();
      return new Reporter(parts.node(), transactions, parts.around())
          .report(List.of()).features().problems().stream().map(Problem::kind).toList();
    }

    private Topic topic(String name) {
      return broker.topics().find(name).orElseThrow();
    }

    PartitionLog log(String topic) {
      return broker.log(topic(topic), 0);
    }

    /** Each log has one segment. */
    private Path activeFile(String topic) {
      return log(topic).directory().resolve("%020d.log".formatted(log(topic).view().start()));
    }

    Run withNewProducer() throws IOException {
      assertThat(producer.start()).isEqualTo(Errors.NONE);
      sequence = 0;
      return this;
    }

    Run write(String value) throws IOException {
      clock.advanceMs(1);
      assertThat(producer.add(new TopicPartition(ORDERS, 0))).isEqualTo(Errors.NONE);
      int next = version == KEEPS_EPOCH ? sequence++ : 0;
      assertThat(producer.write(topic(ORDERS), 0, next, value).errorCode()).isZero();
      clock.advanceMs(1);
      return this;
    }

    Run commit() throws IOException {
      return completed(producer.commit());
    }

    Run abort() throws IOException {
      return completed(producer.abort());
    }

    private Run completed(Errors result) {
      assertThat(result).isEqualTo(Errors.NONE);
      await(() ->
          TestBroker.await(transactions.describe("id")).transactionState().startsWith("Comp"));
      return this;
    }

    Run deleteAll() throws IOException {
      assertThat(log(ORDERS).dropSegmentsBelow(log(ORDERS).view().end())).isOne();
      return this;
    }

    Run writeBack(String topic) {
      durableBytes.put(activeFile(topic), log(topic).sizeBytes());
      return this;
    }

    void cutPower() throws IOException {
      disk = disk.snapshot();
      for (String topic : List.of(ORDERS, STATES)) {
        try (DiskFile file = disk.open(activeFile(topic))) {
          file.truncate(durableBytes.getOrDefault(activeFile(topic), 0L));
        }
      }
    }

    List<String> committed() throws IOException {
      return ServedRecords.of(broker, topic(ORDERS)).committed().values().stream()
          .map(line -> line.substring(line.lastIndexOf(' ') + 1))
          .toList();
    }

    @Override
    public void close() throws IOException {
      producerId = producer.producerId();
      epoch = producer.epoch();
      producer.close();
      broker.close();
    }
  }
}
