package io.tidelog.handler.admin;

import io.tidelog.handler.common.Brokers;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/** Describes the partitions of a cluster to the clients of one listener. */
record ClusterView(MetadataImage image, String listener) {
  private static final short FIRST_METADATA_WITH_OFFLINE_REPLICAS = 1;
  private static final short FIRST_METADATA_WITH_LISTENER_ERROR = 6;
  private static final int NO_LEADER = -1;

  /**
   * The broker that clients should send controller requests to. Every broker forwards them, and the
   * client has just reached this one.
   */
  static int controllerId(List<Node> alive, int thisNode) {
    if (alive.stream().anyMatch(node -> node.id() == thisNode)) {
      return thisNode;
    }
    return alive.isEmpty() ? -1 : alive.get(0).id();
  }

  MetadataResponsePartition metadata(int index, PartitionRegistration state, short version) {
    MetadataResponsePartition partition =
        new MetadataResponsePartition()
            .setPartitionIndex(index)
            .setLeaderId(leader(state))
            .setLeaderEpoch(state.leaderEpoch)
            .setReplicaNodes(Replicas.toList(state.replicas))
            .setIsrNodes(Replicas.toList(state.isr))
            .setOfflineReplicas(offline(state));
    if (version < FIRST_METADATA_WITH_OFFLINE_REPLICAS) {
      // These clients expect every replica among the brokers of the response.
      partition.setReplicaNodes(reachable(state.replicas)).setIsrNodes(reachable(state.isr));
    }
    if (partition.leaderId() == NO_LEADER) {
      boolean lacksListener =
          Brokers.isAlive(image, state.leader) && version >= FIRST_METADATA_WITH_LISTENER_ERROR;
      Errors error = lacksListener ? Errors.LISTENER_NOT_FOUND : Errors.LEADER_NOT_AVAILABLE;
      partition.setErrorCode(error.code());
    } else if (partition.replicaNodes().size() < state.replicas.length) {
      partition.setErrorCode(Errors.REPLICA_NOT_AVAILABLE.code());
    }
    return partition;
  }

  DescribeTopicPartitionsResponsePartition description(int index, PartitionRegistration state) {
    return new DescribeTopicPartitionsResponsePartition()
        .setPartitionIndex(index)
        .setLeaderId(leader(state))
        .setLeaderEpoch(state.leaderEpoch)
        .setReplicaNodes(Replicas.toList(state.replicas))
        .setIsrNodes(Replicas.toList(state.isr))
        .setOfflineReplicas(offline(state))
        .setEligibleLeaderReplicas(Replicas.toList(state.elr))
        .setLastKnownElr(Replicas.toList(state.lastKnownElr));
  }

  private int leader(PartitionRegistration state) {
    return isReachable(state.leader) ? state.leader : NO_LEADER;
  }

  private boolean isReachable(int id) {
    BrokerRegistration broker = image.cluster().broker(id);
    return broker != null && !broker.fenced() && broker.listeners().containsKey(listener);
  }

  private List<Integer> reachable(int[] ids) {
    return Replicas.toList(ids).stream().filter(this::isReachable).toList();
  }

  private List<Integer> offline(PartitionRegistration state) {
    List<Integer> offline = new ArrayList<>(0);
    for (int id : state.replicas) {
      if (!isReachable(id) || !image.cluster().broker(id).hasOnlineDir(state.directory(id))) {
        offline.add(id);
      }
    }
    return offline;
  }
}
