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
 * Checks a segment's {@code .txnindex} against its markers before the first read_committed fetch
 * relies on it, since a missing or corrupt index would expose aborted records.
 *
 * <p>The check reads the batch headers. It reads nothing if the index is empty and the producer
 * snapshot at the segment's end shows that no transaction ended, provided that no producer of the
 * segment could have expired before that snapshot.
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
    int index = view.floor(segment.baseOffset());
    if (view.segment(index) != segment || segment.aborted().isChecked()) {
      return;
    }
    List<AbortedTransaction> found = found(segment);
    List<AbortedTransaction> expected =
        !found.isEmpty() || mayHoldMarkers(index) ? replay(index) : List.of();
    if (!visible(found).equals(visible(expected))) {
      // Compaction retires a segment without the log's lock, and then reuses its file names.
      synchronized (segment) {
        if (segment.isRetired()) {
          return;
        }
        segment.aborted().replace(expected::forEach);
      }
      repairs.accept(
          "%s does not match the transaction markers in the segment (aborted transactions: %d in the index, %d in the segment); the index was rebuilt"
              .formatted(segment.aborted().path(), found.size(), expected.size()));
    }
    segment.aborted().checked();
  }

  /** Entries below the log start offset are never used, and compaction drops them. */
  private List<AbortedTransaction> visible(List<AbortedTransaction> all) {
    return all.stream().filter(aborted -> aborted.lastOffset() >= view.localStart()).toList();
  }

  /** The entries of the index; none if the file was truncated or removed while open. */
  private static List<AbortedTransaction> found(Segment segment) throws IOException {
    try {
      return segment.aborted().all();
    } catch (CorruptLogException takenAway) {
      segment.aborted().lose();
      return List.of();
    }
  }

  /** Whether a transaction may have ended in the segment, judging by producer state. */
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
   * Whether a producer of the segment may have expired by a time. A client's timestamp can be up to
   * message.timestamp.after.max.ms ahead of its append.
   */
  private boolean mayHaveForgotten(Segment segment, long byMs) throws IOException {
    return segment.firstTimestamp() - settings.timestampAfterMaxMs()
        <= settings.producerCutoffMs(byMs);
  }

  private List<AbortedTransaction> replay(int index) throws IOException {
    Segment segment = view.segment(index);
    long end = view.endOf(index);
    List<Segment> earlier = view.segmentList().subList(0, index);
    List<AbortedTransaction> aborted = new ArrayList<>();
    producers.before(segment.baseOffset(), earlier).replay(segment, end, end, aborted::add);
    return aborted;
  }
}
