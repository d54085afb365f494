package io.tidelog.console.metrics;

import io.tidelog.console.metrics.Exposition.Row;
import io.tidelog.metrics.snapshot.BrokerMonitor;
import io.tidelog.metrics.snapshot.BudgetUse;
import io.tidelog.storage.store.FileUsage;
import java.io.IOException;
import java.util.List;

/** The metrics of limits and caches. */
final class BudgetFamilies {
  private BudgetFamilies() {}

  static void write(Exposition out, BrokerMonitor monitor) throws IOException {
    List<Row<BudgetUse>> rows =
        Exposition.rows(monitor.budgets(), budget -> Labels.of("limit", budget.name()));
    out.gauge(
        "tidelog_limit_used",
        "The current use of a limit; 0 if it applies to each request.",
        rows,
        BudgetUse::used);
    out.gauge("tidelog_limit_max", "The value of a limit.", rows, BudgetUse::limit);
    out.counter(
        "tidelog_limit_rejections_total",
        "How often a limit has rejected or paused a client.",
        rows,
        BudgetUse::rejections);
    FileUsage files = monitor.files();
    out.gauge("tidelog_open_segments", "Segment files that are open.", files.openSegments());
    out.gauge(
        "tidelog_open_segments_max",
        "The capacity of the cache of open segment files.",
        files.maxOpenSegments());
    out.counter(
        "tidelog_segment_evictions_total",
        "Segment files that were closed because that cache was full.",
        (double) files.segmentEvictions());
    out.gauge(
        "tidelog_index_cache_bytes", "Heap in cached index pages.", (double) files.indexBytes());
    out.gauge(
        "tidelog_index_cache_max_bytes",
        "The capacity of the index cache.",
        (double) files.maxIndexBytes());
    out.counter(
        "tidelog_index_page_reads_total",
        "Index pages that were read from their files.",
        (double) files.indexPageReads());
    out.gauge("tidelog_index_maps", "Index files that are memory-mapped.", files.indexMaps());
    out.counter(
        "tidelog_index_lookups_total",
        "Searches of an index, by the source of the entries: map, cache or read.",
        List.of(
            new Row<>(Labels.of("source", "map"), files.lookupsByMap()),
            new Row<>(Labels.of("source", "cache"), files.lookupsByCache()),
            new Row<>(Labels.of("source", "read"), files.lookupsByRead())),
        Long::doubleValue);
  }
}
