package io.tidelog.storage.append;

import io.tidelog.record.RecordBatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Batches with consecutive offsets that share one write. */
public final class BatchRun {
  private final List<RecordBatch> batches = new ArrayList<>();
  private final Map<Long, RecordBatch> lastOfProducer = new HashMap<>();
  private long nextOffset;
  private int sizeBytes;

  public BatchRun(RecordBatch first) {
    add(first);
  }

  /** Adds a batch whose base offset is {@link #nextOffset}. */
  public void add(RecordBatch batch) {
    batches.add(batch);
    nextOffset = batch.nextOffset();
    sizeBytes += batch.sizeBytes();
    if (batch.hasProducerId()) {
      lastOfProducer.put(batch.producerId(), batch);
    }
  }

  public List<RecordBatch> batches() {
    return batches;
  }

  /** The last batch in this run from the same producer; null if there is none. */
  public RecordBatch lastOfProducerOf(RecordBatch batch) {
    return batch.hasProducerId() ? lastOfProducer.get(batch.producerId()) : null;
  }

  public long nextOffset() {
    return nextOffset;
  }

  public int sizeBytes() {
    return sizeBytes;
  }
}
