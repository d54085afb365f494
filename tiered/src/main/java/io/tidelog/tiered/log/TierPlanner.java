package io.tidelog.tiered.log;

import io.tidelog.config.TierPolicy;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.retention.Retention;
import io.tidelog.storage.retention.Verdict;
import io.tidelog.storage.segment.TimedSegment;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.LogView.Offsets;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.metadata.RemoteSegments;
import java.io.IOException;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongPredicate;
import org.apache.kafka.common.Uuid;

/**
 * Decides what a replica of a tiered partition does next. It changes nothing and has no clock or
 * thread; {@link TieredLog} gathers the facts and carries out the steps.
 */
final class TierPlanner {
  /**
   * One replica at one moment.
   *
   * @param segments the local ones, with the active one last
   * @param lineage the usable remote segments that have this log's records
   * @param compactedBelow compaction explains an empty segment that begins below this offset
   * @param lost the ranges that another replica may still supply
   * @param isLost whether an offset is lost, also for good
   * @param uploading the segment whose upload is in progress, or null
   * @param expiryMs the time by which segments expire, which is earlier if the clock is in doubt
   */
  record Facts(
      Offsets offsets,
      List<? extends TimedSegment> segments,
      long sizeBytes,
      LogSettings settings,
      TierPolicy policy,
      Lineage lineage,
      boolean isSole,
      long compactedBelow,
      List<OffsetRange> lost,
      LongPredicate isLost,
      Uuid uploading,
      long nowMs,
      long expiryMs) {}

  /** The sealed segments that are due for upload, from the one with the index {@code first} on. */
  record Backlog(int first, int segments, long bytes) {}

  /**
   * What local retention asks for.
   *
   * @param expiredTo the local records below this offset have expired
   * @param removableTo the part of them that the remote segments have
   */
  record Offload(long expiredTo, long removableTo) {}

  private final Facts facts;
  private final Offsets offsets;
  private final List<? extends TimedSegment> segments;
  private final TierPolicy policy;
  private final Lineage lineage;

  TierPlanner(Facts facts) {
    this.facts = facts;
    this.offsets = facts.offsets;
    this.segments = facts.segments;
    this.policy = facts.policy;
    this.lineage = facts.lineage;
  }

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

  /**
   * A sealed segment whose timestamps lie in the future has the age of its file, so that it can
   * leave.
   */
  private record Aging(TimedSegment segment, long nowMs) implements TimedSegment {
    @Override
    public long baseOffset() {
      return segment.baseOffset();
    }

    @Override
    public int sizeBytes() {
      return segment.sizeBytes();
    }

    @Override
    public long firstTimestamp() throws IOException {
      return segment.firstTimestamp();
    }

    @Override
    public long maxTimestamp() throws IOException {
      return segment.maxTimestamp() > nowMs ? -1 : segment.maxTimestamp();
    }

    @Override
    public long indexedMaxTimestamp() throws IOException {
      return segment.indexedMaxTimestamp() > nowMs ? -1 : segment.indexedMaxTimestamp();
    }

    @Override
    public long modifiedMs() throws IOException {
      return segment.modifiedMs();
    }
  }

  /** Its upload would hide the loss, which a gap in the remote log shows. */
  private boolean isLostForGood(TimedSegment segment) {
    return facts.isSole && segment.sizeBytes() == 0 && segment.baseOffset() >= facts.compactedBelow;
  }

  private long localStart() {
    return Math.max(offsets.start(), segments.get(0).baseOffset());
  }

  /** The log start offset after what a leader has deleted, for a replica that missed that. */
  static long startAfterDeletions(LogView view, RemoteSegments remote) {
    long first =
        remote
            .firstFrom(view.start(), any -> true)
            .map(RemoteSegment::startOffset)
            .orElse(Long.MAX_VALUE);
    return remote.isComplete()
        ? Math.min(
            Math.min(first, view.localStart()),
            Math.min(remote.deletedBelow(), view.highWatermark()))
        : view.start();
  }

  /**
   * The last segment that retention.ms and retention.bytes delete, if that raises the start.
   *
   * @param mayExpire whether the backup allows the deletion of the records below an offset
   */
  Optional<Verdict> expired(LongPredicate mayExpire) throws IOException {
    List<TimedSegment> all = new ArrayList<>();
    for (Lineage.Piece piece : lineage.pieces()) {
      if (piece.from() < localStart()) {
        all.add(new RemotePart(piece, Math.min(piece.to(), localStart())));
      }
    }
    all.addAll(segments);
    List<Verdict> expired = Retention.deletable(all, offsets, facts.settings, facts.expiryMs);
    int count = expired.size();
    while (count > 0
        && (facts.isLost.test(expired.get(count - 1).endOffset() - 1)
            || !mayExpire.test(expired.get(count - 1).endOffset()))) {
      count--;
    }
    return Optional.ofNullable(count == 0 ? null : expired.get(count - 1))
        .filter(last -> last.endOffset() > offsets.start());
  }

  /** The offset up to which the local segments are in the remote store, or need not be. */
  long uploadedTo() {
    long offset = lineage.coveredFrom(localStart());
    for (int i = 0; i + 1 < segments.size() && facts.isSole; i++) {
      long end = segments.get(i + 1).baseOffset();
      if (isLostForGood(segments.get(i))
          && segments.get(i).baseOffset() <= offset
          && offset < end) {
        offset = lineage.coveredFrom(end); // Its records are lost for good.
      }
    }
    return offset;
  }

  Optional<Offload> offload() throws IOException {
    Map<String, String> values = new HashMap<>(facts.settings.values());
    values.put("cleanup.policy", "delete"); // An empty policy keeps the records, but not locally.
    values.put("retention.ms", Long.toString(policy.localRetentionMs()));
    values.put("retention.bytes", Long.toString(policy.localRetentionBytes()));
    List<TimedSegment> aging =
        new AbstractList<>() {
          @Override
          public TimedSegment get(int index) {
            return index == size() - 1
                ? segments.get(index)
                : new Aging(segments.get(index), facts.nowMs);
          }

          @Override
          public int size() {
            return segments.size();
          }
        };
    List<Verdict> expired =
        Retention.deletable(
            aging, facts.sizeBytes, offsets, LogSettings.of(values), facts.expiryMs);
    if (expired.isEmpty()) {
      return Optional.empty();
    }
    long wanted = expired.get(expired.size() - 1).endOffset();
    long allowed = Math.min(wanted, uploadedTo());
    for (OffsetRange lost : facts.lost) {
      // The producer state after the range is rebuilt from the segments before it.
      allowed = Math.min(allowed, lost.start());
    }
    return Optional.of(new Offload(wanted, allowed));
  }

  /**
   * Whether to roll an expired active segment, so that it can follow the others. While the store is
   * down, rolling would only make many small segments.
   *
   * @param deleted how many segments the offload has deleted
   */
  boolean rolls(Offload offload, int deleted) {
    return offload.expiredTo == offsets.end()
        && segments.get(segments.size() - 1).sizeBytes() > 0
        && deleted == segments.size() - 1
        && (!policy.isCopyDisabled() || offload.removableTo == offload.expiredTo);
  }

  /** The sealed and stable segments that are not uploaded, as far as the copy lag allows. */
  Backlog backlog() throws IOException {
    long from = uploadedTo();
    long laterBytes = facts.sizeBytes;
    int first = -1;
    int count = 0;
    long bytes = 0;
    for (int i = 0;
        i + 1 < segments.size() && policy.isEnabled() && !policy.isCopyDisabled();
        i++) {
      TimedSegment segment = segments.get(i);
      long end = segments.get(i + 1).baseOffset();
      laterBytes -= segment.sizeBytes();
      if (end <= from || isLostForGood(segment)) {
        continue;
      }
      if (end > offsets.stable() || !hasLagged(segment, laterBytes)) {
        break;
      }
      first = count++ == 0 ? i : first;
      bytes += segment.sizeBytes();
    }
    return new Backlog(first, count, bytes);
  }

  private boolean hasLagged(TimedSegment segment, long laterBytes) throws IOException {
    long lagMs = policy.copyLagMs();
    long lagBytes = policy.copyLagBytes();
    if (lagMs == 0 || (lagMs < 0 && lagBytes < 0) || (lagBytes >= 0 && laterBytes >= lagBytes)) {
      return true;
    }
    long ageMs = facts.nowMs - segment.newestMs();
    return lagMs > 0 && (ageMs >= lagMs || ageMs < 0); // A future timestamp must not fill the disk.
  }

  /** Whether a leader records the deletion of a segment. */
  boolean isDoomed(RemoteSegment segment) {
    if (!policy.isEnabled() && policy.deletesOnDisable()) {
      return true;
    }
    if (segment.id().equals(facts.uploading)) {
      return false;
    }
    if (segment.endOffset() < offsets.start()) {
      return true;
    }
    if (!segment.isFinished() || lineage.leavesOut(segment)) {
      // An upload may finish before its deletion is recorded, and then a replica may rely on it.
      return lineage.coveredFrom(Math.max(offsets.start(), segment.startOffset()))
          > Math.min(segment.endOffset(), offsets.end() - 1);
    }
    return policy.retentionMs() >= 0
        && facts.expiryMs - Math.max(segment.maxTimestampMs(), segment.eventTimestampMs())
            > policy.retentionMs()
        && lineage.isReplaced(segment);
  }
}
