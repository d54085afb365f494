package io.tidelog.replication;

import io.tidelog.replication.Follower.Next;
import io.tidelog.storage.epoch.EpochEnd;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.RemoteEnd;
import io.tidelog.storage.replica.CompactedCopy;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import org.apache.kafka.common.message.FetchResponseData;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes records from the log of a {@link Follower}: it truncates what has diverged or is
 * unreadable, follows the leader's log start offset, and restarts a log that cannot continue. The
 * follower's thread calls it.
 */
@NullMarked
final class FollowerTruncation {
  private static final Logger LOG = LoggerFactory.getLogger(Follower.class);

  private final PartitionLog log;
  private final int leaderEpoch;
  private final FetchPosition fetch;

  /** Records why the follower must wait. */
  private final Function<String, Next> backOff;

  /**
   * Where the log has diverged, if it cannot be truncated there. It is then checked up to that
   * offset and deleted, like a stale one.
   */
  private OptionalLong divergedAt = OptionalLong.empty();

  /**
   * The offsets that the leader counts to an earlier epoch than this log did, until a response
   * shows whether it has a batch there. A replica never learns an epoch whose batches were all
   * compacted before it copied them, so a gap there is no sign of another history.
   *
   * <p>The invariant: the loss is on record before the truncation, and only that gap withdraws it.
   */
  private Optional<OffsetRange> disputed = Optional.empty();

  FollowerTruncation(
      PartitionLog log, int leaderEpoch, FetchPosition fetch, Function<String, Next> backOff) {
    this.log = log;
    this.leaderEpoch = leaderEpoch;
    this.fetch = fetch;
    this.backOff = backOff;
  }

  boolean hasDispute() {
    return disputed.isPresent();
  }

  Next dropTail() throws IOException {
    LogHealing.of(log).doubtEnd();
    dropOpenEnd();
    return Next.FETCH;
  }

  /**
   * The leader knows where the log ends. Until it leads, it may need this replica's evidence for
   * that. If this replica is elected before it has caught up, it asks the others again.
   *
   * <p>The invariant: only unreadable offsets are truncated, and only after the log has recorded
   * that its end is unknown.
   */
  void dropOpenEnd() throws IOException {
    if (!LogHealing.of(log).isEndUnknown()) {
      throw new IllegalStateException(log.topicPartition() + " would forget that it lost its end");
    }
    OffsetRange tail = LogHealing.of(log).rangeAfter(log.view().end() - 1);
    if (tail != null) {
      LOG.info("{}: {} are missing, and are fetched again", log.topicPartition(), tail.describe());
      LogReplica.of(log).truncateAsFollower(leaderEpoch, tail.start());
    }
    LogHealing.of(log).closeEnd();
  }

  /**
   * The leader has no epochs below its log start offset, so it cannot report a divergence there.
   * The logs have diverged if this one ends at that offset and the leader's first batch begins
   * before it.
   */
  boolean divergedBelow(long leaderStart, ByteBuffer records) {
    LogView view = log.view();
    return view.end() == leaderStart
        && view.start() < view.end()
        && records.remaining() >= Long.BYTES
        && records.getLong(records.position()) < leaderStart;
  }

  /** Only for a log that has no record from the leader's log start offset on. */
  Next restartAt(long leaderStart, String reason) throws IOException {
    LOG.info(
        "{}: restarting the log at offset {}, where the leader's begins; it ended at {}, and {}",
        log.topicPartition(),
        leaderStart,
        log.view().end(),
        reason);
    LogReplica.of(log).restartAt(leaderEpoch, leaderStart);
    divergedAt = OptionalLong.empty();
    return Next.FETCH;
  }

  Next copyAgain(long leaderStart) throws IOException {
    LOG.warn(
        "{} ends at offset {}, and the leader may have removed later tombstones and markers (delete.retention.ms). The log is deleted and copied again.",
        log.topicPartition(),
        log.view().end());
    LogReplica.of(log).restartAt(leaderEpoch, Math.max(0, leaderStart));
    LogReplica.of(log).compactedCopy().restarted();
    return Next.FETCH;
  }

  /** The logs agree at most up to where the first of them ends the epoch that the leader names. */
  Next onDivergence(FetchResponseData.EpochEndOffset leaders) throws IOException {
    EpochEnd own = log.endOfEpoch(leaders.epoch());
    long offset =
        own.endOffset() < 0 ? leaders.endOffset() : Math.min(own.endOffset(), leaders.endOffset());
    if (offset < 0 || offset >= log.view().end()) {
      return backOff.apply(
          "the leader reports a divergence at offset %d, but the log ends at %d"
              .formatted(offset, log.view().end()));
    }
    if (offset < leaders.endOffset()) {
      disputed =
          LogLosses.of(log).hasRestarted() || log.view().highWatermark() > leaders.endOffset()
              ? Optional.empty()
              : Optional.of(new OffsetRange(offset, leaders.endOffset()));
      LogLosses.of(log)
          .willReplaceFrom(offset); // Records of an earlier epoch return in their place.
    }
    return truncate(
        offset, "the leader ends epoch " + leaders.epoch() + " at " + leaders.endOffset());
  }

  void settleDispute(long fetchOffset, ByteBuffer records) throws IOException {
    if (disputed.isEmpty()) {
      return;
    }
    OffsetRange range = disputed.get();
    OptionalLong next = CompactedCopy.batchFrom(range.start(), records);
    if (next.isEmpty()) {
      return;
    }
    if (fetchOffset <= range.start() && next.getAsLong() >= range.end()) {
      LogLosses.of(log).wasNotReplaced(range);
    }
    disputed = Optional.empty();
  }

  void followStart(long leaderStart) throws IOException {
    LogView view = log.view();
    long start = Math.min(leaderStart, view.highWatermark());
    if (start > view.start()) {
      log.advanceStart(start);
    }
  }

  Next reposition(long leaderStart, long leaderEnd) throws IOException {
    long position = fetch.position();
    if (leaderStart < 0 || leaderEnd < 0) {
      return backOff.apply("the leader did not report its offsets");
    }
    if (leaderEnd < position) {
      return truncate(leaderEnd, "the leader's log ends there");
    } else if (leaderStart >= log.view().end() && leaderStart > position) {
      return restartAt(leaderStart, "the leader has deleted the next records");
    } else if (leaderStart > position) { // The leader has deleted the lost range.
      LogReplica.of(log).raiseHighWatermark(leaderEpoch, leaderStart);
      followStart(leaderStart);
    } else {
      return backOff.apply(
          "the leader has offsets %d to %d, but sent nothing for offset %d in epoch %d"
              .formatted(leaderStart, leaderEnd, position, fetch.lastFetchedEpoch()));
    }
    return afterCheck(false);
  }

  /**
   * Deletes a diverged log that has been checked. No fetch reaches the divergence, or the leader
   * could take this replica for caught up.
   *
   * @param leaderLacksOffsets whether the leader has yet to ask this replica for a lost range
   */
  Next afterCheck(boolean leaderLacksOffsets) throws IOException {
    if (divergedAt.isEmpty() || fetch.unchecked() < divergedAt.getAsLong()) {
      return Next.FETCH;
    }
    if ((leaderLacksOffsets || fetch.isInIsr()) && log.view().start() < divergedAt.getAsLong()) {
      fetch.checkFrom(0);
      return backOff.apply("its log has diverged, but may have offsets that the leader needs");
    }
    LOG.warn(
        "{}: the partition has lost its committed records from offset {} on, and compaction has removed earlier ones in their favor. The log is deleted and copied again.",
        log.topicPartition(),
        divergedAt.getAsLong());
    LogReplica.of(log).restartAt(leaderEpoch, Math.min(log.view().start(), divergedAt.getAsLong()));
    divergedAt = OptionalLong.empty();
    fetch.endCheck();
    return Next.FETCH;
  }

  private Next truncate(long offset, String reason) throws IOException {
    if (LogReplica.of(log).compactedCopy().dependsOn(offset)) {
      divergedAt = OptionalLong.of(offset);
      fetch.checkFrom(0);
      return Next.FETCH;
    }
    divergedAt = OptionalLong.empty();
    LogView before = log.view();
    LogReplica.of(log).truncateAsFollower(leaderEpoch, offset);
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
    return Next.FETCH;
  }

  Next onRemoteEnd(long leaderStart, RemoteEnd remote) throws IOException {
    long last = remote.offset() - 1;
    int epoch = remote.epochs().get(remote.epochs().size() - 1).epoch();
    if (log.view().end() > last && log.epochAt(last) == epoch) {
      // The controller may count on its later records.
      return backOff.apply("it waits until its own lost offsets are restored");
    }
    LOG.info(
        "{}: continuing at offset {}, after a remote segment; the log ended at {}",
        log.topicPartition(),
        remote.offset(),
        log.view().end());
    LogReplica.of(log).restartAfter(leaderEpoch, leaderStart, remote);
    return Next.FETCH;
  }
}
