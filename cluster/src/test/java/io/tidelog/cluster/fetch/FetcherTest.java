package io.tidelog.cluster.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replication.Follower;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A fetcher with real logs, a scripted leader and a clock that the test moves. */
class FetcherTest {
  private static final Uuid TOPIC_ID = new Uuid(7, 8);
  private static final int SESSION = 55;
  private static final int EPOCH = 3;
  private static final int LESS_THAN_A_BATCH = 100;
  private static final LogSettings FSYNC = LogSettings.of(Map.of("tidelog.durability", "fsync"));

  private final SimDisk disk = new SimDisk(1);
  private final Queue<Reply> replies = new ArrayDeque<>();
  private final Host host = new Host();
  private final Fetcher fetcher = new Fetcher(2, host);
  private LogStore store;

  /** The jobs of the logs that have begun. They end around each step, unless they are held. */
  private final Queue<Runnable> jobs = new ArrayDeque<>();

  private boolean holdsJobs;

  /** The last Fetch. */
  private FetchRequestData request;

  private interface Reply {
    ApiMessage to(BooleanSupplier isObsolete) throws IOException;
  }

  @BeforeEach
  void openStore() throws IOException {
    store =
        LogStore.open(
            List.of(Path.of("/data")),
            StoreSettings.DEFAULTS.withReservedBytes(0).inCluster(),
            new Surroundings(
                disk,
                InstantSource.system(),
                new SplittableRandom(1),
                new Jobs(),
                StoreEvents.SILENT));
  }

  @AfterEach
  void closeStore() throws IOException {
    store.close();
    assertThat(replies).as("responses that were not requested").isEmpty();
  }

  private FollowedPartition follow(int index) throws IOException {
    return follow(index, LogSettings.DEFAULTS);
  }

  private FollowedPartition follow(int index, LogSettings settings) throws IOException {
    return follow(store.create(new TopicPartition("t", index), new TopicId(7, 8), settings), EPOCH);
  }

  private FollowedPartition follow(PartitionLog log, int epoch) {
    FollowedPartition partition =
        new FollowedPartition(
            new FollowedPartition.Key(TOPIC_ID, log.topicPartition().partition()),
            "t",
            Follower.begin(log, epoch));
    fetcher.add(partition);
    return partition;
  }

  private static PartitionData records(int index, long offset, int epoch, long highWatermark) {
    return new PartitionData()
        .setPartitionIndex(index)
        .setHighWatermark(highWatermark)
        .setLogStartOffset(0)
        .setRecords(
            MemoryRecords.withRecords(
                offset, Compression.NONE, epoch, new SimpleRecord(1, new byte[100])));
  }

  private static FetchResponseData response(int sessionId, PartitionData... partitions) {
    return new FetchResponseData()
        .setSessionId(sessionId)
        .setResponses(
            List.of(
                new FetchResponseData.FetchableTopicResponse()
                    .setTopicId(TOPIC_ID)
                    .setPartitions(List.of(partitions))));
  }

  /** One round in which the leader sends these partitions. */
  private void round(PartitionData... partitions) {
    replies.add(isObsolete -> response(SESSION, partitions));
    assertThat(step()).isZero();
  }

  private long step() {
    long pauseMs = FetcherThread.step(fetcher, new ScriptedLeader());
    return endJobs() && pauseMs > 0 ? step() : pauseMs;
  }

  /** Returns whether any has ended. */
  private boolean endJobs() {
    boolean ends = !holdsJobs && !jobs.isEmpty();
    while (ends && !jobs.isEmpty()) {
      jobs.remove().run();
    }
    return ends;
  }

  private List<FetchPartition> sent() {
    return request.topics().stream().flatMap(topic -> topic.partitions().stream()).toList();
  }

  /** PARTITION@OFFSET of each partition in the last request. */
  private List<String> positions() {
    return sent().stream().map(each -> each.partition() + "@" + each.fetchOffset()).toList();
  }

  private List<Integer> forgotten() {
    return request.forgottenTopicsData().stream()
        .flatMap(topic -> topic.partitions().stream())
        .toList();
  }

  @Test
  void an_idle_partition_whose_log_has_closed_is_no_longer_fetched() throws IOException {
    FollowedPartition failed = follow(0);
    follow(1);
    round();

    failed.follower.log().abandon();
    host.nowMs += 1000;
    round();

    assertThat(forgotten()).containsExactly(0);
  }

  @Test
  void records_of_an_old_format_stall_a_partition_with_the_reason_until_they_are_gone()
      throws IOException {
    FollowedPartition partition = follow(0);
    round(
        records(0, 0, EPOCH, 1)
            .setRecords(
                MemoryRecords.withRecords(
                    (byte) 1, Compression.NONE, new SimpleRecord(1, new byte[1]))));
    assertThat(partition.follower.stallReason()).contains("message format 1 at offset 0");

    host.nowMs += 1000;
    round(records(0, 0, EPOCH, 1));
    assertThat(partition.follower.stallReason()).isNull();
  }

  @Test
  void a_denial_that_lasts_is_reported_until_a_fetch_works() throws IOException {
    FollowedPartition partition = follow(0);
    for (int i = 0; i < 9; i++) {
      assertThat(fetcher.lastingFailure(partition)).isEmpty();
      round(new PartitionData().setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code()));
      host.nowMs += 1000;
    }
    assertThat(fetcher.lastingFailure(partition).orElseThrow()).contains("ClusterAction");

    round(records(0, 0, EPOCH, 1));
    assertThat(fetcher.lastingFailure(partition)).isEmpty();
  }

  /** Sends 50 partitions a new log start offset, and counts the writes of its checkpoint. */
  private AtomicInteger deleteRecords(boolean isInIsr) throws IOException {
    PartitionData[] partitions = new PartitionData[50];
    for (int i = 0; i < partitions.length; i++) {
      follow(i).follower.setInIsr(isInIsr);
      partitions[i] = records(i, 0, EPOCH, 1).setLogStartOffset(1);
    }
    AtomicInteger writes = new AtomicInteger();
    disk.failWhen(call -> {
      if (call.kind() == DiskCall.Kind.WRITE && call.path().toString().contains("log-start")) {
        writes.incrementAndGet();
      }
      return false;
    });
    round(partitions);
    round();
    return writes;
  }

  @Test
  void a_follower_outside_the_isr_saves_all_log_start_offsets_once_before_it_fetches_again()
      throws IOException {
    assertThat(deleteRecords(false)).hasValue(1);
    assertThat(sent()).hasSize(50).allMatch(partition -> partition.logStartOffset() == 1);
  }

  @Test
  void a_follower_in_the_isr_fetches_on_and_reports_log_start_offsets_after_one_write()
      throws IOException {
    holdsJobs = true;
    AtomicInteger writes = deleteRecords(true);
    assertThat(sent())
        .hasSize(50)
        .allMatch(partition -> partition.fetchOffset() == 1 && partition.logStartOffset() == 0);
    assertThat(request.maxWaitMs()).isEqualTo(100);

    holdsJobs = false;
    endJobs();
    host.nowMs += 100;
    round();

    assertThat(sent()).hasSize(50).allMatch(partition -> partition.logStartOffset() == 1);
    assertThat(request.maxWaitMs()).isEqualTo(host.settings().maxWaitMs());
    assertThat(writes).hasValue(1);
  }

  @Test
  void a_request_names_only_the_partitions_that_changed() throws IOException {
    for (int i = 0; i < 50; i++) {
      follow(i);
    }
    round(records(7, 0, EPOCH, 0));
    assertThat(sent()).hasSize(50);
    assertThat(request.sessionEpoch()).isZero();
    assertThat(request.replicaState().replicaId()).isEqualTo(1);
    assertThat(request.replicaState().replicaEpoch()).isEqualTo(99);

    round();
    assertThat(positions()).containsExactly("7@1");
    assertThat(sent().get(0).lastFetchedEpoch()).isEqualTo(EPOCH);
    assertThat(sent().get(0).currentLeaderEpoch()).isEqualTo(EPOCH);
    assertThat(request.sessionId()).isEqualTo(SESSION);
    assertThat(request.sessionEpoch()).isEqualTo(1);

    host.nowMs += 5000;
    round();
    assertThat(positions()).isEmpty();
    assertThat(request.sessionEpoch()).isEqualTo(2);
  }

  @Test
  void a_lost_connection_or_session_is_followed_by_a_full_request() throws IOException {
    follow(0);
    follow(1);
    round();
    replies.add(isObsolete -> {
      throw new IOException("Connection reset");
    });
    assertThat(step()).isEqualTo(10);

    replies.add(isObsolete ->
        new FetchResponseData().setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code()));
    assertThat(step()).isEqualTo(20);
    assertThat(sent()).hasSize(2);
    assertThat(request.sessionId()).isEqualTo(SESSION);

    round();
    assertThat(sent()).hasSize(2);
    assertThat(request.sessionId()).isZero();
    assertThat(request.sessionEpoch()).isZero();
  }

  @Test
  void without_a_session_the_partition_that_got_records_goes_last() throws IOException {
    follow(0);
    follow(1);
    follow(2);
    replies.add(isObsolete -> response(0, records(0, 0, EPOCH, 0)));
    replies.add(isObsolete -> response(0, records(1, 0, EPOCH, 0)));
    replies.add(isObsolete -> response(0));

    IntStream.range(0, 3).forEach(i -> step());

    assertThat(positions()).containsExactly("2@0", "0@1", "1@1");
  }

  @Test
  void an_error_pauses_only_its_partition_and_for_longer_each_time() throws IOException {
    follow(0);
    follow(1);
    round();
    List<Integer> pauses = new ArrayList<>();
    for (int i = 0; i < 9; i++) {
      round(FetchResponse.partitionResponse(0, Errors.UNKNOWN_LEADER_EPOCH));
      round(records(1, i, EPOCH, 0));
      assertThat(forgotten()).containsExactly(0);
      pauses.add(request.maxWaitMs());
      host.nowMs += request.maxWaitMs();
    }

    round();

    assertThat(pauses).containsExactly(10, 20, 40, 80, 160, 200, 200, 200, 200);
    assertThat(positions()).containsExactly("1@9", "0@0");
  }

  @Test
  void a_response_from_before_a_leader_change_is_not_appended() throws IOException {
    FollowedPartition old = follow(0);
    PartitionLog log = old.follower.log();
    replies.add(isObsolete -> {
      old.follower.close();
      fetcher.remove(old);
      follow(log, EPOCH + 1);
      return response(SESSION, records(0, 0, EPOCH, 1));
    });
    step();

    round();

    assertThat(log.view().end()).isZero();
    assertThat(positions()).containsExactly("0@0");
    assertThat(sent().get(0).currentLeaderEpoch()).isEqualTo(EPOCH + 1);
    assertThat(forgotten()).isEmpty();
  }

  @Test
  void a_new_partition_ends_an_idle_request_but_not_two_in_a_row() throws IOException {
    follow(0);
    List<Boolean> obsolete = new ArrayList<>();
    for (int index : List.of(1, 2)) {
      replies.add(isObsolete -> {
        obsolete.add(isObsolete.getAsBoolean());
        follow(index);
        obsolete.add(isObsolete.getAsBoolean());
        return isObsolete.getAsBoolean() ? null : response(SESSION);
      });
      step();
    }

    assertThat(obsolete).containsExactly(false, true, false, false);
    assertThat(positions()).containsExactly("0@0", "1@0");
  }

  @Test
  void a_diverging_epoch_truncates_the_log() throws IOException {
    PartitionLog log = follow(0).follower.log();
    round(records(0, 0, 1, 0));
    round(records(0, 1, 2, 0));
    PartitionData diverging = FetchResponse.partitionResponse(0, Errors.NONE);
    diverging.divergingEpoch().setEpoch(1).setEndOffset(1);

    round(diverging);
    round();

    assertThat(log.view().end()).isEqualTo(1);
    assertThat(positions()).containsExactly("0@1");
    assertThat(sent().get(0).lastFetchedEpoch()).isEqualTo(1);
    assertThat(request.sessionEpoch()).as("the leader repeats its log start offset").isZero();
  }

  @Test
  void a_follower_behind_the_leaders_start_begins_again_there() throws IOException {
    follow(0);
    replies.add(isObsolete ->
        response(SESSION, FetchResponse.partitionResponse(0, Errors.OFFSET_OUT_OF_RANGE)));
    replies.add(isObsolete -> offset(40));
    replies.add(isObsolete -> offset(90));
    step();

    round();

    assertThat(positions()).containsExactly("0@40");
    assertThat(sent().get(0).logStartOffset()).isEqualTo(40);
  }

  @Test
  void a_follower_that_was_out_of_space_begins_again_at_the_leaders_start() throws IOException {
    follow(0);
    disk.limitSpace(50);
    round(records(0, 0, EPOCH, 0));
    disk.limitSpace(1L << 40);
    host.nowMs += 10;
    replies.add(isObsolete ->
        response(SESSION, FetchResponse.partitionResponse(0, Errors.OFFSET_OUT_OF_RANGE)));
    replies.add(isObsolete -> offset(40));
    replies.add(isObsolete -> offset(90));
    step();

    round();

    assertThat(positions()).containsExactly("0@40");
  }

  private static ListOffsetsResponseData offset(long offset) {
    return new ListOffsetsResponseData()
        .setTopics(
            List.of(
                new ListOffsetsResponseData.ListOffsetsTopicResponse()
                    .setName("t")
                    .setPartitions(
                        List.of(
                            new ListOffsetsResponseData.ListOffsetsPartitionResponse()
                                .setOffset(offset)))));
  }

  @Test
  void the_throttle_pauses_all_lagging_partitions_but_none_that_has_caught_up() throws IOException {
    host.throttleBytes = 400;
    follow(0);
    follow(1);
    follow(2);
    round(records(1, 0, EPOCH, 50), records(2, 0, EPOCH, 1));
    round(records(0, 0, EPOCH, 50));

    round();
    assertThat(forgotten()).containsExactlyInAnyOrder(0, 1);
    host.nowMs += 100;
    round();
    assertThat(positions()).isEmpty();

    host.throttleBytes = 1000;
    host.nowMs += 100;
    round();
    assertThat(positions()).containsExactly("1@1", "0@1");
  }

  @Test
  void a_member_of_the_isr_fetches_from_a_new_leader_although_the_throttle_is_exceeded()
      throws IOException {
    host.throttleBytes = -1;
    follow(0).follower.setInIsr(true);
    follow(1);
    round();
    assertThat(positions()).containsExactly("0@0");
  }

  @Test
  void the_throttle_pauses_a_partition_after_its_sync() throws IOException {
    host.throttleBytes = 100;
    follow(0, FSYNC);
    follow(1);
    round(records(0, 0, EPOCH, 50), records(1, 0, EPOCH, 1));

    round();

    assertThat(forgotten()).containsExactly(0);
  }

  @Test
  void a_session_outlasts_a_slow_sync_of_all_its_partitions() throws IOException {
    follow(0, FSYNC);
    holdsJobs = true;
    round(records(0, 0, EPOCH, 0));
    host.nowMs += 20;
    assertThat(step()).isPositive();

    holdsJobs = false;
    endJobs();
    round();

    assertThat(positions()).containsExactly("0@1");
    assertThat(request.sessionEpoch()).isEqualTo(1);
  }

  @Test
  void a_full_disk_acknowledges_nothing_and_fetching_resumes_when_there_is_space()
      throws IOException {
    PartitionLog log = follow(0).follower.log();
    disk.limitSpace(50);
    round(records(0, 0, EPOCH, 0));
    assertThat(step()).isEqualTo(10);

    disk.limitSpace(1L << 40);
    host.nowMs += 10;
    round(records(0, 0, EPOCH, 0));

    assertThat(positions()).containsExactly("0@0");
    assertThat(log.view().end()).isEqualTo(1);
  }

  @Test
  void a_sync_that_ends_within_the_grace_period_changes_no_session() throws IOException {
    PartitionLog log = follow(0, FSYNC).follower.log();
    follow(1);
    holdsJobs = true;
    round(records(0, 0, EPOCH, 0));
    assertThat(step()).isEqualTo(DiskSteps.GRACE_MS);

    holdsJobs = false;
    endJobs();
    round();

    assertThat(log.recoveryPoint()).isEqualTo(1);
    assertThat(positions()).containsExactly("0@1");
    assertThat(request.sessionEpoch()).isEqualTo(1);
    assertThat(request.maxWaitMs()).isEqualTo(host.settings().maxWaitMs());
  }

  @Test
  void a_partition_is_left_out_until_its_sync_ends_and_the_others_go_on() throws IOException {
    follow(0, FSYNC);
    follow(1);
    holdsJobs = true;
    round(records(0, 0, EPOCH, 0));
    host.nowMs += DiskSteps.GRACE_MS;

    round(records(1, 0, EPOCH, 0));
    assertThat(forgotten()).containsExactly(0);
    assertThat(request.maxWaitMs()).as("so that the end of the sync is noticed").isOne();
    host.nowMs += 60_000;
    round();
    assertThat(positions()).containsExactly("1@1");
    assertThat(request.maxWaitMs()).isEqualTo(host.settings().maxWaitMs());

    holdsJobs = false;
    endJobs();
    round();
    assertThat(positions()).containsExactly("0@1");
  }

  @Test
  void the_syncs_of_one_response_wait_for_no_other() throws IOException {
    PartitionData[] partitions = new PartitionData[20];
    for (int i = 0; i < partitions.length; i++) {
      follow(i, FSYNC);
      partitions[i] = records(i, 0, EPOCH, 0);
    }
    holdsJobs = true;

    round(partitions);

    assertThat(jobs).hasSize(partitions.length);
  }

  @Test
  void flush_messages_holds_back_only_its_partition() throws IOException {
    PartitionLog log = follow(0, LogSettings.of(Map.of("flush.messages", "1"))).follower.log();
    follow(1);
    holdsJobs = true;
    round(records(0, 0, EPOCH, 0), records(1, 0, EPOCH, 0));
    host.nowMs += DiskSteps.GRACE_MS;
    round();
    assertThat(positions()).containsExactly("1@1");
    assertThat(log.recoveryPoint()).isZero();

    holdsJobs = false;
    endJobs();

    assertThat(log.recoveryPoint()).isOne();
  }

  @Test
  void a_step_that_waits_holds_a_copy_of_its_records_within_the_size_of_a_response()
      throws IOException {
    PartitionLog copied = follow(0).follower.log();
    follow(1);
    PartitionData afterGap = records(0, 5, EPOCH, 0);
    ByteBuffer received = ((MemoryRecords) afterGap.records()).buffer();
    holdsJobs = true;

    round(afterGap, records(1, 5, EPOCH, 0));
    received.put(new byte[received.remaining()]); // The next response arrives.
    assertThat(jobs).hasSize(1);
    holdsJobs = false;
    endJobs();
    host.nowMs += 100;
    round();

    assertThat(copied.view().end()).isEqualTo(6);
    assertThat(positions()).containsExactlyInAnyOrder("0@6", "1@0");
  }

  @Test
  void a_partition_is_handed_over_only_after_its_step() throws IOException {
    FollowedPartition syncing = follow(0, FSYNC);
    holdsJobs = true;
    round(records(0, 0, EPOCH, 0));
    AtomicInteger handOvers = new AtomicInteger();
    fetcher.handOver(syncing, handOvers::incrementAndGet);
    step();
    assertThat(handOvers).hasValue(0);

    holdsJobs = false;
    endJobs();
    assertThat(handOvers).hasValue(1);
    assertThat(step()).as("it fetches nothing").isPositive();
  }

  @Test
  void a_step_of_an_epoch_that_has_ended_changes_nothing() throws IOException {
    FollowedPartition old = follow(0);
    PartitionLog log = old.follower.log();
    round(records(0, 0, 1, 0));
    PartitionData diverging = FetchResponse.partitionResponse(0, Errors.NONE);
    diverging.divergingEpoch().setEpoch(0).setEndOffset(0);
    holdsJobs = true;
    round(diverging);

    old.follower.close();
    fetcher.remove(old);
    follow(log, EPOCH + 1);
    holdsJobs = false;
    endJobs();
    round();

    assertThat(positions()).containsExactly("0@1");
  }

  private final class Jobs implements Scheduler.Driven {
    @Override
    public void execute(Runnable work) {
      jobs.add(work);
    }

    @Override
    public void after(long delayMs, Runnable work) {
      if (delayMs == 0) {
        jobs.add(work);
      }
    }

    @Override
    public void every(long periodMs, Runnable work) {}

    @Override
    public void close() {}
  }

  private final class ScriptedLeader implements LeaderClient {
    @Override
    public ApiMessage call(Node leader, ApiMessage sent, short version, BooleanSupplier isObsolete)
        throws IOException {
      if (sent instanceof FetchRequestData fetch) {
        request = fetch;
      }
      return replies.remove().to(isObsolete);
    }

    @Override
    public void wakeUp() {}

    @Override
    public void cancel() {}

    @Override
    public void close() {}
  }

  private static final class Host implements FetchHost {
    long nowMs;

    /** What the throttle still allows, or null without a throttle. */
    Integer throttleBytes;

    @Override
    public FetchSettings settings() {
      return new FetchSettings(1, 500, 1, 1 << 20, LESS_THAN_A_BATCH, 200, 30_000, -1, 100 << 20);
    }

    @Override
    public long nowMs() {
      return nowMs;
    }

    @Override
    public int nodeId() {
      return 1;
    }

    @Override
    public long brokerEpoch() {
      return 99;
    }

    @Override
    public short fetchVersion() {
      return 15;
    }

    @Override
    public Optional<Node> endpoint(int brokerId) {
      return Optional.of(new Node(brokerId, "127.0.0.1", 1));
    }

    @Override
    public boolean isThrottled(String topic, int partition) {
      return throttleBytes != null;
    }

    @Override
    public boolean isThrottleExceeded() {
      return throttleBytes < 0;
    }

    @Override
    public void recordThrottled(long bytes, boolean isCatchingUp) {
      throttleBytes -= (int) bytes;
    }
  }
}
