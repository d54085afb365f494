package io.tidelog.console.metrics;

import io.tidelog.console.metrics.Exposition.Row;
import io.tidelog.healing.Healer.Unavailable;
import io.tidelog.metrics.snapshot.ReplicaSet;
import io.tidelog.metrics.snapshot.ReplicationStats;
import io.tidelog.metrics.snapshot.ReplicationStats.Followed;
import io.tidelog.metrics.snapshot.TopicStats;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The metrics of replicas, the ISR and followers' lag, under the names of Strimzi's JMX rules. */
final class ReplicationFamilies {
  private ReplicationFamilies() {}

  static void write(Exposition out, List<TopicStats> topics, ReplicationStats stats)
      throws IOException {
    List<Row<ReplicaSet>> reported = new ArrayList<>();
    for (TopicStats topic : topics) {
      reported.addAll(
          Exposition.rows(topic.reported(), set -> labels(topic.name(), set.partition())));
    }
    writeAsExporter(out, reported);
    List<Row<ReplicaSet>> led = reported.stream().filter(row -> !row.value().isOffline()).toList();
    out.gauge("kafka_topic_partition_leader", "The id of the leader.", led, ReplicaSet::leader);
    writePartitions(out, led);
    out.gauge(
        "kafka_server_replicamanager_underminisrpartitioncount",
        "Partitions with fewer in-sync replicas than min.insync.replicas.",
        count(led, ReplicaSet::isUnderMinIsr));
    out.gauge(
        "kafka_server_replicamanager_atminisrpartitioncount",
        "Partitions with exactly min.insync.replicas in sync.",
        count(led, ReplicaSet::isAtMinIsr));
    out.gauge(
        "kafka_server_replicamanager_reassigningpartitions",
        "Partitions that are being reassigned.",
        count(led, ReplicaSet::isReassigning));
    out.counter(
        "kafka_server_replicamanager_isrshrinks_total",
        "Changes that removed a replica from an ISR.",
        (double) stats.isrShrinks());
    out.counter(
        "kafka_server_replicamanager_isrexpands_total",
        "Changes that added a replica to an ISR.",
        (double) stats.isrExpands());
    out.gauge(
        "kafka_server_fetcherlagmetrics_consumerlag",
        "Offsets by which a follower's log ends below the leader's high watermark.",
        Exposition.rows(stats.followed(), one -> labels(one.topic(), one.partition())),
        Followed::lag);
    out.gauge(
        "kafka_server_replicafetchermanager_maxlag",
        "The highest lag of a follower on this broker.",
        (double) stats.followed().stream().mapToLong(Followed::lag).max().orElse(0));
    out.gauge(
        "kafka_server_replicafetchermanager_failedpartitionscount",
        "Followers on this broker whose fetches keep failing. The log and the console give the reason.",
        (double) stats.stalled());
    out.gauge(
        "tidelog_unavailable_replicas",
        "Replicas on this broker with offsets that no reachable replica has.",
        (double) stats.unavailable().size());
    out.gauge(
        "tidelog_partition_unavailable_offsets",
        "Offsets that no reachable replica has; 0 if their number is unknown. Only affected replicas have a sample. `tidelog cluster give-up` accepts the loss.",
        Exposition.rows(
            stats.unavailable(),
            one -> labels(one.partition().topic(), one.partition().partition())),
        Unavailable::count);
    out.counter(
        "tidelog_given_up_offsets_total",
        "Offsets that this broker gave up, without those that it copied from a leader as given up.",
        (double) stats.givenUpOffsets());
  }

  private static void writePartitions(Exposition out, List<Row<ReplicaSet>> led)
      throws IOException {
    out.gauge(
        "kafka_cluster_partition_replicascount",
        "Replicas of the partition.",
        led,
        set -> set.replicas().size());
    out.gauge(
        "kafka_cluster_partition_insyncreplicascount",
        "Replicas in the ISR.",
        led,
        set -> set.isr().size());
    out.gauge(
        "kafka_cluster_partition_underreplicated",
        "1 if a replica is not in sync.",
        led,
        set -> set.isUnderReplicated() ? 1 : 0);
    out.gauge(
        "kafka_cluster_partition_underminisr",
        "1 if fewer than min.insync.replicas are in sync.",
        led,
        set -> set.isUnderMinIsr() ? 1 : 0);
    out.gauge(
        "kafka_cluster_partition_atminisr",
        "1 if exactly min.insync.replicas are in sync.",
        led,
        set -> set.isAtMinIsr() ? 1 : 0);
  }

  /** Unlike Kafka's own metrics, those of kafka_exporter include partitions without a leader. */
  private static void writeAsExporter(Exposition out, List<Row<ReplicaSet>> rows)
      throws IOException {
    out.gauge(
        "kafka_topic_partition_replicas", "Assigned replicas.", rows, set -> set.replicas().size());
    out.gauge(
        "kafka_topic_partition_in_sync_replica",
        "Replicas in the ISR.",
        rows,
        set -> set.isr().size());
    out.gauge(
        "kafka_topic_partition_under_replicated_partition",
        "1 if a replica is not in sync, even one that a reassignment adds.",
        rows,
        set -> set.isr().size() < set.replicas().size() ? 1 : 0);
    out.gauge(
        "kafka_topic_partition_leader_is_preferred",
        "1 if the first replica leads.",
        rows,
        set -> set.leader() == set.replicas().get(0) ? 1 : 0);
  }

  private static Labels labels(String topic, int partition) {
    return Labels.of("topic", topic).add("partition", Integer.toString(partition));
  }

  private static double count(List<Row<ReplicaSet>> rows, Predicate<ReplicaSet> property) {
    return (double) rows.stream().map(Row::value).filter(property).count();
  }
}
