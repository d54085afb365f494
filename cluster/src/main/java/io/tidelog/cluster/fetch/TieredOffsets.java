package io.tidelog.cluster.fetch;

import io.tidelog.storage.log.RemoteEnd;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/**
 * Finds where a follower continues after OFFSET_MOVED_TO_TIERED_STORAGE: it asks the leader for its
 * first local offset and the epoch of the record before that, and then the remote store for the
 * segment with that record. The fetcher does not wait for the store.
 */
final class TieredOffsets {
  private static final short EPOCH_VERSION = 4;

  /** The leader's log start offset, and the remote segment after which the follower continues. */
  record Restart(long logStartOffset, RemoteEnd remote) {}

  private final Node leader;
  private final FetchHost host;
  private final FollowedPartition partition;
  private final Fetcher.Step next;

  private TieredOffsets(
      Node leader, FetchHost host, FollowedPartition partition, Fetcher.Step next) {
    this.leader = leader;
    this.host = host;
    this.partition = partition;
    this.next = next;
  }

  /**
   * The requests that set {@link FollowedPartition#restart} of each partition, and then the next
   * step.
   */
  static Fetcher.Step ask(
      Node leader, FetchHost host, List<FollowedPartition> partitions, Fetcher.Step next) {
    for (FollowedPartition partition : partitions) {
      next = new TieredOffsets(leader, host, partition, next).ask();
    }
    return next;
  }

  private Fetcher.Step ask() {
    boolean skipsUploaded =
        host.skipsUploadedSegments() && partition.follower.log().sizeBytes() == 0;
    return list(
        ListOffsetsRequest.EARLIEST_TIMESTAMP,
        start ->
            skipsUploaded
                ? list(
                    ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP,
                    pending ->
                        pending.offset() > start.offset()
                            ? restartAt(start.offset(), pending)
                            : askLocalStart(start.offset()))
                : askLocalStart(start.offset()));
  }

  private Fetcher.Step askLocalStart(long start) {
    return list(ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP, local -> restartAt(start, local));
  }

  private Fetcher.Step restartAt(long start, ListOffsetsPartitionResponse first) {
    if (first.offset() <= start || first.leaderEpoch() < 0) {
      return failed("The leader reports no remote records");
    }
    return epochBefore(
        first,
        epoch -> {
          partition.restart =
              host.remoteEnd(
                      partition.follower.log(), epoch, first.offset() - 1, partition.restarts++)
                  .thenApply(remote -> new Restart(start, remote));
          return next;
        });
  }

  private Fetcher.Step list(
      long timestamp, Function<ListOffsetsPartitionResponse, Fetcher.Step> then) {
    ListOffsetsPartition wanted =
        new ListOffsetsPartition()
            .setPartitionIndex(partition.key.index())
            .setCurrentLeaderEpoch(partition.follower.leaderEpoch())
            .setTimestamp(timestamp);
    return new Fetcher.Call(
        leader,
        new ListOffsetsRequestData()
            .setReplicaId(host.nodeId())
            .setTopics(
                List.of(
                    new ListOffsetsTopic()
                        .setName(partition.topic)
                        .setPartitions(List.of(wanted)))),
        (short) (timestamp == ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP ? 11 : 8),
        () -> false,
        response -> {
          ListOffsetsPartitionResponse found =
              ((ListOffsetsResponseData) response).topics().get(0).partitions().get(0);
          return found.errorCode() == Errors.NONE.code()
              ? then.apply(found)
              : failed("ListOffsets failed with " + Errors.forCode(found.errorCode()));
        });
  }

  private Fetcher.Step epochBefore(
      ListOffsetsPartitionResponse first, IntFunction<Fetcher.Step> then) {
    if (first.leaderEpoch() == 0) {
      return then.apply(0);
    }
    OffsetForLeaderPartition wanted =
        new OffsetForLeaderPartition()
            .setPartition(partition.key.index())
            .setCurrentLeaderEpoch(partition.follower.leaderEpoch())
            .setLeaderEpoch(first.leaderEpoch() - 1);
    OffsetForLeaderEpochRequestData request =
        new OffsetForLeaderEpochRequestData().setReplicaId(host.nodeId());
    request
        .topics()
        .add(new OffsetForLeaderTopic().setTopic(partition.topic).setPartitions(List.of(wanted)));
    return new Fetcher.Call(
        leader,
        request,
        EPOCH_VERSION,
        () -> false,
        response -> {
          EpochEndOffset earlier =
              ((OffsetForLeaderEpochResponseData) response)
                  .topics()
                  .iterator()
                  .next()
                  .partitions()
                  .get(0);
          return earlier.errorCode() == Errors.NONE.code()
              ? then.apply(
                  earlier.endOffset() >= first.offset()
                      ? earlier.leaderEpoch()
                      : first.leaderEpoch())
              : failed("OffsetForLeaderEpoch failed with " + Errors.forCode(earlier.errorCode()));
        });
  }

  private Fetcher.Step failed(String problem) {
    partition.restart = CompletableFuture.failedFuture(new IOException(problem));
    return next;
  }
}
