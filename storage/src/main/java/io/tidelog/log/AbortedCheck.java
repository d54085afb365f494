package io.tidelog.log;

import io.tidelog.segment.AbortedTransaction;
import io.tidelog.segment.CorruptLogException;
import io.tidelog.segment.Segment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Compares the {@code .txnindex} of a segment that was found on disk with the markers in the log,
 * once, before the first read_committed read relies on it: a missing or damaged one would show
 * aborted records. Costs the headers of the segment's batches; nothing where the index is empty and
 * the producers' snapshot at its end shows that no transaction ended in the segment. It can show
 * that only if it was taken before the first of the segment's producers could be forgotten.
 */
final class AbortedCheck {
  private final LogView view;
  private final LogProducers producers;
  private final LogSettings settings;
  private final long nowMs;

  /** The caller holds the log's lock for as long as it uses this object. */
  AbortedCheck(LogView view, LogProducers producers, LogSettings settings, long nowMs) {
    this.view = view;
    this.producers = producers;
    this.settings = settings;
    this.nowMs = nowMs;
  }

  /** Checks the index of a segment, and rebuilds it if it is wrong. */
  void check(Segment segment, Consumer<String> repairs) throws IOException {
    int index = List.of(view.segments()).indexOf(segment);
    if (index < 0 || segment.aborted().isChecked()) {
      return;
    }
    List<AbortedTransaction> found = found(segment);
    List<AbortedTransaction> expected =
        !found.isEmpty() || mayHoldMarkers(index) ? replay(index) : List.of();
    if (!visible(found).equals(visible(expected))) {
      segment.aborted().replace(expected::forEach);
      repairs.accept(
          "%s does not match the transaction markers in the segment (aborted transactions: %d in the index, %d in the segment); the index was rebuilt"
              .formatted(segment.aborted().path(), found.size(), expected.size()));
    }
    segment.aborted().checked();
  }

  /** Nobody reads what lies below the start, and compaction leaves out what ended there. */
  private List<AbortedTransaction> visible(List<AbortedTransaction> all) {
    return all.stream().filter(aborted -> aborted.lastOffset() >= view.start()).toList();
  }

  /** What the index says; nothing if somebody has taken away what was written to it. */
  private static List<AbortedTransaction> found(Segment segment) throws IOException {
    try {
      return segment.aborted().all();
    } catch (CorruptLogException takenAway) {
      segment.aborted().lose();
      return List.of();
    }
  }

  /** Whether a transaction may have ended in the segment, as far as memory and snapshots kview. */
  private boolean mayHoldMarkers(int index) throws IOException {
    if (index + 1 == view.segmentCount()) {
      return LogProducers.knowsEnded(producers.states().all())
          || mayHaveForgotten(view.segment(index), nowMs);
    }
    OptionalLong takenMs = producers.snapshotTakenMs(view.endOf(index));
    return takenMs.isEmpty()
        || mayHaveForgotten(view.segment(index), takenMs.getAsLong())
        || producers.mayKnowEnded(view.endOf(index));
  }

  /**
   * Whether a producer with a batch or marker in the segment may have been forgotten by a time. The
   * first batch's timestamp may be a client's, and so far ahead of its append as the rules allow.
   */
  private boolean mayHaveForgotten(Segment segment, long byMs) throws IOException {
    return segment.firstTimestamp() - settings.timestampAfterMaxMs()
        <= settings.producerCutoffMs(byMs);
  }

  private List<AbortedTransaction> replay(int index) throws IOException {
    Segment segment = view.segment(index);
    long end = view.endOf(index);
    List<Segment> earlier = List.of(view.segments()).subList(0, index);
    List<AbortedTransaction> aborted = new ArrayList<>();
    producers.before(segment.baseOffset(), earlier).replay(segment, end, end, aborted::add);
    return aborted;
  }
}
