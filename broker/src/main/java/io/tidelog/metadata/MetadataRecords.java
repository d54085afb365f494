package io.tidelog.metadata;

import io.tidelog.config.ConfigLookup;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.ProducerIdsRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.writer.ImageWriterOptions;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;

/**
 * Builds metadata records. A record whose fields depend on metadata.version is built from the
 * image, so that the Kafka release that wrote a directory can still read its metadata log.
 */
public final class MetadataRecords {
  /** Nothing compares broker epochs on a single node. */
  private static final long BROKER_EPOCH = 0;

  private MetadataRecords() {}

  public static ApiMessageAndVersion topic(String name, Uuid id) {
    return version0(new TopicRecord().setName(name).setTopicId(id));
  }

  public static ApiMessageAndVersion removeTopic(Uuid id) {
    return version0(new RemoveTopicRecord().setTopicId(id));
  }

  /** Sets a config, or deletes it if the value is null. */
  public static ApiMessageAndVersion config(ConfigResource resource, String name, String value) {
    return version0(
        new ConfigRecord()
            .setResourceType(resource.type().id())
            .setResourceName(resource.name())
            .setName(name)
            .setValue(value));
  }

  public static ApiMessageAndVersion topicConfig(String topic, String name, String value) {
    return config(ConfigLookup.topic(topic), name, value);
  }

  public static ApiMessageAndVersion featureLevel(String name, short level) {
    return version0(new FeatureLevelRecord().setName(name).setFeatureLevel(level));
  }

  /** Reserves all producer ids below {@code nextProducerId}. */
  public static ApiMessageAndVersion producerIds(int nodeId, long nextProducerId) {
    return version0(
        new ProducerIdsRecord()
            .setBrokerId(nodeId)
            .setBrokerEpoch(BROKER_EPOCH)
            .setNextProducerId(nextProducerId));
  }

  /**
   * Lost records may have reserved any number of producer ids, even by an earlier repair or
   * restore. A large random jump avoids all of them.
   */
  public static ApiMessageAndVersion producerIdsAfterLoss(
      MetadataImage known, int nodeId, RandomGenerator random) {
    return producerIds(
        nodeId, known.producerIds().nextProducerId() + random.nextLong(1L << 32, 1L << 48));
  }

  /** A new partition with this node as its only replica. */
  public static ApiMessageAndVersion partition(
      MetadataImage image, NodeIdentity node, Uuid topic, int index, int leaderEpoch) {
    MetadataVersion version = image.features().metadataVersionOrThrow();
    PartitionRecord record =
        new PartitionRecord()
            .setTopicId(topic)
            .setPartitionId(index)
            .setReplicas(List.of(node.nodeId()))
            .setIsr(List.of(node.nodeId()))
            .setLeader(node.nodeId())
            .setLeaderRecoveryState(LeaderRecoveryState.RECOVERED.value())
            .setLeaderEpoch(leaderEpoch)
            .setPartitionEpoch(0);
    if (version.isDirectoryAssignmentSupported()) {
      record.setDirectories(List.of(node.directoryOfNewPartitions()));
    }
    return new ApiMessageAndVersion(record, version.partitionRecordVersion());
  }

  /**
   * Elects this node the leader of every partition that it does not lead alone yet. Each election
   * bumps the leader epoch.
   *
   * @param cleanShutdown if false, every partition gets an election: its last records may be lost,
   *     and consumers detect that truncation by the new epoch
   */
  public static List<ApiMessageAndVersion> leaderElections(
      MetadataImage image, int nodeId, boolean cleanShutdown) {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    for (TopicImage topic : image.topics().topicsById().values()) {
      topic
          .partitions()
          .forEach((index, partition) -> {
            if (!cleanShutdown || partition.leader != nodeId || !isOnlyIsr(partition, nodeId)) {
              records.add(partitionChange(image, topic.id(), index, election(partition, nodeId)));
            }
          });
    }
    return records;
  }

  /**
   * Adds a number to the leader epochs of a topic. A change record adds only one, so each partition
   * is recorded again.
   *
   * @param states the controller's current state of a partition, or null if it does not exist
   */
  public static List<ApiMessageAndVersion> raisedEpochs(
      MetadataImage image,
      Uuid topic,
      BiFunction<Uuid, Integer, PartitionRegistration> states,
      int by) {
    ImageWriterOptions options = new ImageWriterOptions.Builder(image).build();
    List<ApiMessageAndVersion> records = new ArrayList<>();
    for (int index = 0; states.apply(topic, index) != null; index++) {
      PartitionRegistration state = states.apply(topic, index);
      ApiMessageAndVersion record = state.toRecord(topic, index, options);
      ((PartitionRecord) record.message())
          .setLeaderEpoch(Math.addExact(state.leaderEpoch, by))
          .setPartitionEpoch(state.partitionEpoch + 1);
      records.add(record);
    }
    return records;
  }

  /** A stopped Kafka leaves partitions without a leader, some of them with an empty ISR. */
  private static PartitionChangeRecord election(PartitionRegistration partition, int nodeId) {
    PartitionChangeRecord change = new PartitionChangeRecord().setLeader(nodeId);
    if (!isOnlyIsr(partition, nodeId)) {
      change.setIsr(List.of(nodeId));
    }
    if (partition.leaderRecoveryState != LeaderRecoveryState.RECOVERED) {
      change.setLeaderRecoveryState(LeaderRecoveryState.RECOVERED.value());
    }
    if (partition.elr.length > 0) {
      change.setEligibleLeaderReplicas(List.of());
    }
    if (partition.lastKnownElr.length > 0) {
      change.setLastKnownElr(List.of());
    }
    return change;
  }

  private static boolean isOnlyIsr(PartitionRegistration partition, int nodeId) {
    return partition.isr.length == 1 && partition.isr[0] == nodeId;
  }

  /**
   * Assigns a node's replica of a partition to a data directory.
   *
   * @return empty if the image already has this assignment, has no such replica, or has a
   *     metadata.version without directory ids
   */
  public static Optional<ApiMessageAndVersion> directoryAssignment(
      MetadataImage image, int nodeId, Uuid topic, int index, Uuid directory) {
    PartitionRegistration partition = image.topics().getPartition(topic, index);
    if (partition == null
        || !image.features().metadataVersionOrThrow().isDirectoryAssignmentSupported()) {
      return Optional.empty();
    }
    int replica = Replicas.toList(partition.replicas).indexOf(nodeId);
    if (replica < 0 || directory.equals(partition.directories[replica])) {
      return Optional.empty();
    }
    Uuid[] directories = partition.directories.clone();
    directories[replica] = directory;
    return Optional.of(
        partitionChange(
            image, topic, index, new PartitionChangeRecord().setDirectories(List.of(directories))));
  }

  private static ApiMessageAndVersion partitionChange(
      MetadataImage image, Uuid topic, int index, PartitionChangeRecord change) {
    return new ApiMessageAndVersion(
        change.setTopicId(topic).setPartitionId(index),
        image.features().metadataVersionOrThrow().partitionChangeRecordVersion());
  }

  /** Wraps a record of a type that has only one version. */
  public static ApiMessageAndVersion version0(ApiMessage record) {
    return new ApiMessageAndVersion(record, (short) 0);
  }
}
