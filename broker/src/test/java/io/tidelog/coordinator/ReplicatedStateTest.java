package io.tidelog.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.checkpoint.TopicId;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.coordinator.LedPartitions.Led;
import io.tidelog.disk.NioDisk;
import io.tidelog.log.AppendSource;
import io.tidelog.log.LogSettings;
import io.tidelog.log.PartitionLog;
import io.tidelog.replica.Partition;
import io.tidelog.replication.Leader;
import io.tidelog.replication.LeaderHost;
import io.tidelog.store.LogStore;
import io.tidelog.store.StoreEvents;
import io.tidelog.store.StoreSettings;
import io.tidelog.store.Surroundings;
import java.io.IOException;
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

  private final MovedTime time = new MovedTime();
  private final LedPartitions led = new LedPartitions();
  private final StateWriter writer = new StateWriter(led, OffsetsLog.ADMITS_ALL);
  private final Playback playback = new Playback();
  private LogStore store;
  private PartitionLog log;
  private Leader leader;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException {
    store =
        LogStore.open(
            List.of(directory),
            StoreSettings.DEFAULTS.inCluster(),
            new Surroundings(
                new NioDisk(), time, new SplittableRandom(1), time, StoreEvents.SILENT));
    log =
        store.create(
            new TopicPartition(OffsetsLog.NAME.topic(), 0),
            new TopicId(1, 2),
            LogSettings.of(Map.of()));
  }

  @AfterEach
  void close() throws IOException {
    store.close();
  }

  private Led elect(int epoch) {
    if (leader != null) {
      leader.close();
    }
    PartitionRegistration state =
        new PartitionRegistration.Builder()
            .setReplicas(new int[] {SELF, FOLLOWER})
            .setDirectories(DirectoryId.unassignedArray(2))
            .setIsr(new int[] {SELF, FOLLOWER})
            .setLeader(SELF)
            .setLeaderRecoveryState(LeaderRecoveryState.RECOVERED)
            .setLeaderEpoch(epoch)
            .setPartitionEpoch(epoch)
            .build();
    leader = Leader.begin(log, SELF, state, 2, new Host());
    return led.add(new Partition(0, epoch, log, state, leader, null));
  }

  private Led electWithUncommittedRecords() throws IOException {
    elect(1);
    log.append(OffsetsLog.commits(0, 3).buffer(), 1, AppendSource.COORDINATOR);
    return elect(2);
  }

  private CompletableFuture<LoadSummary> load() {
    return new StateLoader<>(
            led, Runnable::run, new ClockTime(time), 1_000, new GroupCoordinatorRecordSerde())
        .load(OffsetsLog.NAME, playback);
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
    public long brokerEpoch() {
      return BROKER_EPOCH;
    }

    @Override
    public CompletableFuture<AlterPartitionResponseData.PartitionData> alterPartition(
        Uuid topicId, AlterPartitionRequestData.PartitionData proposal) {
      throw new AssertionError("The ISR should not change");
    }
  }
}
