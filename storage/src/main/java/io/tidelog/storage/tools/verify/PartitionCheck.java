package io.tidelog.storage.tools.verify;

import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.recovery.KnownState;
import io.tidelog.storage.recovery.RecoveryPlan;
import io.tidelog.storage.recovery.RecoveryPlan.Gaps;
import io.tidelog.storage.recovery.RecoveryPlan.Scanned;
import io.tidelog.storage.recovery.RecoveryPlan.Truncation;
import io.tidelog.storage.recovery.RecoveryRules;
import io.tidelog.storage.recovery.StrayLogs;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.TornWrite;
import io.tidelog.storage.tools.verify.PartitionContext.Compaction;
import io.tidelog.storage.tools.verify.SegmentFacts.EpochStart;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Checks a partition as a whole, from the results for its segments and its other files. */
final class PartitionCheck {
  private static final String LOST_TAIL =
      "; the log's last records are lost, so a consumer that reads to the log end offset (kcat -e)"
          + " waits until the next append: unless you restore them, produce one record to the"
          + " partition";

  private final PartitionContext context;
  private final List<SegmentFacts> segments;
  private final Compaction compaction;
  private final FindingList findings = new FindingList();
  private Optional<Truncation> truncation = Optional.empty();

  /**
   * @param segments by ascending base offset
   */
  PartitionCheck(PartitionContext context, List<SegmentFacts> segments) {
    this.context = context;
    this.segments = new ArrayList<>(segments);
    boolean isCompacted = segments.stream().anyMatch(segment -> segment.traits().isCompacted());
    this.compaction =
        isCompacted && context.compaction() == Compaction.PERHAPS
            ? Compaction.SURELY
            : context.compaction();
  }

  FindingList run() throws IOException {
    reportStrays();
    truncation = plannedTruncation();
    for (int i = 0; i < segments.size(); i++) {
      SegmentFacts segment = segments.get(i);
      findings.add(segment.findings());
      reportDamage(segment, i);
      reportGaps(segment);
      if (i > 0) {
        compareWithPrevious(i);
      }
    }
    boolean isEndKnown = segments.isEmpty() || segments.get(segments.size() - 1).isWhole();
    long end = isEndKnown ? end() : Long.MAX_VALUE;
    OptionalLong start = new StartCheck(context, findings).check();
    new EpochsCheck(context, findings, start).check(segments, end);
    new ProducersCheck(context, findings).check(segments, compaction, end);
    if (isEndKnown) {
      new OffsetsCheck(context, findings).check(segments, end);
    }
    new FolderCheck(context, findings).check(end());
    new SwapCheck(context, findings).check();
    if (context.isMetadata()) {
      new MetadataSnapshotsCheck(context, findings).run();
    }
    return findings;
  }

  /** Reports a stray segment once, and excludes it from the other checks. */
  private void reportStrays() throws IOException {
    if (context.state().stop() == Stop.RUNNING) {
      return;
    }
    StrayLogs strays =
        new StrayLogs(
            context.disk(),
            context.files().folder(),
            context.state().known(context.partition()).map(KnownState::end).orElse(LogPart.OPEN));
    for (int i = 1; i < segments.size(); i++) {
      SegmentFacts segment = segments.get(i);
      long end = segments.get(i - 1).nextOffset();
      if (end > segment.baseOffset() && strays.isNeedless(segment.baseOffset())) {
        findings.add(
            Finding.of(
                    FindingKind.LOG_STRAY,
                    log(segment),
                    0,
                    "base offset " + segment.baseOffset(),
                    "%d or more, where the previous segment ends".formatted(end))
                .about(segment.baseOffset(), end));
        segments.remove(i--);
      }
    }
  }

  /** The offset after the last batch; 0 if there is no log. */
  private long end() {
    return segments.isEmpty() ? 0 : segments.get(segments.size() - 1).nextOffset();
  }

  private Path log(SegmentFacts segment) {
    return context.files().path(segment.baseOffset(), SegmentFiles.LOG);
  }

  private void reportDamage(SegmentFacts segment, int index) throws IOException {
    for (Stretch stretch : segment.damage()) {
      DamagedStretch range = stretch.in(log(segment));
      FindingKind kind = kindOf(range, stretch.isTail() && isEmptyFrom(index + 1));
      long end = endOf(stretch, index);
      if (kind == FindingKind.BATCH_DAMAGED
          && stretch.isTail()
          && index + 1 == segments.size()
          && context.state().mayBeTornAt(context.partition(), stretch.offset())) {
        end = TornWrite.endOffset(context.disk(), range.file(), range.part());
      }
      boolean isLoss =
          kind == FindingKind.BATCH_DAMAGED && stretch.isTail() && end > stretch.offset();
      String expected = stretch.expected() + (isLoss ? lostTailBefore(index + 1) : "");
      findings.add(
          Finding.of(kind, log(segment), stretch.position(), stretch.found(), expected)
              .about(stretch.offset(), end));
    }
  }

  /** A clause for the finding about a loss, if no batch follows in the segments from one on. */
  private String lostTailBefore(int index) {
    return isEmptyFrom(index) && !context.isMetadata() ? LOST_TAIL : "";
  }

  private boolean isEmptyFrom(int index) {
    return segments.subList(index, segments.size()).stream().allMatch(SegmentFacts::isEmpty);
  }

  /** The end offset of a corrupt range. For a tail it is known only if a segment follows. */
  private long endOf(Stretch stretch, int index) {
    if (!stretch.isTail()) {
      return stretch.nextOffset();
    }
    return index + 1 < segments.size()
        ? segments.get(index + 1).baseOffset()
        : Math.max(stretch.offset(), recoveryPoint());
  }

  private long recoveryPoint() {
    return context.state().recoveryPoint(context.partition());
  }

  private FindingKind kindOf(DamagedStretch range, boolean isAtEnd) throws IOException {
    return switch (context.state().stop()) {
      case CLEAN -> FindingKind.BATCH_DAMAGED;
      case RUNNING -> isAtEnd ? FindingKind.TORN_TAIL : FindingKind.BATCH_DAMAGED;
      case UNKNOWN -> isAtEnd ? FindingKind.UNSOUND_TAIL : FindingKind.BATCH_DAMAGED;
      case CRASHED -> {
        if (!RecoveryRules.isTornWrite(context.disk(), range, recoveryPoint())) {
          yield FindingKind.BATCH_DAMAGED;
        }
        yield isAtEnd ? FindingKind.TORN_TAIL : FindingKind.UNSYNCED_DAMAGE;
      }
    };
  }

  private void reportGaps(SegmentFacts segment) {
    OptionalLong first = segment.gaps().first();
    if (first.isPresent() && compaction != Compaction.SURELY) {
      segment.gaps().tell(log(segment), kindOfGap(first.getAsLong()), findings);
    }
  }

  /** The kind of finding for a gap that starts at this offset. */
  private FindingKind kindOfGap(long offset) {
    if (compaction == Compaction.PERHAPS) {
      return FindingKind.OFFSET_GAP;
    }
    return context.state().mayBeTornAt(context.partition(), offset)
        ? FindingKind.UNSYNCED_DAMAGE
        : FindingKind.OFFSETS_MISSING;
  }

  /** Where the next startup truncates the log, by the plan that startup itself applies. */
  private Optional<Truncation> plannedTruncation() throws IOException {
    if (context.state().stop() != Stop.CRASHED
        || !segments.stream().allMatch(SegmentFacts::isWhole)) {
      return Optional.empty();
    }
    List<Scanned> reread = new ArrayList<>();
    for (int i = 0; i < segments.size(); i++) {
      long next = i + 1 < segments.size() ? segments.get(i + 1).baseOffset() : LogPart.OPEN;
      if (next > context.start() && context.state().isReadAgain(context.partition(), next)) {
        reread.add(segments.get(i).asScanned(log(segments.get(i))));
      }
    }
    Gaps gaps = compaction == Compaction.NEVER ? Gaps.UNEXPECTED : Gaps.COMPACTED;
    return RecoveryPlan.of(context.files(), context.partition(), reread, recoveryPoint(), gaps)
        .truncation();
  }

  /** A clause for the finding about a gap, if the next startup ends the log at that gap. */
  private String truncationBefore(SegmentFacts segment) {
    return truncation
        .filter(at -> at.cause().isEmpty() && at.baseOffset() == segment.baseOffset())
        .map(at -> " (the next startup truncates the log here)")
        .orElse("");
  }

  private void compareWithPrevious(int index) throws IOException {
    SegmentFacts earlier = segments.get(index - 1);
    SegmentFacts segment = segments.get(index);
    long end = earlier.nextOffset();
    boolean endsTorn = earlier.damage().stream().anyMatch(Stretch::isTail) || !earlier.isWhole();
    boolean isIndexed = wasThere(earlier);
    boolean isRecorded =
        end < segment.baseOffset() && isRecordedLoss(earlier, segment.baseOffset());
    boolean isLost = isIndexed || isRecorded;
    if (end > segment.baseOffset()) {
      findings.add(
          Finding.of(
                  FindingKind.OFFSETS_OVERLAP,
                  log(segment),
                  0,
                  "base offset " + segment.baseOffset(),
                  "%d or more, where the previous segment ends".formatted(end))
              .about(segment.baseOffset(), end));
    } else if (end < segment.baseOffset()
        && segment.baseOffset() > context.start()
        && !endsTorn
        && (isLost || compaction != Compaction.SURELY)) {
      FindingKind kind =
          context.files().isGivenUp(end, segment.baseOffset())
              ? FindingKind.OFFSETS_GIVEN_UP
              : isLost ? FindingKind.OFFSETS_MISSING : kindOfGap(end);
      String expected =
          isIndexed
              ? "%d or more, according to its index; the next segment begins at %d"
                  .formatted(earlier.known().namedEnd().getAsLong(), segment.baseOffset())
              : "%d, where the next segment begins".formatted(segment.baseOffset());
      boolean gapStays =
          kind == FindingKind.OFFSETS_GIVEN_UP || kind == FindingKind.OFFSETS_MISSING;
      findings.add(
          Finding.of(
                  kind,
                  log(earlier),
                  context.files().sizeBytes(earlier.baseOffset(), SegmentFiles.LOG),
                  "a segment that ends at offset " + end + truncationBefore(segment),
                  expected + (gapStays ? lostTailBefore(index) : ""))
              .about(
                  end,
                  compaction == Compaction.SURELY && !isRecorded
                      ? earlier.known().namedEnd().getAsLong()
                      : segment.baseOffset()));
    }
    compareEpochs(earlier, segment);
  }

  /**
   * Whether a complete index lists offsets that are missing at the end of its segment. While a
   * broker runs, the index may belong to a segment that compaction has just replaced.
   */
  private boolean wasThere(SegmentFacts segment) {
    return segment.known().namedEnd().isPresent() && context.state().stop() != Stop.RUNNING;
  }

  /** Whether the side files show that a gap is not the work of compaction. */
  private boolean isRecordedLoss(SegmentFacts before, long to) throws IOException {
    return compaction != Compaction.NEVER
        && context.files().isLoss(before.baseOffset(), before.nextOffset(), to);
  }

  private void compareEpochs(SegmentFacts earlier, SegmentFacts segment) {
    if (earlier.epochs().isEmpty() || segment.epochs().isEmpty()) {
      return;
    }
    int before = earlier.epochs().get(earlier.epochs().size() - 1).epoch();
    EpochStart first = segment.epochs().get(0);
    if (first.epoch() < before) {
      findings.add(
          Finding.of(
                  FindingKind.EPOCH_FALLS,
                  log(segment),
                  first.position(),
                  "leader epoch " + first.epoch(),
                  before + " or more, the epoch of the previous segment")
              .about(first.offset(), first.offset() + 1));
    }
  }
}
