package io.tidelog.controller;

import io.tidelog.config.CordonedDirectories;
import io.tidelog.metadata.MetadataRecords;
import io.tidelog.metadata.NodeIdentity;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Validates replica assignments. The cluster has one node, which holds every partition. */
public final class Placement {
  private final NodeIdentity node;
  private final CordonedDirectories cordoned;
  private final int defaultPartitions;

  Placement(NodeIdentity node, CordonedDirectories cordoned, int defaultPartitions) {
    this.cordoned = cordoned;
    this.node = node;
    this.defaultPartitions = defaultPartitions;
  }

  /**
   * The number of partitions of a new topic.
   *
   * @throws org.apache.kafka.common.errors.ApiException if the requested placement is impossible
   */
  int partitionsOf(NewTopic request) {
    return request.assignments().isEmpty() ? counted(request) : assigned(request);
  }

  /** Throws the error of a cluster if all directories are cordoned. */
  void requireDirectory(MetadataImage image, boolean isAssigned) {
    Set<Path> all = node.directoryIds().keySet();
    if (!all.isEmpty() && cordoned.among(all, image).size() == all.size()) {
      throw (isAssigned ? Errors.INVALID_REPLICA_ASSIGNMENT : Errors.INVALID_REPLICATION_FACTOR)
          .exception("All data directories of the only broker are in cordoned.log.dirs.");
    }
  }

  private int counted(NewTopic request) {
    int replicationFactor = request.replicationFactor();
    if (replicationFactor < NewTopic.DEFAULT || replicationFactor == 0) {
      throw new InvalidReplicationFactorException(
          "Replication factor must be larger than 0, or -1 to use the default value.");
    }
    int partitions = request.partitions();
    if (partitions < NewTopic.DEFAULT || partitions == 0) {
      throw new InvalidPartitionsException(
          "Number of partitions must be larger than 0, or -1 to use the default value.");
    }
    if (replicationFactor > 1) {
      throw new InvalidReplicationFactorException(
          "Unable to replicate the partition "
              + replicationFactor
              + " time(s): this cluster has 1 broker.");
    }
    return partitions == NewTopic.DEFAULT ? defaultPartitions : partitions;
  }

  private int assigned(NewTopic request) {
    if (request.replicationFactor() != NewTopic.DEFAULT) {
      throw new InvalidRequestException(
          "With a manual partition assignment the replication factor must be -1.");
    }
    if (request.partitions() != NewTopic.DEFAULT) {
      throw new InvalidRequestException(
          "With a manual partition assignment the number of partitions must be -1.");
    }
    TreeSet<Integer> numbers = new TreeSet<>();
    for (NewTopic.Assignment assignment : request.assignments()) {
      if (!numbers.add(assignment.partition())) {
        throw new InvalidReplicaAssignmentException(
            "Found multiple manual partition assignments for partition "
                + assignment.partition()
                + ".");
      }
      checkReplicas(assignment.nodes());
    }
    if (numbers.first() != 0 || numbers.last() != numbers.size() - 1) {
      throw new InvalidReplicaAssignmentException(
          "The partitions of a manual assignment must be numbered from 0 without gaps.");
    }
    return numbers.size();
  }

  void checkReplicas(Collection<Integer> nodes) {
    checkReplicas(node, nodes);
  }

  /** Throws InvalidReplicaAssignmentException unless the replica list is just this node. */
  public static void checkReplicas(NodeIdentity node, Collection<Integer> nodes) {
    if (nodes.isEmpty()) {
      throw new InvalidReplicaAssignmentException(
          "The manual partition assignment includes an empty replica list.");
    }
    for (int id : nodes) {
      if (id != node.nodeId()) {
        throw new InvalidReplicaAssignmentException(
            "The manual partition assignment includes broker "
                + id
                + ", but no such broker is registered.");
      }
    }
    if (new HashSet<>(nodes).size() < nodes.size()) {
      throw new InvalidReplicaAssignmentException(
          "The manual partition assignment includes the broker "
              + node.nodeId()
              + " more than once.");
    }
  }

  /** The record of a new partition, on this node alone. */
  ApiMessageAndVersion record(MetadataImage image, Uuid topic, int partition) {
    return MetadataRecords.partition(image, node, topic, partition, 0);
  }
}
