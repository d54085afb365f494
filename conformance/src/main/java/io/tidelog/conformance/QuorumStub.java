package io.tidelog.conformance;

import io.tidelog.cluster.raft.RaftNode;
import kafka.raft.KafkaRaftManager;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.raft.RaftLog;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Stands in for Kafka's Raft manager, Raft log and metadata loader. A single node has only an
 * image.
 */
record QuorumStub(Node node) {
  @SuppressWarnings("unchecked") // A class literal has no type argument.
  KafkaRaftManager<ApiMessageAndVersion> asRaftManager() {
    return Stubs.of(KafkaRaftManager.class, this);
  }

  public KafkaRaftClient<ApiMessageAndVersion> client() {
    return node.part(RaftNode.class)
        .orElseThrow(() -> new NeedsInternals("KafkaRaftClient"))
        .client();
  }

  public RaftLog raftLog() {
    return Stubs.of(RaftLog.class, this);
  }

  public LogOffsetMetadata endOffset() {
    return new LogOffsetMetadata(
        node.part(RaftNode.class)
            .map(raft -> raft.client().logEndOffset())
            .orElseGet(() -> node.image().offset() + 1));
  }

  public long lastAppliedOffset() {
    return node.part(RaftNode.class)
        .map(raft -> raft.loader().lastAppliedOffset())
        .orElseGet(() -> node.image().offset());
  }
}
