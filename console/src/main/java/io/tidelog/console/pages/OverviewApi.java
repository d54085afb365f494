package io.tidelog.console.pages;

import io.tidelog.console.cluster.Cluster;
import io.tidelog.console.cluster.Clusters;
import io.tidelog.console.cluster.Identity;
import io.tidelog.console.http.Call;
import io.tidelog.console.http.Routes;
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
      boolean mayDescribeCluster) {}

  OverviewApi(Clusters clusters) {
    this.clusters = clusters;
  }

  void register(Routes routes) {
    routes.get(
        "/api/overview", "Returns the cluster's id and the totals of its topics.", this::overview);
    routes.get(
        "/api/broker/configs",
        "Lists the broker's configs, without secrets.",
        call -> Map.of("configs", clusters.of(call.user()).brokerConfigs()));
  }

  private Overview overview(Call call) throws IOException {
    Cluster cluster = clusters.of(call.user());
    Identity identity = cluster.identity();
    List<TopicRow> all = TopicRow.of(cluster.topics());
    List<TopicRow> topics = all.stream().filter(topic -> !topic.internal()).toList();
    return new Overview(
        identity.clusterId(),
        identity.nodeId(),
        topics.size(),
        topics.stream().mapToInt(TopicRow::partitions).sum(),
        all.stream().mapToLong(TopicRow::sizeBytes).sum(),
        topics.stream()
            .sorted(Comparator.comparingLong(TopicRow::sizeBytes).reversed())
            .limit(LARGEST_TOPICS)
            .toList(),
        identity.warnings(),
        call.user().may(Permission.DESCRIBE_CLUSTER));
  }
}
