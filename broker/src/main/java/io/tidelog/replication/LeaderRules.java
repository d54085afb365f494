package io.tidelog.replication;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionRequestData.BrokerState;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * The state machine of a partition's leader in one leader epoch. Fetches, metadata, AlterPartition
 * responses and time go in; the high watermark and ISR proposals come out. It does no I/O and is
 * not thread-safe.
 *
 * <p>Its invariant: <b>every replica that the controller may elect has all records below the high
 * watermark.</b> Each rule that protects it is one method, and the simulation in the tests
 * overrides each of them to show that the invariant then breaks.
 */
class LeaderRules {
  /** After a rejection, the wait for the metadata that explains it. */
  private static final long PROPOSAL_BACKOFF_MS = 500;

  private static final long UNKNOWN = -1;

  private final int nodeId;
  private final int leaderEpoch;
  private final long epochStartOffset;
  private final LeaderHost host;

  private Replica[] followers = {};
  private int[] isr;
  private int partitionEpoch;
  private int configuredMinIsr;
  private long highWatermark;

  /** The proposal whose outcome is not known yet; null if there is none. */
  private AlterPartitionRequestData.PartitionData pending;

  private boolean isUnsent;

  /** The pending proposal was rejected, and no other proposal can {@link #outdatePending} it. */
  private boolean needsPartitionEpoch;

  private long noProposalBeforeMs;
  private long noSendBeforeMs;

  /** A follower. */
  static final class Replica {
    final int id;
    long brokerEpoch = UNKNOWN;
    long endOffset = UNKNOWN;
    long startOffset = UNKNOWN;
    long lastFetchMs;
    long leaderEndAtLastFetch = Long.MAX_VALUE;
    long lastCaughtUpMs;

    /** They came while it had the whole log, so they count for both times. */
    SkippingFetches skipping = SkippingFetches.NONE;

    /** Since this epoch began, or since it last left the ISR. */
    boolean hasCaughtUp;

    /** It joins again only after it has caught up, because it may be unable to append. */
    boolean hasLeftIsr;

    /** In the ISR that the controller is known to have. */
    boolean isInIsr;

    /** A reassignment adds it, and the controller could not elect it at any time in this epoch. */
    boolean isFirstCopy;

    /** In the proposal that the controller may yet accept; otherwise equal to {@link #isInIsr}. */
    boolean isProposed;

    Replica(int id, long nowMs) {
      this.id = id;
      this.lastFetchMs = nowMs;
      this.lastCaughtUpMs = nowMs;
    }

    long fetchedMs() {
      return Math.max(lastFetchMs, skipping.lastSkipMs());
    }

    long caughtUpMs() {
      return Math.max(lastCaughtUpMs, skipping.lastSkipMs());
    }
  }

  /**
   * The start of a leader epoch.
   *
   * @param startOffset the log end offset at that moment
   */
  record Start(
      int nodeId,
      PartitionRegistration state,
      int minIsr,
      long startOffset,
      long highWatermark,
      LeaderHost host) {}

  LeaderRules(Start start) {
    this.nodeId = start.nodeId;
    this.leaderEpoch = start.state.leaderEpoch;
    this.epochStartOffset = start.startOffset;
    this.highWatermark = start.highWatermark;
    this.host = start.host;
    this.noProposalBeforeMs = host.nowMs();
    this.noSendBeforeMs = noProposalBeforeMs;
    this.isr = start.state.isr;
    assign(start.state, start.minIsr);
    adopt(start.state.isr, start.state.partitionEpoch);
  }

  // ---- The rules

  /**
   * The controller may already have added a proposed member, and may still elect one whose removal
   * is proposed. So the high watermark waits for both.
   */
  boolean isElectable(Replica follower) {
    return follower.isInIsr || follower.isProposed;
  }

  /** Below min.insync.replicas, the controller may elect former members of the ISR. */
  boolean mayCommit() {
    return !isUnderMinIsr();
  }

  /**
   * The minimum is capped at the number of replicas. One that is being added counts only once the
   * controller could elect it, so a partition accepts writes while it gets its second replica.
   */
  boolean countsForMinIsr(Replica follower) {
    return !follower.isFirstCopy;
  }

  /** A new member must have what this leader has committed. */
  boolean hasHighWatermark(Replica follower) {
    return follower.endOffset >= highWatermark;
  }

  /** It must also have what earlier leaders may have committed, which this one cannot know yet. */
  boolean hasEpochStart(Replica follower) {
    return follower.endOffset >= epochStartOffset;
  }

  /** The controller rejects a member that has restarted since its fetch, perhaps without data. */
  long epochToPropose(Replica follower) {
    return follower.brokerEpoch;
  }

  /** A late fetch from before a restart claims records that the follower may have lost. */
  boolean isStale(Replica follower, long brokerEpoch) {
    return brokerEpoch != UNKNOWN && brokerEpoch < follower.brokerEpoch;
  }

  /**
   * An earlier attempt of a rejected proposal may still be on its way, and the controller accepts
   * it once the new member is unfenced. So the proposal stays pending until the partition epoch has
   * risen.
   */
  boolean mayJoinLate(Replica follower) {
    return follower.isProposed && !follower.isInIsr;
  }

  /** Metadata and AlterPartition responses overtake each other. */
  boolean isNewer(int otherPartitionEpoch) {
    return otherPartitionEpoch > partitionEpoch;
  }

  /** With fsync durability the leader's own copy counts only as far as it is synced. */
  long ownOffset(long endOffset, long durableEnd) {
    return durableEnd;
  }

  // ---- Input

  /** Applies the partition's metadata, which has this leader epoch. */
  void update(PartitionRegistration state, int newMinIsr) {
    assign(state, newMinIsr);
    if (isNewer(state.partitionEpoch)) {
      adopt(state.isr, state.partitionEpoch);
    }
  }

  static boolean isFirstCopy(PartitionRegistration state, int id) {
    return Replicas.contains(state.addingReplicas, id)
        && !Replicas.contains(state.isr, id)
        && !Replicas.contains(state.elr, id);
  }

  private void assign(PartitionRegistration state, int newMinIsr) {
    configuredMinIsr = newMinIsr;
    List<Replica> next = new ArrayList<>();
    for (int id : state.replicas) {
      Replica known = follower(id);
      if (known == null && id != nodeId) {
        known = new Replica(id, host.nowMs());
        known.isInIsr = Replicas.contains(isr, id);
        known.isProposed = known.isInIsr;
        known.isFirstCopy = !known.isInIsr;
      }
      if (known != null) {
        known.isFirstCopy &= isFirstCopy(state, id);
        next.add(known);
      }
    }
    followers = next.toArray(Replica[]::new);
  }

  /** A pending proposal names an older partition epoch, so the controller can no longer take it. */
  private void adopt(int[] newIsr, int newPartitionEpoch) {
    isr = newIsr;
    partitionEpoch = newPartitionEpoch;
    pending = null;
    isUnsent = false;
    needsPartitionEpoch = false;
    for (Replica follower : followers) {
      boolean isInIsr = Replicas.contains(newIsr, follower.id);
      if (follower.isInIsr && !isInIsr) {
        follower.hasLeftIsr = true;
        follower.hasCaughtUp = false;
        follower.leaderEndAtLastFetch = Long.MAX_VALUE;
      }
      follower.isFirstCopy &= !isInIsr;
      follower.isInIsr = isInIsr;
      follower.isProposed = follower.isInIsr;
    }
  }

  /** The follower with this id, or null. */
  final Replica follower(int id) {
    for (Replica follower : followers) {
      if (follower.id == id) {
        return follower;
      }
    }
    return null;
  }

  /** Records a fetch whose offset is within the leader's log and has not diverged from it. */
  void onFetch(
      Replica follower, long brokerEpoch, long fetchOffset, long leaderStart, long leaderEnd) {
    long nowMs = host.nowMs();
    if (fetchOffset >= leaderEnd) {
      follower.lastCaughtUpMs = nowMs;
      follower.hasCaughtUp = true;
    } else if (fetchOffset >= follower.leaderEndAtLastFetch) {
      // Under constant load a healthy follower is always one fetch behind.
      follower.lastCaughtUpMs = Math.max(follower.lastCaughtUpMs, follower.lastFetchMs);
      follower.hasCaughtUp = true;
    }
    follower.brokerEpoch = brokerEpoch;
    follower.endOffset = fetchOffset;
    follower.lastFetchMs = nowMs;
    follower.leaderEndAtLastFetch = leaderEnd;
    if (!follower.isInIsr
        && (follower.hasCaughtUp || !follower.hasLeftIsr)
        && mayPropose(nowMs)
        && hasHighWatermark(follower)
        && hasEpochStart(follower)
        && FollowerProgress.hasLogStart(follower.startOffset, leaderStart)
        && isEligible(follower)) {
      follower.isProposed = true;
      propose();
    }
  }

  private boolean isEligible(Replica follower) {
    long registered = host.eligibleEpoch(follower.id);
    return registered >= 0
        && (follower.brokerEpoch == registered || follower.brokerEpoch == UNKNOWN);
  }

  /** Proposes to remove the members that have lagged for too long. */
  void onTick(long leaderEnd) {
    long nowMs = host.nowMs();
    if (!mayPropose(nowMs)) {
      return;
    }
    boolean shrinks = false;
    for (Replica follower : followers) {
      if (follower.isInIsr && follower.endOffset != leaderEnd && isLagging(follower, nowMs)) {
        follower.isProposed = false;
        shrinks = true;
      }
    }
    if (shrinks) {
      propose();
    }
  }

  private boolean isLagging(Replica follower, long nowMs) {
    return nowMs - follower.caughtUpMs() > host.maxLagMs();
  }

  private boolean mayPropose(long nowMs) {
    return pending == null && nowMs - noProposalBeforeMs >= 0;
  }

  private void propose() {
    List<Integer> members = new ArrayList<>(List.of(nodeId));
    for (Replica follower : followers) {
      if (follower.isProposed) {
        members.add(follower.id);
      }
    }
    propose(members);
  }

  /**
   * Gets the controller to raise the partition epoch. The same ISR in another order does that. If
   * there is no other order, or that was rejected too, the broker reassigns the replica's
   * directory.
   */
  private void outdatePending() {
    if (isr.length > 1 && pending.newIsrWithEpochs().size() > isr.length) {
      propose(Replicas.toList(isr).reversed());
    } else if (host.assignsDirectories()) {
      needsPartitionEpoch = true;
    } else {
      adopt(isr, partitionEpoch); // As in Kafka. A wait would last as long as the member is down.
    }
  }

  private BrokerState member(int id) {
    long epoch = id == nodeId ? host.brokerEpoch() : epochToPropose(follower(id));
    return new BrokerState().setBrokerId(id).setBrokerEpoch(epoch);
  }

  private void propose(List<Integer> members) {
    pending =
        new AlterPartitionRequestData.PartitionData()
            .setLeaderEpoch(leaderEpoch)
            .setPartitionEpoch(partitionEpoch)
            .setLeaderRecoveryState(LeaderRecoveryState.RECOVERED.value())
            .setNewIsrWithEpochs(members.stream().map(this::member).toList());
    isUnsent = true;
  }

  /** Applies the response to a proposal that {@link #takeProposal} returned. */
  @SuppressWarnings("ReferenceEquality") // an equal proposal may have been made since
  void onResponse(
      AlterPartitionRequestData.PartitionData proposal,
      AlterPartitionResponseData.PartitionData response) {
    if (proposal != pending) {
      return;
    }
    Errors error = Errors.forCode(response.errorCode());
    if (error == Errors.NONE) {
      if (response.leaderEpoch() == leaderEpoch && response.partitionEpoch() >= partitionEpoch) {
        adopt(Replicas.toArray(response.isr()), response.partitionEpoch());
      }
      return;
    }
    noProposalBeforeMs = host.nowMs() + PROPOSAL_BACKOFF_MS;
    // Only this error proves that the proposal has changed nothing; a retry can cause the others.
    if (error != Errors.INELIGIBLE_REPLICA) {
      noSendBeforeMs = noProposalBeforeMs;
      isUnsent = !isSettledByMetadata(error);
    } else if (Arrays.stream(followers).anyMatch(this::mayJoinLate)) {
      outdatePending();
    } else {
      adopt(isr, partitionEpoch);
    }
  }

  /** These errors mean that the controller has a newer state, which the metadata will bring. */
  private static boolean isSettledByMetadata(Errors error) {
    return switch (error) {
      case INVALID_UPDATE_VERSION,
          FENCED_LEADER_EPOCH,
          NEW_LEADER_ELECTED,
          UNKNOWN_TOPIC_ID,
          UNKNOWN_TOPIC_OR_PARTITION ->
          true;
      default -> false;
    };
  }

  // ---- Output

  /** The proposal to send now, or null. It lacks the partition index. */
  AlterPartitionRequestData.PartitionData takeProposal() {
    if (!isUnsent || host.nowMs() - noSendBeforeMs < 0) {
      return null;
    }
    isUnsent = false;
    return pending;
  }

  /** Whether the high watermark waits for any change of the partition's metadata. */
  final boolean needsPartitionEpoch() {
    return needsPartitionEpoch;
  }

  /** Advances the high watermark as far as the rules allow, and returns it. */
  long advanceHighWatermark(long endOffset, long durableEnd) {
    if (!mayCommit()) {
      return highWatermark;
    }
    long next = ownOffset(endOffset, durableEnd);
    for (Replica follower : followers) {
      if (follower.endOffset < next && (isElectable(follower) || isAboutToJoin(follower))) {
        next = follower.endOffset;
      }
    }
    highWatermark = Math.max(highWatermark, next);
    return highWatermark;
  }

  /** Without a wait for it, a follower could never reach the high watermark under load. */
  private boolean isAboutToJoin(Replica follower) {
    return !follower.isInIsr
        && follower.hasCaughtUp
        && !isLagging(follower, host.nowMs())
        && isEligible(follower);
  }

  final boolean isUnderMinIsr() {
    if (isr.length >= configuredMinIsr) {
      return false;
    }
    int counted = 1;
    for (Replica follower : followers) {
      counted += countsForMinIsr(follower) ? 1 : 0;
    }
    return isr.length < counted;
  }

  /**
   * Whether time alone can change nothing: no proposal is pending, no member of the ISR can lag,
   * and the high watermark waits for no follower that is about to join.
   */
  final boolean isAtRest(long leaderEnd) {
    for (Replica follower : followers) {
      if (follower.endOffset != leaderEnd && follower.isInIsr) {
        return false;
      }
    }
    return pending == null && (highWatermark >= leaderEnd || !mayCommit());
  }

  /** Whether the ISR would be below its minimum without this leader, so nothing could commit. */
  final boolean lacksSpareReplica() {
    return isr.length <= configuredMinIsr;
  }

  /** The ISR that the controller is known to have. The array must not be changed. */
  final int[] isr() {
    return isr;
  }

  /** The lowest log start offset of the leader and the live followers; -1 while one is unknown. */
  long lowWatermark(long leaderStart, IntPredicate isAlive) {
    long low = leaderStart;
    for (Replica follower : followers) {
      if (follower.startOffset < low && isAlive.test(follower.id)) {
        low = follower.startOffset;
      }
    }
    return low;
  }

  List<FollowerProgress> progress() {
    return Arrays.stream(followers)
        .map(each ->
            new FollowerProgress(
                each.id,
                each.endOffset,
                each.startOffset,
                each.fetchedMs(),
                each.caughtUpMs(),
                each.isInIsr))
        .toList();
  }
}
