package io.tidelog.console.pages;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.tidelog.console.backend.Cluster;
import io.tidelog.console.backend.Clusters;
import io.tidelog.console.backend.Measures;
import io.tidelog.console.backend.Measures.Measure;
import io.tidelog.console.backend.Missing;
import io.tidelog.console.backend.PartitionData;
import io.tidelog.console.backend.TopicData;
import io.tidelog.http.Call;
import io.tidelog.http.Routes;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.config.Durability;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** Topics, their partitions and their configs. */
final class TopicsApi {
  private static final Comparator<Long> UNKNOWN_FIRST =
      Comparator.nullsFirst(Comparator.naturalOrder());

  private final Clusters clusters;

  private enum TopicSort {
    NAME,
    PARTITIONS,
    OFFSETS,
    SIZE
  }

  private enum PartitionSort {
    PARTITION,
    OFFSETS,
    SIZE
  }

  record Topics(List<TopicRow> topics, int total, List<Missing> missing) {}

  /**
   * @param durability in effect for this broker's replicas; null if it has none, or does not run
   */
  record DescribedTopic(@JsonUnwrapped TopicRow topic, String durability, List<Missing> missing) {}

  /**
   * @param local whether this broker has a replica
   * @param segments of that replica
   * @param error why the partition is offline; null if it is not. The numbers are null if its files
   *     cannot be read.
   * @param replication null outside a cluster
   */
  record PartitionRow(
      int partition,
      boolean local,
      Long startOffset,
      Long lastStableOffset,
      Long endOffset,
      Long sizeBytes,
      Integer segments,
      String error,
      Replication replication) {}

  record Partitions(List<PartitionRow> partitions, int total, List<Missing> missing) {}

  /**
   * @param url null if it cannot be known
   */
  record OtherConsole(int node, String url) {}

  /**
   * @param consoles those of the replicas, if this broker has none
   */
  record DescribedPartition(
      @JsonUnwrapped PartitionRow row, List<OtherConsole> consoles, List<Missing> missing) {}

  TopicsApi(Clusters clusters) {
    this.clusters = clusters;
  }

  void register(Routes routes) {
    Listing.sorted(
            routes
                .get("/api/topics", "Lists the topics.", this::list)
                .filtersBy(Permission.DESCRIBE_TOPIC),
            "name, partitions, offsets or size")
        .param("q", "Only topics whose name contains this text, in any case.")
        .param("internal", "Includes the internal topics.");
    routes
        .get("/api/topics/{topic}", "Describes a topic.", this::describe)
        .needs(Permission.DESCRIBE_TOPIC)
        .example("/api/topics/orders");
    Listing.sorted(
            routes
                .get(
                    "/api/topics/{topic}/partitions",
                    "Lists a topic's partitions with their offsets.",
                    this::partitions)
                .needs(Permission.DESCRIBE_TOPIC),
            "partition, offsets or size")
        .example("/api/topics/orders/partitions");
    routes
        .get(
            "/api/topics/{topic}/partitions/{partition}",
            "Describes a partition: its offsets and, in a cluster, its replicas.",
            this::partition)
        .needs(Permission.DESCRIBE_TOPIC)
        .example("/api/topics/orders/partitions/0");
    routes
        .get(
            "/api/topics/{topic}/configs",
            "Lists a topic's configs, with the values in effect.",
            call -> Map.of("configs", clusters.of(call.user()).topicConfigs(call.path("topic"))))
        .needs(Permission.DESCRIBE_TOPIC_CONFIGS)
        .example("/api/topics/orders/configs");
  }

  private DescribedTopic describe(Call call) throws IOException {
    Cluster cluster = clusters.of(call.user());
    TopicData topic = cluster.topic(call.path("topic"));
    TopicRow row = TopicRow.of(cluster, List.of(topic)).get(0);
    String durability =
        topic.partitions().stream()
            .findFirst()
            .flatMap(PartitionData::log)
            .map(log -> log.settings().durability() == Durability.FSYNC ? "fsync" : "page-cache")
            .orElse(null);
    return new DescribedTopic(row, durability, cluster.missing());
  }

  private Topics list(Call call) throws IOException {
    Listing listing = Listing.of(call);
    TopicSort sort = call.choice("sort", TopicSort.NAME);
    boolean withInternal = call.flag("internal");
    Cluster cluster = clusters.of(call.user());
    List<TopicData> topics =
        cluster.topics().stream()
            .filter(topic -> (withInternal || !topic.isInternal()) && listing.matches(topic.name()))
            .toList();
    // Totals come from files or other brokers. Only a sort by a total needs those of all topics.
    List<TopicRow> page =
        switch (sort) {
          case NAME ->
              TopicRow.of(cluster, listing.pageOf(topics, Comparator.comparing(TopicData::name)));
          case PARTITIONS ->
              TopicRow.of(
                  cluster,
                  listing.pageOf(topics, Comparator.comparingInt(TopicData::partitionCount)));
          case OFFSETS ->
              listing.pageOf(
                  TopicRow.of(cluster, topics),
                  Comparator.comparing(TopicRow::offsets, UNKNOWN_FIRST));
          case SIZE ->
              listing.pageOf(
                  TopicRow.of(cluster, topics),
                  Comparator.comparing(TopicRow::sizeBytes, UNKNOWN_FIRST));
        };
    return new Topics(page, topics.size(), cluster.missing());
  }

  private Partitions partitions(Call call) throws IOException {
    Listing listing = Listing.of(call);
    PartitionSort sort = call.choice("sort", PartitionSort.PARTITION);
    Cluster cluster = clusters.of(call.user());
    TopicData topic = cluster.topic(call.path("topic"));
    List<Integer> all = topic.indexes();
    List<PartitionRow> rows =
        rows(cluster, topic, listing.pageOf(all, order(cluster, topic, sort)));
    return new Partitions(rows, all.size(), cluster.missing());
  }

  private DescribedPartition partition(Call call) throws IOException {
    Cluster cluster = clusters.of(call.user());
    TopicData topic = cluster.topic(call.path("topic"));
    int index = topic.requireIndex(call.pathInt("partition", 0, Integer.MAX_VALUE));
    PartitionRow row = rows(cluster, topic, List.of(index)).get(0);
    List<OtherConsole> consoles = new ArrayList<>();
    if (!row.local()) {
      List<Integer> replicas = topic.replicaSet(index).orElseThrow().replicas();
      Map<Integer, String> urls = cluster.consoles(replicas);
      replicas.forEach(id -> consoles.add(new OtherConsole(id, urls.get(id))));
    }
    return new DescribedPartition(row, consoles, cluster.missing());
  }

  private static Comparator<Integer> order(Cluster cluster, TopicData topic, PartitionSort sort)
      throws IOException {
    return switch (sort) {
      case PARTITION -> Comparator.naturalOrder();
      case OFFSETS -> {
        Measures measures = cluster.measure(topic.names(), Measure.START, Measure.END);
        yield Comparator.comparing(index -> measures.offsets(topic.nameOf(index)), UNKNOWN_FIRST);
      }
      case SIZE -> {
        Measures measures = cluster.measure(topic.names(), Measure.SIZE);
        yield Comparator.comparing(
            index -> measures.get(topic.nameOf(index), Measure.SIZE), UNKNOWN_FIRST);
      }
    };
  }

  private static List<PartitionRow> rows(Cluster cluster, TopicData topic, List<Integer> indexes)
      throws IOException {
    // This asks every replica, so it comes first: all silent brokers then share one timeout.
    Map<Integer, Map<Integer, Long>> ends = cluster.logEnds(topic, indexes);
    Measures measures =
        cluster.measure(
            indexes.stream().map(topic::nameOf).toList(),
            Measure.START,
            Measure.STABLE,
            Measure.END,
            Measure.SIZE);
    List<PartitionRow> rows = new ArrayList<>();
    for (int index : indexes) {
      TopicPartition name = topic.nameOf(index);
      PartitionData local = topic.find(index).orElse(null);
      String error = measures.error(name);
      Integer segments = null;
      if (local != null && error == null) {
        segments = local.segmentCount();
        error =
            TopicRow.isOffline(local) ? "The broker closed this log after a disk failure." : null;
      }
      rows.add(
          new PartitionRow(
              index,
              local != null,
              measures.get(name, Measure.START),
              measures.get(name, Measure.STABLE),
              measures.get(name, Measure.END),
              measures.get(name, Measure.SIZE),
              segments,
              error,
              topic
                  .replicaSet(index)
                  .map(set -> Replication.of(set, cluster.peers().orElseThrow(), ends.get(index)))
                  .orElse(null)));
    }
    return rows;
  }
}
