package io.tidelog.tiered.log;

import io.tidelog.config.TierPolicy;
import io.tidelog.log.LogSettings;
import io.tidelog.log.LogTier;
import io.tidelog.log.LogView;
import io.tidelog.log.PartitionLog;
import io.tidelog.log.SegmentInfo;
import io.tidelog.producer.OffsetRange;
import io.tidelog.retention.Retention;
import io.tidelog.retention.Verdict;
import io.tidelog.segment.TimedSegment;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.metadata.RemoteSegments;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the engine's retention rules twice: to the whole log, and to its local part. */
final class TierRetention {
  private static final Logger LOG = LoggerFactory.getLogger(TierRetention.class);

  private TierRetention() {}

  /** The offsets of a piece below the local start offset, so that no record counts twice. */
  private record RemotePart(Lineage.Piece piece, long to) implements TimedSegment {
    @Override
    public long baseOffset() {
      return piece.from();
    }

    @Override
    public int sizeBytes() {
      RemoteSegment segment = piece.segment();
      double share =
          (double) (to - piece.from()) / (double) (segment.endOffset() + 1 - segment.startOffset());
      return Math.max(1, (int) (segment.sizeBytes() * share));
    }

    @Override
    public long firstTimestamp() {
      return maxTimestamp();
    }

    @Override
    public long maxTimestamp() {
      return piece.segment().maxTimestampMs();
    }

    @Override
    public long modifiedMs() {
      return piece.segment().eventTimestampMs();
    }
  }

  /** Raises the log start offset past what a leader has deleted, if this replica missed that. */
  static void followDeletions(PartitionLog log, RemoteSegments segments) throws IOException {
    LogView view = log.view();
    long first =
        segments
            .firstFrom(view.start(), any -> true)
            .map(RemoteSegment::startOffset)
            .orElse(Long.MAX_VALUE);
    long start =
        Math.min(
            Math.min(first, view.localStart()),
            Math.min(segments.deletedBelow(), view.highWatermark()));
    if (start > view.start() && segments.isComplete()) {
      log.advanceStart(start);
    }
  }

  /** On the leader, raises the log start offset as retention.ms and retention.bytes require. */
  static void applyTotal(PartitionLog log, Lineage lineage, long nowMs) throws IOException {
    if (log.healing() != null && log.healing().holdsProducers()) {
      return; // It is restoring ranges, whose records may not have expired.
    }
    LogView view = log.view();
    List<TimedSegment> all = new ArrayList<>();
    for (Lineage.Piece piece : lineage.pieces()) {
      if (piece.from() < view.localStart()) {
        all.add(new RemotePart(piece, Math.min(piece.to(), view.localStart())));
      }
    }
    all.addAll(LogTier.segmentsOf(view));
    List<Verdict> expired = Retention.deletable(all, view.offsets(), log.settings(), nowMs);
    int count = expired.size();
    while (count > 0 && log.isLost(expired.get(count - 1).endOffset() - 1)) {
      count--;
    }
    long start = count == 0 ? 0 : expired.get(count - 1).endOffset();
    if (start > view.start()) {
      log.advanceStart(start);
      LOG.info(
          "{}: the log now starts at offset {} because of {}",
          log.topicPartition(),
          start,
          expired.get(count - 1).reason() == Verdict.Reason.SIZE
              ? "retention.bytes"
              : "retention.ms");
    }
  }

  /** The offset up to which the local segments are in the remote store, or need not be. */
  static long uploadedTo(PartitionLog log, LogView view, Lineage lineage) {
    List<SegmentInfo> segments = LogTier.segmentsOf(view);
    long offset = lineage.coveredFrom(view.localStart());
    for (int i = 0; i + 1 < segments.size() && Services.isSole(log); i++) {
      long end = segments.get(i + 1).baseOffset();
      if (segments.get(i).sizeBytes() == 0
          && segments.get(i).baseOffset() <= offset
          && offset < end) {
        offset = lineage.coveredFrom(end); // Its records are lost for good.
      }
    }
    return offset;
  }

  /**
   * Deletes the uploaded segments that local retention no longer keeps, and rolls an expired active
   * segment, so that it can follow.
   *
   * @return whether expired segments wait for their upload
   */
  static boolean applyLocal(
      PartitionLog log,
      Lineage lineage,
      CopyCheck copies,
      LogView view,
      TierPolicy policy,
      long nowMs)
      throws IOException {
    Map<String, String> values = new HashMap<>(log.settings().values());
    values.put("retention.ms", Long.toString(policy.localRetentionMs()));
    values.put("retention.bytes", Long.toString(policy.localRetentionBytes()));
    List<SegmentInfo> segments = LogTier.segmentsOf(view);
    List<Verdict> expired =
        Retention.deletable(
            segments, view.sizeBytes(), view.offsets(), LogSettings.of(values), nowMs);
    if (expired.isEmpty()) {
      copies.job.clearError();
      return false;
    }
    long wanted = expired.get(expired.size() - 1).endOffset();
    long allowed = Math.min(wanted, uploadedTo(log, view, lineage));
    for (OffsetRange lost : Services.isSole(log) ? List.<OffsetRange>of() : log.lostRanges()) {
      // The producer state after the range is rebuilt from the segments before it.
      allowed = Math.min(allowed, lost.start());
    }
    int deleted =
        log.tier().deleteLocalBelow(copies.foundTo(lineage, view.localStart(), allowed), view);
    if (deleted > 0) {
      LOG.info(
          "{}: deleted {} local segment(s) below offset {}",
          log.topicPartition(),
          deleted,
          log.view().localStart());
    }
    boolean isActiveExpired = expired.size() == segments.size();
    // While the store is down, rolling would only make many small segments.
    if (isActiveExpired
        && deleted == segments.size() - 1
        && (!policy.isCopyDisabled() || allowed == wanted)) {
      log.rollIfNotEmpty();
    }
    return log.view().localStart() < wanted;
  }
}
