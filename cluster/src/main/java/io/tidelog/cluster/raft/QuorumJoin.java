package io.tidelog.cluster.raft;

import io.tidelog.cluster.net.ControllerChannel;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.config.ClusterSettings;
import java.io.Closeable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AddRaftVoterRequest;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.DescribeQuorumResponse;
import org.apache.kafka.common.requests.RemoveRaftVoterRequest;
import org.apache.kafka.raft.RaftUtil;
import org.apache.kafka.raft.ReplicaKey;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a controller a voter of its dynamic quorum, once after each startup. Kafka's auto-join
 * never ends, so it would undo the removal of a running voter, and two controllers with one id
 * would keep removing each other.
 *
 * <p>It only sends requests that an operator could send, and the leader commits each change by
 * Raft's rules. All steps run on the node's timer.
 */
public final class QuorumJoin implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(QuorumJoin.class);
  private static final String SETTING = "controller.quorum.auto.join.enable";
  private static final long RETRY_MS = 100;
  private static final long SLOW_RETRY_MS = 5000;
  private static final int REQUEST_MS = 5000;

  /** After this time the node serves without being a voter, and keeps trying. */
  private static final long PATIENCE_MS = 30_000;

  /** A running voter fetches twice a second. */
  private static final long SILENCE_MS = 2000;

  /** The leader may count the last fetch of a stopped voter twice. */
  private static final int FETCHES_OF_A_RUNNING_VOTER = 4;

  private final NodeContext context;
  private final RaftNode raft;
  private final ReplicaKey self;
  private final ControllerChannel channel;
  private final CompletableFuture<Void> settled = new CompletableFuture<>();
  private volatile boolean isClosed;
  private String problem = "";
  private boolean hasAsked;
  private int staticPolls;

  /** What the leader of this epoch has reported of another voter with this node's id. */
  private int otherEpoch = -1;

  private long otherFetchTimestamp;
  private long otherFetchSeenMs;
  private int otherFetches;

  /**
   * Starts. Call it when the controller listeners are open, because the leader connects to them.
   */
  public QuorumJoin(NodeContext context, RaftNode raft, Uuid directoryId) {
    this.context = context;
    this.raft = raft;
    this.self = ReplicaKey.of(context.nodeId(), directoryId);
    this.channel = new ControllerChannel(context, "join", raft::leader);
    later(0, this::awaitMetadata);
  }

  /** Completes when this controller is a voter, or has logged why it is not. */
  public CompletableFuture<Void> settled() {
    return settled;
  }

  private void awaitMetadata() {
    if (raft.image().features().isEmpty()) {
      later(RETRY_MS / 4, this::awaitMetadata);
    } else if (raft.kraftVersion() > 0 && context.settings().flag(SETTING)) {
      later(PATIENCE_MS, this::stopWaiting);
      describe();
    } else if (!raft.hasVoterId()
        && context.settings().flag(SETTING)
        && context.cluster().voters().isEmpty()) {
      // The first image may be a snapshot from before the quorum became dynamic.
      if (++staticPolls == SLOW_RETRY_MS / RETRY_MS) {
        warn("The quorum is static.");
        settled.complete(null);
      }
      later(settled.isDone() ? SLOW_RETRY_MS : RETRY_MS, this::awaitMetadata);
    } else {
      if (!raft.hasVoterId()) {
        warn(raft.kraftVersion() == 0 ? "The quorum is static." : SETTING + " is false.");
      }
      finish();
    }
  }

  private void describe() {
    send(
        new DescribeQuorumRequest.Builder(
            DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION)),
        response ->
            decide(((DescribeQuorumResponse) response).data().topics().get(0).partitions().get(0)));
  }

  private void decide(PartitionData quorum) {
    ReplicaState entry = voterIn(quorum, self.id());
    if (entry == null) {
      add();
    } else if (!entry.replicaDirectoryId().equals(self.directoryId().orElseThrow())) {
      replace(entry, quorum.leaderEpoch());
    } else if (hasAsked && !isCommitted(quorum)) {
      retry("The leader has not committed the change."); // The next leader could truncate it.
    } else {
      warnIfListedAlone(quorum);
      finish();
    }
  }

  private static boolean isCommitted(PartitionData quorum) {
    ReplicaState leader = voterIn(quorum, quorum.leaderId());
    return leader != null && quorum.highWatermark() >= leader.logEndOffset();
  }

  private static ReplicaState voterIn(PartitionData quorum, int id) {
    return quorum.currentVoters().stream()
        .filter(voter -> voter.replicaId() == id)
        .findAny()
        .orElse(null);
  }

  private void add() {
    hasAsked = true;
    send(
        new AddRaftVoterRequest.Builder(
            RaftUtil.addVoterRequest(
                context.clusterId(),
                REQUEST_MS,
                self,
                RaftNode.endpointsOf(context.cluster()),
                true)),
        committed -> {
          LOG.info("Controller {} has joined the quorum as a voter", self.id());
          finish();
        });
  }

  /** The entry is that of this node's lost disk, or of another controller with the same id. */
  private void replace(ReplicaState entry, int epoch) {
    long nowMs = context.time().hiResClockMs();
    if (epoch != otherEpoch || entry.lastFetchTimestamp() != otherFetchTimestamp) {
      otherFetches = epoch == otherEpoch ? otherFetches + 1 : 0;
      otherEpoch = epoch;
      otherFetchTimestamp = entry.lastFetchTimestamp();
      otherFetchSeenMs = nowMs;
    }
    if (otherFetches >= FETCHES_OF_A_RUNNING_VOTER) {
      context
          .host()
          .fail(
              "Another controller of the cluster is running with node.id=%d; stop it, or give this node another id and an empty directory."
                  .formatted(self.id()),
              null);
    } else if (nowMs - otherFetchSeenMs < SILENCE_MS) {
      retry("Another voter has its id.");
    } else {
      ReplicaKey old = ReplicaKey.of(self.id(), entry.replicaDirectoryId());
      send(
          new RemoveRaftVoterRequest.Builder(RaftUtil.removeVoterRequest(context.clusterId(), old)),
          committed -> {
            LOG.info(
                "Controller {} has a new metadata directory, and has removed the voter with its old one, {}",
                self.id(),
                entry.replicaDirectoryId());
            add();
          });
    }
  }

  private void warnIfListedAlone(PartitionData quorum) {
    ClusterSettings cluster = context.cluster();
    if (quorum.currentVoters().size() > 1
        && cluster.voters().isEmpty()
        && cluster.controllers().stream().allMatch(cluster::advertises)) {
      LOG.warn(
          "Controller {} lists only itself in controller.quorum.bootstrap.servers, so it would start a second quorum after losing its disk. List all controllers there.",
          self.id());
    }
  }

  /** After any error but a denial, it starts again with the state of the quorum. */
  private void send(AbstractRequest.Builder<?> request, Consumer<AbstractResponse> onSuccess) {
    channel
        .send(request, 2L * REQUEST_MS)
        .whenComplete((response, failure) ->
            later(
                0,
                () -> {
                  if (failure == null) {
                    responded(response, onSuccess);
                  } else {
                    retry(failure.getMessage());
                  }
                }));
  }

  private void responded(AbstractResponse response, Consumer<AbstractResponse> onSuccess) {
    Errors error =
        response.errorCounts().keySet().stream()
            .filter(each -> each != Errors.NONE)
            .findAny()
            .orElse(Errors.NONE);
    if (error == Errors.NONE) {
      onSuccess.accept(response);
    } else if (error == Errors.CLUSTER_AUTHORIZATION_FAILED) {
      LOG.warn(
          "Controller {} cannot make sure that it is a voter: its principal needs the Describe and Alter permissions on the cluster. Add it to super.users, or set {}=false.",
          self.id(),
          SETTING);
      finish();
    } else {
      retry("The leader responded to " + response.apiKey().name + " with " + error + ".");
    }
  }

  private void retry(String reason) {
    problem = reason;
    later(settled.isDone() ? SLOW_RETRY_MS : RETRY_MS, this::describe);
  }

  private void stopWaiting() {
    warn(problem + " It keeps trying.");
    settled.complete(null);
  }

  private void warn(String reason) {
    LOG.warn(
        "Controller {} is not a voter, so it cannot replace a voter that fails. {}",
        self.id(),
        reason);
  }

  private void finish() {
    settled.complete(null);
    close();
  }

  private void later(long delayMs, Runnable step) {
    context.after(
        delayMs,
        () -> {
          if (!isClosed) {
            step.run();
          }
        });
  }

  @Override
  public void close() {
    isClosed = true;
    channel.close();
  }
}
