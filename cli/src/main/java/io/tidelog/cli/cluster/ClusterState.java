package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.Partitions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.DescribeClusterResult;
import org.apache.kafka.clients.admin.DescribeLogDirsResult;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;

/**
 * What the brokers report about the cluster.
 *
 * @param controller null if there is none
 * @param topics those that the user may see
 * @param directories empty if the user may not describe them
 */
record ClusterState(
    String clusterId,
    Node controller,
    List<Node> brokers,
    List<TopicDescription> topics,
    List<Directory> directories) {

  /** One data directory of a broker. */
  record Directory(int broker, String path, LogDirDescription description) {}

  static ClusterState read(BrokerAdmin admin) {
    String what = "the cluster could not be described";
    DescribeClusterResult cluster = admin.admin().describeCluster();
    List<Node> brokers =
        admin.await(what, cluster.nodes()).stream()
            .sorted(Comparator.comparingInt(Node::id))
            .toList();
    DescribeLogDirsResult logDirs =
        admin.admin().describeLogDirs(brokers.stream().map(Node::id).toList());
    List<Directory> directories = new ArrayList<>();
    for (Node broker : brokers) {
      admin
          .awaitIfAuthorized(
              "the data directories of broker " + broker.id() + " could not be described",
              logDirs.descriptions().get(broker.id()))
          .map(found -> new TreeMap<>(found))
          .ifPresent(
              found ->
                  found.forEach(
                      (path, directory) ->
                          directories.add(new Directory(broker.id(), path, directory))));
    }
    return new ClusterState(
        admin.await(what, cluster.clusterId()),
        admin.await(what, cluster.controller()),
        brokers,
        new Partitions(admin).describeAll(),
        directories);
  }

  /** The running brokers and the others that hold replicas, by id. */
  List<Node> allBrokers() {
    TreeMap<Integer, Node> all = new TreeMap<>();
    brokers.forEach(node -> all.put(node.id(), node));
    topics.stream()
        .flatMap(topic -> topic.partitions().stream())
        .flatMap(partition -> partition.replicas().stream())
        .forEach(node -> all.putIfAbsent(node.id(), node));
    return List.copyOf(all.values());
  }

  /** The names of the partitions with some property. */
  List<String> partitions(Predicate<TopicPartitionInfo> property) {
    return topics.stream()
        .flatMap(
            topic ->
                topic.partitions().stream()
                    .filter(property)
                    .map(partition -> topic.name() + "-" + partition.partition()))
        .toList();
  }
}
