package io.tidelog.storage.tools.verify;

import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.tools.verify.SegmentFacts.EpochStart;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;

/** Compares {@code leader-epoch-checkpoint} with the leader epochs that the batches have. */
final class EpochsCheck {
  private final PartitionContext context;
  private final FindingList findings;
  private final Path file;
  private final OptionalLong start;

  /**
   * @param start the log start offset, if known
   */
  EpochsCheck(PartitionContext context, FindingList findings, OptionalLong start) {
    this.start = start;
    this.context = context;
    this.findings = findings;
    this.file = context.files().folder().resolve(LeaderEpochCheckpoint.FILE_NAME);
  }

  /**
   * Runs the comparison.
   *
   * @param segments the log's segments
   * @param end the offset after the last batch; {@code Long.MAX_VALUE} if unknown
   */
  void check(List<SegmentFacts> segments, long end) {
    List<EpochEntry> entries;
    try {
      entries = new LeaderEpochCheckpoint(context.disk(), context.files().folder()).read();
    } catch (MalformedFileException damage) {
      findings.add(Malformed.finding(FindingKind.EPOCHS_UNREADABLE, damage));
      return;
    } catch (IOException unreadable) {
      findings.add(Unreadable.finding(file, unreadable));
      return;
    }
    for (SegmentFacts segment : segments) {
      List<EpochStart> starts = segment.epochs();
      for (int i = 0; i < starts.size(); i++) {
        long next = i + 1 < starts.size() ? starts.get(i + 1).endBefore() : segment.nextOffset();
        long from = firstKept(entries);
        // An emptied log keeps its last epoch, unless a later one has begun.
        if (next > from || next == from && from == end && !hasLater(entries, starts.get(i))) {
          compare(entries, starts.get(i), segment);
        }
      }
    }
    for (EpochEntry entry : entries) {
      if (entry.startOffset() > end) {
        tell(entry.startOffset(), epochText(entry), "no epoch past the log end offset " + end);
      }
    }
  }

  private static boolean hasLater(List<EpochEntry> entries, EpochStart start) {
    return entries.stream().anyMatch(entry -> entry.epoch() > start.epoch());
  }

  private void compare(List<EpochEntry> entries, EpochStart start, SegmentFacts segment) {
    long from = Math.max(start.offset(), firstKept(entries));
    EpochEntry last = null;
    for (EpochEntry entry : entries) {
      if (entry.startOffset() <= from) {
        last = entry;
      }
    }
    if (last == null || last.epoch() != start.epoch()) {
      tell(
          from,
          last == null ? "no epoch for offset " + from : epochText(last),
          "epoch %d, as in the batch at byte %d of %s"
              .formatted(
                  start.epoch(),
                  start.position(),
                  context.files().path(segment.baseOffset(), SegmentFiles.LOG).getFileName()));
    } else if (last.startOffset() < start.offset() && !isDamagedBefore(start, segment)) {
      requireNoEarlier(last, start);
    }
  }

  /** An epoch may begin in batches that cannot be read. */
  private static boolean isDamagedBefore(EpochStart start, SegmentFacts segment) {
    return segment.damage().stream().anyMatch(stretch -> stretch.offset() < start.offset());
  }

  /** Offsets below this one are never read, so they need no epoch. */
  private long firstKept(List<EpochEntry> entries) {
    return start.orElse(entries.isEmpty() ? context.start() : entries.get(0).startOffset());
  }

  /** Only compaction can remove an epoch's first batches. */
  private void requireNoEarlier(EpochEntry entry, EpochStart start) {
    if (context.compaction() == PartitionContext.Compaction.NEVER
        && entry.startOffset() >= context.files().logs().first()
        && start.position() > 0) {
      tell(
          start.offset(),
          epochText(entry),
          "epoch %d to begin at offset %d, its first batch"
              .formatted(start.epoch(), start.offset()));
    }
  }

  private static String epochText(EpochEntry entry) {
    return "epoch %d beginning at offset %d".formatted(entry.epoch(), entry.startOffset());
  }

  private void tell(long offset, String found, String expected) {
    boolean isOfCrash =
        context.state().stop() == Stop.RUNNING
            || context.state().mayBeTornAt(context.partition(), offset);
    findings.add(
        Finding.of(
            isOfCrash ? FindingKind.EPOCHS_STALE : FindingKind.EPOCHS_WRONG,
            file,
            0,
            found,
            expected));
  }
}
