package io.tidelog.console.pages;

import io.tidelog.console.backend.Clusters;
import io.tidelog.console.backend.PartitionData;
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
   * @param error why the partition is offline; null if it is not. The numbers are null if its files
   *     cannot be read.
   */
  record PartitionRow(
      int partition,
      Long startOffset,
      Long lastStableOffset,
      Long endOffset,
      Long sizeBytes,
      Integer segments,
      String error) {}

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
    List<PartitionData> all = topic(call).partitions();
    List<PartitionRow> rows = new ArrayList<>();
    for (PartitionData partition : listing.pageOf(all, order(all, sort))) {
      rows.add(row(partition));
    }
    return new Partitions(rows, all.size());
  }

  /** The keys are read once, because a live partition may change during the sort. */
  private static Comparator<PartitionData> order(
      List<PartitionData> partitions, PartitionSort sort) {
    Map<Integer, Long> keys = new HashMap<>();
    for (PartitionData partition : partitions) {
      try {
        keys.put(
            partition.index(),
            switch (sort) {
              case PARTITION -> (long) partition.index();
              case OFFSETS -> partition.endOffset() - partition.startOffset();
              case SIZE -> partition.sizeBytes();
            });
      } catch (IOException shownInItsRow) {
        keys.put(partition.index(), -1L);
      }
    }
    return Comparator.comparing(partition -> keys.get(partition.index()));
  }

  private static PartitionRow row(PartitionData partition) {
    try {
      LogView.Offsets offsets = partition.offsets();
      return new PartitionRow(
          partition.index(),
          offsets.start(),
          offsets.stable(),
          offsets.highWatermark(),
          partition.sizeBytes(),
          partition.segmentCount(),
          TopicRow.isOffline(partition)
              ? "The broker closed this log after a disk failure."
              : null);
    } catch (IOException unreadable) {
      return new PartitionRow(
          partition.index(), null, null, null, null, null, String.valueOf(unreadable.getMessage()));
    }
  }
}
