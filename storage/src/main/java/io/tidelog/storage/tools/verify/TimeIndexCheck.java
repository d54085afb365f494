package io.tidelog.storage.tools.verify;

import io.tidelog.record.RecordBatch;
import java.io.IOException;

/**
 * Compares a time index with the batches of its log, in one pass over both. An entry means that its
 * batch is the first with this timestamp, and that no earlier batch has a larger one.
 */
final class TimeIndexCheck {
  private final IndexEntries entries;
  private final FindingList findings;
  private long latest = RecordBatch.NO_TIMESTAMP;
  private long latestAt;
  private long latestEntry = RecordBatch.NO_TIMESTAMP;
  private long latestIndexed = RecordBatch.NO_TIMESTAMP;
  private long latestIndexedAt;

  TimeIndexCheck(IndexEntries entries, FindingList findings) {
    this.entries = entries;
    this.findings = findings;
  }

  /** Checks the next batch of the log. */
  void add(BatchFacts batch) throws IOException {
    while (entries.hasEntry() && entries.offset() < batch.baseOffset()) {
      wrong("offset " + entries.offset(), "the last offset of a batch");
      takeEntry();
    }
    while (entries.hasEntry() && entries.offset() <= batch.lastOffset()) {
      compare(batch);
      takeEntry();
    }
    if (batch.maxTimestamp() > latest) {
      latest = batch.maxTimestamp();
      latestAt = batch.lastOffset();
    }
  }

  private void compare(BatchFacts batch) {
    if (isPadding(batch)) {
      return;
    }
    if (entries.timestamp() != batch.maxTimestamp()) {
      wrong(
          "timestamp %d for offset %d".formatted(entries.timestamp(), entries.offset()),
          "%d, the largest timestamp of that batch".formatted(batch.maxTimestamp()));
    } else if (latest >= entries.timestamp()) {
      wrong(
          "timestamp %d for offset %d".formatted(entries.timestamp(), entries.offset()),
          "more than %d, the timestamp of the earlier offset %d".formatted(latest, latestAt));
    } else if (entries.offset() != batch.lastOffset()) {
      findings.add(
          Finding.of(
              FindingKind.INDEX_VARIANT,
              entries.path(),
              entries.position(),
              "offset " + entries.offset(),
              "%d, the last offset of its batch".formatted(batch.lastOffset())));
    }
  }

  /** An all-zero entry is padding, even if it is the only one. */
  private boolean isPadding(BatchFacts batch) {
    return entries.timestamp() == 0 && batch.position() == 0 && batch.maxTimestamp() != 0;
  }

  private void takeEntry() throws IOException {
    latestEntry = Math.max(latestEntry, entries.timestamp());
    entries.advance();
  }

  /** Skips the entries for the offsets of a corrupt range, because they cannot be checked. */
  void passOver(Stretch damage) throws IOException {
    long end = damage.isTail() ? Long.MAX_VALUE : damage.nextOffset();
    while (entries.hasEntry() && entries.offset() < end) {
      if (entries.offset() < damage.offset()) {
        wrong("offset " + entries.offset(), "the last offset of a batch");
      }
      latest = Math.max(latest, entries.timestamp());
      takeEntry();
    }
  }

  /** Ends the check at the segment's end offset. All entries past it make one finding. */
  void end(long nextOffset) {
    if (entries.hasEntry()) {
      wrong("offset " + entries.offset(), "an offset below the segment's end offset " + nextOffset);
      entries.end();
    }
  }

  /** The current batch has an offset index entry, and both indexes are appended together. */
  void markIndexed() {
    latestIndexed = latest;
    latestIndexedAt = latestAt;
  }

  /** Reports a missing entry for the largest timestamp, which closing a segment writes. */
  void requireComplete() {
    require(latest, latestAt);
  }

  /**
   * Reports a missing timestamp that was due together with an offset index entry. Kafka guarantees
   * no more for the metadata log, which it closes without the final entry.
   */
  void requireIndexed() {
    require(latestIndexed, latestIndexedAt);
  }

  private void require(long timestamp, long offset) {
    if (!entries.isCutShort() && timestamp > Math.max(latestEntry, 0)) {
      findings.add(
          Finding.of(
              FindingKind.TIME_INDEX_INCOMPLETE,
              entries.path(),
              entries.position(),
              latestEntry <= 0 ? "no timestamp" : "last timestamp %d".formatted(latestEntry),
              "%d, the timestamp of offset %d".formatted(timestamp, offset)));
    }
  }

  private void wrong(String found, String expected) {
    findings.add(
        Finding.of(
            FindingKind.TIME_INDEX_WRONG,
            entries.path(),
            entries.position(),
            "entry %d: %s".formatted(entries.index(), found),
            expected));
  }
}
