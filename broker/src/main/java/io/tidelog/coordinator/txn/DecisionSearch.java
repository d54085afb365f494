package io.tidelog.coordinator.txn;

import io.tidelog.coordinator.StateReplay;
import io.tidelog.coordinator.txn.Inquiry.Verdict;
import io.tidelog.replica.Partition;
import io.tidelog.storage.heal.DoubtedTransaction;
import io.tidelog.storage.heal.DoubtedTransaction.LostMarker;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;

/**
 * Finds the decision on one transaction among the states of its transactional id, in log order.
 *
 * <p>With transaction version 2 the producer epoch identifies the transaction. With version 1 many
 * transactions share an epoch, so the search takes the first one that ended in the partition after
 * the producer's previous marker there. That decision counts only if no record before it is
 * missing. If clock drift leaves several decisions possible, they must all agree.
 *
 * <p>If decisions are synced and neither log is damaged, a crash takes only COMMIT markers and
 * COMPLETE states. Then <b>an open transaction is the coordinator's current one, or it was
 * committed</b>. That decides what the search leaves unknown.
 *
 * <p>Matching by time compares the clocks of two brokers. So it is used only if the partition has
 * one replica or a gap, or if the coordinator tracks no transaction there. An ordinary election
 * never depends on a clock.
 *
 * <p>With version 1, the outcome can still be wrong or unknown:
 *
 * <ul>
 *   <li>A transaction that lost its COMMIT marker can pass for the current one. Only a single node
 *       prevents that, if it recovered from the power cut itself, finds the previous marker, and
 *       has not compacted the states since.
 *   <li>A disk loses synced states after the last checkpoint. Only timestamps show that, so the
 *       forgotten transaction is committed if its records have event time and the previous marker
 *       is not found.
 *   <li>A power cut takes the COMMIT marker of a transaction that wrote nothing to the partition,
 *       and the node restarts during the producer's next one, whose records have event time. After
 *       a second crash a single node commits them. After a clean restart, a cluster's only replica
 *       leaves the outcome unknown, as it also does if the states were compacted since the first
 *       record.
 *   <li>The power fails while the producer's clock is ahead by more than a second but less than the
 *       outage, and the previous marker is not found: unknown.
 *   <li>A replica that was shut down cleanly during the power cut leads before the COMMIT marker is
 *       written again, and the states no longer identify the decision. It knows of no crash, so it
 *       cannot rule out a lost ABORT marker: unknown.
 *   <li>The broker's clock was wrong before a restart, so the times match no transaction: unknown.
 * </ul>
 */
final class DecisionSearch {
  /** How far the clock of an ordinary producer may be ahead. */
  private static final long CLIENT_SKEW_MS = 1_000;

  private final Inquiry inquiry;
  private final LongSupplier nowMs;

  /** How far the leader's clock may be from this one. */
  private final long slackMs;

  /** The outcomes of the decisions that may be the wanted one. */
  private final Set<Verdict> outcomes = EnumSet.noneOf(Verdict.class);

  /** Whether one of those is known to have no marker in the partition. */
  private boolean hasEnded;

  /** Whether that transaction also began after the previous marker. */
  private boolean hasBegunLater;

  /** Whether all states were seen since one from before the transaction. */
  private boolean isComplete = true;

  /** The same since the timestamp of the transaction's first batch. */
  private boolean isCompleteSinceFirst = true;

  /** Whether the last decision for the partition is a commit without a marker, or may be gone. */
  private boolean mayHaveCommitted;

  /** Whether each decision since the previous marker is a commit. */
  private boolean hasOnlyCommits = true;

  /** Whether each of them is older than the timestamp of the first batch. */
  private boolean areAllTooEarly = true;

  /** Whether the coordinator has every state that a partition or a client has acted on. */
  private boolean hasAllDecisions;

  /** Whether a state was seen that is not older than the producer's previous marker. */
  private boolean hasPassedMarker;

  private Verdict byEpoch;
  private TransactionMetadata last;

  /** The ONGOING state that {@link #last} is or ends; null if it was not seen. */
  private TransactionMetadata ongoing;

  private boolean followsGap;
  private long nextOffset;

  DecisionSearch(Inquiry inquiry, LongSupplier nowMs, boolean hasAllDecisions) {
    this.hasAllDecisions = hasAllDecisions;
    this.inquiry = inquiry;
    this.nowMs = nowMs;
    this.slackMs = hasOneClock() ? 0 : Math.abs(nowMs.getAsLong() - inquiry.nowMs());
  }

  /** Whether the current state alone shows that the transaction is open. Most are. */
  boolean isPlainlyOpen(TransactionMetadata state) {
    boolean isCommitting = state.state() == TransactionState.PREPARE_COMMIT;
    return (isCommitting || state.state() == TransactionState.ONGOING)
        && (bumpsEpoch(state) || !inquiry.isSuspect())
        && matches(state, state.producerEpoch() - (isCommitting && bumpsEpoch(state) ? 1 : 0));
  }

  /** Reads the log of the shard that has the given state, from shortly before the transaction. */
  Verdict in(Partition log, TransactionRecordFormat format, TransactionMetadata current) {
    try {
      long sinceMs = Math.min(inquiry.afterMs() - slackMs, current.txnStartTimestamp());
      long first = sinceMs > 0 ? log.offsetAtTime(sinceMs, ReadUpTo.LOG_END).offset() : 0;
      long from = Math.max(0, first - 1);
      nextOffset = from;
      boolean hasGivenUp =
          StateReplay.read(
              log,
              Math.max(nextOffset, log.offsets().start()),
              format,
              (record, offset) -> {
                if (offset > nextOffset) {
                  gap();
                }
                nextOffset = offset + 1;
                if (record.state() == null) {
                  return;
                }
                if (record.transactionalId().equals(current.transactionalId())) {
                  accept(record.state());
                } else {
                  pass(record.state());
                }
              });
      hasAllDecisions &= !hasGivenUp && !log.hasDamageFrom(from);
      return verdict();
    } catch (IOException e) {
      throw new KafkaStorageException(e.getMessage(), e);
    }
  }

  /** Compaction or corruption has removed records here. */
  void gap() {
    followsGap = true;
    isComplete &= hasEnded;
    isCompleteSinceFirst = false;
  }

  /** The state of any transactional id shows how far the log has come. */
  private void pass(TransactionMetadata state) {
    isCompleteSinceFirst |= state.txnLastUpdateTimestamp() < inquiry.firstMs() - slackMs;
  }

  void accept(TransactionMetadata state) {
    pass(state);
    // A decision counts once it is complete. Until then the coordinator writes its markers.
    if (last != null && TransactionShard.isEnding(last) && !TransactionShard.isEnding(state)) {
      decided(last);
    }
    if (state.state() == TransactionState.ONGOING) {
      ongoing = state;
    } else if (followsGap || !TransactionShard.isEnding(state)) {
      ongoing = null;
    }
    // Compaction keeps the last state of an id, so only a gap before a state can hide a commit.
    mayHaveCommitted |=
        followsGap && !(state.producerEpoch() == inquiry.epoch() && isOfEarlierRecords(state));
    last = state;
    followsGap = false;
    if (state.producerId() != inquiry.producerId()) {
      return;
    }
    boolean isSameEpoch = state.producerEpoch() == inquiry.epoch();
    boolean isBefore =
        state.producerEpoch() < inquiry.epoch()
            || (isSameEpoch && state.state() == TransactionState.EMPTY);
    boolean isOlder = state.txnLastUpdateTimestamp() < inquiry.afterMs() - slackMs;
    if (isBefore || isOlder) {
      notBegunYet();
    }
    // A machine without a battery for its clock starts with an earlier time after a power cut.
    hasPassedMarker |= !isOlder;
    if (isBefore || (isSameEpoch && (bumpsEpoch(state) || !hasPassedMarker))) {
      mayHaveCommitted = false;
    }
  }

  private void decided(TransactionMetadata ending) {
    Verdict outcome =
        ending.state() == TransactionState.PREPARE_COMMIT ? Verdict.COMMITTED : Verdict.ABORTED;
    if (covers(ending, epochOf(ending))) {
      mayHaveCommitted = outcome == Verdict.COMMITTED && !isOfEarlierRecords(ending);
    }
    if (!matches(ending, epochOf(ending))) {
      return;
    }
    // An abort after a timeout bumps the epoch of any producer, so it does not show the version.
    if (ongoing == null
        ? outcome == Verdict.COMMITTED && bumpsEpoch(ending)
        : bumpsEpoch(ongoing)) {
      byEpoch = outcome;
    } else if (isEarlier(ending)) {
      notBegunYet();
    } else {
      // A transaction that wrote nothing here, and lost its marker, precedes the wanted one.
      boolean isTooEarly = ending.txnLastUpdateTimestamp() + slackMs < inquiry.firstMs();
      areAllTooEarly &= isTooEarly;
      hasOnlyCommits &= outcome == Verdict.COMMITTED;
      if (!hasEnded) {
        outcomes.add(isTooEarly ? Verdict.UNKNOWN : outcome);
        hasEnded = endedLater(ending);
        hasBegunLater = !beganEarlier(ending);
      }
    }
  }

  /**
   * Whether a transaction already has its marker in the partition. A power cut can revert the
   * coordinator to such a transaction. In a cluster, the clocks show that only by the transaction's
   * end.
   */
  private boolean isEarlier(TransactionMetadata state) {
    return beganEarlier(state)
        && (hasOneClock() || (TransactionShard.isEnding(state) && !endedLater(state)));
  }

  /** Whether the times show that a state precedes the open transaction. */
  private boolean isOfEarlierRecords(TransactionMetadata ending) {
    if (inquiry.afterMs() == DoubtedTransaction.UNKNOWN_TIME) {
      // A timestamp that is still in the future does not show when the batch was written.
      return inquiry.firstMs() <= inquiry.beforeMs()
          && ending.txnLastUpdateTimestamp() + slackMs + CLIENT_SKEW_MS < inquiry.firstMs();
    }
    return beganEarlier(ending) && ending.txnLastUpdateTimestamp() <= inquiry.afterMs() - slackMs;
  }

  private boolean hasOneClock() {
    return inquiry.nowMs() < 0;
  }

  /** Whether a transaction began before the previous marker. */
  private boolean beganEarlier(TransactionMetadata state) {
    return state.txnStartTimestamp() < inquiry.afterMs() - slackMs;
  }

  private boolean endedLater(TransactionMetadata ending) {
    return inquiry.afterMs() != DoubtedTransaction.UNKNOWN_TIME
        && ending.txnLastUpdateTimestamp() > inquiry.afterMs() + slackMs;
  }

  private void notBegunYet() {
    outcomes.clear();
    hasEnded = false;
    hasOnlyCommits = true;
    areAllTooEarly = true;
    isComplete = true;
  }

  Verdict verdict() {
    Verdict found = found();
    boolean lacksOnlyCommits =
        hasAllDecisions && inquiry.lostMarker() == LostMarker.COMMIT && !inquiry.hasGap();
    if (found != Verdict.UNKNOWN || !lacksOnlyCommits || !inquiry.isSuspect()) {
      return found;
    }
    if (isRunning() && covers(last, epochOf(last))) {
      return Verdict.OPEN;
    }
    // Otherwise the logs contradict the rule, as in a copy of a running node.
    return mayHaveCommitted ? Verdict.COMMITTED : Verdict.UNKNOWN;
  }

  private boolean isRunning() {
    return last != null
        && (last.state() == TransactionState.ONGOING || TransactionShard.isEnding(last));
  }

  /** What the states alone show. */
  private Verdict found() {
    if (byEpoch != null) {
      return byEpoch;
    }
    boolean isCurrent = isRunning() && matches(last, epochOf(last));
    if (isCurrent && ongoing != null && bumpsEpoch(ongoing)) {
      return Verdict.OPEN;
    }
    if (isCurrent && followsLostTransactions()) {
      return Verdict.OPEN;
    }
    if (hasEnded && (hasOneClock() || !isCurrent)) {
      return isComplete && outcomes.size() == 1 ? outcomes.iterator().next() : Verdict.UNKNOWN;
    }
    // The clocks of a cluster may have drifted. So time never ends a transaction that may be
    // running.
    boolean mayBeLater =
        inquiry.hasGap() ? !isComplete || !outcomes.isEmpty() : hasEnded && hasBegunLater;
    return isCurrent && !mayBeLater && !isEarlier(last) && !mayFollowLostMarker()
        ? Verdict.OPEN
        : Verdict.UNKNOWN;
  }

  /**
   * An earlier crash can take whole transactions, whose decisions then have no marker. The next one
   * is still open after a clean restart. In a cluster the timestamps must agree, because this
   * leader may have copied a log that lost its marker.
   */
  private boolean followsLostTransactions() {
    return hasEnded
        && hasOnlyCommits
        && (hasOneClock() || (areAllTooEarly && isCompleteSinceFirst))
        && hasAllDecisions
        && inquiry.lostMarker() == LostMarker.NONE
        && !inquiry.hasGap();
  }

  /**
   * A lost tail leaves no gap. Compaction may have removed the decision on its marker. And if the
   * previous marker is unknown, any decision since the first batch may be that decision.
   */
  private boolean mayFollowLostMarker() {
    boolean mayBeRemoved = !isComplete && !isCompleteSinceFirst;
    boolean mayBeDecided =
        inquiry.afterMs() == DoubtedTransaction.UNKNOWN_TIME
            && (outcomes.contains(Verdict.COMMITTED) || outcomes.contains(Verdict.ABORTED));
    return inquiry.isSuspect()
        && inquiry.lostMarker() != LostMarker.NONE
        && (mayBeRemoved || mayBeDecided)
        && last.txnStartTimestamp() > inquiry.firstMs();
  }

  /** The epoch in which the transaction of the last state wrote its records. */
  private int epochOf(TransactionMetadata state) {
    if (ongoing != null) {
      return ongoing.producerEpoch();
    }
    // An abort has bumped the epoch if it fenced the producer.
    boolean hasFenced =
        state.state() == TransactionState.PREPARE_ABORT && state.producerEpoch() > inquiry.epoch();
    return state.producerEpoch() - (bumpsEpoch(state) || hasFenced ? 1 : 0);
  }

  private boolean matches(TransactionMetadata state, int epoch) {
    // A start time in the future shows only that the clock was set back.
    boolean isNew =
        state.txnStartTimestamp() > inquiry.beforeMs() + slackMs
            && state.txnStartTimestamp() <= nowMs.getAsLong();
    return !(isNew && inquiry.isSuspect()) && covers(state, epoch);
  }

  private boolean covers(TransactionMetadata state, int epoch) {
    return state.producerId() == inquiry.producerId()
        && epoch == inquiry.epoch()
        && state.topicPartitions().contains(inquiry.partition());
  }

  private static boolean bumpsEpoch(TransactionMetadata state) {
    return state.clientTransactionVersion().supportsEpochBump();
  }
}
