package io.tidelog.storage.tools.verify;

import io.tidelog.storage.ids.OffsetRange;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Compares an offset index with the batches of its log, in one pass over both.
 *
 * <p>An entry holds the last offset of the batch at its position. Kafka before 4.0 could store the
 * last offset of a later batch, if several were appended together.
 */
final class OffsetIndexCheck {
  private final IndexEntries entries;
  private final FindingList findings;
  private final long baseOffset;
  private final int intervalBytes;
  private Later later;
  private int lastIndexed;
  private int lastEntryFor;
  private Optional<Integer> sparseAt = Optional.empty();

  /**
   * An entry whose offset is beyond the batch at its position.
   *
   * @param at its position in the index
   * @param offset the offset that it holds
   * @param expected the offset that current versions would write
   */
  private record Later(long at, long offset, long expected) {}

  /**
   * @param baseOffset of the segment
   * @param intervalBytes bytes of log per entry
   */
  OffsetIndexCheck(IndexEntries entries, FindingList findings, long baseOffset, int intervalBytes) {
    this.entries = entries;
    this.findings = findings;
    this.baseOffset = baseOffset;
    this.intervalBytes = intervalBytes;
  }

  /** Checks the next batch of the log. */
  void add(BatchFacts batch) throws IOException {
    while (entries.hasEntry() && entries.logPosition() < batch.position()) {
      wrong("position " + entries.logPosition(), "the start of a batch");
      entries.advance();
    }
    if (entries.hasEntry() && entries.logPosition() == batch.position()) {
      compare(batch);
      entries.advance();
    } else {
      resolve(batch);
      if (batch.position() - (long) lastIndexed > 2L * intervalBytes && sparseAt.isEmpty()) {
        sparseAt = Optional.of(batch.position());
      }
    }
  }

  /** Whether the latest entry points to this batch, and the batch is not the segment's first. */
  boolean isLastIndexed(BatchFacts batch) {
    return lastEntryFor > 0 && lastEntryFor == batch.position();
  }

  private void compare(BatchFacts batch) {
    rejectLater();
    lastIndexed = batch.position();
    lastEntryFor = lastIndexed;
    if (entries.offset() > batch.lastOffset()) {
      later = new Later(entries.position(), entries.offset(), batch.lastOffset());
    } else if (entries.offset() != batch.lastOffset() && !isFirst(batch)) {
      wrong(
          "offset %d at position %d".formatted(entries.offset(), batch.position()),
          "%d, the last offset of that batch".formatted(batch.lastOffset()));
    }
  }

  /** An all-zero entry is padding, even if it is the only one. */
  private boolean isFirst(BatchFacts batch) {
    return batch.position() == 0 && entries.offset() == baseOffset;
  }

  private void resolve(BatchFacts batch) {
    if (later == null || batch.lastOffset() < later.offset) {
      return;
    }
    if (batch.lastOffset() > later.offset) {
      rejectLater();
      return;
    }
    findings.add(
        Finding.of(
            FindingKind.INDEX_VARIANT,
            entries.path(),
            later.at,
            "offset " + later.offset,
            "%d, the last offset of the batch at that position".formatted(later.expected)));
    later = null;
  }

  private void rejectLater() {
    if (later != null) {
      findings.add(
          Finding.of(
              FindingKind.INDEX_WRONG,
              entries.path(),
              later.at,
              "entry %d: offset %d".formatted(later.at / entries.entryBytes(), later.offset),
              "%d, the last offset of the batch at that position".formatted(later.expected)));
      later = null;
    }
  }

  /** Skips the entries that point into a corrupt range, because they cannot be checked. */
  void passOver(Stretch damage) throws IOException {
    later = null;
    while (entries.hasEntry() && entries.logPosition() < damage.position()) {
      wrong("position " + entries.logPosition(), "the start of a batch");
      entries.advance();
    }
    while (entries.hasEntry() && entries.logPosition() < damage.end()) {
      entries.advance();
    }
    lastIndexed = damage.end();
  }

  /**
   * Ends the check. All entries past the end of the log make one finding.
   *
   * @param missing offsets that may be missing at the log's end
   * @return one more than the last of those offsets that an entry holds
   */
  OptionalLong end(int logBytes, OffsetRange missing) throws IOException {
    rejectLater();
    OptionalLong named = OptionalLong.empty();
    if (entries.hasEntry()) {
      wrong(
          "position " + entries.logPosition(),
          "a position within the segment's %d bytes".formatted(logBytes));
    }
    while (entries.hasEntry()
        && entries.offset() >= missing.start()
        && entries.offset() < missing.end()) {
      named = OptionalLong.of(entries.offset() + 1);
      entries.advance();
    }
    if (entries.hasEntry()) {
      entries.end();
    }
    return named;
  }

  /** Reports missing entries. Only for an index that is no longer appended to. */
  void requireComplete() {
    if (entries.isCutShort()) {
      return;
    }
    sparseAt.ifPresent(position ->
        findings.add(
            Finding.of(
                entries.count() == 0 ? FindingKind.INDEX_EMPTY : FindingKind.INDEX_SPARSE,
                entries.path(),
                entries.count() == 0 ? 0 : entries.position(),
                entries.count() == 0
                    ? "no entry"
                    : "no entry for the batch at position " + position,
                "an entry about every %d bytes".formatted(intervalBytes))));
  }

  private void wrong(String found, String expected) {
    findings.add(
        Finding.of(
            FindingKind.INDEX_WRONG,
            entries.path(),
            entries.position(),
            "entry %d: %s".formatted(entries.index(), found),
            expected));
  }
}
