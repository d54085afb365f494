package io.tidelog.console.bytes;

import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import java.util.List;

/** The four things that every reader of a batch relies on, each judged by itself. */
final class BatchChecks {
  private static final int MIN_LENGTH = RecordBatch.HEADER_BYTES - RecordBatch.LOG_OVERHEAD_BYTES;

  enum Result {
    PASSED,
    FAILED,
    SKIPPED
  }

  record Check(String name, Result result, String text) {}

  private BatchChecks() {}

  /** Checks a batch whose buffer ends where the batch should end. */
  static List<Check> of(RecordBatch batch, BatchContents contents) {
    return List.of(boundary(batch), version(batch), crc(batch), records(contents));
  }

  private static Check boundary(RecordBatch batch) {
    long claimed = (long) batch.batchLength() + RecordBatch.LOG_OVERHEAD_BYTES;
    int actual = batch.buffer().limit();
    if (claimed == actual) {
      return new Check("Boundary", Result.PASSED, "The batch ends after " + actual + " bytes.");
    }
    String text =
        batch.batchLength() < MIN_LENGTH
            ? "Wrong boundary: batchLength is %d, but the header alone needs %d."
                .formatted(batch.batchLength(), MIN_LENGTH)
            : "Wrong boundary: batchLength ends the batch after %d bytes, but there are %d."
                .formatted(claimed, actual);
    return new Check("Boundary", Result.FAILED, text);
  }

  private static Check version(RecordBatch batch) {
    byte magic = batch.magic();
    if (magic == RecordBatch.MAGIC) {
      return new Check("Version", Result.PASSED, "magic is 2, the current format.");
    }
    return new Check(
        "Version",
        Result.FAILED,
        magic == 0 || magic == 1
            ? "Old version: magic is %d, a format with a different layout.".formatted(magic)
            : "Unknown version: magic is %d, expected 2.".formatted(magic));
  }

  private static Check crc(RecordBatch batch) {
    if (!batch.isComplete()) {
      return new Check("CRC", Result.SKIPPED, "The CRC needs a possible boundary.");
    }
    long computed = batch.computeCrc();
    return computed == batch.crc()
        ? new Check("CRC", Result.PASSED, "The CRC matches: 0x%08x.".formatted(computed))
        : new Check(
            "CRC",
            Result.FAILED,
            "The header says 0x%08x, but the bytes give 0x%08x.".formatted(batch.crc(), computed));
  }

  private static Check records(BatchContents contents) {
    if (contents.problem() != null) {
      return new Check("Records", Result.FAILED, "Cannot decompress: " + contents.problem() + ".");
    }
    if (contents.isCutShort()) {
      return new Check(
          "Records",
          Result.SKIPPED,
          "Only the first %d MiB were decompressed.".formatted(BatchContents.MAX_BYTES >> 20));
    }
    try {
      contents.find(record -> false);
    } catch (InvalidBatchException malformed) {
      String what =
          malformed.recordErrors().stream()
              .map(error -> "record " + error.batchIndex() + ": " + error.message())
              .findFirst()
              .orElse(malformed.getMessage());
      return new Check("Records", Result.FAILED, "Malformed: " + what + ".");
    }
    int count = contents.plain().recordCount();
    return new Check(
        "Records",
        Result.PASSED,
        count == 1 ? "The record is well formed." : count + " records are well formed.");
  }
}
