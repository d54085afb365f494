package io.tidelog.console.pages;

import io.tidelog.console.backend.Cluster;
import io.tidelog.console.backend.Clusters;
import io.tidelog.console.backend.Identity;
import io.tidelog.console.backend.Missing;
import io.tidelog.console.backend.TopicData;
import io.tidelog.http.Call;
import io.tidelog.http.Routes;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** The totals of what a user may see, and the broker's configs. */
final class OverviewApi {
  private static final int LARGEST_TOPICS = 5;

  private final Clusters clusters;

  /** The totals leave out the internal topics, except for {@code sizeBytes}. */
  record Overview(
      String clusterId,
      Integer nodeId,
      int topics,
      int partitions,
      long sizeBytes,
      List<TopicRow> largestTopics,
      List<String> warnings,
      boolean mayDescribeCluster,
      List<UnavailableOffsets> unavailable,
      List<Missing> missing) {}

  /** Without a broker, a size costs far less than the offsets of a {@link TopicRow}. */
  private record Sized(TopicData topic, long bytes) {}

  OverviewApi(Clusters clusters) {
    this.clusters = clusters;
  }

  void register(Routes routes) {
    routes
        .get(
            "/api/overview",
            "Returns the cluster's id and the totals of its topics.",
            this::overview)
        .filtersBy(Permission.DESCRIBE_TOPIC);
    routes
        .get(
            "/api/broker/configs",
            "Lists the broker's configs, without secrets.",
            call -> Map.of("configs", clusters.of(call.user()).brokerConfigs()))
        .needs(Permission.DESCRIBE_CLUSTER_CONFIGS);
  }

  private Overview overview(Call call) throws IOException {
    Cluster cluster = clusters.of(call.user());
    Identity identity = cluster.identity();
    List<TopicData> visible = cluster.topics();
    Map<String, Long> sizes = cluster.sizes(visible);
    List<Sized> all =
        visible.stream()
            .map(topic -> new Sized(topic, sizes.getOrDefault(topic.name(), 0L)))
            .toList();
    List<Sized> topics = all.stream().filter(sized -> !sized.topic.isInternal()).toList();
    return new Overview(
        identity.clusterId(),
        identity.nodeId(),
        topics.size(),
        topics.stream().mapToInt(sized -> sized.topic.partitionCount()).sum(),
        all.stream().mapToLong(Sized::bytes).sum(),
        TopicRow.of(
            cluster,
            topics.stream()
                .sorted(Comparator.comparingLong(Sized::bytes).reversed())
                .limit(LARGEST_TOPICS)
                .map(Sized::topic)
                .toList()),
        identity.warnings(),
        call.user().may(Permission.DESCRIBE_CLUSTER),
        all.stream()
            .flatMap(sized -> sized.topic.replicaSets().stream())
            .filter(set -> set.unavailable() != null)
            .map(set -> UnavailableOffsets.of(set.unavailable()))
            .toList(),
        cluster.missing());
  }
}
