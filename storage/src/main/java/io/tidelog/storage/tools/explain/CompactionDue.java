package io.tidelog.storage.tools.explain;

import io.tidelog.storage.compaction.CompactionPlan;
import io.tidelog.storage.compaction.CompactionPlan.Limit;
import io.tidelog.storage.config.CompactionSettings;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.segment.TimedSegment;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;

/** Puts a {@link CompactionPlan} into words without reading any record. */
public final class CompactionDue {
  private final TopicPartition partition;
  private final List<? extends TimedSegment> segments;
  private final LogSettings settings;
  private final CompactionPlan plan;
  private final long nowMs;

  /** Explains the plan that was made for these segments, oldest first. */
  public CompactionDue(
      TopicPartition partition,
      List<? extends TimedSegment> segments,
      LogSettings settings,
      CompactionPlan plan,
      long nowMs) {
    this.partition = partition;
    this.segments = segments;
    this.settings = settings;
    this.plan = plan;
    this.nowMs = nowMs;
  }

  /** Whether compaction is due and why, as sentences. */
  public String why() throws IOException {
    String verdict =
        switch (plan.verdict()) {
          case NOT_COMPACTED ->
              "The topic is not compacted: cleanup.policy is %s."
                  .formatted(Spoken.policy(settings));
          case NOTHING_DIRTY -> "Compaction is not due: no cleanable segment is dirty.";
          case DUE_BY_RATIO ->
              "Compaction is due: %s, above min.cleanable.dirty.ratio (%s)."
                  .formatted(ratio(), lags().minDirtyRatio());
          case DUE_BY_AGE ->
              "Compaction is due: a dirty record exceeds max.compaction.lag.ms (%s) by %s."
                  .formatted(Spoken.span(lags().maxLagMs()), Spoken.span(plan.overdueMs()));
          case NOT_DIRTY_ENOUGH ->
              "Compaction is not due: %s, not above min.cleanable.dirty.ratio (%s).%s"
                  .formatted(ratio(), lags().minDirtyRatio(), whenDue());
        };
    return verdict
        + " Segment %d is not cleanable: %s.".formatted(plan.firstUncleanableOffset(), limit());
  }

  private String ratio() {
    return String.format(
        Locale.ROOT,
        "the dirty ratio is %.3f (%d of %d bytes below offset %d)",
        plan.dirtyRatio(),
        plan.dirtyBytes(),
        plan.dirtyBytes() + plan.cleanBytes(),
        plan.firstUncleanableOffset());
  }

  private String whenDue() throws IOException {
    double ratio = lags().minDirtyRatio();
    String when = "";
    if (ratio < 1) {
      double shortfall = ratio * (plan.cleanBytes() + plan.dirtyBytes()) - plan.dirtyBytes();
      when +=
          " It becomes due after %d more dirty bytes in closed segments."
              .formatted((long) (shortfall / (1 - ratio)) + 1);
    }
    OptionalLong overdueAtMs = overdueAt();
    if (overdueAtMs.isPresent()) {
      when +=
          " max.compaction.lag.ms (%s) makes it due at %s (%s)."
              .formatted(
                  Spoken.span(lags().maxLagMs()),
                  Spoken.time(overdueAtMs.getAsLong()),
                  Spoken.distance(nowMs, overdueAtMs.getAsLong()));
    }
    return when;
  }

  /** The earliest time of the next pass; empty if time alone does not make one due. */
  public OptionalLong notBefore() throws IOException {
    return switch (plan.verdict()) {
      case DUE_BY_RATIO, DUE_BY_AGE -> OptionalLong.of(nowMs);
      case NOT_COMPACTED -> OptionalLong.empty();
      case NOT_DIRTY_ENOUGH -> overdueAt();
      case NOTHING_DIRTY ->
          plan.limit() == Limit.MIN_COMPACTION_LAG
              ? OptionalLong.of(oldEnoughAt())
              : OptionalLong.empty();
    };
  }

  /** When the oldest dirty record exceeds max.compaction.lag.ms. */
  private OptionalLong overdueAt() throws IOException {
    if (lags().maxLagMs() == Long.MAX_VALUE) {
      return OptionalLong.empty();
    }
    long firstMs = Long.MAX_VALUE;
    for (int i = floor(plan.firstDirtyOffset()); i < segments.size() - 1; i++) {
      long segmentMs = segments.get(i).firstTimestamp();
      firstMs = segmentMs > 0 ? Math.min(firstMs, segmentMs) : firstMs;
    }
    return firstMs == Long.MAX_VALUE
        ? OptionalLong.empty()
        : OptionalLong.of(firstMs + lags().maxLagMs() + 1);
  }

  /** When the segment that is too young may be compacted. */
  private long oldEnoughAt() throws IOException {
    return segments.get(floor(plan.firstUncleanableOffset())).newestMs() + lags().minLagMs();
  }

  /** Why the first uncleanable segment is uncleanable, as the rest of a sentence. */
  public String limit() throws IOException {
    return switch (plan.limit()) {
      case ACTIVE_SEGMENT ->
          "it is the active segment, which rolls after %d more bytes (segment.bytes) or at an age of %s (segment.ms)"
              .formatted(
                  Math.max(
                      0, settings.segmentBytes() - segments.get(segments.size() - 1).sizeBytes()),
                  Spoken.span(settings.segmentMs()));
      case LAST_STABLE_OFFSET ->
          "an open transaction starts in or before it (see `tidelog explain lso %s`)"
              .formatted(partition);
      case HIGH_WATERMARK -> "it has records above the high watermark";
      case MIN_COMPACTION_LAG ->
          "its newest record is younger than min.compaction.lag.ms (%s) until %s (%s)"
              .formatted(
                  Spoken.span(lags().minLagMs()),
                  Spoken.time(oldEnoughAt()),
                  Spoken.distance(nowMs, oldEnoughAt()));
    };
  }

  private CompactionSettings lags() {
    return settings.compaction();
  }

  private int floor(long offset) {
    int index = segments.size() - 1;
    while (index > 0 && segments.get(index).baseOffset() > offset) {
      index--;
    }
    return index;
  }
}
