package io.tidelog.log;

import io.tidelog.record.RecordBatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Batches that are numbered to follow each other, and are to be written together. */
final class BatchRun {
  private final List<RecordBatch> batches = new ArrayList<>();
  private final Map<Long, RecordBatch> lastOfProducer = new HashMap<>();
  private long nextOffset;
  private int sizeBytes;

  BatchRun(long baseOffset) {
    this.nextOffset = baseOffset;
  }

  /** Numbers a batch as the next one. */
  void add(RecordBatch batch, int leaderEpoch) {
    batch.stampBaseOffset(nextOffset);
    batch.stampLeaderEpoch(leaderEpoch);
    batches.add(batch);
    nextOffset = batch.nextOffset();
    sizeBytes += batch.sizeBytes();
    if (batch.hasProducerId()) {
      lastOfProducer.put(batch.producerId(), batch);
    }
  }

  List<RecordBatch> batches() {
    return batches;
  }

  /** The last one here that the producer of a batch has sent; null if none, or it names nobody. */
  RecordBatch lastOfProducerOf(RecordBatch batch) {
    return batch.hasProducerId() ? lastOfProducer.get(batch.producerId()) : null;
  }

  long nextOffset() {
    return nextOffset;
  }

  int sizeBytes() {
    return sizeBytes;
  }
}
