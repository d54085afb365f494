package io.tidelog.console.bytes;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.segment.SegmentInspector.Item;
import io.tidelog.storage.segment.SegmentInspector.Kind;

/**
 * A batch, an old message or a corrupt range in a list. What its kind lacks is null.
 *
 * @param deleted whether it lies below the log start offset
 */
record BatchRow(
    Kind kind,
    int position,
    int sizeBytes,
    String baseOffset,
    String lastOffset,
    Integer records,
    Long maxTimestamp,
    String codec,
    String producerId,
    boolean transactional,
    boolean control,
    boolean deleted,
    String problem) {

  static BatchRow of(Item item, long logStartOffset) {
    RecordBatch header = item.header();
    boolean isBatch = header != null;
    boolean isValid = item.kind() != Kind.CORRUPT;
    return new BatchRow(
        item.kind(),
        item.position(),
        item.sizeBytes(),
        isBatch ? Long.toString(header.baseOffset()) : null,
        isValid ? Long.toString(item.lastOffset()) : null,
        isBatch ? header.recordCount() : null,
        isBatch ? header.maxTimestamp() : null,
        isBatch ? Fields.codec(header) : null,
        isBatch && header.hasProducerId() ? Long.toString(header.producerId()) : null,
        isBatch && header.isTransactional(),
        isBatch && header.isControl(),
        isValid && item.lastOffset() < logStartOffset,
        item.problem());
  }
}
