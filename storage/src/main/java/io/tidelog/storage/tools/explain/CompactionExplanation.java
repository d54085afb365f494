package io.tidelog.storage.tools.explain;

import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.compaction.CompactionDryRun;
import io.tidelog.storage.compaction.CompactionPlan;
import io.tidelog.storage.compaction.Workspace;
import io.tidelog.storage.config.CompactionSettings;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.readonly.Outcomes;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.text.Plural;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Whether compaction of a log is due, and what the next pass removes from each segment. {@link
 * CompactionPlan} and {@link CompactionDryRun} decide; this class words the result. It assumes that
 * the high watermark is the log end offset, as it is on one node.
 */
public final class CompactionExplanation {
  private static final Workspace.Limits DEFAULT_CLEANER = new Workspace.Limits(128L << 20, 0.9, 0);

  private final ReadOnlyPartition log;
  private final List<SegmentOnDisk> files;
  private final LogSettings settings;
  private final long nowMs;
  private final CompactionPlan plan;
  private final CompactionDue due;

  /** The compaction state of a segment. */
  public enum State {
    /** All of it is below the first dirty offset. */
    CLEAN,
    /** It is compacted with the next run. */
    DIRTY,
    /** It is uncleanable for now. */
    STAYS
  }

  /**
   * The explanation for a log.
   *
   * @param plan what the next run would do, and why
   * @param notBeforeMs the earliest time of that run; empty if time alone does not make one due
   * @param damage the corrupt range at which a run would stop
   * @param isComplete whether all dirty keys fit in the dedupe buffer, so that one pass is enough
   * @param why the reasons, as sentences
   * @param segments oldest first
   */
  public record Answer(
      CompactionPlan plan,
      OptionalLong notBeforeMs,
      Optional<DamagedStretch> damage,
      boolean isComplete,
      String why,
      List<OfSegment> segments) {}

  /**
   * The explanation for one segment.
   *
   * @param contents what compaction would remove from it; empty if it is uncleanable
   * @param why the reasons, as sentences
   */
  public record OfSegment(
      SegmentOnDisk segment,
      long endOffset,
      State state,
      Optional<Contents> contents,
      String why) {}

  /**
   * What a segment holds.
   *
   * @param records its data records
   * @param goes how many of those a run would remove now
   * @param tombstones the tombstones that a run would keep
   * @param markers its transaction markers
   * @param firstHorizonMs the earliest delete horizon of its tombstones and markers; empty if none
   *     has one yet
   * @param lastHorizonMs the latest delete horizon
   */
  public record Contents(
      long records,
      long goes,
      long tombstones,
      long markers,
      OptionalLong firstHorizonMs,
      OptionalLong lastHorizonMs) {}

  private CompactionExplanation(
      ReadOnlyPartition log,
      List<SegmentOnDisk> files,
      LogSettings settings,
      CompactionPlan plan,
      long nowMs) {
    this.log = log;
    this.files = files;
    this.settings = settings;
    this.plan = plan;
    this.nowMs = nowMs;
    this.due = new CompactionDue(log.name(), files, settings, plan, nowMs);
  }

  /** Explains a log for a cleaner with Kafka's default dedupe buffer. */
  public static Answer of(ReadOnlyPartition log, LogSettings settings, long nowMs)
      throws IOException {
    return of(log, settings, DEFAULT_CLEANER, nowMs);
  }

  /**
   * Explains a log.
   *
   * @param cleaner the memory of one cleaner thread, which limits how far one pass gets
   */
  public static Answer of(
      ReadOnlyPartition log, LogSettings settings, Workspace.Limits cleaner, long nowMs)
      throws IOException {
    Long checkpoint =
        new OffsetCheckpoint(
                log.files().disk(), log.files().folder().getParent(), OffsetCheckpoint.Kind.CLEANER)
            .read()
            .get(log.name());
    long stable = log.lastStableOffsetUpTo(log.endOffset());
    List<SegmentOnDisk> files = SegmentOnDisk.allOf(log);
    CompactionPlan plan =
        CompactionPlan.of(
            files,
            new LogView.Offsets(log.startOffset(), stable, log.endOffset(), log.endOffset()),
            settings,
            checkpoint == null ? OptionalLong.empty() : OptionalLong.of(checkpoint),
            nowMs);
    return new CompactionExplanation(log, files, settings, plan, nowMs).answer(cleaner);
  }

  private CompactionSettings lags() {
    return settings.compaction();
  }

  private Answer answer(Workspace.Limits cleaner) throws IOException {
    CompactionDryRun pass = new CompactionDryRun(log.files().disk(), log.files().folder());
    pass.run(files, Outcomes.allAborts(log), log.startOffset(), plan, settings, cleaner, nowMs);
    List<OfSegment> segments = new ArrayList<>();
    for (int i = 0; i < files.size(); i++) {
      segments.add(i < pass.counts().size() ? cleanable(i, pass.counts().get(i)) : uncleanable(i));
    }
    boolean isComplete = pass.nextDirtyOffset() >= plan.firstUncleanableOffset();
    String why = due.why();
    if (!isComplete) {
      why +=
          " The dedupe buffer (%d bytes per cleaner thread) is full at offset %d, so the next pass ends there. Raise log.cleaner.dedupe.buffer.size to need fewer passes."
              .formatted(cleaner.keyBytes(), pass.nextDirtyOffset());
    }
    Optional<DamagedStretch> corrupt = pass.corruptRange();
    if (corrupt.isPresent() && isLegacy(corrupt.get())) {
      why +=
          " %s has message format 0 or 1, which Tidelog does not compact; the counts omit those records."
              .formatted(corrupt.get().file());
      corrupt = Optional.empty();
    } else if (corrupt.isPresent()) {
      why +=
          " The cleaner stops at a corrupt range and skips this partition until you run `tidelog repair`: %s."
              .formatted(corrupt.get());
    }
    return new Answer(plan, due.notBefore(), corrupt, isComplete, why, segments);
  }

  private boolean isLegacy(DamagedStretch range) throws IOException {
    return log.segmentOf(FileKind.baseOffset(range.file())).isLegacyAt(range.part().from());
  }

  private long endOf(int index) {
    return index + 1 < files.size() ? files.get(index + 1).baseOffset() : log.endOffset();
  }

  private OfSegment uncleanable(int index) throws IOException {
    return new OfSegment(
        files.get(index),
        endOf(index),
        State.STAYS,
        Optional.empty(),
        index + 1 == files.size()
            ? "Not cleanable: it is the active segment."
            : "Not cleanable: " + due.limit() + ".");
  }

  private OfSegment cleanable(int index, CompactionDryRun.Count count) throws IOException {
    LongSummaryStatistics horizons = count.horizonsMs();
    boolean hasHorizon = horizons.getCount() > 0;
    String why =
        "%s %d of %s."
            .formatted(
                settings.compacts() ? "The next pass removes" : "Compaction would remove",
                count.removed(),
                Plural.count(count.records(), "record"));
    if (hasHorizon) {
      why +=
          " A pass after %s (%s) removes the tombstones and markers that have a delete horizon."
              .formatted(Spoken.time(horizons.getMax()), Spoken.distance(nowMs, horizons.getMax()));
    }
    if (count.withoutHorizon() > 0) {
      why +=
          " Tombstones and markers without a delete horizon: %d. They are kept for delete.retention.ms (%s) after a pass sets it."
              .formatted(count.withoutHorizon(), Spoken.span(lags().deleteRetentionMs()));
    }
    return new OfSegment(
        files.get(index),
        endOf(index),
        endOf(index) <= plan.firstDirtyOffset() ? State.CLEAN : State.DIRTY,
        Optional.of(
            new Contents(
                count.records(),
                count.removed(),
                count.tombstones(),
                count.markers(),
                hasHorizon ? OptionalLong.of(horizons.getMin()) : OptionalLong.empty(),
                hasHorizon ? OptionalLong.of(horizons.getMax()) : OptionalLong.empty())),
        why);
  }
}
