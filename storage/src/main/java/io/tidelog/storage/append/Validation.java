package io.tidelog.storage.append;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.record.BatchRules;
import io.tidelog.record.BatchValidator;
import io.tidelog.record.Codecs;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.Origin;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.EndTransactionMarker;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * A borrowed validator, with a timestamp reader that shares its codecs. A validated batch may be in
 * the validator's buffer, so close this only after the batch is written.
 */
public final class Validation implements AutoCloseable {
  private static final int MAX_KEPT_BYTES = 4 << 20;

  private final Consumer<Validation> home;
  private final MeteredCodecs codecs;
  private final BatchValidator validator;
  private final BatchTimes times;
  private boolean hadLargeBatch;

  Validation(Consumer<Validation> home, Codecs codecs, AtomicBoolean isZstdQuick) {
    this.home = home;
    this.codecs = new MeteredCodecs(codecs, isZstdQuick);
    this.validator = new BatchValidator(this.codecs);
    this.times = new BatchTimes(this.codecs);
  }

  /**
   * @param budget null if the validation may take any time
   * @param limit null if only the topic's limits apply
   * @param rule may be null
   * @throws WouldBlockException the batch does not fit in the budget, and is unchanged
   */
  RecordBatch validate(
      ByteBuffer produced,
      AppendSource source,
      LogSettings settings,
      long nowMs,
      WorkBudget budget,
      DecompressionLimit limit,
      RecordRule rule) {
    boolean isFromClient = source == AppendSource.CLIENT;
    BatchRules rules = isFromClient ? settings.clientRules() : settings.coordinatorRules();
    if (budget != null && !fits(produced, rules, budget)) {
      throw new WouldBlockException();
    }
    codecs.begin(budget, limit);
    try {
      Origin origin = isFromClient ? Origin.CLIENT : Origin.BROKER;
      RecordBatch valid =
          validator
              .validate(
                  produced,
                  origin,
                  rules,
                  nowMs,
                  rule == null ? null : record -> rule.whyNot(record, budget == null))
              .batch();
      if (valid.sizeBytes() > settings.segmentBytes()) { // Only its stored size counts here.
        throw new InvalidBatchException(
            InvalidBatchException.Reason.TOO_LARGE,
            "batch has %d bytes, expected at most %d"
                .formatted(valid.sizeBytes(), settings.segmentBytes()));
      }
      return valid;
    } finally {
      hadLargeBatch |=
          produced.remaining() > MAX_KEPT_BYTES
              || (codecs.batchBytes() > MAX_KEPT_BYTES && rules.packing().isPresent());
      codecs.end();
    }
  }

  /** Whether it may refer to a large buffer: its own, or the receive buffer of its last batch. */
  boolean isOversized() {
    return hadLargeBatch || codecs.largestBufferBytes() > MAX_KEPT_BYTES;
  }

  /** Recompression never fits: at a high level even a small batch takes milliseconds. */
  private static boolean fits(ByteBuffer produced, BatchRules rules, WorkBudget budget) {
    if (produced.remaining() < RecordBatch.HEADER_BYTES) {
      return true;
    }
    RecordBatch header = RecordBatch.at(produced, produced.position());
    boolean isRecompressed =
        rules.packing().isPresent()
            && rules.packing().get().compression().code() != header.compressionCode();
    return !isRecompressed && budget.takeBatch(header, produced.remaining());
  }

  /** Builds a marker's batch, with the topic's timestamp type. */
  RecordBatch batchOf(EndTransactionMarker marker, LogSettings settings, long nowMs) {
    RecordBatch batch = marker.batch(nowMs, codecs);
    batch.stampTimestamps(settings.clientRules().timestamps().type(), nowMs);
    return batch;
  }

  /** Reads the timestamps of batches. */
  public BatchTimes times() {
    return times;
  }

  void free() {
    codecs.close();
  }

  @Override
  public void close() {
    home.accept(this);
  }
}
