package io.tidelog.cluster.raft;

import io.tidelog.disk.Disk;
import io.tidelog.metadata.MetadataDirectory;
import io.tidelog.storage.checkpoint.PartitionFolder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.EndQuorumEpochResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.message.VoteResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a voter out of elections if it has started with an empty metadata log, or with an old copy
 * of its log. It may have lost records that were committed because it had them. An old copy shows
 * only if another voter names this node as the leader of an epoch that it does not remember.
 *
 * <p><b>Invariant:</b> no vote of this node, not even its own, elects a leader that lacks a
 * committed record which another voter still has. So until it has fetched up to a leader's high
 * watermark, it supports a candidate only if
 *
 * <ul>
 *   <li>every other voter has reported its log since this startup, and none is ahead of the
 *       candidate; or
 *   <li>no voter is known to have seen an election. The quorum is then taken to be new, and the
 *       guard ends when a majority has reported an empty log. A voter that is down cannot object.
 * </ul>
 *
 * <p>Both exceptions need a static quorum, because a dynamic one has its voters in the log.
 *
 * <p>Voters without a leader report their logs in their Vote requests. No timer ends the guard, and
 * a marker file keeps it across restarts. Thread-safe.
 */
public final class VoteGuard {
  private static final Logger LOG = LoggerFactory.getLogger(VoteGuard.class);
  private static final OffsetAndEpoch EMPTY = new OffsetAndEpoch(0, 0);

  private final String clusterId;
  private final int nodeId;
  private final Set<Integer> others;
  private final Disk disk;
  private final Path marker;

  /** The log ends that other voters have reported. */
  private final Map<Integer, OffsetAndEpoch> ends = new HashMap<>();

  private boolean isGuarding;
  private boolean isMarked;
  private boolean hasHistory;
  private String warned = "";

  /** The first high watermark from the leader of an epoch; null before the first. */
  private OffsetAndEpoch target;

  /**
   * Creates the guard. Call it before the Raft client opens the log.
   *
   * @param others the other voters of a static quorum, or none
   * @param isEmpty whether this is a controller that may have lost its log; writes the marker
   */
  public VoteGuard(
      String clusterId, int nodeId, Set<Integer> others, MetadataDirectory log, boolean isEmpty)
      throws IOException {
    this.clusterId = clusterId;
    this.nodeId = nodeId;
    this.others = Set.copyOf(others);
    this.disk = log.disk();
    this.marker = log.path().resolve(MetadataDirectory.CATCHING_UP);
    if (isEmpty && !disk.exists(marker)) {
      PartitionFolder.create(disk, log.path());
      disk.create(marker).close();
      disk.syncDirectory(log.path());
    }
    isMarked = disk.exists(marker);
    isGuarding = isMarked;
    hasHistory = !isEmpty || others.isEmpty();
  }

  public synchronized boolean isGuarding() {
    return isGuarding;
  }

  /** Notes that another voter has seen an election, so that the quorum is not new. */
  public synchronized void sawElection() {
    hasHistory = true;
  }

  /** The response that rejects a Vote request; empty if the Raft client may handle the request. */
  synchronized Optional<ApiMessage> rejection(ApiMessage request) {
    if (!isGuarding
        || !(request instanceof VoteRequestData vote)
        || (vote.clusterId() != null && !vote.clusterId().equals(clusterId))
        || vote.topics().size() != 1
        || vote.topics().get(0).partitions().size() != 1) {
      return Optional.empty();
    }
    VoteRequestData.PartitionData candidate = vote.topics().get(0).partitions().get(0);
    if (others.contains(candidate.replicaId())) {
      ends.put(candidate.replicaId(), endOf(candidate));
      hasHistory |= candidate.lastOffset() > 0;
    }
    if (!hasHistory && 2 * (ends.size() + 1) > others.size() + 1) {
      isGuarding = false;
    }
    if (supports(candidate)) {
      return Optional.empty();
    }
    // With a lower epoch, the candidate would drop the response and ask again at once.
    VoteResponseData.PartitionData rejected =
        new VoteResponseData.PartitionData()
            .setLeaderId(-1)
            .setLeaderEpoch(candidate.replicaEpoch());
    return Optional.of(
        new VoteResponseData()
            .setTopics(
                List.of(
                    new VoteResponseData.TopicData()
                        .setTopicName(Topic.CLUSTER_METADATA_TOPIC_NAME)
                        .setPartitions(List.of(rejected)))));
  }

  private static OffsetAndEpoch endOf(VoteRequestData.PartitionData candidate) {
    return candidate.lastOffset() > 0
        ? new OffsetAndEpoch(candidate.lastOffset(), candidate.lastOffsetEpoch())
        : EMPTY;
  }

  private boolean supports(VoteRequestData.PartitionData candidate) {
    if (!isGuarding || !hasHistory) {
      return true;
    }
    if (!others.isEmpty() && ends.size() == others.size()) {
      return endOf(candidate).compareTo(Collections.max(ends.values())) >= 0;
    }
    String reason = reason();
    if (!reason.equals(warned)) {
      warned = reason;
      LOG.warn("{} See docs/operate/controllers.md.", reason);
    }
    return false;
  }

  /** What this voter waits for, as a sentence; empty if it votes like any other. */
  synchronized Optional<String> whyNotVoting() {
    return isGuarding && hasHistory ? Optional.of(reason()) : Optional.empty();
  }

  private String reason() {
    Set<Integer> silent = new TreeSet<>(others);
    silent.removeAll(ends.keySet());
    return "This controller started with an empty or outdated metadata log, and waits to catch up with a leader"
        + (silent.isEmpty()
            ? "."
            : ". It does not vote before that, or until voters " + silent + " respond.");
  }

  /** Sees each request of the Raft client. A voter has synced its log below the fetch offset. */
  synchronized void sending(ApiMessage request) {
    if (isGuarding && target != null && request instanceof FetchRequestData fetch) {
      FetchRequestData.FetchPartition own = fetch.topics().get(0).partitions().get(0);
      if (own.currentLeaderEpoch() == target.epoch() && own.fetchOffset() >= target.offset()) {
        isGuarding = false;
      }
    }
  }

  /**
   * Sees each response before the Raft client does, and drops the votes that it must not count.
   *
   * @param known what the Raft client knows now
   */
  synchronized void received(ApiMessage request, ApiMessage response, LeaderAndEpoch known) {
    if (response instanceof VoteResponseData votes) {
      VoteRequestData.PartitionData own =
          ((VoteRequestData) request).topics().get(0).partitions().get(0);
      for (VoteResponseData.TopicData topic : votes.topics()) {
        for (VoteResponseData.PartitionData vote : topic.partitions()) {
          vote.setLeaderId(unlessForgotten(vote.leaderId(), vote.leaderEpoch(), known));
          vote.setVoteGranted(supports(own) && vote.voteGranted());
        }
      }
    } else if (response instanceof EndQuorumEpochResponseData ended) {
      for (EndQuorumEpochResponseData.TopicData topic : ended.topics()) {
        for (EndQuorumEpochResponseData.PartitionData each : topic.partitions()) {
          each.setLeaderId(unlessForgotten(each.leaderId(), each.leaderEpoch(), known));
        }
      }
    } else if (response instanceof FetchResponseData fetched) {
      for (FetchResponseData.FetchableTopicResponse topic : fetched.responses()) {
        for (FetchResponseData.PartitionData each : topic.partitions()) {
          FetchResponseData.LeaderIdAndEpoch leader = each.currentLeader();
          leader.setLeaderId(unlessForgotten(leader.leaderId(), leader.leaderEpoch(), known));
          fetched(OriginCheck.partitionOf((FetchRequestData) request).currentLeaderEpoch(), each);
        }
      }
    }
  }

  /** The Raft client would fail if it heard that it leads an epoch which its disk has lost. */
  private int unlessForgotten(int leaderId, int epoch, LeaderAndEpoch known) {
    boolean isRemembered =
        epoch < known.epoch() || (epoch == known.epoch() && known.isLeader(nodeId));
    if (leaderId != nodeId || isRemembered) {
      return leaderId;
    }
    if (!isGuarding) {
      isGuarding = true;
      hasHistory = true;
      target = null;
      ends.clear();
      LOG.warn(
          "Node {} was the active controller in epoch {}, but {} does not show that. The directory is an old copy, or another controller has this node.id. This node catches up before it votes",
          nodeId,
          epoch,
          marker.getParent());
    }
    return -1;
  }

  /** A leader has a high watermark only when it covers all that earlier leaders committed. */
  private void fetched(int epoch, FetchResponseData.PartitionData response) {
    if (!isGuarding || response.errorCode() != Errors.NONE.code()) {
      return;
    }
    hasHistory = true;
    boolean isPrefix =
        response.divergingEpoch().epoch() < 0 && response.snapshotId().endOffset() < 0;
    if (isPrefix && response.highWatermark() > 0 && (target == null || target.epoch() < epoch)) {
      target = new OffsetAndEpoch(response.highWatermark(), epoch);
    }
  }

  /** Makes the marker follow the guard. Only the Raft client's thread calls it. */
  void persist(boolean isLeader) throws IOException {
    boolean needsMarker;
    synchronized (this) {
      isGuarding &= !isLeader;
      if (isGuarding == isMarked) {
        return;
      }
      isMarked = isGuarding;
      needsMarker = isGuarding;
    }
    if (needsMarker) {
      disk.create(marker).close();
    } else {
      disk.delete(marker);
    }
    disk.syncDirectory(marker.getParent());
  }
}
