package io.tidelog.console.pages;

import io.tidelog.console.backend.Clusters;
import io.tidelog.console.backend.PartitionData;
import io.tidelog.console.backend.Peers;
import io.tidelog.console.backend.TopicData;
import io.tidelog.console.http.Call;
import io.tidelog.console.http.Routes;
import io.tidelog.log.LogView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Topics, their partitions and their configs. */
final class TopicsApi {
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

  record Topics(List<TopicRow> topics, int total) {}

  /**
   * @param local whether this broker has a replica. If not, the numbers are null.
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

  record Partitions(List<PartitionRow> partitions, int total) {}

  TopicsApi(Clusters clusters) {
    this.clusters = clusters;
  }

  void register(Routes routes) {
    Listing.sorted(
            routes.get("/api/topics", "Lists the topics.", this::list),
            "name, partitions, offsets or size")
        .param("q", "Only topics whose name contains this text, in any case.")
        .param("internal", "Includes the internal topics.");
    routes
        .get("/api/topics/{topic}", "Describes a topic.", call -> TopicRow.of(topic(call)))
        .example("/api/topics/orders");
    Listing.sorted(
            routes.get(
                "/api/topics/{topic}/partitions",
                "Lists a topic's partitions with their offsets.",
                this::partitions),
            "partition, offsets or size")
        .example("/api/topics/orders/partitions");
    routes
        .get(
            "/api/topics/{topic}/partitions/{partition}",
            "Describes a partition: its offsets and, in a cluster, its replicas.",
            this::partition)
        .example("/api/topics/orders/partitions/0");
    routes
        .get(
            "/api/topics/{topic}/configs",
            "Lists a topic's configs, with the values in effect.",
            call -> Map.of("configs", clusters.of(call.user()).topicConfigs(call.path("topic"))))
        .example("/api/topics/orders/configs");
  }

  private TopicData topic(Call call) throws IOException {
    return clusters.of(call.user()).topic(call.path("topic"));
  }

  private Topics list(Call call) throws IOException {
    Listing listing = Listing.of(call);
    TopicSort sort = call.choice("sort", TopicSort.NAME);
    boolean withInternal = call.flag("internal");
    List<TopicData> topics =
        clusters.of(call.user()).topics().stream()
            .filter(topic -> (withInternal || !topic.isInternal()) && listing.matches(topic.name()))
            .toList();
    // Without a broker, totals come from files. Only a sort by a total needs those of all topics.
    List<TopicRow> page =
        switch (sort) {
          case NAME -> TopicRow.of(listing.pageOf(topics, Comparator.comparing(TopicData::name)));
          case PARTITIONS ->
              TopicRow.of(
                  listing.pageOf(topics, Comparator.comparingInt(TopicData::partitionCount)));
          case OFFSETS ->
              listing.pageOf(TopicRow.of(topics), Comparator.comparingLong(TopicRow::offsets));
          case SIZE ->
              listing.pageOf(TopicRow.of(topics), Comparator.comparingLong(TopicRow::sizeBytes));
        };
    return new Topics(page, topics.size());
  }

  private Partitions partitions(Call call) throws IOException {
    Listing listing = Listing.of(call);
    PartitionSort sort = call.choice("sort", PartitionSort.PARTITION);
    TopicData topic = topic(call);
    List<Integer> all = topic.indexes();
    return new Partitions(rows(call, topic, listing.pageOf(all, order(topic, sort))), all.size());
  }

  private PartitionRow partition(Call call) throws IOException {
    TopicData topic = topic(call);
    int index = topic.requireIndex(call.pathInt("partition", 0, Integer.MAX_VALUE));
    return rows(call, topic, List.of(index)).get(0);
  }

  /** The keys are read once, because a live partition may change during the sort. */
  private static Comparator<Integer> order(TopicData topic, PartitionSort sort) {
    if (sort == PartitionSort.PARTITION) {
      return Comparator.naturalOrder();
    }
    Map<Integer, Long> keys = new HashMap<>();
    for (PartitionData partition : topic.partitions()) {
      try {
        keys.put(
            partition.index(),
            sort == PartitionSort.SIZE
                ? partition.sizeBytes()
                : partition.endOffset() - partition.startOffset());
      } catch (IOException shownInItsRow) {
        keys.put(partition.index(), -1L);
      }
    }
    return Comparator.comparing(index -> keys.getOrDefault(index, -1L));
  }

  private List<PartitionRow> rows(Call call, TopicData topic, List<Integer> indexes) {
    Peers peers = clusters.of(call.user()).peers().orElse(null);
    Map<Integer, Map<Integer, Long>> ends =
        peers == null ? Map.of() : peers.logEnds(topic.name(), indexes);
    List<PartitionRow> rows = new ArrayList<>();
    for (int index : indexes) {
      Replication replication =
          topic
              .replicaSet(index)
              .map(set -> Replication.of(set, peers, ends.get(index)))
              .orElse(null);
      rows.add(
          topic
              .find(index)
              .map(partition -> row(partition, replication))
              .orElse(
                  new PartitionRow(index, false, null, null, null, null, null, null, replication)));
    }
    return rows;
  }

  private static PartitionRow row(PartitionData partition, Replication replication) {
    try {
      LogView.Offsets offsets = partition.offsets();
      return new PartitionRow(
          partition.index(),
          true,
          offsets.start(),
          offsets.stable(),
          offsets.highWatermark(),
          partition.sizeBytes(),
          partition.segmentCount(),
          TopicRow.isOffline(partition) ? "The broker closed this log after a disk failure." : null,
          replication);
    } catch (IOException unreadable) {
      String error = String.valueOf(unreadable.getMessage());
      return new PartitionRow(
          partition.index(), true, null, null, null, null, null, error, replication);
    }
  }
}
