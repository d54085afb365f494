package io.tidelog.storage.log;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.append.Appended;
import io.tidelog.storage.append.BatchRun;
import io.tidelog.storage.append.Offer;
import io.tidelog.storage.producer.ProducerStateException;
import io.tidelog.storage.producer.WrittenBatch;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Decides whether a leader may append a valid batch now: by its leader epoch, its producer's state
 * and the free space. {@link LogAppender} asks under the append lock.
 */
@NullMarked
final class Admission {
  private final LogState state;
  private final Healing healing;

  private volatile int fencedBelowEpoch = Integer.MIN_VALUE;

  Admission(LogState state, Healing healing) {
    this.state = state;
    this.healing = healing;
  }

  void fenceEpochsBelow(int leaderEpoch) {
    fencedBelowEpoch = leaderEpoch;
  }

  boolean isHeld() {
    return state.isHeldForTier() || healing.awaitsEnd();
  }

  /**
   * Like {@link #admit}, but rejects a retry only if its first copy is neither in the log nor in a
   * lost range. The search for that copy releases the lock, so all checks run again after it.
   */
  boolean admitOrRecall(Offer offer) throws IOException {
    while (true) {
      try {
        return admit(offer);
      } catch (ProducerStateException rejected) {
        boolean isRetry = offer.isFromClient() && state.producers.hasPassed(offer.batch());
        if (isRetry && state.producers.needsRecall(offer.batch())) {
          state.producers.recallByScanning(offer.batch(), state.view(), state.appendLock());
        } else if (isRetry && healing.awaitsRestore()) {
          throw fenced("may have lost a copy of this batch");
        } else {
          throw rejected;
        }
      }
    }
  }

  /** Checks producer state and free space. Returns false for a duplicate, which it accepts. */
  private boolean admit(Offer offer) throws IOException {
    state.requireOpen();
    state.replication.admitAsLeader(offer);
    if (offer.leaderEpoch() < fencedBelowEpoch && offer.leaderEpoch() < state.epochs.latest()) {
      throw fenced("has left leader epoch " + offer.leaderEpoch());
    }
    if (offer.isFromClient() && isHeld()) {
      throw fenced("may lack records that are in the remote store or the backup");
    }
    if (mustWaitForRestore(offer)) {
      throw fenced("is restoring the state of its producers");
    }
    if (offer.wouldOvertake(state.producers)) {
      throw fenced("awaits an earlier batch of this producer");
    }
    Optional<WrittenBatch> duplicate = offer.checkAgainst(state.producers);
    if (duplicate.isPresent()) {
      long last = duplicate.get().lastOffset();
      if (healing.awaitsRestoreOf(last)) {
        throw fenced("has lost the first copy of this batch");
      }
      offer.accept(Appended.again(duplicate.get(), state.view().start()));
      return false;
    }
    if (offer.isFromClient()) {
      state.host().takeRoom(state.view().directory(), offer.batch().sizeBytes());
    }
    return true;
  }

  private boolean mustWaitForRestore(Offer offer) {
    return healing.holdsProducers() && offer.isFromClient() && offer.batch().hasProducerId();
  }

  /** Whether an offer may follow batches that are not written yet. It takes no free space. */
  boolean admitsAfter(BatchRun run, Offer offer) {
    return state.replication.leadsIn(offer.leaderEpoch())
        && offer.leaderEpoch() >= fencedBelowEpoch
        && !mustWaitForRestore(offer)
        && isNextInSequence(run, offer);
  }

  private boolean isNextInSequence(BatchRun run, Offer offer) {
    RecordBatch earlier = run.lastOfProducerOf(offer.batch());
    if (earlier != null) {
      return state.producers.states().continues(earlier, offer.batch());
    }
    try {
      return !offer.wouldOvertake(state.producers) && offer.checkAgainst(state.producers).isEmpty();
    } catch (ProducerStateException reportedWhenItStartsTheNextRun) {
      return false;
    }
  }

  private FencedLogException fenced(String why) {
    return new FencedLogException(state.topicPartition() + " " + why);
  }
}
