package io.tidelog.replication;

import io.tidelog.disk.DiskFullException;
import io.tidelog.log.EpochEnd;
import io.tidelog.log.FencedLogException;
import io.tidelog.log.LogChangedException;
import io.tidelog.log.LogClosedException;
import io.tidelog.log.LogView;
import io.tidelog.log.NoRoomException;
import io.tidelog.log.PartitionLog;
import io.tidelog.log.RangeRestore;
import io.tidelog.producer.OffsetRange;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.segment.CorruptLogException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A follower of a partition in one leader epoch: decides what to fetch, and applies the responses
 * to the log. It has no network code. One fetcher thread calls it, and that may wait for the disk;
 * {@link #begin}, {@link #close}, {@link #lag} and {@link #isOutOfSpace} may be called from any
 * thread.
 *
 * <p>The leader takes the fetch offset as a claim to have everything below it. So a follower with a
 * corrupt or missing range fetches at that range until it is restored, and with fsync durability it
 * claims only what it has synced.
 */
public final class Follower {
  private static final Logger LOG = LoggerFactory.getLogger(Follower.class);

  private final PartitionLog log;
  private final int leaderEpoch;

  /** Held by the fetcher thread while it works, so that closing does not disturb a restore. */
  private final ReentrantLock busy = new ReentrantLock();

  /** Null unless a lost range is being restored. */
  private RangeRestore restore;

  /** The leader lacks the lost ranges below this offset too. */
  private long unrestorableTo;

  /** What {@link #fetchOffset} returned, until the log is changed; then -1. */
  private long requestedOffset = -1;

  private String problem;
  private volatile long leaderHighWatermark = -1;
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
    /** The leader epoch has ended. */
    STOP
  }

  private Follower(PartitionLog log, int leaderEpoch) {
    this.log = log;
    this.leaderEpoch = leaderEpoch;
  }

  /**
   * Makes a replica a follower in a leader epoch.
   *
   * @throws FencedLogException the replica has led in this epoch or has seen a later one
   */
  public static Follower begin(PartitionLog log, int leaderEpoch) {
    log.becomeFollower(leaderEpoch);
    return new Follower(log, leaderEpoch);
  }

  public PartitionLog log() {
    return log;
  }

  public int leaderEpoch() {
    return leaderEpoch;
  }

  // ---- The request

  /** The offset to fetch. It can change without a response, when a read finds a corrupt range. */
  public long fetchOffset() {
    if (log.durableEnd() < log.view().end() || (restore == null && nextLostOffset() >= 0)) {
      try {
        run(this::prepare);
      } catch (IOException thrownAgainWithTheResponse) {
        // The position claims nothing that the log lacks.
      }
    }
    requestedOffset = position();
    return requestedOffset;
  }

  private long position() {
    RangeRestore running = restore;
    if (running != null) {
      return Math.min(running.fetchOffset(), log.durableEnd());
    }
    long lost = nextLostOffset();
    return lost >= 0 ? Math.min(lost, log.durableEnd()) : log.durableEnd();
  }

  private long nextLostOffset() {
    List<OffsetRange> ranges = log.lostRanges();
    for (int i = 0; i < ranges.size(); i++) {
      if (ranges.get(i).end() > unrestorableTo) {
        return Math.max(ranges.get(i).start(), unrestorableTo);
      }
    }
    return -1;
  }

  /**
   * The leader epoch of the record before {@link #fetchOffset}; -1 if there is none. An epoch in
   * which this replica led and wrote nothing does not count: no truncation could remove it.
   */
  public int lastFetchedEpoch() {
    long offset = requestedOffset >= 0 ? requestedOffset : position();
    return offset > log.view().start() ? log.epochAt(offset - 1) : -1;
  }

  public long logStartOffset() {
    return log.view().start();
  }

  /** With fsync durability, makes the fetched records durable. Call it before the next request. */
  public void sync() throws IOException {
    if (log.durableEnd() < log.view().end()) {
      run(this::prepare);
    }
  }

  private Next prepare() throws IOException {
    if (log.durableEnd() < log.view().end()) {
      log.flush();
    }
    if (restore == null && nextLostOffset() >= 0) {
      restore = RangeRestore.begin(log, unrestorableTo);
      // Only startup finds missing offsets, and the broker has then left the ISR. A member of the
      // ISR must not truncate: it could be elected with nothing to show that it lacks records.
      if (restore != null && restore.isTail() && log.hasMissingOffsets()) {
        truncate(restore.range().start(), "its last records are missing");
      }
    }
    return Next.FETCH;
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
    try {
      return run(() -> apply(fetchOffset, response));
    } catch (CorruptLogException e) {
      if (log.isClosed() || nextLostOffset() < 0) {
        throw e;
      }
      return backOff(e.getMessage()); // The next fetch restores the corrupt range.
    }
  }

  private Next apply(long fetchOffset, FetchResponseData.PartitionData response)
      throws IOException {
    prepare();
    if (fetchOffset != position()) {
      return Next.FETCH;
    }
    Errors error = Errors.forCode(response.errorCode());
    if (error != Errors.NONE) {
      return onError(error);
    }
    if (response.divergingEpoch().epoch() >= 0) {
      return onDivergence(response.divergingEpoch());
    }
    leaderHighWatermark = response.highWatermark();
    ByteBuffer records =
        response.records() instanceof MemoryRecords memory ? memory.buffer() : null;
    if (restore != null) {
      return onLostRecords(records);
    }
    if (fetchOffset != log.view().end()) {
      return Next.FETCH; // A read has just found another corrupt range.
    }
    if (records != null && records.hasRemaining()) {
      if (log.compactedCopy().isStale(records, response.highWatermark())) {
        return copyAgain(response.logStartOffset());
      }
      if (divergedBelow(response.logStartOffset(), records)) {
        return restartAt(response.logStartOffset(), "the leader's first batch overlaps it");
      }
      if (isOutOfSpace) {
        followStart(response.logStartOffset()); // That may free the space.
      }
      log.appendAsFollower(leaderEpoch, records);
      if (log.view().end() == fetchOffset) {
        return backOff("the leader sent no complete batch at offset " + fetchOffset);
      }
    }
    isOutOfSpace = false;
    if (log.view().end() >= response.highWatermark()) {
      log.compactedCopy().caughtUp();
    }
    log.raiseHighWatermark(leaderEpoch, response.highWatermark());
    followStart(response.logStartOffset());
    return Next.FETCH;
  }

  /**
   * The leader has no epochs below its log start offset, so it cannot report a divergence there.
   * The logs have diverged if this one ends at that offset and the leader's first batch begins
   * before it.
   */
  private boolean divergedBelow(long leaderStart, ByteBuffer records) {
    LogView view = log.view();
    return view.end() == leaderStart
        && view.start() < view.end()
        && records.remaining() >= Long.BYTES
        && records.getLong(records.position()) < leaderStart;
  }

  /** Only for a log that has no record from the leader's log start offset on. */
  private Next restartAt(long leaderStart, String reason) throws IOException {
    LOG.info(
        "{}: restarting the log at offset {}, where the leader's begins; it ended at {}, and {}",
        log.topicPartition(),
        leaderStart,
        log.view().end(),
        reason);
    log.restartAt(leaderEpoch, leaderStart);
    return Next.FETCH;
  }

  private Next copyAgain(long leaderStart) throws IOException {
    LOG.warn(
        "{} ends at offset {}, and the leader may have removed later tombstones and markers (delete.retention.ms). The log is deleted and copied again.",
        log.topicPartition(),
        log.view().end());
    log.restartAt(leaderEpoch, Math.max(0, leaderStart));
    return Next.FETCH;
  }

  private Next onError(Errors error) throws IOException {
    if (error == Errors.OFFSET_OUT_OF_RANGE) {
      return Next.LIST_OFFSETS;
    }
    if (error == Errors.CORRUPT_MESSAGE && restore != null) {
      LOG.warn(
          "{}: cannot restore {}, because the leader's copy is corrupt too",
          log.topicPartition(),
          restore.range().describe());
      unrestorableTo = restore.range().end();
      endRestore();
      return Next.FETCH;
    }
    return backOff("the leader responded with " + error.name());
  }

  /** The logs agree at most up to where the first of them ends the epoch that the leader names. */
  private Next onDivergence(FetchResponseData.EpochEndOffset leaders) throws IOException {
    EpochEnd own = log.endOfEpoch(leaders.epoch());
    long offset =
        own.endOffset() < 0 ? leaders.endOffset() : Math.min(own.endOffset(), leaders.endOffset());
    if (offset < 0 || offset >= log.view().end()) {
      return backOff(
          "the leader reports a divergence at offset %d, but the log ends at %d"
              .formatted(offset, log.view().end()));
    }
    truncate(offset, "the leader ends epoch " + leaders.epoch() + " at " + leaders.endOffset());
    return Next.FETCH;
  }

  /** The rest of the log is not known to match the leader's yet, so the high watermark stays. */
  private Next onLostRecords(ByteBuffer records) throws IOException {
    long before = restore.fetchOffset();
    long start = restore.range().start();
    switch (records == null ? RangeRestore.Result.MORE : restore.accept(records)) {
      case DONE -> endRestore();
      case DIVERGED -> truncate(restore.fetchOffset(), "the leader has other records there");
      case MORE -> {
        if (restore.fetchOffset() >= leaderHighWatermark) {
          if (restore.fetchOffset() == before) {
            return Next.LIST_OFFSETS; // The leader's log may end here.
          }
          // The next fetch could admit this replica to the ISR with records that it lacks. With
          // a corrupt range it may still be a member, and the high watermark may be stale.
          if (log.hasMissingOffsets()) {
            truncate(start, "a missing range is not committed");
          }
        }
      }
    }
    return Next.FETCH;
  }

  private void followStart(long leaderStart) throws IOException {
    LogView view = log.view();
    long start = Math.min(leaderStart, view.highWatermark());
    if (start > view.start()) {
      log.advanceStart(start);
    }
  }

  /**
   * Continues after {@link Next#LIST_OFFSETS}.
   *
   * @param leaderStart the leader's log start offset
   * @param leaderEnd its log end offset
   */
  public Next onLeaderOffsets(long leaderStart, long leaderEnd) throws IOException {
    return run(() -> reposition(leaderStart, leaderEnd));
  }

  private Next reposition(long leaderStart, long leaderEnd) throws IOException {
    long position = position();
    if (leaderStart < 0 || leaderEnd < 0) {
      return backOff("the leader did not report its offsets");
    }
    if (leaderEnd < position || (restore != null && leaderEnd == position)) {
      truncate(leaderEnd, "the leader's log ends there");
    } else if (leaderStart >= log.view().end() && leaderStart > position) {
      endRestore();
      return restartAt(leaderStart, "the leader has deleted the next records");
    } else if (leaderStart > position) { // The leader has deleted the lost range.
      endRestore();
      log.raiseHighWatermark(leaderEpoch, leaderStart);
      followStart(leaderStart);
    } else {
      return backOff(
          "the leader has offsets %d to %d, but sent nothing for offset %d in epoch %d"
              .formatted(leaderStart, leaderEnd, position, lastFetchedEpoch()));
    }
    return Next.FETCH;
  }

  private void truncate(long offset, String reason) throws IOException {
    if (restore != null && offset == restore.fetchOffset()) {
      restore.completeBeforeTruncation(); // The batches that matched may be committed.
    }
    endRestore();
    LogView before = log.view();
    log.truncateAsFollower(leaderEpoch, offset);
    String line =
        "%s: truncated from offset %d to %d (high watermark %d), because %s"
            .formatted(
                log.topicPartition(),
                before.end(),
                log.view().end(),
                before.highWatermark(),
                reason);
    if (log.view().end() < before.highWatermark()) {
      LOG.warn("{}. The truncated records include committed ones.", line);
    } else {
      LOG.info("{}", line);
    }
  }

  private void endRestore() throws IOException {
    RangeRestore ended = restore;
    restore = null;
    if (ended != null) {
      ended.close();
    }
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
    busy.lock();
    try {
      problem = null;
      requestedOffset = -1;
      return isClosed ? Next.STOP : step.run();
    } catch (FencedLogException | LogClosedException ended) {
      endRestore();
      return Next.STOP;
    } catch (InvalidBatchException | NoRoomException | DiskFullException | LogChangedException e) {
      isOutOfSpace |= e instanceof NoRoomException || e instanceof DiskFullException;
      endRestore();
      return log.isClosed() ? Next.STOP : backOff(e.getMessage());
    } catch (IOException e) {
      endRestore();
      throw e;
    } finally {
      busy.unlock();
      if (isClosed) {
        abandonRestore();
      }
    }
  }

  /** If the fetcher thread is at work, it does this when it has finished. */
  private void abandonRestore() {
    if (busy.tryLock()) {
      try {
        endRestore();
      } catch (IOException deletedAtTheNextStartup) {
        // Only a temporary file is left.
      } finally {
        busy.unlock();
      }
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
    long highWatermark = leaderHighWatermark;
    return highWatermark < 0 ? -1 : Math.max(0, highWatermark - log.view().end());
  }

  /** Ends the role. Responses that are still under way change nothing. */
  public void close() {
    isClosed = true;
    log.resign(leaderEpoch);
    abandonRestore();
  }
}
