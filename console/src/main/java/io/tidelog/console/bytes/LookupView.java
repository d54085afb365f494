package io.tidelog.console.bytes;

import io.tidelog.storage.readonly.Lookup;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Lookup.Trace} as the API returns it. The steps that were not taken are null.
 *
 * @param offset of the record that was found
 */
@NullMarked
record LookupView(
    Lookup.Result outcome,
    String message,
    @Nullable Chosen segment,
    @Nullable Search timeIndex,
    @Nullable Search offsetIndex,
    @Nullable Scan scan,
    @Nullable BatchRow batch,
    @Nullable String offset) {

  /** The segment that was searched, the {@code number}th of {@code count}. */
  record Chosen(String baseOffset, String endOffset, int number, int count, int sizeBytes) {}

  record Probe(int entry, String key, String value, boolean atMost) {}

  record Search(
      String target, int entries, List<Probe> probes, int entry, @Nullable String problem) {}

  record Scan(int from, int count, List<BatchRow> batches) {}

  static LookupView of(InspectedLog log, Lookup.Trace trace) {
    Optional<Lookup.Steps> steps = trace.steps();
    long start = log.offsets().start();
    return new LookupView(
        trace.result(),
        trace.message(),
        steps.map(taken -> chosen(log, taken.segment())).orElse(null),
        steps.flatMap(Lookup.Steps::timeIndex).map(LookupView::search).orElse(null),
        steps.map(taken -> search(taken.offsetIndex())).orElse(null),
        steps.map(taken -> scan(taken, start)).orElse(null),
        trace.found().map(found -> BatchRow.of(found.item(), start)).orElse(null),
        trace.found().map(found -> Long.toString(found.offset())).orElse(null));
  }

  private static Chosen chosen(InspectedLog log, int index) {
    InspectedSegment segment = log.segments().get(index);
    return new Chosen(
        Long.toString(segment.baseOffset()),
        Long.toString(log.endOf(segment)),
        index + 1,
        log.segments().size(),
        segment.sizeBytes());
  }

  private static Search search(Lookup.Search search) {
    long target = search.target();
    List<Probe> probes =
        search.probes().stream()
            .map(at -> new Probe(at.entry(), "" + at.key(), "" + at.value(), at.key() <= target))
            .toList();
    return new Search(
        "" + target, search.entries(), probes, search.entry(), search.problem().orElse(null));
  }

  private static Scan scan(Lookup.Steps steps, long start) {
    List<BatchRow> rows = steps.scanned().stream().map(item -> BatchRow.of(item, start)).toList();
    return new Scan(steps.from(), steps.count(), rows);
  }
}
