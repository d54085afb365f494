package io.tidelog.handler;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.config.SystemLimits;
import io.tidelog.coordinator.ProducerClaim;
import io.tidelog.coordinator.txn.ProducerGrant;
import io.tidelog.coordinator.txn.StartingProducer;
import io.tidelog.storage.limit.Limit;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.HeartbeatResponse;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupResponse;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetCommitResponse;
import org.apache.kafka.common.requests.SyncGroupRequest;
import org.apache.kafka.common.requests.SyncGroupResponse;
import org.apache.kafka.server.common.TransactionVersion;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the coordinators count is given back, and their timeouts ignore steps of the wall clock. */
class CoordinatorLimitsTest {
  private static final int SESSION_MS = 30_000;
  private static final long DAY_MS = 86_400_000;

  private GroupServer server;
  private Limits limits;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    server = GroupServer.start(directory, Map.of("tidelog.max.group.member.bytes", "50000"));
    server.join(server.groups.ready());
    limits = server.topics.limits();
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  private JoinGroupResponseData join(String group, String memberId) {
    JoinGroupRequestData request =
        new JoinGroupRequestData()
            .setGroupId(group)
            .setMemberId(memberId)
            .setProtocolType("other")
            .setSessionTimeoutMs(SESSION_MS)
            .setRebalanceTimeoutMs(SESSION_MS);
    request
        .protocols()
        .add(
            new JoinGroupRequestData.JoinGroupRequestProtocol()
                .setName("p")
                .setMetadata(new byte[30_000]));
    return server.ask(new JoinGroupRequest(request, (short) 5), JoinGroupResponse.class).data();
  }

  private String stableMember(String group) {
    String id = join(group, "").memberId();
    assertThat(join(group, id).errorCode()).isZero();
    SyncGroupRequestData sync =
        new SyncGroupRequestData().setGroupId(group).setMemberId(id).setGenerationId(1);
    assertThat(server.ask(new SyncGroupRequest(sync, (short) 3), SyncGroupResponse.class).error())
        .isEqualTo(Errors.NONE);
    return id;
  }

  private Errors heartbeat(String group, String id) {
    HeartbeatRequestData request =
        new HeartbeatRequestData().setGroupId(group).setMemberId(id).setGenerationId(1);
    return server
        .ask(new HeartbeatRequest.Builder(request).build(), HeartbeatResponse.class)
        .error();
  }

  @Test
  void a_member_that_never_completes_its_join_counts_until_its_session_ends() {
    assertThat(join("a", "").errorCode()).isEqualTo(Errors.MEMBER_ID_REQUIRED.code());
    assertThat(join("b", "").errorCode()).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED.code());
    server.time.advanceMs(SESSION_MS + 1);
    assertThat(join("b", "").errorCode()).isEqualTo(Errors.MEMBER_ID_REQUIRED.code());
  }

  @Test
  void a_member_that_vanishes_is_not_counted_although_nobody_else_joins() {
    join("a", "");
    assertThat(limits.groupMemberBytes().used()).isGreaterThan(30_000);

    server.time.advanceMs(2 * SESSION_MS + 1);

    assertThat(limits.groupMemberBytes().used()).isLessThan(1_000);
  }

  /** Four tasks take a new id every minute, and ten groups an hour commit 100 offsets. */
  @Test
  void a_week_of_new_transactional_ids_and_groups_takes_under_half_of_the_pool_at_256_mib() {
    server.createTopic("orders", 100);
    server.join(
        server.transactions.start(
            new StartingProducer("orders-sink-3-10079", 60_000, Optional.empty()), null));
    OffsetCommitRequestTopic topic = new OffsetCommitRequestTopic().setName("orders");
    for (int i = 0; i < 100; i++) {
      topic.partitions().add(new OffsetCommitRequestPartition().setPartitionIndex(i));
    }
    OffsetCommitRequestData commit =
        new OffsetCommitRequestData()
            .setGroupId("anonymous." + new UUID(1, 1))
            .setTopics(List.of(topic));
    assertThat(
            server
                .ask(new OffsetCommitRequest(commit, (short) 8), OffsetCommitResponse.class)
                .errorCounts())
        .containsOnlyKeys(Errors.NONE);
    Limits small =
        new Limits(
            new ServerSettings(Map.of()),
            new SystemLimits(1024, 0, -1, 256 << 20, 0),
            new Limit.Reporting(line -> {}, () -> 0));

    small.transactionalIds().add(7 * 24 * 60 * 4 * limits.transactionalIds().used());
    small.groups().add(7 * 24 * 10 * limits.groups().used());
    small.committedOffsetBytes().add(7 * 24 * 10 * limits.committedOffsetBytes().used());

    assertThat(small.all()).noneMatch(Limit::isNear);
    assertThat(small.pool().used()).isBetween(small.pool().max() / 4, small.pool().max() / 2);
  }

  @Test
  void groups_that_are_deleted_with_their_topic_are_no_longer_counted() {
    stableMember("a");
    assertThat(limits.groups().used()).isOne();

    server.deleteTopic("__consumer_offsets");
    server.join(server.groups.ready());

    server.await(() -> limits.groups().used() + limits.groupMemberBytes().used() == 0);
  }

  @Test
  void above_the_limit_a_member_rejoins_and_its_leaving_makes_room() {
    String id = stableMember("a");
    assertThat(limits.groupMemberBytes().used()).isGreaterThan(50_000);
    assertThat(join("a", id).errorCode()).isZero();

    List<MemberIdentity> leaving = List.of(new MemberIdentity().setMemberId(id));
    server.ask(new LeaveGroupRequest.Builder("a", leaving).build(), LeaveGroupResponse.class);
    assertThat(limits.groupMemberBytes().used()).isLessThan(1_000);
  }

  @Test
  void a_large_assignment_must_fit_and_a_usual_one_is_never_rejected() {
    String id = join("a", "").memberId();
    assertThat(join("a", id).errorCode()).isZero();

    assertThat(sync(id, 20_000)).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED);
    limits.groupMemberBytes().add(50_000);
    assertThat(sync(id, 1_024)).isEqualTo(Errors.NONE);
  }

  private Errors sync(String id, int assignmentBytes) {
    SyncGroupRequestData sync =
        new SyncGroupRequestData().setGroupId("a").setMemberId(id).setGenerationId(1);
    sync.assignments()
        .add(
            new SyncGroupRequestData.SyncGroupRequestAssignment()
                .setMemberId(id)
                .setAssignment(new byte[assignmentBytes]));
    return server.ask(new SyncGroupRequest(sync, (short) 3), SyncGroupResponse.class).error();
  }

  @Test
  void a_member_that_heartbeats_stays_when_the_wall_clock_steps_a_day_forward() {
    String id = stableMember("a");
    for (int beat = 0; beat < 6; beat++) {
      server.time.advanceMs(SESSION_MS / 3);
      assertThat(heartbeat("a", id)).isEqualTo(Errors.NONE);
      server.time.setForwardMs(DAY_MS);
    }
  }

  @Test
  void a_transaction_times_out_by_elapsed_time_and_then_counts_no_partitions() {
    server.createTopic("t", 2);
    ProducerGrant grant =
        server.join(
            server.transactions.start(new StartingProducer("id", 60_000, Optional.empty()), null));
    server.join(
        server.transactions.addPartitions(
            new ProducerClaim("id", grant.producerId(), grant.producerEpoch()),
            Set.of(new TopicPartition("t", 0), new TopicPartition("t", 1)),
            TransactionVersion.TV_2));

    server.time.setForwardMs(DAY_MS);
    server.join(server.transactions.expireNow());
    assertThat(server.join(server.transactions.describe("id")).transactionState())
        .isEqualTo("Ongoing");
    assertThat(limits.transactionPartitions().used()).isEqualTo(2);

    server.time.advanceMs(60_001);
    server.join(server.transactions.expireNow());
    server.await(() ->
        server.join(server.transactions.describe("id")).transactionState().equals("CompleteAbort"));
    assertThat(limits.transactionPartitions().used()).isZero();

    server.time.setForwardMs(8 * DAY_MS);
    server.join(server.transactions.expireNow());
    assertThat(limits.transactionalIds().used()).isZero();
    assertThat(limits.transactionalIds().bytes()).isZero();
    assertThat(limits.transactionPartitions().bytes()).isZero();
  }
}
