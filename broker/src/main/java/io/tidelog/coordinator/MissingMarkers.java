package io.tidelog.coordinator;

import io.tidelog.log.LogSlice;
import io.tidelog.log.PartitionLog;
import io.tidelog.log.ReadUpTo;
import io.tidelog.segment.AbortedTransaction;
import io.tidelog.segment.Segment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorPlayback;

/**
 * Where offsets are missing in a coordinator's log, markers may be. What was open there ends as it
 * does for a reader of committed records, and not with its producer's next transaction.
 */
final class MissingMarkers {
  private final PartitionLog log;
  private final CoordinatorPlayback<?> playback;
  private final Map<Long, Open> open = new HashMap<>();

  private long next;
  private long gapEnd;

  private record Open(long producerId, short epoch, long offset) {}

  MissingMarkers(PartitionLog log, CoordinatorPlayback<?> playback) {
    this.log = log;
    this.playback = playback;
  }

  /** Told of each batch before it is played. */
  void before(RecordBatch batch) throws IOException {
    if (batch.baseOffset() > next) {
      gapEnd = batch.baseOffset();
    }
    next = batch.nextOffset();
    Open earlier = open.remove(batch.producerId());
    if (earlier != null && earlier.offset < gapEnd) {
      settle(earlier);
    }
    if (batch.isTransactional() && !batch.isControlBatch()) {
      open.put(
          batch.producerId(),
          new Open(batch.producerId(), batch.producerEpoch(), batch.baseOffset()));
    }
  }

  /** All batches have been played. */
  void finish() throws IOException {
    for (Open transaction : open.values()) {
      settle(transaction);
    }
    open.clear();
  }

  /** A marker that still follows finds less to end. */
  private void settle(Open transaction) throws IOException {
    if (isDecided(transaction)) {
      playback.replayEndTransactionMarker(
          transaction.producerId,
          transaction.epoch,
          isAborted(transaction) ? TransactionResult.ABORT : TransactionResult.COMMIT);
    }
  }

  private boolean isDecided(Open transaction) {
    return transaction.offset < log.view().stable()
        || log.activeProducers().stream()
            .filter(producer -> producer.producerId() == transaction.producerId)
            .noneMatch(
                producer ->
                    producer.transactionStart().orElse(Long.MAX_VALUE) <= transaction.offset);
  }

  private boolean isAborted(Open transaction) throws IOException {
    return abortedAround(transaction.offset).stream()
        .filter(each -> each.producerId() == transaction.producerId)
        .anyMatch(
            each ->
                each.firstOffset() <= transaction.offset
                    && transaction.offset <= each.lastOffset());
  }

  /** As a reader of committed records is told; where none may read yet, as the indexes have it. */
  private List<AbortedTransaction> abortedAround(long offset) throws IOException {
    if (offset < log.view().stable()) {
      LogSlice slice =
          log.read(Math.max(offset, log.view().start()), 1, ReadUpTo.LAST_STABLE_OFFSET);
      slice.release();
      return slice.aborted();
    }
    List<AbortedTransaction> aborted = new ArrayList<>();
    for (Segment segment : log.segments()) {
      aborted.addAll(segment.aborted().sound(segment.baseOffset()));
    }
    return aborted;
  }
}
