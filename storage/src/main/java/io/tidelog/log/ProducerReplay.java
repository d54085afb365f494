package io.tidelog.log;

import io.tidelog.producer.ProducerState;
import io.tidelog.segment.AbortedTransaction;
import io.tidelog.segment.CorruptLogException;
import io.tidelog.segment.DamagedMarker;
import io.tidelog.segment.DamagedStretch;
import io.tidelog.segment.Extent;
import io.tidelog.segment.LogPart;
import io.tidelog.segment.Segment;
import io.tidelog.segment.SoundWalk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Takes in the batches of one segment again. Damage may have taken the marker that ended a
 * transaction. The segment's {@code .txnindex} tells of those that were aborted there. Where it may
 * lack some, every transaction that was open then counts as aborted, for nothing that was aborted
 * may ever be shown; where it is complete they stay open until their next marker.
 */
final class ProducerReplay {
  private final LogProducers producers;
  private final Segment segment;
  private final Extent extent;
  private boolean isIndexing;

  ProducerReplay(LogProducers producers, Segment segment, Extent extent) {
    this.producers = producers;
    this.segment = segment;
    this.extent = extent;
  }

  /**
   * Takes in all batches, for a new index. Only here does a {@link DamagedMarker} count: to end a
   * transaction without an entry would show its records.
   */
  void index(long indexedTo, Consumer<AbortedTransaction> sink) throws IOException {
    isIndexing = true;
    run(segment.baseOffset(), indexedTo, sink);
  }

  /**
   * Takes in the batches from the one that holds an offset on.
   *
   * @param indexedTo of the markers below this offset the segment's index has all that abort
   * @param sink told of the transactions that were aborted here
   */
  void run(long from, long indexedTo, Consumer<AbortedTransaction> sink) throws IOException {
    TransactionReplay replay = producers.transactions();
    long soundTo = enter(sink) ? LogPart.OPEN : 0;
    List<DamagedStretch> met = new ArrayList<>(0);
    SoundWalk walk = segment.batches().walkFrom(from, extent, met::add);
    boolean isBatch;
    do {
      isBatch = walk.next();
      for (DamagedStretch stretch : met) {
        if (isIndexing && stretch.part().endOffset() <= Math.min(soundTo, indexedTo)) {
          hear(stretch.part());
        }
        passTo(stretch.part().endOffset(), Math.min(soundTo, indexedTo), sink);
      }
      met.clear();
      if (isBatch) {
        boolean isMarker = walk.batch().isControl() && walk.batch().hasProducerId();
        replay.take(isMarker ? walk.soundBatch() : walk.batch());
      }
    } while (isBatch);
    passTo(extent.endOffset(), soundTo, sink);
  }

  private void hear(LogPart damage) throws IOException {
    List<Long> open =
        producers.states().inTransaction().stream().map(ProducerState::producerId).toList();
    TransactionReplay replay = producers.transactions();
    DamagedMarker.aborted(segment, damage, open)
        .ifPresent(id -> replay.takeAbort(id, damage.firstOffset(), damage.endOffset()));
  }

  /** Whether the segment's index can be believed. */
  private boolean enter(Consumer<AbortedTransaction> sink) throws IOException {
    try {
      producers.transactions().enter(segment.aborted().sound(segment.baseOffset()), sink);
      return true;
    } catch (CorruptLogException damaged) {
      producers.transactions().enter(List.of(), sink);
      return false;
    }
  }

  private void passTo(long offset, long indexedTo, Consumer<AbortedTransaction> sink)
      throws IOException {
    if (offset != LogPart.OPEN && producers.transactions().passTo(offset) && offset > indexedTo) {
      producers.abortOpen(offset, sink);
    }
  }
}
