package io.tidelog.bench.wire;

import java.io.IOException;
import java.util.List;
import javax.net.SocketFactory;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/** The only member of a classic group. It fetches nothing, so hundreds fit in one process. */
public final class GroupMember implements AutoCloseable {
  private static final short FIND_COORDINATOR = 1;
  private static final short JOIN_GROUP = 3;
  private static final short SYNC_GROUP = 1;
  private static final short HEARTBEAT = 1;
  private static final short OFFSET_COMMIT = 5;
  private static final short LEAVE_GROUP = 1;
  private static final int SESSION_MS = 45_000;
  private static final int ATTEMPTS = 600;
  private static final long RETRY_MS = 100;

  private final StreamConnection connection;
  private final String group;
  private final List<TopicPartition> partitions;
  private final JoinGroupResponseData joined;
  private long offset;

  private GroupMember(
      StreamConnection connection,
      String group,
      List<TopicPartition> partitions,
      JoinGroupResponseData joined) {
    this.connection = connection;
    this.group = group;
    this.partitions = partitions;
    this.joined = joined;
  }

  /**
   * Joins a new group, and retries while its coordinator is created or loads.
   *
   * @param port of any broker
   * @param partitions of one topic, which the member assigns to itself
   */
  public static GroupMember join(
      SocketFactory sockets, int port, String group, List<TopicPartition> partitions)
      throws IOException, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      var found = findCoordinator(sockets, port, group);
      short error = found.errorCode();
      if (error == Errors.NONE.code()) {
        var connection = new StreamConnection(sockets, found.port(), group);
        var joined = askToJoin(connection, group, partitions.get(0).topic());
        error = joined.errorCode();
        if (error == Errors.NONE.code()) {
          GroupMember member = new GroupMember(connection, group, partitions, joined);
          member.sync();
          return member;
        }
        connection.close();
      }
      if (attempt == ATTEMPTS
          || !(Errors.forCode(error).exception() instanceof RetriableException)) {
        RefusedException.throwIfError("Joining " + group, error, null);
      }
      Pause.millis(RETRY_MS);
    }
  }

  private static FindCoordinatorResponseData findCoordinator(
      SocketFactory sockets, int port, String group) throws IOException {
    try (var connection = new StreamConnection(sockets, port, group)) {
      var request = new FindCoordinatorRequestData().setKey(group);
      return new FindCoordinatorResponseData(
          connection.ask(ApiKeys.FIND_COORDINATOR, FIND_COORDINATOR, request), FIND_COORDINATOR);
    }
  }

  private static JoinGroupResponseData askToJoin(
      StreamConnection connection, String group, String topic) throws IOException {
    var request =
        new JoinGroupRequestData()
            .setGroupId(group)
            .setSessionTimeoutMs(SESSION_MS)
            .setRebalanceTimeoutMs(SESSION_MS)
            .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE);
    var subscription = new ConsumerPartitionAssignor.Subscription(List.of(topic));
    byte[] metadata = Utils.toArray(ConsumerProtocol.serializeSubscription(subscription));
    request.protocols().add(new JoinGroupRequestProtocol().setName("range").setMetadata(metadata));
    return new JoinGroupResponseData(
        connection.ask(ApiKeys.JOIN_GROUP, JOIN_GROUP, request), JOIN_GROUP);
  }

  private void sync() throws IOException {
    var assignment = new ConsumerPartitionAssignor.Assignment(partitions);
    var own =
        new SyncGroupRequestAssignment()
            .setMemberId(joined.memberId())
            .setAssignment(Utils.toArray(ConsumerProtocol.serializeAssignment(assignment)));
    var request =
        new SyncGroupRequestData()
            .setGroupId(group)
            .setGenerationId(joined.generationId())
            .setMemberId(joined.memberId())
            .setAssignments(List.of(own));
    var body = connection.ask(ApiKeys.SYNC_GROUP, SYNC_GROUP, request);
    RefusedException.throwIfError(
        "SyncGroup", new SyncGroupResponseData(body, SYNC_GROUP).errorCode(), null);
  }

  public void heartbeat() throws IOException {
    var request =
        new HeartbeatRequestData()
            .setGroupId(group)
            .setGenerationId(joined.generationId())
            .setMemberId(joined.memberId());
    var body = connection.ask(ApiKeys.HEARTBEAT, HEARTBEAT, request);
    RefusedException.throwIfError(
        "Heartbeat", new HeartbeatResponseData(body, HEARTBEAT).errorCode(), null);
  }

  /** Commits a new offset for each of its partitions. */
  public void commit() throws IOException {
    offset++;
    var topic = new OffsetCommitRequestTopic().setName(partitions.get(0).topic());
    for (TopicPartition partition : partitions) {
      topic
          .partitions()
          .add(
              new OffsetCommitRequestPartition()
                  .setPartitionIndex(partition.partition())
                  .setCommittedOffset(offset));
    }
    var request =
        new OffsetCommitRequestData()
            .setGroupId(group)
            .setGenerationIdOrMemberEpoch(joined.generationId())
            .setMemberId(joined.memberId())
            .setTopics(List.of(topic));
    var body = connection.ask(ApiKeys.OFFSET_COMMIT, OFFSET_COMMIT, request);
    for (var each :
        new OffsetCommitResponseData(body, OFFSET_COMMIT).topics().get(0).partitions()) {
      RefusedException.throwIfError("OffsetCommit", each.errorCode(), null);
    }
  }

  /** Leaves the group, so that no session expires during a later load. */
  @Override
  public void close() throws IOException {
    try (connection) {
      var request = new LeaveGroupRequestData().setGroupId(group).setMemberId(joined.memberId());
      var body = connection.ask(ApiKeys.LEAVE_GROUP, LEAVE_GROUP, request);
      RefusedException.throwIfError(
          "LeaveGroup", new LeaveGroupResponseData(body, LEAVE_GROUP).errorCode(), null);
    }
  }
}
