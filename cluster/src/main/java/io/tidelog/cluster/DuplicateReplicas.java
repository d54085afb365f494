package io.tidelog.cluster;

import io.tidelog.disk.Disk;
import io.tidelog.metadata.Ids;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.ids.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A data directory that was offline can return with a partition that was meanwhile created in
 * another one. This renames the outdated copy, and deletes nothing. If the metadata does not show
 * which copy is current, both stay and startup rejects them.
 */
final class DuplicateReplicas {
  private static final Logger LOG = LoggerFactory.getLogger(DuplicateReplicas.class);

  private final Disk disk;
  private final RandomGenerator random;
  private final NodeIdentity node;
  private final MetadataImage image;

  DuplicateReplicas(Disk disk, RandomGenerator random, NodeIdentity node, MetadataImage image) {
    this.disk = disk;
    this.random = random;
    this.node = node;
    this.image = image;
  }

  void setAsideOutdated(List<Path> directories) throws IOException {
    if (directories.size() < 2) {
      return;
    }
    Map<TopicPartition, List<Path>> found = new TreeMap<>();
    for (Path directory : directories) {
      PartitionFolder.live(disk, directory)
          .forEach((name, path) -> found.computeIfAbsent(name, any -> new ArrayList<>()).add(path));
    }
    found.remove(TopicPartition.METADATA);
    for (Map.Entry<TopicPartition, List<Path>> copies : found.entrySet()) {
      if (copies.getValue().size() > 1) {
        for (Path copy : outdated(copies.getKey(), copies.getValue())) {
          setAside(copies.getKey(), copy);
        }
      }
    }
  }

  private List<Path> outdated(TopicPartition name, List<Path> copies) throws IOException {
    TopicImage topic = image.topics().getTopic(name.topic());
    PartitionRegistration state = topic == null ? null : topic.partitions().get(name.partition());
    if (state == null || !Replicas.contains(state.replicas, node.nodeId())) {
      return copies;
    }
    List<Path> ofOtherTopics = new ArrayList<>();
    for (Path copy : copies) {
      Optional<Boolean> isOfTopic =
          new PartitionMetadata(disk, copy).read().map(Ids.topicId(topic.id())::equals);
      if (!isOfTopic.orElse(true)) {
        ofOtherTopics.add(copy);
      } else if (state.directory(node.nodeId()).equals(node.directoryIds().get(copy.getParent()))) {
        return copies.stream().filter(other -> !other.equals(copy)).toList();
      }
    }
    return ofOtherTopics;
  }

  private void setAside(TopicPartition name, Path copy) throws IOException {
    String uniqueId = "%016x%016x".formatted(random.nextLong(), random.nextLong());
    Path stray =
        copy.resolveSibling(PartitionFolder.nameAside(name, PartitionFolder.State.STRAY, uniqueId));
    disk.rename(copy, stray);
    disk.syncDirectory(copy.getParent());
    LOG.warn(
        "{} is in two data directories, and {} is not the current replica. It was renamed to {}.",
        name,
        copy,
        stray);
  }
}
