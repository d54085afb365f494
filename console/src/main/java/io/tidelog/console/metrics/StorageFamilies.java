package io.tidelog.console.metrics;

import io.tidelog.console.metrics.Exposition.Row;
import io.tidelog.metrics.snapshot.BrokerMonitor;
import io.tidelog.metrics.snapshot.CompactionBacklog;
import io.tidelog.metrics.snapshot.DirectoryStats;
import io.tidelog.storage.config.Durability;
import java.io.IOException;
import java.util.List;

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
