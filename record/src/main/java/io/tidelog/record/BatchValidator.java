package io.tidelog.record;

import io.tidelog.record.BatchRules.KeyRule;
import io.tidelog.record.InvalidBatchException.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Validates a batch before it is appended: the header, the CRC, every record and the topic's rules.
 * Every consumer can read a batch that passes. If the topic validates only headers, records are
 * read only when a rule needs them, and passing proves only that the batch is what the producer
 * sent.
 *
 * <p>Three things are corrected instead of rejected. A wrong {@code maxTimestamp} is fixed, or set
 * to the current time if the topic uses log append time. A batch is recompressed, with the same
 * records and producer fields, if the topic requires another compression. Records with wrong offset
 * deltas are renumbered, unless only that would need a recompression. The base offset and the
 * leader epoch are left alone, because they are known only when the batch is written.
 *
 * <p>Modifies its input only to set timestamps. Reuses its buffers, and the returned batch may be
 * in one of them. Not thread-safe.
 */
public final class BatchValidator {
  private static final int MAX_RECORD_ERRORS = 1_000;

  private final RecordCursor records;
  private final UsualRecords usual = new UsualRecords();
  private final RecordBatchWriter rebuilt;

  private List<RecordError> errors;
  private boolean hasTimestampError;
  private long maxTimestamp;
  private boolean isMisnumbered;

  /** Creates a validator that needs these codecs exclusively while it validates. */
  public BatchValidator(Codecs codecs) {
    this.records = new RecordCursor(codecs);
    this.rebuilt = new RecordBatchWriter(codecs);
  }

  /**
   * Validates the produced data of one partition. The bytes between position and limit must be one
   * batch. A truncated second batch is ignored.
   *
   * @param nowMs the broker's clock
   * @throws InvalidBatchException if a rule is broken; it lists the first 1,000 records that break
   *     the topic's rules
   */
  public ValidBatch validate(ByteBuffer produced, Origin origin, BatchRules rules, long nowMs) {
    return validate(produced, origin, rules, nowMs, null);
  }

  /**
   * The same with a further rule.
   *
   * @param whyNot null, or returns why a record is invalid
   */
  public ValidBatch validate(
      ByteBuffer produced,
      Origin origin,
      BatchRules rules,
      long nowMs,
      Function<RecordCursor, String> whyNot) {
    RecordBatch batch = ProducedBatch.only(produced);
    HeaderRules.checkBaseOffset(batch, origin);
    checkSize(batch, rules);
    checkCrc(batch);
    batch.compression();
    HeaderRules.check(batch, origin);
    boolean isToBeRebuilt = mustRebuild(batch, rules);
    isMisnumbered = false;
    if (rules.areMetByHeader() && !isToBeRebuilt && whyNot == null) {
      checkHeaderTime(batch, rules, nowMs);
    } else {
      checkRecords(batch, rules, nowMs, whyNot);
    }
    if (isToBeRebuilt || isMisnumbered) {
      batch = rebuild(batch, isToBeRebuilt ? rules.packing().orElseThrow() : Packing.NONE, rules);
      checkSize(batch, rules);
    }
    return stamp(batch, rules, nowMs);
  }

  private static void checkSize(RecordBatch batch, BatchRules rules) {
    int most = rules.sizes().batchBytes();
    if (batch.sizeBytes() > most) {
      throw new InvalidBatchException(
          Reason.TOO_LARGE, "batch has " + batch.sizeBytes() + " bytes, expected at most " + most);
    }
  }

  private static void checkCrc(RecordBatch batch) {
    long computed = batch.computeCrc();
    if (computed != batch.crc()) {
      throw new InvalidBatchException(
          Reason.CORRUPT,
          String.format(
              "CRC of the batch at byte %d is %#010x, but the computed CRC is %#010x",
              batch.position(), batch.crc(), computed));
    }
  }

  private void checkRecords(
      RecordBatch batch, BatchRules rules, long nowMs, Function<RecordCursor, String> whyNot) {
    errors = List.of();
    hasTimestampError = false;
    maxTimestamp = RecordBatch.NO_TIMESTAMP;
    boolean renumbers = batch.compression() == Compression.NONE || mustRebuild(batch, rules);
    records.open(batch, rules.sizes().unpacked());
    while (errors.size() < MAX_RECORD_ERRORS && records.next()) {
      checkRecord(rules, nowMs, renumbers);
      if (whyNot == null) {
        maxTimestamp = Math.max(maxTimestamp, records.skipUsual(usual, rules, nowMs));
        continue;
      }
      String problem = whyNot.apply(records);
      if (problem != null
          && (errors.isEmpty() || errors.get(errors.size() - 1).batchIndex() != records.index())) {
        report(records.index(), problem);
      }
    }
    if (!errors.isEmpty()) {
      throw new InvalidBatchException(
          hasTimestampError ? Reason.INVALID_TIMESTAMP : Reason.INVALID_RECORD,
          "record " + errors.get(0).batchIndex() + ": " + errors.get(0).message(),
          errors);
    }
  }

  private void checkHeaderTime(RecordBatch batch, BatchRules rules, long nowMs) {
    maxTimestamp = Math.max(RecordBatch.NO_TIMESTAMP, batch.maxTimestamp());
    if (!rules.timestamps().allows(maxTimestamp, nowMs)) {
      throw new InvalidBatchException(
          Reason.INVALID_TIMESTAMP,
          "the largest " + describe(maxTimestamp, rules.timestamps(), nowMs));
    }
  }

  private void checkRecord(BatchRules rules, long nowMs, boolean renumbers) {
    int index = records.index();
    long timestamp = records.timestamp();
    maxTimestamp = Math.max(maxTimestamp, timestamp);
    isMisnumbered |= records.offsetDelta() != index;
    if (records.offsetDelta() != index && !renumbers) {
      report(index, "offset delta is " + records.offsetDelta() + ", expected " + index);
    } else if (rules.keys() == KeyRule.REQUIRED && !records.hasKey()) {
      report(index, "a record of a compacted topic needs a key");
    } else if (!rules.timestamps().allows(timestamp, nowMs)) {
      hasTimestampError = true;
      report(index, describe(timestamp, rules.timestamps(), nowMs));
    }
  }

  private void report(int index, String message) {
    if (errors.isEmpty()) {
      errors = new ArrayList<>();
    }
    errors.add(new RecordError(index, message));
  }

  private static String describe(long timestamp, BatchRules.TimestampRule rule, long nowMs) {
    return "timestamp is "
        + timestamp
        + ", expected at most "
        + rule.beforeMaxMs()
        + " ms before and "
        + rule.afterMaxMs()
        + " ms after "
        + nowMs;
  }

  private static boolean mustRebuild(RecordBatch batch, BatchRules rules) {
    Compression compression = batch.compression();
    boolean isPlainControl = batch.isControl() && compression == Compression.NONE;
    return rules.packing().isPresent()
        && rules.packing().get().compression() != compression
        && !isPlainControl;
  }

  private RecordBatch rebuild(RecordBatch batch, Packing packing, BatchRules rules) {
    rebuilt
        .begin()
        .packing(packing)
        .producer(batch.producerId(), batch.producerEpoch(), batch.baseSequence());
    if (batch.isTransactional()) {
      rebuilt.transactional();
    }
    if (batch.isControl()) {
      rebuilt.control();
    }
    copyRecords(batch, rules);
    return rebuilt.finish();
  }

  private void copyRecords(RecordBatch batch, BatchRules rules) {
    UnpackLimits limits = rules.sizes().unpacked();
    records.open(batch, limits);
    while (records.next()) {
      rebuilt.appendCopyAt(records.index(), records);
      if (rebuilt.unpackedBytes() > limits.memoryBytes()) {
        throw new InvalidBatchException(
            Reason.TOO_LARGE,
            "the records decompress to more than the "
                + limits.memoryBytes()
                + " bytes that can be recompressed for the topic's compression.type");
      }
    }
  }

  private ValidBatch stamp(RecordBatch batch, BatchRules rules, long nowMs) {
    if (rules.timestamps().type() == TimestampType.LOG_APPEND_TIME) {
      batch.stampTimestamps(TimestampType.LOG_APPEND_TIME, nowMs);
      return new ValidBatch(batch, nowMs, batch.recordCount());
    }
    batch.stampTimestamps(TimestampType.CREATE_TIME, maxTimestamp);
    return new ValidBatch(batch, maxTimestamp, batch.recordCount());
  }
}
