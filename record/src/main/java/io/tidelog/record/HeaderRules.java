package io.tidelog.record;

import io.tidelog.record.InvalidBatchException.Reason;

/** The checks on an appended batch that need only its header. */
final class HeaderRules {

  private HeaderRules() {}

  /** The CRC does not cover the base offset, so this check runs before the CRC check. */
  static void checkBaseOffset(RecordBatch batch, Origin origin) {
    if (origin == Origin.CLIENT && batch.baseOffset() != 0) {
      throw invalid("base offset is " + batch.baseOffset() + ", expected 0 from a client");
    }
  }

  static void check(RecordBatch batch, Origin origin) {
    checkCounts(batch);
    if (batch.timestampType() == TimestampType.LOG_APPEND_TIME) {
      throw new InvalidBatchException(
          Reason.INVALID_TIMESTAMP,
          "timestamp type is LogAppendTime, which only the broker may set");
    }
    if (batch.isTransactional() && !batch.hasProducerId()) {
      throw invalid("the batch is transactional but has no producer id");
    }
    if (origin == Origin.CLIENT) {
      checkClient(batch);
    }
  }

  private static void checkCounts(RecordBatch batch) {
    int count = batch.recordCount();
    if (count < 1) {
      throw invalid("record count is " + count + ", expected 1 or more");
    }
    if (batch.lastOffsetDelta() != count - 1) {
      throw invalid(
          "last offset delta is "
              + batch.lastOffsetDelta()
              + ", expected "
              + (count - 1)
              + " for "
              + count
              + " records");
    }
  }

  private static void checkClient(RecordBatch batch) {
    if (batch.isControl()) {
      throw invalid("clients may not write control batches");
    }
    if (batch.hasProducerId() && batch.baseSequence() < 0) {
      throw invalid(
          "base sequence is "
              + batch.baseSequence()
              + ", expected 0 or more with producer id "
              + batch.producerId());
    }
  }

  private static InvalidBatchException invalid(String message) {
    return new InvalidBatchException(Reason.INVALID_RECORD, message);
  }
}
