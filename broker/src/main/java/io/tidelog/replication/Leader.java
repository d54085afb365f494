package io.tidelog.replication;

import io.tidelog.storage.epoch.EpochEnd;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.log.LogListener;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.OffsetOutOfRangeException;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * The leader of a partition in one leader epoch. It feeds {@link LeaderRules}, raises the log's
 * high watermark and sends the ISR proposals. Thread-safe; it calls the log and the controller
 * without holding its own lock. Only {@link #begin} and {@link #close} wait for the log's lock.
 */
public final class Leader {

  private final PartitionLog log;
  private final LeaderHost host;
  private final EarlyAcks acks;
  private final int leaderEpoch;
  private final long epochStartOffset;

  /** Guarded by this. */
  private final LeaderRules rules;

  private final LogListener listener = moved -> onLogChange();

  /** The ISR that the host has been told of. Guarded by this. */
  private int[] reportedIsr;

  /** The log's durable end when the rules last ran. */
  private volatile long seenDurableEnd = -1;

  /** The rules' high watermark. The log publishes it later if a blocked append holds its lock. */
  private volatile long replicatedEnd;

  private volatile boolean isUnderMinIsr;
  private volatile boolean lacksSpareReplica;
  private volatile boolean needsPartitionEpoch;
  private volatile boolean isClosed;
  private volatile boolean isDeposed;

  private Leader(PartitionLog log, LeaderRules.Start start, LeaderRules rules, EarlyAcks acks) {
    this.acks = acks;
    this.log = log;
    this.host = start.host();
    this.leaderEpoch = start.state().leaderEpoch;
    this.epochStartOffset = start.startOffset();
    this.rules = rules;
    this.reportedIsr = rules.isr();
  }

  /**
   * Makes a replica the leader in the epoch of the given state.
   *
   * @param minIsr min.insync.replicas, before it is capped
   * @throws io.tidelog.storage.log.FencedLogException the replica has had another role in this
   *     epoch or a later one
   */
  public static Leader begin(
      PartitionLog log, int nodeId, PartitionRegistration state, int minIsr, LeaderHost host) {
    return begin(log, nodeId, state, minIsr, host, new EarlyAcks(host));
  }

  /** Like {@link #begin}, for a broker that stays the leader. */
  public Leader beginNext(int nodeId, PartitionRegistration state, int minIsr) {
    return begin(log, nodeId, state, minIsr, host, acks);
  }

  private static Leader begin(
      PartitionLog log,
      int nodeId,
      PartitionRegistration state,
      int minIsr,
      LeaderHost host,
      EarlyAcks acks) {
    long startOffset = LogReplica.of(log).becomeLeader(state.leaderEpoch);
    LeaderRules.Start start =
        new LeaderRules.Start(nodeId, state, minIsr, startOffset, log.view().highWatermark(), host);
    Leader leader = new Leader(log, start, new LeaderRules(start), acks);
    log.addListener(leader.listener);
    leader.advance();
    return leader;
  }

  /**
   * Where a fetcher's log has diverged from this one.
   *
   * @param lastFetchedEpoch the leader epoch of the record before the fetch offset, or -1
   * @return null if it has not; otherwise the last epoch that both may share, and its end offset
   * @throws OffsetOutOfRangeException this log cannot tell
   */
  public static EpochEnd diverging(PartitionLog log, int lastFetchedEpoch, long fetchOffset) {
    if (lastFetchedEpoch < 0) {
      return null;
    }
    LogView view = log.view();
    EpochEnd end = log.endOfEpoch(lastFetchedEpoch);
    if (end.endOffset() < 0 || fetchOffset < view.start()) {
      throw new OffsetOutOfRangeException(
          log.topicPartition().toString(), fetchOffset, view.start(), view.end());
    }
    return end.epoch() < lastFetchedEpoch || end.endOffset() < fetchOffset ? end : null;
  }

  public int leaderEpoch() {
    return leaderEpoch;
  }

  /** The log end offset when this epoch began. */
  public long epochStartOffset() {
    return epochStartOffset;
  }

  /** Applies a change of the partition or of min.insync.replicas within this leader epoch. */
  public void update(PartitionRegistration state, int minIsr) {
    if (state.leaderEpoch != leaderEpoch) {
      throw new IllegalArgumentException(
          "%s: the leader of epoch %d got the state of epoch %d"
              .formatted(log.topicPartition(), leaderEpoch, state.leaderEpoch));
    }
    synchronized (this) {
      rules.update(state, minIsr);
    }
    advance();
  }

  /**
   * Records a follower's fetch. The caller has checked the leader epoch and {@link #diverging}.
   *
   * @param brokerEpoch the follower's, or -1 if the request has none
   * @return the error for the response
   */
  public Errors onFetch(int replicaId, long brokerEpoch, long fetchOffset, long logStartOffset) {
    boolean hasStartMoved;
    boolean hasGoneBack;
    synchronized (this) {
      LeaderRules.Replica follower = rules.follower(replicaId);
      if (follower == null) {
        return Errors.UNKNOWN_LEADER_EPOCH; // Its metadata is ahead of ours, so it must retry.
      }
      if (isClosed || rules.isStale(follower, brokerEpoch)) {
        return Errors.NOT_LEADER_OR_FOLLOWER;
      }
      LogView view = log.view();
      if (fetchOffset < view.start() || fetchOffset > view.end()) {
        return Errors.OFFSET_OUT_OF_RANGE;
      }
      hasStartMoved = follower.startOffset != logStartOffset;
      hasGoneBack = fetchOffset < follower.endOffset;
      follower.startOffset = logStartOffset;
      rules.onFetch(follower, brokerEpoch, fetchOffset, view.start(), view.end());
    }
    advance();
    if (hasGoneBack) {
      log.markChanged();
    }
    // A late fetch of an old connection goes back too. A session that skips must then report again.
    if (hasStartMoved || hasGoneBack) {
      log.notifyListeners();
    }
    return Errors.NONE;
  }

  /**
   * Lets a session's fetches stand for a follower that has the whole log. Returns false for one
   * outside the ISR, because each of its fetches may admit it, and for one whose last fetch was a
   * late one.
   */
  public synchronized boolean trySkip(int replicaId, SkippingFetches fetches) {
    LeaderRules.Replica follower = rules.follower(replicaId);
    if (follower == null || !follower.isInIsr || follower.endOffset != log.view().end()) {
      return false;
    }
    follower.skipping = fetches;
    return true;
  }

  /** Removes lagging followers from the ISR, and repeats a proposal that failed. */
  public void tick() {
    synchronized (this) {
      rules.onTick(log.view().end());
    }
    advance();
    if (acks.takeWaiters() || isDeposed) {
      log.notifyListeners(); // These waits can end without a change of the log.
    }
  }

  /** Whether a {@link #tick} could do anything. Whatever makes this true marks the log. */
  public synchronized boolean needsTick() {
    return isDeposed || acks.hasWaiters() || (!isClosed && !rules.isAtRest(log.view().end()));
  }

  private void onLogChange() {
    if (log.syncs().durableEnd() != seenDurableEnd) {
      advance();
    }
  }

  /** Runs the rules and carries out what they decide. */
  private void advance() {
    long highWatermark;
    AlterPartitionRequestData.PartitionData proposal;
    int[] before;
    int[] after;
    synchronized (this) {
      if (isClosed) {
        return;
      }
      long durableEnd = log.syncs().durableEnd();
      seenDurableEnd = durableEnd;
      isUnderMinIsr = rules.isUnderMinIsr();
      lacksSpareReplica = rules.lacksSpareReplica();
      needsPartitionEpoch = rules.needsPartitionEpoch();
      highWatermark = rules.advanceHighWatermark(log.view().end(), durableEnd);
      replicatedEnd = highWatermark;
      proposal = rules.takeProposal();
      before = reportedIsr;
      after = rules.isr();
      reportedIsr = after;
    }
    LogReplica.of(log).raiseHighWatermarkSoon(leaderEpoch, highWatermark);
    if (!Arrays.equals(before, after)) {
      host.isrChanged(log, before.clone(), after.clone());
      log.markChanged();
      log.notifyListeners(); // A session must no longer skip a follower that has left.
    }
    if (needsPartitionEpoch) {
      log.markChanged();
    }
    if (proposal != null) {
      log.markChanged();
      send(proposal);
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the callback handles both outcomes
  private void send(AlterPartitionRequestData.PartitionData proposal) {
    TopicId id = log.topicId();
    host.alterPartition(
            new Uuid(id.high(), id.low()),
            proposal.duplicate().setPartitionIndex(log.topicPartition().partition()))
        .whenComplete((response, failure) -> onResponse(proposal, response));
  }

  /**
   * @param response null if the request failed
   */
  private void onResponse(
      AlterPartitionRequestData.PartitionData proposal,
      AlterPartitionResponseData.PartitionData response) {
    synchronized (this) {
      rules.onResponse(
          proposal,
          response != null
              ? response
              : new AlterPartitionResponseData.PartitionData()
                  .setErrorCode(Errors.NETWORK_EXCEPTION.code()));
    }
    advance();
  }

  /** See {@link EarlyAcks#tryAcknowledge}. */
  public boolean tryAcknowledge(long endOffset) {
    boolean isAllowed = acks.tryAcknowledge(endOffset);
    if (!isAllowed) {
      log.markChanged();
    }
    return isAllowed;
  }

  /** Whether a member of the ISR may lack a record that this broker has acknowledged. */
  public boolean hasUncommittedAcks() {
    return acks.endOffset() > replicatedEnd;
  }

  /** The controller has reported a successor. Unlike {@link #close}, this waits for no lock. */
  public void depose() {
    isDeposed = true;
    log.markChanged();
  }

  public boolean isDeposed() {
    return isDeposed;
  }

  /** Whether the controller is about to elect another member of the ISR. */
  public boolean isHandingOver() {
    return host.isShuttingDown() && isr().length > 1;
  }

  /** The cap of min.insync.replicas, as far as the metadata shows it. */
  public static int countedReplicas(PartitionRegistration state) {
    return (int)
        Arrays.stream(state.replicas).filter(id -> !LeaderRules.isFirstCopy(state, id)).count();
  }

  /** Whether the ISR is smaller than min.insync.replicas. The high watermark then stands still. */
  public boolean isUnderMinIsr() {
    return isUnderMinIsr;
  }

  /**
   * Whether the followers need each high watermark at once. A successor below min.insync.replicas
   * cannot raise its own, and would hide acknowledged records from consumers.
   */
  public boolean hurriesHighWatermark() {
    return lacksSpareReplica;
  }

  /**
   * Whether the high watermark waits for a rejected member of the ISR until the partition epoch
   * rises, which no proposal can bring about. Whatever makes this true marks the log.
   */
  public boolean needsPartitionEpoch() {
    return needsPartitionEpoch;
  }

  /** False while an earlier leader may have reported a higher high watermark than this one has. */
  public boolean isHighWatermarkCurrent() {
    return log.view().highWatermark() >= epochStartOffset;
  }

  /**
   * The lowest log start offset of this replica and the live followers; -1 until all of those have
   * fetched. The log's listeners are called when a follower's start offset changes.
   */
  public synchronized long lowWatermark(IntPredicate isAlive) {
    return rules.lowWatermark(log.view().start(), isAlive);
  }

  /** The ISR that the controller is known to have. */
  public synchronized int[] isr() {
    return rules.isr().clone();
  }

  public synchronized List<FollowerProgress> followers() {
    return rules.progress();
  }

  /**
   * Ends this epoch. Unless the replica already leads in the next one, appends are rejected, and
   * waits for uncommitted records are fenced.
   */
  public void close() {
    isClosed = true;
    log.removeListener(listener);
    LogReplica.of(log).resign(leaderEpoch);
  }
}
