package io.tidelog.storage.replica;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.append.FetchedBatches;
import io.tidelog.storage.append.Offer;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.epoch.LeaderEpochs;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.CommitStatus;
import io.tidelog.storage.log.FencedLogException;
import io.tidelog.storage.log.LogHandle;
import io.tidelog.storage.log.NoRoomException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.RemoteEnd;
import io.tidelog.storage.log.ReplicaHost;
import io.tidelog.storage.log.Replication;
import io.tidelog.storage.txn.Filler;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/**
 * A log as a replica. It has a role in a leader epoch, every change names that epoch and is checked
 * against it under the log's lock, and the high watermark is set from outside. Thread-safe.
 *
 * <p>The methods of a follower throw {@link FencedLogException} unless the replica follows in the
 * given epoch.
 */
public final class LogReplica implements Replication {
  private final PartitionLog log;
  private final ReplicaHost host;
  private final CompactedCopy compactedCopy;
  private final BatchEpochs batchEpochs;
  private final AtomicReference<Raise> deferredRaise = new AtomicReference<>();

  /** Changed under the log's lock. */
  private volatile ReplicaRole role = ReplicaRole.INITIAL;

  private volatile boolean hasServed;
  private volatile boolean isTruncating;

  public LogReplica(PartitionLog log, InstantSource clock, ReplicaHost host) {
    this.log = log;
    this.host = host;
    this.compactedCopy = new CompactedCopy(log, clock);
    this.batchEpochs = new BatchEpochs(log);
  }

  /** Requires {@link PartitionLog#isReplica}. */
  public static LogReplica of(PartitionLog log) {
    if (log.handle().replication() instanceof LogReplica replica) {
      return replica;
    }
    throw new IllegalStateException(log.topicPartition() + " is not a replica");
  }

  @Override
  public boolean isReplica() {
    return true;
  }

  @Override
  public LogSettings effective(LogSettings wanted) {
    return host.forcesFsync() ? wanted.withFsync() : wanted;
  }

  @Override
  public void allowGaps() throws IOException {
    host.allowGaps(log);
  }

  @Override
  public void saveHighWatermark(long atLeast) throws IOException {
    host.saveHighWatermark(log, atLeast);
  }

  @Override
  public void lowerSavedHighWatermark() throws IOException {
    host.lowerSavedHighWatermark(log);
  }

  // ---- Roles

  @Override
  public Kind kind() {
    return role.kind();
  }

  @Override
  public boolean leadsIn(int leaderEpoch) {
    return role.is(Kind.LEADER, leaderEpoch);
  }

  @Override
  public int ledEpoch() {
    ReplicaRole now = role;
    return now.kind() == Kind.LEADER ? now.epoch() : -1;
  }

  /** Whether this replica leads, and has done so without a break since this leader epoch. */
  public boolean leadsSince(int leaderEpoch) {
    return role.leadsSince(leaderEpoch);
  }

  /**
   * Appends in this leader epoch from now on. If the replica still leads in the previous epoch, its
   * pending writes continue.
   *
   * @return the offset at which the epoch begins
   * @throws FencedLogException the replica has followed in this epoch or has seen a later one
   */
  public long becomeLeader(int leaderEpoch) {
    hasServed = true;
    long[] start = new long[1];
    betweenAppends(() -> {
      changeRole(Kind.LEADER, leaderEpoch);
      start[0] = log.view().end();
      if (!log.isClosed()) {
        epochs().note(leaderEpoch, start[0]);
        LogHealing.of(log).beginLeading();
        log.transactions().doubtTransactions();
      }
    });
    log.syncs().flushSoonIfAwaited();
    log.notifyListeners();
    return start[0];
  }

  /**
   * Accepts only the batches of this epoch's leader from now on.
   *
   * @throws FencedLogException the replica has led in this epoch or has seen a later one
   */
  public void becomeFollower(int leaderEpoch) {
    betweenAppends(() -> {
      changeRole(Kind.FOLLOWER, leaderEpoch);
      if (!log.isClosed()) { // Drops an epoch in which it wrote nothing.
        epochs().truncateTo(log.view().end(), log.view().start());
      }
    });
    log.notifyListeners();
  }

  private void changeRole(Kind kind, int leaderEpoch) {
    if (!role.mayBecome(kind, leaderEpoch)) {
      throw new FencedLogException(
          "%s cannot %s in leader epoch %d: it has had another role in epoch %d"
              .formatted(
                  log.topicPartition(),
                  kind == Kind.LEADER ? "lead" : "follow",
                  leaderEpoch,
                  role.epoch()));
    }
    role = role.become(kind, leaderEpoch, log.view().highWatermark());
    limitEpochs(leaderEpoch);
  }

  /** Takes the partition's current leader epoch, which no batch can exceed. */
  public void limitEpochs(int leaderEpoch) {
    betweenAppends(() -> {
      try {
        batchEpochs.limitTo(leaderEpoch);
      } catch (IOException e) {
        log.handle().host().noticed(log.topicPartition() + ": " + e.getMessage());
      }
    });
  }

  @Override
  public void checkEpochsIn(LogView view) {
    view.segmentList().forEach(segment -> segment.batches().checkEpochsWith(batchEpochs));
  }

  /** Ends the current role: no append is accepted until the next one. */
  public void resign() {
    resign(Integer.MAX_VALUE);
  }

  /** Ends the role in a leader epoch. Has no effect if the replica is in a later one. */
  public void resign(int leaderEpoch) {
    betweenAppends(() -> {
      if (role.kind() != Kind.NONE && role.epoch() <= leaderEpoch) {
        role = role.become(Kind.NONE, role.epoch(), log.view().highWatermark());
      }
    });
    log.notifyListeners();
  }

  /**
   * A client's batch may have waited in a queue while the epoch rose. A coordinator's is fenced,
   * because the new epoch may load its own state.
   */
  @Override
  public void admitAsLeader(Offer offer) {
    if (offer.isFromClient() && role.leadsSince(offer.leaderEpoch())) {
      offer.setLeaderEpoch(role.epoch());
    }
    requireRole(Kind.LEADER, offer.leaderEpoch());
  }

  @Override
  public void requireRole(Kind kind, int leaderEpoch) {
    if (!role.is(kind, leaderEpoch)) {
      throw new FencedLogException(
          "%s: rejected a change in leader epoch %d, because this replica is %s"
              .formatted(log.topicPartition(), leaderEpoch, role));
    }
  }

  // ---- High watermark

  @Override
  public CommitStatus commitStatus(int leaderEpoch, long endOffset, long highWatermark) {
    CommitStatus status = role.commitStatus(leaderEpoch, endOffset, highWatermark);
    return status == CommitStatus.PENDING && log.isClosed() ? CommitStatus.FENCED : status;
  }

  /**
   * Raises the high watermark to an offset, or to the end offset if that is lower. Has no effect
   * unless the replica has a role in this leader epoch.
   */
  public void raiseHighWatermark(int leaderEpoch, long offset) {
    if (!hasServed) {
      hasServed = true;
    }
    LogView seen = log.view();
    if (Math.min(offset, seen.end()) > seen.highWatermark()) {
      betweenAppends(() -> raise(leaderEpoch, offset));
      log.notifyListeners();
    }
  }

  /**
   * Like {@link #raiseHighWatermark}, but never waits long for the lock. If a roll or a restore
   * holds it, another thread raises the high watermark afterwards.
   */
  public void raiseHighWatermarkSoon(int leaderEpoch, long offset) {
    if (offset <= log.view().highWatermark()) {
      return;
    }
    if (deferredRaise.get() == null
        && log.handle().tryBetweenAppends(() -> raise(leaderEpoch, offset))) {
      log.notifyListeners();
    } else if (deferredRaise.getAndAccumulate(new Raise(leaderEpoch, offset), Raise::later)
        == null) {
      host.execute(this::raiseDeferred);
    }
  }

  private void raise(int leaderEpoch, long offset) {
    if (!log.isClosed() && role.kind() != Kind.NONE && role.epoch() == leaderEpoch) {
      log.handle().advanceHighWatermark(offset);
    }
  }

  /** Whether it has led, or has got a high watermark from a leader, since the log was opened. */
  public boolean hasServed() {
    return hasServed;
  }

  /** A blocked write holds the lock for long, and other logs need the same few threads. */
  private static final long DEFERRED_WAIT_MICROS = 10_000;

  /** A high watermark that waits for the lock. */
  private record Raise(int leaderEpoch, long offset) {
    static Raise later(Raise old, Raise next) {
      boolean isOldLater =
          old != null
              && (old.leaderEpoch == next.leaderEpoch
                  ? old.offset > next.offset
                  : old.leaderEpoch > next.leaderEpoch);
      return isOldLater ? old : next;
    }
  }

  private void raiseDeferred() {
    Runnable change =
        () -> {
          Raise raise = deferredRaise.getAndSet(null);
          raise(raise.leaderEpoch, raise.offset);
        };
    if (log.handle().tryBetweenAppends(change, DEFERRED_WAIT_MICROS)) {
      log.notifyListeners();
    } else {
      host.execute(this::raiseDeferred);
    }
  }

  // ---- Follower

  /**
   * Appends the records of a fetch at the end offset, with their offsets and leader epochs,
   * straight from the buffer. An incomplete last batch is ignored. After an exception the log may
   * have some of the batches.
   *
   * @throws io.tidelog.record.InvalidBatchException the first batch is invalid
   * @throws NoRoomException the batches would use the disk reserve
   */
  public void appendAsFollower(int leaderEpoch, ByteBuffer records) throws IOException {
    appendAsFollower(leaderEpoch, records, true);
  }

  /**
   * @param mayBlock whether the append may sync or wait for a sync, as at a roll or a gap
   * @throws WouldBlockException it would have to; nothing was appended
   */
  public void appendAsFollower(int leaderEpoch, ByteBuffer records, boolean mayBlock)
      throws IOException {
    List<RecordBatch> batches = FetchedBatches.of(records, leaderEpoch);
    if (batches.isEmpty()) {
      return;
    }
    if (!mayBlock && !log.appender().canAppendAtOnce(batches)) {
      throw new WouldBlockException();
    }
    RecordBatch first = batches.get(0);
    LogView before = log.view();
    if (first.baseOffset() < before.end()) {
      if (first.nextOffset() <= before.end()
          || (before.start() < before.end() && !Filler.is(first))) {
        throw FetchedBatches.invalid(first, "the log already ends at offset " + before.end());
      }
      if (Filler.is(first)) { // This replica has some of the records that the leader has given up.
        batches = List.of(Filler.of(before.end(), first.nextOffset(), first.leaderEpoch()));
      } else {
        restartAt(leaderEpoch, first.baseOffset()); // The log start offset is inside this batch.
      }
    }
    try {
      for (int next = 0; next < batches.size(); ) {
        RecordBatch head = batches.get(next);
        if (head.lastOffset() - log.view().end() > Integer.MAX_VALUE) {
          skipWideGap(leaderEpoch, head.baseOffset());
        }
        next = log.appender().appendFetched(Kind.FOLLOWER, leaderEpoch, batches, next);
      }
    } finally {
      log.notifyListeners();
    }
  }

  /** Whether a long change holds the log's lock, such as a move or a restore. */
  public boolean isBusy() {
    return !log.handle().tryBetweenAppends(() -> {});
  }

  /**
   * Whether a follower truncates or restarts the log now. A change of role would wait for its
   * syncs.
   */
  public boolean isTruncating() {
    return isTruncating;
  }

  /** The offsets of one segment cannot span it. */
  private void skipWideGap(int leaderEpoch, long offset) throws IOException {
    asFollower(
        leaderEpoch,
        () -> {
          allowGaps();
          log.appender().continueAt(offset);
        });
  }

  /** Decides whether a follower has missed tombstones or markers. */
  public CompactedCopy compactedCopy() {
    return compactedCopy;
  }

  /**
   * Like {@link PartitionLog#truncateTo}, but an offset below the log start offset restarts the log
   * there.
   */
  public void truncateAsFollower(int leaderEpoch, long offset) throws IOException {
    asFollower(
        leaderEpoch,
        () -> {
          OffsetRange lost = LogHealing.of(log).rangeAfter(offset - 1);
          if (offset < log.view().localStart()) {
            // A higher log start offset would hide the remote records, should this replica lead.
            log.truncation().restart(Math.min(offset, log.view().start()));
          } else if (lost == null || lost.start() >= offset) {
            log.truncation().truncate(offset);
          } else { // The lost offsets below it may be committed, so they stay on record.
            List<EpochEntry> history = epochs().between(lost.start(), offset);
            log.truncation().truncate(lost.start());
            LogHealing.of(log).extend(history, offset);
          }
        });
  }

  /**
   * Durably deletes all records and continues at an offset, which may be below the log start
   * offset.
   */
  public void restartAt(int leaderEpoch, long offset) throws IOException {
    asFollower(leaderEpoch, () -> log.truncation().restart(offset));
  }

  /** Durably deletes all local records, and continues after a remote segment. */
  public void restartAfter(int leaderEpoch, long start, RemoteEnd remote) throws IOException {
    asFollower(
        leaderEpoch, () -> log.truncation().restart(Math.min(start, remote.offset()), remote));
  }

  /**
   * Continues the log after offsets that its leader has lost. They are missing here too.
   *
   * @param epochOfRange the leader epoch of those offsets
   */
  public void skipLostAsFollower(int leaderEpoch, int epochOfRange, long to) throws IOException {
    asFollower(
        leaderEpoch,
        () ->
            LogHealing.of(log).extend(List.of(new EpochEntry(epochOfRange, log.view().end())), to));
  }

  private void asFollower(int leaderEpoch, LogHandle.Change<IOException> change)
      throws IOException {
    log.handle()
        .exclusivelyAndNotify(() -> {
          requireRole(Kind.FOLLOWER, leaderEpoch);
          isTruncating = true;
          try {
            change.run();
          } finally {
            isTruncating = false;
          }
        });
  }

  /**
   * Appends another replica's next batches to an elected replica that has no role yet. It stops
   * where compaction has removed a record, which may have been a tombstone or a marker.
   *
   * @param from the log end offset that the caller has seen
   * @param isWanted it also stops at the first batch that fails this test
   * @throws LogChangedException the replica has had a role since its election
   */
  public void appendAsElected(
      int leaderEpoch, long from, ByteBuffer records, Predicate<RecordBatch> isWanted)
      throws IOException {
    List<RecordBatch> batches = new ArrayList<>();
    for (RecordBatch batch : FetchedBatches.of(records, leaderEpoch)) {
      long next = batches.isEmpty() ? from : batches.get(batches.size() - 1).nextOffset();
      if (batch.baseOffset() != next || !Filler.isComplete(batch) || !isWanted.test(batch)) {
        break;
      }
      batches.add(batch);
    }
    exclusively(() -> {
      requireElected(leaderEpoch, from);
      epochs().truncateTo(from, log.view().start()); // An epoch in which it wrote nothing.
      for (int next = 0; next < batches.size(); ) {
        next = log.appender().appendFetched(Kind.NONE, role.epoch(), batches, next);
      }
    });
  }

  /** Truncates an elected replica that has no role yet, and whose log ends at {@code from}. */
  public void truncateAsElected(int leaderEpoch, long from, long to) throws IOException {
    exclusively(() -> {
      requireElected(leaderEpoch, from);
      LogLosses.of(log).willReplaceFrom(to);
      log.truncation().truncate(to);
    });
  }

  private void requireElected(int leaderEpoch, long end) throws LogChangedException {
    if (role.kind() != Kind.NONE || role.epoch() >= leaderEpoch || log.view().end() != end) {
      throw new LogChangedException(log.topicPartition() + " has changed since its election");
    }
  }

  /**
   * Settles where a log ends; the caller then ends the doubt. It takes over the leader epochs of
   * another replica for offsets of which it has no batch, and those up to that replica's end become
   * missing.
   *
   * @param seen the view that the caller has compared with the other replica
   * @param history empty to keep the log as it is
   * @throws LogChangedException the replica has had a role since
   */
  public void settleEnd(LogView seen, List<EpochEntry> history, long end) throws IOException {
    exclusively(() -> {
      if (log.view().end() != seen.end()
          || log.view().active() != seen.active()
          || (role.kind() != Kind.NONE && !history.isEmpty())) {
        throw new LogChangedException(log.topicPartition() + " changed while its end was settled");
      }
      LogHealing.of(log).extend(history, end);
      if (!history.isEmpty() && !LogHealing.of(log).isEndUnknown()) {
        log.transactions().inheritTail();
      }
      LogHealing.of(log).closeEnd();
    });
  }

  private void betweenAppends(LogHandle.Change<RuntimeException> change) {
    log.handle().betweenAppends(change);
  }

  private void exclusively(LogHandle.Change<IOException> change) throws IOException {
    log.handle().exclusively(change);
  }

  private LeaderEpochs epochs() {
    return log.handle().epochs();
  }
}
