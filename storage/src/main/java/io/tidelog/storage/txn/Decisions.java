package io.tidelog.storage.txn;

import io.tidelog.record.Codecs;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import java.nio.ByteBuffer;
import java.util.function.BiPredicate;

/**
 * Which batches of a log are decisions. Another log or a client remembers a decision, so a power
 * cut must not take it back. The owner of a topic declares them.
 */
@FunctionalInterface
public interface Decisions {
  Decisions ALL = batch -> true;

  /** For a topic whose records belong to its users. */
  Decisions ABORT_MARKERS =
      batch -> batch.isControl() && batch.hasProducerId() && !TransactionReplay.isCommit(batch);

  /** Runs under the log's lock, on leaders and followers. It must not throw. */
  boolean include(RecordBatch batch);

  /**
   * The batches with a record whose key and value pass a test, and those that cannot be read. A
   * null key or value is passed as an empty one.
   */
  static Decisions ofRecords(BiPredicate<ByteBuffer, ByteBuffer> isDecision) {
    return batch -> {
      try (Codecs codecs = KafkaCodecs.create()) {
        RecordCursor record = new RecordCursor(codecs);
        record.open(batch, UnpackLimits.DEFAULT);
        while (record.next()) {
          if (isDecision.test(
              record.keySizeBytes() > 0 ? record.key() : ByteBuffer.allocate(0),
              record.valueSizeBytes() > 0 ? record.value() : ByteBuffer.allocate(0))) {
            return true;
          }
        }
        return false;
      } catch (InvalidBatchException unreadable) {
        return true;
      }
    };
  }
}
