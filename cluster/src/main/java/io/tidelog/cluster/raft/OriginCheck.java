package io.tidelog.cluster.raft;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.raft.Isolation;
import org.apache.kafka.raft.RaftLog;
import org.apache.kafka.server.common.OffsetAndEpoch;

/**
 * Checks whether a leader's metadata log has the same origin as this node's. A second quorum with
 * the same cluster id repeats the epochs and offsets of the first, so the Raft client would
 * truncate committed records for it, or join the two logs.
 *
 * <p>These rules of Raft hold only within one quorum: a leader has every committed record, and no
 * earlier epoch follows one; it has every batch of its own epoch; and two batches with the same
 * offset and epoch are the same. One fetch tests them all, so the leader may also be Kafka or an
 * earlier release.
 *
 * @param committed a position below which this node's log is committed
 * @param nextEpoch the epoch of this node's batch at that position, or -1 if it has none
 * @param nextCrc the checksum of that batch
 */
record OriginCheck(OffsetAndEpoch committed, int nextEpoch, long nextCrc) {
  /** What an operator does about a second quorum. */
  static final String STEPS =
      "Save the records that clients have written to the second quorum (`tidelog consume`), and stop its nodes."
          + " Move __cluster_metadata-0 out of their directories."
          + " If the nodes use controller.quorum.bootstrap.servers, list all controllers there."
          + " Then start the nodes of the first quorum before the others."
          + " Run `tidelog cluster elect-leaders --unclean` for topics that then lack a leader."
          + " See docs/operate/controllers.md#a-second-quorum.";

  /** Null if the log has no record that is known to be committed. Only for the Raft thread. */
  static OriginCheck of(RaftLog log) {
    OffsetAndEpoch committed = log.latestSnapshotId().orElse(new OffsetAndEpoch(0, 0));
    // A controller writes records only after the first batch of its epoch is committed.
    RecordBatch last = batchAt(log, log.endOffset().offset() - 1);
    while (last != null && last.isControlBatch()) {
      last = batchAt(log, last.baseOffset() - 1);
    }
    if (last != null) {
      long start = log.endOffsetForEpoch(last.partitionLeaderEpoch() - 1).offset();
      boolean isAfterSnapshot =
          start >= committed.offset() && (start == 0 || start > log.startOffset());
      RecordBatch first = isAfterSnapshot ? batchAt(log, start) : null;
      if (first != null) {
        committed = new OffsetAndEpoch(first.nextOffset(), first.partitionLeaderEpoch());
      }
    }
    if (committed.offset() == 0) {
      return null;
    }
    RecordBatch next = batchAt(log, committed.offset());
    return next == null
        ? new OriginCheck(committed, -1, 0)
        : new OriginCheck(committed, next.partitionLeaderEpoch(), next.checksum());
  }

  private static RecordBatch batchAt(RaftLog log, long offset) {
    return offset < log.startOffset() || offset >= log.endOffset().offset()
        ? null
        : firstOf(log.read(offset, Isolation.UNCOMMITTED, 1).records);
  }

  private static RecordBatch firstOf(Records records) {
    var batches = records.batches().iterator();
    return batches.hasNext() ? batches.next() : null;
  }

  /** A fetch like the Raft client's, but without a replica id, so that it claims no offset. */
  FetchRequestData request(FetchRequestData own) {
    FetchRequestData probe =
        own.duplicate()
            .setReplicaId(-1)
            .setReplicaState(new FetchRequestData.ReplicaState())
            .setMaxWaitMs(0)
            .setMaxBytes(1);
    partitionOf(probe)
        .setReplicaDirectoryId(Uuid.ZERO_UUID)
        .setFetchOffset(committed.offset())
        .setLastFetchedEpoch(committed.epoch());
    return probe;
  }

  static FetchRequestData.FetchPartition partitionOf(FetchRequestData request) {
    return request.topics().get(0).partitions().get(0);
  }

  /** Whether a response without an error proves that the logs have different origins. */
  boolean isRefutedBy(FetchResponseData.PartitionData response) {
    RecordBatch theirs = response.records() instanceof Records records ? firstOf(records) : null;
    FetchResponseData.SnapshotId snapshot = response.snapshotId();
    return response.divergingEpoch().endOffset() >= 0
        || (snapshot.endOffset() > committed.offset() && snapshot.epoch() < committed.epoch())
        || (FetchResponse.recordsSize(response) == 0
            && snapshot.endOffset() < 0
            && response.currentLeader().leaderEpoch() == nextEpoch)
        || (theirs != null && theirs.partitionLeaderEpoch() < committed.epoch())
        || (theirs != null
            && theirs.partitionLeaderEpoch() == nextEpoch
            && theirs.checksum() != nextCrc);
  }
}
