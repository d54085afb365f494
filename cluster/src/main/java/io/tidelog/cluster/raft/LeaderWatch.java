package io.tidelog.cluster.raft;

import io.tidelog.cluster.net.NodeContext;
import java.util.List;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.EndQuorumEpochRequestData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.RaftRequest;

/**
 * Ends a voter's wait for the fetch timeout when connections to the leader keep failing.
 *
 * <p>It passes the local Raft client the EndQuorumEpoch request that the leader would have sent at
 * shutdown. That only starts a pre-vote, which fails while a majority still follows the leader.
 */
final class LeaderWatch {
  /** Longer than it takes to replace a connection that was closed once. */
  private static final long PATIENCE_MS = 200;

  /** Voters notice a crash at the same time, and would split the vote if they acted together. */
  private static final long STAGGER_MS = 100;

  private static final int STAGGER_SLOTS = 7;
  private static final long NOT_FAILING = Long.MIN_VALUE;

  private final NodeContext context;
  private final KafkaRaftClient<?> client;
  private final ListenerName listener;
  private final long delayMs;

  /** The last epoch whose leader has responded. Before that, a failure may be a stale backoff. */
  private int reachedEpoch = -1;

  private long failingSinceMs = NOT_FAILING;

  LeaderWatch(NodeContext context, KafkaRaftClient<?> client, ListenerName listener) {
    this.context = context;
    this.client = client;
    this.listener = listener;
    this.delayMs = PATIENCE_MS + STAGGER_MS * (context.nodeId() % STAGGER_SLOTS);
  }

  /**
   * @param failure null if the node responded
   */
  synchronized void requestEnded(Node destination, Throwable failure) {
    LeaderAndEpoch leader = client.leaderAndEpoch();
    if (destination == null || !leader.isLeader(destination.id())) {
      return;
    }
    if (failure == null) {
      reachedEpoch = leader.epoch();
      failingSinceMs = NOT_FAILING;
    } else if (failure instanceof NetworkException && reachedEpoch == leader.epoch()) {
      long nowMs = context.time().hiResClockMs();
      if (failingSinceMs == NOT_FAILING) {
        failingSinceMs = nowMs;
      } else if (nowMs - failingSinceMs >= delayMs) {
        failingSinceMs = nowMs;
        endEpoch(destination.id(), leader.epoch());
      }
    }
  }

  private void endEpoch(int leaderId, int epoch) {
    EndQuorumEpochRequestData.ReplicaInfo self =
        new EndQuorumEpochRequestData.ReplicaInfo()
            .setCandidateId(context.nodeId())
            .setCandidateDirectoryId(Uuid.ZERO_UUID);
    EndQuorumEpochRequestData.PartitionData partition =
        new EndQuorumEpochRequestData.PartitionData()
            .setLeaderId(leaderId)
            .setLeaderEpoch(epoch)
            .setPreferredCandidates(List.of(self));
    EndQuorumEpochRequestData request =
        new EndQuorumEpochRequestData()
            .setClusterId(context.clusterId())
            .setTopics(
                List.of(
                    new EndQuorumEpochRequestData.TopicData()
                        .setTopicName(Topic.CLUSTER_METADATA_TOPIC_NAME)
                        .setPartitions(List.of(partition))));
    short version = ApiKeys.END_QUORUM_EPOCH.latestVersion(false);
    client.handle(
        new RaftRequest.Inbound(listener, -1, version, request, context.time().milliseconds()));
  }
}
