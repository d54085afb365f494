package io.tidelog.storage.tools.repair;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.recovery.SegmentScan;
import io.tidelog.storage.recovery.SegmentScan.Run;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LegacyBatch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.segment.DamagedMarker;
import io.tidelog.storage.segment.OffsetWitness;
import io.tidelog.storage.tools.repair.RepairStep.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Removes the corrupt ranges of one segment. Valid batches keep their bytes and offsets.
 *
 * <p>Each run of valid batches after the first becomes a new segment, the last run first. So a
 * crash at any point leaves every valid batch in at least one segment. Then the original is
 * truncated to its first run, or deleted if it begins with a corrupt range.
 */
final class SegmentRepair {
  private static final String UNFINISHED = ".cleaned";

  private final Target target;
  private final SegmentScan log;
  private final DuplicateBatches copies;
  private final boolean isLast;
  private final long knownEnd;
  private final List<RepairStep> steps = new ArrayList<>();

  /**
   * @param log the scan of the segment
   * @param copies finds batches that other segments also hold
   * @param nextBase the base offset of the next segment, {@link LogPart#OPEN} if there is none
   * @param recoveryPoint the offset below which the partition was durable, 0 if unknown
   */
  SegmentRepair(
      Target target, SegmentScan log, DuplicateBatches copies, long nextBase, long recoveryPoint) {
    this.copies = copies;
    this.target = target;
    this.log = log;
    this.isLast = nextBase == LogPart.OPEN;
    this.knownEnd = isLast ? Math.max(recoveryPoint, log.nextOffset()) : nextBase;
  }

  /** The steps; none if the segment is valid or cannot be repaired safely. */
  List<RepairStep> steps() throws IOException {
    if (log.damage().isEmpty()) {
      return List.of();
    }
    List<DamagedStretch> left = fixHeaders();
    if (!steps.isEmpty()) {
      return steps; // the next round handles the remaining ranges
    }
    for (DamagedStretch stretch : left) {
      if (copies.areContradictedIn(log.baseOffset(), stretch.part())) {
        return steps; // two different batches claim the same offsets
      }
    }
    if (wouldHarmLegacyMessages()) {
      return steps;
    }
    if (log.runs().isEmpty()) {
      removeOrEmpty();
    } else if (log.runs().size() == 1 && log.runs().get(0).from() == 0) {
      truncateTail(left.get(0));
    } else {
      split();
    }
    return steps;
  }

  /**
   * A compressed message of format 0 or 1 does not state its first offset, so such messages are not
   * moved to a new segment. Those with a valid CRC but an unexpected offset are not removed.
   */
  private boolean wouldHarmLegacyMessages() throws IOException {
    if (log.runs().stream().anyMatch(run -> run.isLegacy() && run.from() > 0)) {
      return true;
    }
    long base = log.baseOffset();
    try (DiskFile file = target.disk().openReadOnly(log.file())) {
      for (DamagedStretch stretch : log.damage()) {
        LogPart any =
            new LogPart(stretch.part().from(), stretch.part().to(), base, base + Integer.MAX_VALUE);
        if (LegacyBatch.at(file, any.from(), any.to()) != null
            || LegacyBatch.after(file, any) < any.to()) {
          return true;
        }
      }
    }
    return false;
  }

  private List<DamagedStretch> fixHeaders() throws IOException {
    List<DamagedStretch> left = new ArrayList<>();
    OffsetWitness witness = OffsetWitness.of(target.disk(), target.folder(), log.baseOffset());
    try (DiskFile file = target.disk().openReadOnly(log.file())) {
      for (DamagedStretch stretch : log.damage()) {
        Optional<HeaderFix> fix = HeaderFix.of(file, stretch, witness);
        fix.ifPresentOrElse(this::add, () -> left.add(stretch));
      }
    }
    return left;
  }

  private void add(HeaderFix fix) {
    steps.add(
        RepairStep.of(
            Kind.MEND_HEADER,
            log.file(),
            "correct the header of the batch at byte %d: %s"
                .formatted(fix.position(), fix.sentence()),
            quarantine -> write(fix, quarantine)));
  }

  private void write(HeaderFix fix, Quarantine quarantine) throws IOException {
    int end = fix.position() + fix.after().limit();
    quarantine.keep(log.file(), fix.position(), end);
    try (DiskFile file = target.disk().open(log.file())) {
      file.write(fix.after().duplicate(), fix.position());
      file.sync();
    }
  }

  private List<OffsetRange> lost() {
    List<OffsetRange> lost = new ArrayList<>();
    for (DamagedStretch stretch : log.damage()) {
      long end = stretch.part().endOffset() == LogPart.OPEN ? knownEnd : stretch.part().endOffset();
      if (stretch.part().firstOffset() < end) {
        lost.add(new OffsetRange(stretch.part().firstOffset(), end));
      }
    }
    return lost;
  }

  private void removeOrEmpty() {
    if (isLast) {
      steps.add(
          new RepairStep(
              Kind.CUT_TAIL,
              log.file(),
              "truncate the segment from %d to 0 bytes: it has no valid batch"
                  .formatted(log.sizeBytes()),
              lost(),
              quarantine -> cut(0, quarantine)));
      return;
    }
    steps.add(
        new RepairStep(
            Kind.REMOVE_LOG,
            log.file(),
            "delete the segment (%d bytes): it has no valid batch".formatted(log.sizeBytes()),
            lost(),
            this::remove));
  }

  private void remove(Quarantine quarantine) throws IOException {
    keepDamagedMarkers();
    quarantine.keep(log.file());
    remove();
  }

  private void remove() throws IOException {
    target.remove(log.file());
    keepAborted();
    removeIndexes(log.baseOffset());
    target.remove(target.path(log.baseOffset(), SegmentFiles.TXN_INDEX));
  }

  private void keepDamagedMarkers() throws IOException {
    for (DamagedStretch stretch : log.damage()) {
      if (DamagedMarker.fits(stretch.part()) && stretch.part().firstOffset() < knownEnd) {
        new DerivedFilesRepair(target).keepDamagedMarker(log.baseOffset(), stretch.part());
      }
    }
  }

  private void keepAborted() throws IOException {
    new DerivedFilesRepair(target).keepAborted(log.baseOffset());
  }

  private void removeIndexes(long baseOffset) throws IOException {
    target.remove(target.path(baseOffset, SegmentFiles.OFFSET_INDEX));
    target.remove(target.path(baseOffset, SegmentFiles.TIME_INDEX));
  }

  private void truncateTail(DamagedStretch tail) {
    int to = tail.part().from();
    steps.add(
        new RepairStep(
            Kind.CUT_TAIL,
            log.file(),
            "truncate the segment from %d to %d bytes, after its last valid batch (%s)"
                .formatted(log.sizeBytes(), to, tail.finding()),
            lost(),
            quarantine -> cut(to, quarantine)));
  }

  private void cut(int to, Quarantine quarantine) throws IOException {
    keepDamagedMarkers();
    quarantine.keep(log.file(), to, log.sizeBytes());
    keepAborted();
    truncate(to);
  }

  private void truncate(int to) throws IOException {
    try (DiskFile file = target.disk().open(log.file())) {
      file.truncate(to);
      file.sync();
    }
  }

  private List<Run> moved() {
    boolean staysFirst = log.runs().get(0).from() == 0;
    return log.runs().subList(staysFirst ? 1 : 0, log.runs().size());
  }

  private void split() {
    StringBuilder does = new StringBuilder("remove corrupt");
    for (DamagedStretch stretch : log.damage()) {
      does.append(stretch.equals(log.damage().get(0)) ? " " : " and ")
          .append(
              "bytes %d to %d (%s)"
                  .formatted(stretch.part().from(), stretch.part().to(), stretch.finding()));
    }
    does.append("; move the later batches to");
    for (Run run : moved()) {
      does.append(" ").append(logOf(run).getFileName());
    }
    steps.add(
        new RepairStep(
            Kind.BRACKET, log.file(), does.toString(), lost(), this::removeCorruptRanges));
  }

  private Path logOf(Run run) {
    return target.path(run.baseOffset(), SegmentFiles.LOG);
  }

  private void removeCorruptRanges(Quarantine quarantine) throws IOException {
    keepDamagedMarkers();
    for (DamagedStretch stretch : log.damage()) {
      quarantine.keep(log.file(), stretch.part().from(), stretch.part().to());
    }
    List<Run> moved = moved();
    for (int i = moved.size() - 1; i >= 0; i--) {
      if (!logOf(moved.get(i)).equals(log.file())) {
        copyOut(moved.get(i));
      }
    }
    boolean staysFirst = log.runs().get(0).from() == 0;
    if (staysFirst) {
      keepAborted();
      truncate(log.runs().get(0).to());
    } else if (moved.get(0).baseOffset() == log.baseOffset()) {
      keepAborted();
      copyOut(moved.get(0));
    } else {
      remove();
    }
  }

  /** Copies a run to a new segment, through a temporary name that startup deletes. */
  private void copyOut(Run run) throws IOException {
    Path unfinished = logOf(run).resolveSibling(logOf(run).getFileName() + UNFINISHED);
    target.remove(unfinished);
    try (DiskFile from = target.disk().openReadOnly(log.file());
        DiskFile to = target.disk().create(unfinished)) {
      new ByteCopy(from, to).of(run.from(), run.to());
      to.sync();
    }
    removeIndexes(run.baseOffset());
    target.disk().rename(unfinished, logOf(run));
    target.disk().syncDirectory(target.folder());
  }
}
