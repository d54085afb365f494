package io.tidelog.healing;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.SourceId;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.txn.Filler;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * A place that may have the lost batches of one partition. It only supplies bytes: the restore
 * decides whether a batch is proven to be the lost one. Its {@code toString} names it in the log.
 */
public interface RestoreSource {
  SourceId id();

  /**
   * Completes on a thread that may wait for the disk, and with null if there is no response.
   *
   * @param wantsMarkers whether a source that lacks the offset too sends what it knows of the
   *     transactions that ended there
   */
  CompletableFuture<PartitionData> fetch(long offset, boolean wantsMarkers);

  /**
   * The log's start and end offsets when it was copied; both are 0 if the source does not know
   * them. It completes as a fetch does.
   */
  default CompletableFuture<OffsetRange> offsets() {
    return CompletableFuture.completedFuture(new OffsetRange(0, 0));
  }

  /**
   * Builds the response of a stored copy from its committed batches, some of which end after the
   * fetch offset. It stops at offsets that the copy lacks, so that they stay lost. A {@link Filler}
   * counts as lacking, because it may stand for a loss that nobody has accepted.
   *
   * @param end the batches after this offset may be those of another log
   * @param lossy where a gap in the copy may be a loss, also if the log is compacted
   */
  static PartitionData of(
      ByteBuffer stored, long offset, long end, PartitionLog log, List<OffsetRange> lossy) {
    boolean mayHaveGaps = LogHealing.of(log).mayHaveGaps();
    long next = offset;
    int from = stored.position();
    int to = from;
    while (to < stored.limit()) {
      RecordBatch batch = RecordBatch.at(stored, to);
      boolean followsLoss =
          batch.baseOffset() > next
              && (!mayHaveGaps || OffsetRanges.of(lossy).overlaps(next, batch.baseOffset()));
      if (batch.nextOffset() <= offset) {
        from += batch.sizeBytes();
      } else if (followsLoss || Filler.is(batch) || batch.nextOffset() > end) {
        if (from == to) {
          return lacking(followsLoss ? batch.baseOffset() : batch.nextOffset());
        }
        break;
      }
      next = Math.max(next, batch.nextOffset());
      to += batch.sizeBytes();
    }
    return new PartitionData()
        .setRecords(MemoryRecords.readableRecords(stored.slice(from, to - from)))
        .setHighWatermark(end);
  }

  /** The response of a source that lacks the offsets from the fetch offset up to this one. */
  static PartitionData lacking(long end) {
    PartitionData response = new PartitionData().setErrorCode(Errors.CORRUPT_MESSAGE.code());
    new LostRangeTag(end, -1).addTo(response);
    return response;
  }
}
