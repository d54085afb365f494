package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.DescribeMetadataQuorumOptions;
import org.apache.kafka.clients.admin.FeatureMetadata;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.ReplicaInfo;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.ApiException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidelog cluster describe}. */
@Command(
    name = "describe",
    description = {
      "Print the cluster id, the brokers, their data directories and the feature levels.",
      ""
    },
    footer = {"", "Example:", "  tidelog cluster describe --bootstrap-server localhost:9092"})
final class ClusterDescribeCommand implements Callable<Integer> {
  private static final int QUORUM_WAIT_MS = 5_000;

  private final Streams streams;

  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  ClusterDescribeCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    Output output = format.open(streams);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      ClusterState cluster = ClusterState.read(admin);
      output.table(
          List.of(
              Row.of("cluster")
                  .with("clusterId", cluster.clusterId())
                  .with("controllerId", activeController(admin, cluster))
                  .with("brokers", cluster.brokers().size())
                  .with("topics", cluster.topics().size())
                  .with("partitions", cluster.partitions(any -> true).size())));
      output.table(brokerRows(cluster));
      output.table(
          cluster.directories().stream().map(ClusterDescribeCommand::directoryRow).toList());
      if (cluster.directories().isEmpty()) {
        output.note("Not authorized to describe the data directories.");
      }
      FeatureMetadata features =
          admin.await(
              "the features could not be described",
              admin.admin().describeFeatures().featureMetadata());
      output.table(
          new TreeMap<>(features.finalizedFeatures())
              .entrySet().stream()
                  .map(
                      feature ->
                          Row.under("feature")
                              .with("feature", feature.getKey())
                              .with("level", (int) feature.getValue().maxVersionLevel()))
                  .toList());
    }
    return ExitCode.OK;
  }

  /**
   * In a cluster, brokers name any broker as the controller, so this asks the quorum. Null if that
   * does not respond, or the user may not describe it.
   */
  private static Integer activeController(BrokerAdmin admin, ClusterState cluster) {
    if (cluster.allBrokers().size() == 1) {
      return Optional.ofNullable(cluster.controller()).map(Node::id).orElse(null);
    }
    DescribeMetadataQuorumOptions options =
        new DescribeMetadataQuorumOptions().timeoutMs(QUORUM_WAIT_MS);
    return admin
        .awaitUnless(
            ApiException.class,
            "the quorum could not be described",
            admin.admin().describeMetadataQuorum(options).quorumInfo())
        .map(QuorumInfo::leaderId)
        .orElse(null);
  }

  private static List<Row> brokerRows(ClusterState cluster) {
    List<Node> all = cluster.allBrokers();
    return all.stream()
        .map(node -> all.size() == 1 ? address(node) : withReplicas(address(node), node, cluster))
        .toList();
  }

  private static Row address(Node node) {
    return Row.under("broker")
        .with("broker", node.id())
        .with("host", node.isEmpty() ? null : node.host())
        .with("port", node.isEmpty() ? null : Integer.valueOf(node.port()))
        .with("rack", node.rack());
  }

  private static Row withReplicas(Row row, Node node, ClusterState cluster) {
    int replicas = cluster.partitions(partition -> has(partition.replicas(), node)).size();
    return row.with("state", has(cluster.brokers(), node) ? "running" : "down")
        .with("replicas", replicas)
        .with(
            "outOfSync",
            replicas - cluster.partitions(partition -> has(partition.isr(), node)).size())
        .with(
            "leaders",
            cluster
                .partitions(
                    partition -> partition.leader() != null && partition.leader().id() == node.id())
                .size());
  }

  private static boolean has(List<Node> nodes, Node node) {
    return nodes.stream().anyMatch(each -> each.id() == node.id());
  }

  private static Row directoryRow(ClusterState.Directory directory) {
    LogDirDescription description = directory.description();
    Row row =
        Row.under("directory")
            .with("broker", directory.broker())
            .with("path", directory.path())
            .with("partitions", description.replicaInfos().size())
            .with(
                "sizeBytes",
                description.replicaInfos().values().stream().mapToLong(ReplicaInfo::size).sum());
    description.usableBytes().ifPresent(bytes -> row.with("freeBytes", bytes));
    description.totalBytes().ifPresent(bytes -> row.with("totalBytes", bytes));
    return row.with("offline", description.error() != null);
  }
}
