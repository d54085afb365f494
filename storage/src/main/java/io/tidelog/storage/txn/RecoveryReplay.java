package io.tidelog.storage.txn;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.producer.ProducerStates;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.Segment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Replays the batches that recovery rereads, so that the transaction indexes and the producer state
 * need no reads of their own. Changes no file. Not thread-safe.
 *
 * <p>The invariant: <b>it has a result only if valid batches without a gap lead to the log end
 * offset.</b> Anything else is left to the replays of {@link LogProducers}, which read the log
 * again after recovery has decided about the damage.
 */
@NullMarked
public final class RecoveryReplay {
  /** Bounds the memory if recovery rereads many segments. */
  private static final int MAX_ABORTS = 100_000;

  private final LogProducers producers;
  private final long highWatermark;
  private List<Segment> earlier = List.of();
  private final Map<Segment, List<AbortedTransaction>> aborts = new HashMap<>();
  private int abortCount;
  private boolean isUnbroken;
  private long next;

  /** Null before the first batch, so that an idle log reads no snapshot for this. */
  private @Nullable Replays replays;

  /**
   * @param ofIndexes begins with the first reread segment
   * @param ofState begins at {@code stateFrom}, the newest snapshot
   */
  private record Replays(LogProducers ofIndexes, LogProducers ofState, long stateFrom) {}

  /**
   * @param producers the log's producer state, not restored yet
   * @param highWatermark a transaction whose marker is at or above this offset may be unstable
   */
  public RecoveryReplay(LogProducers producers, long highWatermark) {
    this.producers = producers;
    this.highWatermark = highWatermark;
  }

  /** Expects the batches of the segments from the one with this index on. */
  public void begin(List<Segment> segments, int first) {
    earlier = List.copyOf(segments.subList(0, first));
    next = segments.get(first).baseOffset();
    isUnbroken = first == 0 || producers.knowsBefore(next);
  }

  /** Drops the results for good. */
  public void abandon() {
    isUnbroken = false;
    replays = null;
    aborts.clear();
  }

  /** Applies the current batch of a walk over a segment. */
  public void take(Segment segment, SoundWalk walk) throws IOException {
    if (!isUnbroken) {
      return;
    }
    RecordBatch batch = walk.batch();
    if (batch.baseOffset() != next || Filler.is(batch) || abortCount > MAX_ABORTS) {
      abandon();
      return;
    }
    try {
      walk.checkCrc();
      batch = batch.isControl() && batch.hasProducerId() ? walk.soundBatch() : batch;
    } catch (CorruptLogException foundAgainByTheNextReplay) {
      abandon();
      return;
    }
    Replays both = replays == null ? load(segment) : replays;
    replays = both;
    if (!aborts.containsKey(segment)) {
      enter(segment, both.ofIndexes.transactions());
    }
    both.ofIndexes.transactions().take(batch);
    if (batch.lastOffset() >= both.stateFrom) {
      both.ofState.transactions().take(batch);
    }
    next = batch.nextOffset();
  }

  private Replays load(Segment first) throws IOException {
    long start = (earlier.isEmpty() ? first : earlier.get(0)).baseOffset();
    LogProducers ofState = producers.atNewestSnapshot(start);
    ofState.commitTo(highWatermark);
    return new Replays(
        producers.before(next, earlier), ofState, ofState.transactions().knownFrom());
  }

  private void enter(Segment segment, TransactionReplay replay) throws IOException {
    List<AbortedTransaction> found = new ArrayList<>();
    aborts.put(segment, found);
    replay.enter(
        TransactionReplay.validEntries(segment.aborted(), segment.baseOffset()).orElse(List.of()),
        aborted -> {
          found.add(aborted);
          abortCount++;
        });
  }

  /** Whether it has a result for a log with this end offset. */
  public boolean reaches(long end) {
    return replays != null && next == end;
  }

  /** The entries of a reread segment's transaction index, if it {@link #reaches} the log's end. */
  public List<AbortedTransaction> abortsOf(Segment segment) {
    return aborts.getOrDefault(segment, List.of());
  }

  /** The state at {@code end}, if it comes from the snapshot at {@code from}, or from none at 0. */
  Optional<ProducerStates> statesBetween(long from, long end) {
    Replays both = replays;
    boolean hasAllBatches =
        earlier.isEmpty() || aborts.keySet().stream().anyMatch(one -> one.baseOffset() <= from);
    return both != null && reaches(end) && both.stateFrom == from && hasAllBatches
        ? Optional.of(both.ofState.states())
        : Optional.empty();
  }
}
