package io.tidelog.cli.explain;

import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Rows;
import io.tidelog.storage.readonly.Lookup.Probe;
import io.tidelog.storage.readonly.Lookup.Search;
import io.tidelog.storage.readonly.Lookup.Steps;
import io.tidelog.storage.segment.SegmentInspector.Item;
import io.tidelog.storage.segment.SegmentInspector.Kind;
import java.io.PrintStream;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Shows the index entries that a search compared, and the last batches that it scanned. */
@NullMarked
final class SearchSteps {
  private static final int MAX_SHOWN_BATCHES = 5;

  private SearchSteps() {}

  static void print(PrintStream out, Steps steps) {
    out.println();
    steps.timeIndex().ifPresent(search -> print(out, search, /* isTime= */ true));
    print(out, steps.offsetIndex(), /* isTime= */ false);
    Presentation.labelled(
        out,
        "Scan",
        "%d %s from byte %d%s"
            .formatted(
                steps.count(),
                steps.count() == 1 ? "batch" : "batches",
                steps.from(),
                steps.count() > MAX_SHOWN_BATCHES ? ", of which the last are:" : ""));
    for (Item item : shown(steps)) {
      String what =
          switch (item.kind()) {
            case BATCH ->
                "offsets %d to %d".formatted(item.header().baseOffset(), item.lastOffset());
            case LEGACY -> "old message up to offset " + item.lastOffset();
            case CORRUPT -> "corrupt: " + item.problem();
          };
      Presentation.labelled(out, "", "byte %d: %s".formatted(item.position(), what));
    }
  }

  private static void print(PrintStream out, Search search, boolean isTime) {
    Presentation.labelled(
        out,
        isTime ? "Time index" : "Offset index",
        "search for %s among %d %s"
            .formatted(
                key(search.target(), isTime),
                search.entries(),
                search.entries() == 1 ? "entry" : "entries"));
    for (Probe probe : search.probes()) {
      Presentation.labelled(
          out,
          "",
          "entry %d: %s at %s %d, %s"
              .formatted(
                  probe.entry(),
                  key(probe.key(), isTime),
                  isTime ? "offset" : "byte",
                  probe.value(),
                  probe.key() > search.target()
                      ? "too high"
                      : probe.entry() == search.entry() ? "the result" : "at or below"));
    }
    search.problem().ifPresent(problem -> Presentation.labelled(out, "", problem));
  }

  private static String key(long key, boolean isTime) {
    return isTime ? Instant.ofEpochMilli(key).toString() : "offset " + key;
  }

  static void show(Rows rows, Steps steps) {
    steps.timeIndex().ifPresent(search -> show(rows, search, "time"));
    show(rows, steps.offsetIndex(), "offset");
    rows.row(Row.under("scan").with("from", steps.from()).with("batches", steps.count()));
    for (Item item : shown(steps)) {
      Row row =
          Row.under("scanned")
              .with("position", item.position())
              .with("bytes", item.sizeBytes())
              .with("is", item.kind().name().toLowerCase(Locale.ROOT));
      rows.row(
          item.kind() == Kind.CORRUPT
              ? row.with("problem", item.problem())
              : row.with("lastOffset", item.lastOffset()));
    }
  }

  private static void show(Rows rows, Search search, String index) {
    Row row =
        Row.under("search")
            .with("index", index)
            .with("target", search.target())
            .with("entries", search.entries());
    if (search.entry() >= 0) {
      row.with("entry", search.entry());
    }
    search.problem().ifPresent(problem -> row.with("problem", problem));
    rows.row(row);
    for (Probe probe : search.probes()) {
      rows.row(
          Row.under("probe")
              .with("index", index)
              .with("entry", probe.entry())
              .with("key", probe.key())
              .with("value", probe.value()));
    }
  }

  private static List<Item> shown(Steps steps) {
    List<Item> all = steps.scanned();
    return all.subList(Math.max(0, all.size() - MAX_SHOWN_BATCHES), all.size());
  }
}
