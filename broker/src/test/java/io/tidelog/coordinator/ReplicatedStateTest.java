package io.tidelog.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.coordinator.LedPartitions.Led;
import io.tidelog.disk.NioDisk;
import io.tidelog.replica.LeaderReplica;
import io.tidelog.replica.Partition;
import io.tidelog.replication.Leader;
import io.tidelog.replication.LeaderHost;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.coordinator.common.runtime.CoordinatorLoader.LoadSummary;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordSerde;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.storage.internals.log.VerificationGuard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Loads and writes on a replica whose one follower fetches only when the test says so. */
class ReplicatedStateTest {
  private static final int SELF = 1;
  private static final int FOLLOWER = 2;
  private static final long BROKER_EPOCH = 5;
  private static final TopicPartition NAME = new TopicPartition(OffsetsLog.NAME.topic(), 0);

  @TempDir Path directory;
  private final MovedTime time = new MovedTime();
  private final LedPartitions led = new LedPartitions();
  private final StateWriter writer = new StateWriter(led, OffsetsLog.ADMITS_ALL);
  private final Playback playback = new Playback();
  private LogStore store;
  private PartitionLog log;
  private Leader leader;

  @BeforeEach
  void create() throws IOException {
    open();
    log = store.create(NAME, new TopicId(1, 2), LogSettings.of(Map.of()));
  }

  private void open() throws IOException {
    store =
        LogStore.open(
            List.of(directory),
            StoreSettings.DEFAULTS.inCluster(),
            new Surroundings(
                new NioDisk(), time, new SplittableRandom(1), time, StoreEvents.SILENT));
  }

  @AfterEach
  void close() throws IOException {
    store.close();
  }

  private Led elect(int epoch) {
    return elect(epoch, new int[] {SELF, FOLLOWER}, new int[] {SELF, FOLLOWER});
  }

  private Led elect(int epoch, int[] replicas, int[] isr) {
    if (leader != null) {
      leader.close();
    }
    return led.add(begin(epoch, replicas, isr));
  }

  private Partition begin(int epoch, int[] replicas, int[] isr) {
    PartitionRegistration state =
        new PartitionRegistration.Builder()
            .setReplicas(replicas)
            .setDirectories(DirectoryId.unassignedArray(replicas.length))
            .setIsr(isr)
            .setLeader(SELF)
            .setLeaderRecoveryState(LeaderRecoveryState.RECOVERED)
            .setLeaderEpoch(epoch)
            .setPartitionEpoch(epoch)
            .build();
    leader = Leader.begin(log, SELF, state, isr.length, new Host());
    return new LeaderReplica(0, state, log, leader);
  }

  private Led electWithUncommittedRecords() throws IOException {
    elect(1);
    log.append(OffsetsLog.commits(0, 3).buffer(), 1, AppendSource.COORDINATOR);
    return elect(2);
  }

  private CompletableFuture<LoadSummary> load() {
    return new StateLoader<>(
            led,
            Runnable::run,
            new ClockTime(time, time.platform()),
            1_000,
            new GroupCoordinatorRecordSerde())
        .load(OffsetsLog.NAME, playback)
        .whenComplete((summary, failure) -> {});
  }

  private long append() {
    return writer.append(
        OffsetsLog.NAME, VerificationGuard.SENTINEL, OffsetsLog.commits(0, 1), (short) -1);
  }

  private void replicate() {
    leader.onFetch(FOLLOWER, BROKER_EPOCH, log.view().end(), 0);
  }

  @Test
  void a_load_ends_only_when_the_whole_log_is_committed() throws IOException {
    electWithUncommittedRecords();
    CompletableFuture<LoadSummary> load = load();
    assertThat(load).isNotDone();
    replicate();
    assertThat(load).isCompleted();
    assertThat(playback.offsets).hasSize(3);
  }

  @Test
  void a_load_whose_epoch_ends_settles_and_reports_nothing_to_the_runtime() throws IOException {
    Led loading = electWithUncommittedRecords();
    CompletableFuture<LoadSummary> load = load();
    leader.close();
    assertThat(loading.settled()).isDone();
    assertThat(load).isNotDone();
    assertThat(playback.offsets).isEmpty();
  }

  @Test
  void the_state_of_one_epoch_neither_writes_in_the_next_nor_hears_its_commits() {
    List<Long> heard = new ArrayList<>();
    elect(1);
    writer.registerListener(OffsetsLog.NAME, (partition, offset) -> heard.add(offset));
    append();
    replicate();
    append();

    elect(2);
    assertThatThrownBy(this::append).isInstanceOf(NotLeaderOrFollowerException.class);
    replicate();
    assertThat(log.view().highWatermark()).isEqualTo(2);
    assertThat(heard).containsExactly(1L);
  }

  @Test
  void a_loaded_state_continues_for_as_long_as_no_other_broker_can_have_led() {
    Coordinator coordinator = new Coordinator();
    Elections elections = new Elections(coordinator);
    int[] both = {SELF, FOLLOWER};
    elections.follow(List.of(begin(1, both, both)));
    append();
    Leader first = leader;
    Partition next = begin(2, both, both);
    first.close();
    elections.follow(List.of(next));

    append();
    replicate();
    assertThat(coordinator.loadedEpochs).containsExactly(1);
    assertThat(coordinator.commits).containsExactly(2L);
    assertThat(log.epochAt(1)).isEqualTo(2);

    elections.follow(List.of(begin(4, both, both)));
    assertThat(coordinator.loadedEpochs).containsExactly(1, 4);
  }

  /** Three commits, of which the second has a wrong CRC. */
  private void reopenWithCorruptBatch() throws IOException {
    elect(1);
    for (int i = 0; i < 3; i++) {
      log.append(OffsetsLog.commits(i, 1).buffer(), 1, AppendSource.COORDINATOR);
    }
    replicate();
    Path segment = log.directory().resolve("00000000000000000000.log");
    store.close();
    byte[] bytes = Files.readAllBytes(segment);
    bytes[bytes.length * 2 / 3 - 1] ^= 1;
    Files.write(segment, bytes);
    open();
    log = store.find(NAME).orElseThrow();
  }

  @Test
  void a_load_fails_at_a_corrupt_range_if_there_is_another_replica_even_outside_the_isr()
      throws IOException {
    reopenWithCorruptBatch();
    elect(2, new int[] {SELF, FOLLOWER}, new int[] {SELF});

    assertThatThrownBy(() -> load().getNow(null)).hasCauseInstanceOf(LostOffsetsException.class);
  }

  @Test
  void a_load_that_failed_at_a_corrupt_range_is_wanted_again_only_when_the_range_is_gone()
      throws IOException {
    reopenWithCorruptBatch();
    Led failed = elect(2, new int[] {SELF, FOLLOWER}, new int[] {SELF});
    assertThat(load()).isCompletedExceptionally();

    log.append(OffsetsLog.commits(3, 1).buffer(), 2, AppendSource.COORDINATOR);
    assertThat(failed.needsReload()).isNotDone();
    log.advanceStart(2);
    assertThat(failed.needsReload()).isDone();
  }

  @Test
  void a_load_of_the_only_replica_fails_at_a_corrupt_range_too() throws IOException {
    reopenWithCorruptBatch();
    elect(2, new int[] {SELF}, new int[] {SELF});

    assertThatThrownBy(() -> load().getNow(null)).hasCauseInstanceOf(LostOffsetsException.class);
  }

  private static final class Host implements LeaderHost {
    @Override
    public long nowMs() {
      return 0;
    }

    @Override
    public long maxLagMs() {
      return 30_000;
    }

    @Override
    public long eligibleEpoch(int brokerId) {
      return BROKER_EPOCH;
    }

    @Override
    public boolean assignsDirectories() {
      return true;
    }

    @Override
    public long brokerEpoch() {
      return BROKER_EPOCH;
    }

    @Override
    public CompletableFuture<AlterPartitionResponseData.PartitionData> alterPartition(
        Uuid topicId, AlterPartitionRequestData.PartitionData proposal) {
      throw new AssertionError("The ISR should not change");
    }
  }

  private final class Coordinator implements LazyCoordinator.Hosted {
    final List<Integer> loadedEpochs = new ArrayList<>();
    final List<Long> commits = new ArrayList<>();

    @Override
    public Led lead(Partition partition) {
      loadedEpochs.add(partition.leaderEpoch());
      Led added = led.add(partition);
      writer.registerListener(OffsetsLog.NAME, (name, offset) -> commits.add(offset));
      return added;
    }

    @Override
    public void resign(int partition) {
      led.remove(partition);
    }

    @Override
    public CompletableFuture<Void> settled() {
      return led.allSettled();
    }

    @Override
    public CompletableFuture<?> finish() {
      return settled();
    }

    @Override
    public void close() {}
  }
}
