package io.tidelog.storage.retention;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.config.RetentionClock;
import io.tidelog.storage.retention.Verdict.Decider;
import io.tidelog.storage.retention.Verdict.Reason;
import io.tidelog.storage.segment.TimedSegment;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Retention by time, by size and by log start offset. Segments are deleted oldest first, up to the
 * first one that no rule deletes. A segment with an offset at or above the high watermark is never
 * deleted. The active segment is deleted only if it has records and all others are deleted.
 *
 * <p>The same verdicts select the segments to delete and explain why the rest are kept.
 */
public final class Retention {
  private final LogSettings settings;
  private final long nowMs;
  private final List<? extends TimedSegment> segments;
  private final LogView.Offsets offsets;

  private Retention(
      List<? extends TimedSegment> segments,
      LogView.Offsets offsets,
      LogSettings settings,
      long nowMs) {
    this.segments = segments;
    this.offsets = offsets;
    this.settings = settings;
    this.nowMs = nowMs;
  }

  /** The segments to delete now, oldest first. Read the offsets before the segments. */
  public static List<Verdict> deletable(
      List<? extends TimedSegment> segments,
      LogView.Offsets offsets,
      LogSettings settings,
      long nowMs)
      throws IOException {
    return deletable(segments, sizeBytes(segments), offsets, settings, nowMs);
  }

  /**
   * The same for a log whose size is known, in time that does not depend on the segments that stay.
   */
  public static List<Verdict> deletable(
      List<? extends TimedSegment> segments,
      long sizeBytes,
      LogView.Offsets offsets,
      LogSettings settings,
      long nowMs)
      throws IOException {
    Retention retention = new Retention(segments, offsets, settings, nowMs);
    List<Verdict> condemned = new ArrayList<>();
    long excessBytes = retention.excessBytes(sizeBytes);
    for (int i = 0; i < segments.size(); i++) {
      Verdict verdict = retention.verdict(i, excessBytes);
      if (!verdict.isCondemned()) {
        break;
      }
      excessBytes -= segments.get(i).sizeBytes();
      condemned.add(verdict);
    }
    return condemned;
  }

  /**
   * The verdict on each segment, assuming that all older ones are deleted. {@link #deletable}
   * returns those before the first segment that is kept.
   *
   * @param segments the log's segments, oldest first
   */
  public static List<Verdict> verdicts(
      List<? extends TimedSegment> segments,
      LogView.Offsets offsets,
      LogSettings settings,
      long nowMs)
      throws IOException {
    Retention retention = new Retention(segments, offsets, settings, nowMs);
    List<Verdict> verdicts = new ArrayList<>();
    long excessBytes = retention.excessBytes(sizeBytes(segments));
    for (int i = 0; i < segments.size(); i++) {
      verdicts.add(retention.verdict(i, excessBytes));
      excessBytes -= segments.get(i).sizeBytes();
    }
    return verdicts;
  }

  /** The bytes by which the log exceeds retention.bytes; negative if it is smaller or unlimited. */
  private long excessBytes(long sizeBytes) {
    return settings.retentionBytes() < 0
        ? Long.MIN_VALUE / 2
        : sizeBytes - settings.retentionBytes();
  }

  private static long sizeBytes(List<? extends TimedSegment> segments) {
    return segments.stream().mapToLong(TimedSegment::sizeBytes).sum();
  }

  private Verdict verdict(int index, long excessBytes) throws IOException {
    TimedSegment segment = segments.get(index);
    boolean isActive = index == segments.size() - 1;
    long end = isActive ? offsets.end() : segments.get(index + 1).baseOffset();
    if (isActive && segment.sizeBytes() == 0) {
      return timeless(segment, end, Reason.EMPTY);
    }
    if (end > offsets.highWatermark()) {
      return timeless(segment, end, Reason.ABOVE_HIGH_WATERMARK);
    }
    if (!isActive && end <= offsets.start()) {
      return timeless(segment, end, Reason.START_OFFSET);
    }
    if (!settings.deletes()) {
      return timeless(segment, end, Reason.NOT_DELETED_BY_POLICY);
    }
    if (excessBytes >= segment.sizeBytes()) {
      return timeless(segment, end, Reason.SIZE);
    }
    return settings.retentionMs() < 0
        ? timeless(segment, end, Reason.NO_TIME_LIMIT)
        : byTime(segment, end);
  }

  private static Verdict timeless(TimedSegment segment, long end, Reason reason) {
    return new Verdict(segment, end, reason, Verdict.NO_TIME, Decider.NOTHING, Verdict.NEVER);
  }

  /** Only a deletion needs the certain timestamp, which may cost a scan. */
  private Verdict byTime(TimedSegment segment, long end) throws IOException {
    if (settings.retentionClock() != RetentionClock.RECORD) {
      return byTime(segment, end, -1);
    }
    Verdict byIndex = byTime(segment, end, segment.indexedMaxTimestamp());
    return byIndex.isCondemned() ? byTime(segment, end, segment.maxTimestamp()) : byIndex;
  }

  /** The age may be negative: a record from the future keeps its segment. */
  private Verdict byTime(TimedSegment segment, long end, long maxTimestamp) throws IOException {
    long newestMs = maxTimestamp;
    Decider decider = newestMs >= 0 ? Decider.RECORD : Decider.FILE;
    if (decider == Decider.FILE) {
      newestMs = segment.modifiedMs();
    }
    boolean isOld = nowMs - newestMs > settings.retentionMs();
    return new Verdict(
        segment, end, isOld ? Reason.TIME : Reason.YOUNG, newestMs, decider, dueMs(newestMs));
  }

  private long dueMs(long newestMs) {
    long left = Long.MAX_VALUE - 1 - settings.retentionMs();
    return newestMs > left ? Verdict.NEVER : newestMs + settings.retentionMs() + 1;
  }
}
