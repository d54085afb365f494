package io.tidelog.storage.tools.verify;

import io.tidelog.storage.recovery.RecoveryPlan.Scanned;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;

/**
 * The result of checking one segment, for comparison with the others.
 *
 * @param baseOffset the offset in its name
 * @param nextOffset the offset after its last batch
 * @param epochs where leader epochs begin in it
 * @param damage its corrupt ranges
 * @param gaps the offset gaps between its batches
 * @param traits properties of its batches
 * @param batches the number of valid batches
 * @param known how much of it could be read
 * @param findings all findings except corrupt ranges and gaps, whose severity depends on the whole
 *     log
 */
record SegmentFacts(
    long baseOffset,
    long nextOffset,
    List<EpochStart> epochs,
    List<Stretch> damage,
    BatchOrder.Gaps gaps,
    Traits traits,
    long batches,
    Known known,
    FindingList findings) {

  /**
   * How much of a segment is known.
   *
   * @param isWhole whether it was read to the end; otherwise absent batches prove nothing
   * @param namedEnd one more than the last offset that its index lists between its end and the next
   *     segment, which proves that those batches existed
   */
  record Known(boolean isWhole, OptionalLong namedEnd) {
    static final Known PART = new Known(false, OptionalLong.empty());
  }

  /** Whether its log was read to the end. */
  boolean isWhole() {
    return known.isWhole();
  }

  /** Whether all batch headers have possible offsets. */
  boolean hasRightOffsets() {
    return findings.all().stream()
        .map(Finding::kind)
        .noneMatch(
            kind -> kind == FindingKind.BASE_OFFSET_WRONG || kind == FindingKind.OFFSETS_OVERLAP);
  }

  /**
   * Where a leader epoch begins.
   *
   * @param epoch the epoch
   * @param offset the first offset that has it
   * @param position where that batch starts
   * @param endBefore the offset after the batch before it in its segment; a gap may follow
   */
  record EpochStart(int epoch, long offset, int position, long endBefore) {}

  /**
   * Properties of a group of batches.
   *
   * @param isCompacted some have lost records to compaction
   * @param hasProducers some have a producer id
   */
  record Traits(boolean isCompacted, boolean hasProducers) {
    Traits or(Traits others) {
      return new Traits(isCompacted || others.isCompacted, hasProducers || others.hasProducers);
    }
  }

  /** The same facts as input for a recovery plan. */
  Scanned asScanned(Path file) {
    return new Scanned(
        baseOffset,
        nextOffset,
        damage.stream().filter(range -> !range.isTail()).map(range -> range.in(file)).toList(),
        damage.stream().filter(Stretch::isTail).map(range -> range.in(file)).findFirst());
  }

  boolean isEmpty() {
    return batches == 0 && damage.isEmpty() && isWhole();
  }
}
