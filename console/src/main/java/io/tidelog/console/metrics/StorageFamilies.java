package io.tidelog.console.metrics;

import io.tidelog.console.metrics.Exposition.Row;
import io.tidelog.metrics.snapshot.BrokerMonitor;
import io.tidelog.metrics.snapshot.CompactionBacklog;
import io.tidelog.metrics.snapshot.DirectoryStats;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.journal.JournalCounts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The metrics of disks and compaction. */
final class StorageFamilies {
  private StorageFamilies() {}

  static void write(Exposition out, BrokerMonitor monitor) throws IOException {
    writeDirectories(out, monitor.directories());
    out.histogram(
        "tidelog_fsync_duration_seconds",
        "Time of each fsync of a file or directory.",
        List.of(new Row<>(Labels.EMPTY, monitor)),
        BrokerMonitor::fsyncs);
    writeJournals(out, monitor.journals());
    out.gauge(
        "tidelog_durability_replicas",
        "Replicas on this broker, by the durability that is in effect.",
        List.of(
            new Row<>(Labels.of("durability", "fsync"), Durability.FSYNC),
            new Row<>(Labels.of("durability", "page-cache"), Durability.PAGE_CACHE)),
        durability -> (double) monitor.replicasWith(durability));
    out.gauge(
        "tidelog_failing_background_tasks",
        "Tasks of partitions, such as retention or a flush, that failed and are being retried.",
        monitor.failingTasks());
    CompactionBacklog backlog = monitor.compaction();
    out.gauge(
        "tidelog_compaction_backlog_bytes",
        "Bytes of segments that may be compacted and have not been.",
        (double) backlog.dirtyBytes());
    out.gauge(
        "tidelog_compaction_max_dirty_ratio",
        "The highest dirty ratio of a compacted partition.",
        backlog.maxDirtyRatio());
    out.gauge(
        "tidelog_compaction_max_delay_seconds",
        "How far the oldest dirty record is past max.compaction.lag.ms.",
        backlog.maxDelayMs() / Exposition.MS_PER_SECOND);
    out.gauge(
        "tidelog_compaction_uncleanable_partitions",
        "Partitions that cannot be compacted until they are repaired.",
        backlog.uncleanablePartitions());
  }

  private static void writeJournals(Exposition out, Map<Path, JournalCounts> journals)
      throws IOException {
    List<Row<JournalCounts>> rows =
        journals.entrySet().stream()
            .map(each ->
                new Row<>(Labels.of("directory", each.getKey().toString()), each.getValue()))
            .toList();
    out.counter(
        "tidelog_journal_rounds_total",
        "Syncs of the journal that made records durable.",
        rows,
        JournalCounts::rounds);
    out.counter(
        "tidelog_journal_logs_total",
        "Partitions in those rounds. Divided by the rounds, it is how many share a sync.",
        rows,
        JournalCounts::tails);
    out.counter(
        "tidelog_journal_bytes_total",
        "Size of the batches in those rounds.",
        rows,
        JournalCounts::bytes);
    out.counter(
        "tidelog_journal_fallbacks_total",
        "Partitions that waited for a round and were synced alone, for example because the journal was full or had failed.",
        rows,
        JournalCounts::fallbacks);
    out.counter(
        "tidelog_journal_laps_total",
        "How often the segments were synced, so that a file of the journal could be reused.",
        rows,
        JournalCounts::laps);
  }

  private static void writeDirectories(Exposition out, List<DirectoryStats> directories)
      throws IOException {
    List<Row<DirectoryStats>> rows =
        Exposition.rows(directories, each -> Labels.of("directory", each.path().toString()));
    List<Row<DirectoryStats>> readable =
        rows.stream().filter(row -> row.value().totalBytes() > 0).toList();
    out.gauge(
        "tidelog_disk_size_bytes",
        "Size of the file system of a data directory.",
        readable,
        DirectoryStats::totalBytes);
    out.gauge(
        "tidelog_disk_free_bytes",
        "Bytes that the broker can still write there.",
        readable,
        DirectoryStats::freeBytes);
    out.gauge(
        "tidelog_disk_full",
        "1 while produce is rejected for lack of space.",
        rows,
        directory -> directory.isFull() ? 1 : 0);
    out.gauge(
        "tidelog_directory_offline",
        "1 if a data directory cannot be read or holds a log that has failed.",
        rows,
        directory -> directory.isOffline() ? 1 : 0);
    out.gauge(
        "kafka_log_logmanager_offlinelogdirectorycount",
        "Data directories that are offline.",
        (double) directories.stream().filter(DirectoryStats::isOffline).count());
  }
}
