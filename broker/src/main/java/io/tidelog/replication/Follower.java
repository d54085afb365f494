package io.tidelog.replication;

import static io.tidelog.healing.ReplicaReader.BEYOND_ANY_LOG;

import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.WouldBlockException;
import io.tidelog.healing.LostRangeTag;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.FencedLogException;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.NoRoomException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.RemoteEnd;
import io.tidelog.storage.loss.LossState.End;
import io.tidelog.storage.replica.CompactedCopy;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A follower of a partition in one leader epoch: decides what to fetch, and applies the responses
 * to the log. It has no network code. One thread at a time calls it: a fetcher, or for the steps
 * that may sync, a job of the log. {@link #begin}, {@link #close}, {@link #setInIsr}, {@link #lag}
 * and {@link #isOutOfSpace} may be called from any thread.
 *
 * <p>The leader assumes that a follower has everything below its fetch offset. So a follower does
 * not fetch past a lost range that the leader could supply, and with fsync durability its fetch
 * offset covers only what it has synced. The healer restores the range.
 *
 * <p>{@link FetchPosition} decides the fetch offset, and {@link FollowerTruncation} removes
 * records.
 */
public final class Follower {
  private static final Logger LOG = LoggerFactory.getLogger(Follower.class);

  private final PartitionLog log;
  private final int leaderEpoch;
  private final FetchPosition fetch;
  private final FollowerTruncation truncation;

  /** Whether the log has reached the leader's end, which {@link #sync} has yet to record. */
  private boolean hasFoundEnd;

  private String problem;
  private volatile boolean isOutOfSpace;
  private volatile String stallReason;
  private volatile boolean isClosed;

  /** What the fetcher does next for this partition. */
  public enum Next {
    FETCH,
    /** Fetch again after replica.fetch.backoff.ms; {@link #problem} says why. */
    BACK_OFF,
    /** Ask the leader for its earliest and latest offsets, and call {@link #onLeaderOffsets}. */
    LIST_OFFSETS,
    /** Find the remote segment before the leader's local log, and call {@link #onRemoteEnd}. */
    ASK_REMOTE,
    /** The leader epoch has ended. */
    STOP
  }

  private Follower(PartitionLog log, int leaderEpoch) {
    this.log = log;
    this.leaderEpoch = leaderEpoch;
    this.fetch = new FetchPosition(log, leaderEpoch);
    this.truncation = new FollowerTruncation(log, leaderEpoch, fetch, this::backOff);
  }

  /**
   * Makes a replica a follower in a leader epoch.
   *
   * @throws FencedLogException the replica has led in this epoch or has seen a later one
   */
  public static Follower begin(PartitionLog log, int leaderEpoch) {
    LogReplica.of(log).becomeFollower(leaderEpoch);
    return new Follower(log, leaderEpoch);
  }

  public PartitionLog log() {
    return log;
  }

  public int leaderEpoch() {
    return leaderEpoch;
  }

  /** Sets what the metadata says. */
  public void setInIsr(boolean isMember) {
    if (fetch.isInIsr() != isMember) {
      fetch.setInIsr(isMember);
      log.notifyListeners();
    }
  }

  /**
   * Whether its position can change only by a response, or with a call of the log's listeners. A
   * corrupt range that is found later then holds committed offsets, for which it does not go back.
   */
  public boolean isAtRest() {
    LogView view = log.view();
    return fetch.isInIsr()
        && view.highWatermark() == view.end()
        && fetch.position() == view.end()
        && LogHealing.of(log).ranges().isEmpty()
        && !log.logStart().hasPlan();
  }

  public boolean isClosed() {
    return isClosed;
  }

  // ---- The request

  /** The offset to fetch. It can change without a response, when a read finds a corrupt range. */
  public long fetchOffset() {
    return fetch.fetchOffset();
  }

  /** The offset from which it needs the leader's records. */
  public long position() {
    return fetch.position();
  }

  /**
   * The leader epoch of the record before {@link #fetchOffset}; -1 if there is none. An epoch in
   * which this replica led and wrote nothing does not count: no truncation could remove it.
   */
  public int lastFetchedEpoch() {
    return fetch.lastFetchedEpoch();
  }

  public long logStartOffset() {
    return log.view().start();
  }

  /** Whether {@link #sync} must come before the next fetch. */
  public boolean mustSync() {
    return log.syncs().awaitsSync() || log.syncs().isFlushDue() || hasFoundEnd || mustSaveStart();
  }

  /** It may have missed a DeleteRecords, and is about to be electable. */
  private boolean mustSaveStart() {
    return !fetch.isInIsr() && log.logStart().hasPlan();
  }

  /**
   * Makes durable what the next fetch will claim. Call it after all partitions of a response, so
   * that they share a write of the checkpoint.
   */
  public Next sync() throws IOException {
    return run(() -> {
      boolean isAtEnd = hasFoundEnd;
      hasFoundEnd = false;
      if (log.syncs().awaitsSync()) {
        log.syncs().syncRecordsHere();
      }
      log.flushIfDue();
      if (isAtEnd) {
        LogHealing.of(log).endIsKnown();
      }
      if (mustSaveStart()) {
        log.logStart().applyPlan();
      }
      return Next.FETCH;
    });
  }

  // ---- The response

  /**
   * Applies the leader's response for this partition.
   *
   * @param fetchOffset the offset in the request
   * @throws IOException the disk has failed
   */
  public Next onFetch(long fetchOffset, FetchResponseData.PartitionData response)
      throws IOException {
    return onFetch(fetchOffset, response, true);
  }

  /**
   * Like {@link #onFetch}, for a response that needs no sync: plain records, or an error. A
   * response that leads to {@link Next#LIST_OFFSETS} or {@link Next#ASK_REMOTE} is rejected once at
   * most.
   *
   * @throws WouldBlockException for any other response; nothing was changed
   */
  public Next tryOnFetch(long fetchOffset, FetchResponseData.PartitionData response)
      throws IOException {
    boolean maySync =
        switch (Errors.forCode(response.errorCode())) {
          case NONE ->
              fetch.hasCheck()
                  || truncation.hasDispute()
                  || isOutOfSpace
                  || fetchOffset != log.view().end()
                  || response.divergingEpoch().epoch() >= 0
                  || LogReplica.of(log).isBusy();
          case CORRUPT_MESSAGE -> true;
          default -> false;
        };
    if (maySync || LogHealing.of(log).hasOpenEnd()) {
      throw new WouldBlockException();
    }
    return onFetch(fetchOffset, response, false);
  }

  private Next onFetch(long fetchOffset, FetchResponseData.PartitionData response, boolean mayBlock)
      throws IOException {
    try {
      return run(() -> apply(fetchOffset, response, mayBlock));
    } catch (CorruptLogException e) {
      if (log.isClosed() || LogHealing.of(log).ranges().isEmpty()) {
        throw e;
      }
      return backOff(e.getMessage()); // The corrupt range is known now.
    }
  }

  private Next apply(long fetchOffset, FetchResponseData.PartitionData response, boolean mayBlock)
      throws IOException {
    if (log.syncs().awaitsSync() || fetchOffset != fetch.wantedOffset()) {
      return Next.FETCH;
    }
    Errors error = Errors.forCode(response.errorCode());
    boolean isFromLeader =
        error == Errors.NONE
            || error == Errors.CORRUPT_MESSAGE
            || error == Errors.OFFSET_OUT_OF_RANGE
            || error == Errors.OFFSET_MOVED_TO_TIERED_STORAGE;
    if (isFromLeader && LogHealing.of(log).hasOpenEnd()) {
      truncation.dropOpenEnd();
      if (fetchOffset != fetch.wantedOffset()) {
        return Next.FETCH;
      }
    }
    if (isFromLeader && fetchOffset == BEYOND_ANY_LOG) {
      fetch.askedAboutTail();
      return fetch.leaderLacksTail(response) ? truncation.dropTail() : Next.FETCH;
    }
    if (error != Errors.NONE) {
      return onError(error, LostRangeTag.of(response));
    }
    if (response.divergingEpoch().epoch() >= 0) {
      return truncation.onDivergence(response.divergingEpoch());
    }
    fetch.setLeaderHighWatermark(response.highWatermark());
    ByteBuffer records =
        response.records() instanceof MemoryRecords memory ? memory.buffer() : null;
    if (records != null) {
      truncation.settleDispute(fetchOffset, records);
    }
    if (fetch.isChecking()) {
      if (records != null && records.hasRemaining()) {
        long checkedTo = Math.max(fetchOffset, CompactedCopy.validEnd(records));
        fetch.checkFrom(checkedTo);
        return checkedTo > fetchOffset
            ? truncation.afterCheck(LostRangeTag.of(response) != null)
            : noBatchAt(fetchOffset);
      }
      return Next.FETCH;
    }
    if (fetchOffset != log.view().end()) {
      return fetch.hasLostUncommittedTail(fetchOffset)
          ? truncation.dropTail()
          : backOff("it waits until its own lost offsets are restored");
    }
    return records != null && records.hasRemaining()
        ? onRecords(fetchOffset, response, records, mayBlock)
        : followLeader(response);
  }

  private Next onRecords(
      long fetchOffset,
      FetchResponseData.PartitionData response,
      ByteBuffer records,
      boolean mayBlock)
      throws IOException {
    boolean isChecked = fetch.hasCheck();
    fetch.endCheck();
    boolean isInSync = fetch.isInIsr() && fetchOffset >= response.highWatermark();
    CompactedCopy.Source leader = ExpiryTag.sourceOf(response, leaderEpoch);
    if (LogReplica.of(log).compactedCopy().isStale(records, isInSync, leader)) {
      if (LostRangeTag.of(response) != null) {
        return backOff("its log is stale, but may have offsets that the leader has lost");
      }
      if (isChecked) {
        return truncation.copyAgain(response.logStartOffset());
      }
      fetch.checkFrom(Math.max(0, response.logStartOffset()));
      return Next.FETCH;
    }
    if (truncation.divergedBelow(response.logStartOffset(), records)) {
      if (!mayBlock) {
        throw new WouldBlockException();
      }
      return truncation.restartAt(
          response.logStartOffset(), "the leader's first batch overlaps it");
    }
    if (isOutOfSpace) {
      LogReplica.of(log).compactedCopy().forgetRestarts();
      truncation.followStart(response.logStartOffset()); // That may free the space.
    }
    LogReplica.of(log).compactedCopy().willCopy(leader, mayBlock);
    LogReplica.of(log).appendAsFollower(leaderEpoch, records, mayBlock);
    return log.view().end() == fetchOffset ? noBatchAt(fetchOffset) : followLeader(response);
  }

  /** Takes over the leader's high watermark and log start offset. */
  private Next followLeader(FetchResponseData.PartitionData response) throws IOException {
    isOutOfSpace = false;
    if (log.view().end() >= response.highWatermark()) {
      if (fetch.isInIsr()) {
        LogReplica.of(log).compactedCopy().forgetRestarts();
      }
      // A new leader's high watermark may be below records that are committed.
      hasFoundEnd =
          LogHealing.of(log).end() != End.KNOWN
              && (fetch.isInIsr() || log.latestEpoch() == leaderEpoch);
    }
    LogReplica.of(log).raiseHighWatermark(leaderEpoch, response.highWatermark());
    log.logStart().plan(Math.min(response.logStartOffset(), log.view().highWatermark()));
    return Next.FETCH;
  }

  private Next noBatchAt(long offset) {
    return backOff("the leader sent no complete batch at offset " + offset);
  }

  /**
   * @param lacking null unless the leader lets this replica continue after offsets that it has lost
   */
  private Next onError(Errors error, LostRangeTag lacking) throws IOException {
    if (error == Errors.OFFSET_OUT_OF_RANGE) {
      return Next.LIST_OFFSETS;
    }
    if (error == Errors.OFFSET_MOVED_TO_TIERED_STORAGE) {
      return Next.ASK_REMOTE;
    }
    if (error == Errors.CORRUPT_MESSAGE
        && lacking != null
        && fetch.isChecking()
        && lacking.end() > fetch.position()) {
      fetch.checkFrom(lacking.end());
      return truncation.afterCheck(false);
    }
    long end = log.view().end();
    if (error == Errors.CORRUPT_MESSAGE
        && lacking != null
        && fetch.position() == end
        && lacking.end() > end) {
      LOG.warn(
          "{}: the leader has lost {}. This replica continues after them, and records them as missing.",
          log.topicPartition(),
          new OffsetRange(end, lacking.end()).describe());
      LogReplica.of(log).skipLostAsFollower(leaderEpoch, lacking.leaderEpoch(), lacking.end());
      return Next.FETCH;
    }
    return backOff("the leader responded with " + error.name());
  }

  /**
   * Continues after {@link Next#LIST_OFFSETS}.
   *
   * @param leaderStart the leader's log start offset
   * @param leaderEnd its log end offset
   */
  public Next onLeaderOffsets(long leaderStart, long leaderEnd) throws IOException {
    return run(() -> truncation.reposition(leaderStart, leaderEnd));
  }

  /** Continues after {@link Next#ASK_REMOTE}. */
  public Next onRemoteEnd(long leaderStart, RemoteEnd remote) throws IOException {
    return run(() -> truncation.onRemoteEnd(leaderStart, remote));
  }

  private Next backOff(String reason) {
    problem = reason;
    return Next.BACK_OFF;
  }

  /** Work on the log. */
  @FunctionalInterface
  private interface Step {
    Next run() throws IOException;
  }

  private Next run(Step step) throws IOException {
    try {
      problem = null;
      fetch.forgetRequest();
      return isClosed ? Next.STOP : step.run();
    } catch (FencedLogException | LogClosedException ended) {
      return Next.STOP;
    } catch (InvalidBatchException | NoRoomException | DiskFullException | LogChangedException e) {
      isOutOfSpace |= e instanceof NoRoomException || e instanceof DiskFullException;
      log.markChanged();
      return log.isClosed() ? Next.STOP : backOff(e.getMessage());
    }
  }

  /** Why the last result was {@link Next#BACK_OFF}; otherwise null. */
  public String problem() {
    return problem;
  }

  /** Why fetches keep failing; null while they work. Any thread may ask. */
  public String stallReason() {
    return stallReason;
  }

  public void setStallReason(String reason) {
    stallReason = reason;
  }

  /** Whether a write has failed on a full disk, and no append has succeeded since. */
  public boolean isOutOfSpace() {
    return isOutOfSpace;
  }

  /** How far the log ends below the leader's high watermark; -1 before the first response. */
  public long lag() {
    return fetch.lag();
  }

  /** Whether it is outside the ISR, and not known to have caught up. Any thread may ask. */
  public boolean isCatchingUp() {
    return !fetch.isInIsr() && lag() != 0;
  }

  /** Ends the role. Responses that are still under way change nothing. */
  public void close() {
    isClosed = true;
    LogReplica.of(log).resign(leaderEpoch);
  }
}
