package io.tidelog.storage.compaction;

import io.tidelog.disk.Disk;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.ClockCheck;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.TimedSegment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;

/**
 * Runs the cleaner's {@link KeyScan} and {@link BatchFilter} over the files of a partition, and
 * counts the result instead of writing it. It skips corrupt ranges, where the cleaner would stop.
 * For one thread.
 */
public final class CompactionDryRun {
  private final Disk disk;
  private final Path directory;
  private final List<Count> counts = new ArrayList<>();
  private long nextDirtyOffset;
  private DamagedStretch corruptRange;

  /** What the next pass would do to one segment. */
  public static final class Count {
    private long records;
    private long removed;
    private long tombstones;
    private long markers;
    private long withoutHorizon;
    private final LongSummaryStatistics horizonsMs = new LongSummaryStatistics();

    private Count() {}

    private void add(RecordBatch batch, int kept, int keptTombstones) {
      int expiring = batch.isControl() ? kept : keptTombstones;
      if (batch.isControl()) {
        markers += batch.recordCount();
      } else {
        records += batch.recordCount();
        removed += batch.recordCount() - kept;
        tombstones += keptTombstones;
      }
      if (!batch.hasDeleteHorizon()) {
        withoutHorizon += expiring;
      } else if (expiring > 0) {
        horizonsMs.accept(batch.baseTimestamp());
      }
    }

    /** Data records in the segment now. */
    public long records() {
      return records;
    }

    /** Data records that the pass removes. */
    public long removed() {
      return removed;
    }

    /** Tombstones that the pass keeps. */
    public long tombstones() {
      return tombstones;
    }

    /** Transaction markers in the segment now. */
    public long markers() {
      return markers;
    }

    /** Kept tombstones and markers that have no delete horizon yet. */
    public long withoutHorizon() {
      return withoutHorizon;
    }

    /** The delete horizons of the kept tombstones and markers. */
    public LongSummaryStatistics horizonsMs() {
      return horizonsMs;
    }
  }

  /** Prepares a dry run in a partition directory. */
  public CompactionDryRun(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
  }

  /**
   * Simulates one pass. Call it once.
   *
   * @param segments all segments of the log, oldest first
   * @param aborted all aborted transactions of the log
   * @param limits the memory of one cleaner thread
   */
  public void run(
      List<? extends TimedSegment> segments,
      List<AbortedTransaction> aborted,
      long startOffset,
      CompactionPlan plan,
      LogSettings settings,
      Workspace.Limits limits,
      long nowMs)
      throws IOException {
    long upTo = plan.firstUncleanableOffset();
    List<OpenSegment.Source> sources =
        segments.stream().filter(each -> each.baseOffset() < upTo).map(this::source).toList();
    try (Workspace tools = Workspace.create(limits);
        KeyScan scan = new KeyScan(tools, sources, plan, TransactionTrace.of(aborted))) {
      while (!scan.isDone()) {
        scan.step(Long.MAX_VALUE);
      }
      nextDirtyOffset = scan.latest() + 1;
      TransactionTrace transactions = TransactionTrace.of(aborted);
      BatchFilter filter =
          new BatchFilter(
              tools,
              transactions,
              BatchFilter.Rules.of(
                  disk,
                  directory,
                  startOffset,
                  plan,
                  scan,
                  settings,
                  nowMs,
                  ClockCheck.NONE,
                  false));
      for (int i = 0; i < sources.size(); i++) {
        long end = i + 1 < sources.size() ? sources.get(i + 1).baseOffset() : upTo;
        counts.add(count(sources.get(i), end, filter, scan.covers(sources.get(i).baseOffset())));
      }
    }
  }

  private static Count count(
      OpenSegment.Source source, long end, BatchFilter filter, boolean isRewritten)
      throws IOException {
    Count count = new Count();
    try (OpenSegment open = source.open(source.baseOffset(), end)) {
      while (open.next()) {
        int kept = filter.select(open);
        count.add(
            open.batch(), isRewritten ? kept : open.batch().recordCount(), filter.tombstones());
      }
    }
    return count;
  }

  private OpenSegment.Source source(TimedSegment segment) {
    Path file = SegmentFiles.path(directory, segment.baseOffset(), SegmentFiles.LOG);
    return OpenSegment.ofFile(disk, file, segment, this::skip);
  }

  private void skip(DamagedStretch range) {
    if (corruptRange == null) {
      corruptRange = range;
    }
  }

  /** One count for each segment below the first uncleanable offset, oldest first. */
  public List<Count> counts() {
    return counts;
  }

  /** The first offset whose key did not fit in the dedupe buffer, or the end of the dirty range. */
  public long nextDirtyOffset() {
    return nextDirtyOffset;
  }

  /** The corrupt range at which the cleaner would stop. */
  public Optional<DamagedStretch> corruptRange() {
    return Optional.ofNullable(corruptRange);
  }
}
