package io.tidelog.replica;

import io.tidelog.config.Limits;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.Ids;
import io.tidelog.metrics.TopicTraffic;
import io.tidelog.storage.checkpoint.PartitionFiles;
import io.tidelog.storage.checkpoint.PendingTopics;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.NewPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates and deletes the partition logs that the metadata calls for. Used by one thread. */
final class LocalLogs {
  private static final Logger LOG = LoggerFactory.getLogger(LocalLogs.class);

  /** The directory of a partition that was never written to has only files with these suffixes. */
  private static final List<String> NEW_FILES =
      List.of(
          SegmentFiles.LOG,
          SegmentFiles.OFFSET_INDEX,
          SegmentFiles.TIME_INDEX,
          "partition.metadata",
          "leader-epoch-checkpoint",
          ".tmp");

  private final LogStore store;
  private final Disk disk;
  private final Limits limits;

  /** The topic ids of the library's logs that had no topic at startup. */
  private final Set<TopicId> pending = new HashSet<>();

  LocalLogs(LogStore store, Disk disk, Limits limits) {
    this.limits = limits;
    this.store = store;
    this.disk = disk;
  }

  /**
   * The partitions of a topic that have no log yet. A log with the same name but another topic id
   * is moved out of the way.
   */
  List<NewPartition> missing(TopicImage topic, LogSettings settings) throws IOException {
    return missing(topic, settings, index -> true);
  }

  /** Like {@link #missing(TopicImage, LogSettings)}, among the partitions of this broker. */
  List<NewPartition> missing(TopicImage topic, LogSettings settings, IntPredicate needsLog)
      throws IOException {
    TopicId id = Ids.topicId(topic.id());
    List<NewPartition> missing = new ArrayList<>();
    for (int index = 0; index < topic.partitions().size(); index++) {
      if (!needsLog.test(index)) {
        continue;
      }
      TopicPartition name = new TopicPartition(topic.name(), index);
      Optional<PartitionLog> found = store.find(name);
      if (found.isPresent() && found.get().topicId().equals(id)) {
        continue;
      }
      if (found.isPresent()) {
        moveOutOfTheWay(found.get(), id);
      }
      missing.add(new NewPartition(name, id, settings));
    }
    return missing;
  }

  private void moveOutOfTheWay(PartitionLog log, TopicId expected) throws IOException {
    if (pending.contains(log.topicId())) {
      // A full disk has postponed its adoption.
      throw new IOException(log.directory() + " is a log of the library that is not adopted yet");
    }
    if (isUnused(log)) {
      LOG.info("Recreating {}, which an interrupted topic creation left empty", log.directory());
      store.delete(log.topicPartition());
    } else {
      Path stray = store.setAside(log);
      LOG.warn(
          "{} has topic id {}, but topic {} has id {}. The directory was renamed to {}.",
          log.directory(),
          log.topicId(),
          log.topicPartition().topic(),
          expected,
          stray);
    }
  }

  /** Creates all of these logs or none. */
  void create(List<NewPartition> partitions) throws IOException {
    if (!partitions.isEmpty()) {
      store.createAll(partitions);
    }
  }

  /** Deletes new logs whose creation could not be recorded. */
  void rollBack(List<NewPartition> partitions) {
    List<TopicPartition> created = partitions.stream().map(NewPartition::partition).toList();
    try {
      store.deleteAll(created);
    } catch (IOException e) {
      LOG.warn(
          "Could not delete {} after a failed creation: {}. The deletion will be retried.",
          created,
          e.getMessage());
    }
  }

  /**
   * Returns a topic with its logs, after creating the missing ones and applying the settings.
   *
   * @throws IOException if a log cannot be created; then none is
   */
  Topic open(
      TopicImage topic, LogSettings settings, TopicTraffic traffic, int nodeId, RemoteLogs remote)
      throws IOException {
    List<NewPartition> lost = missing(topic, settings); // A new topic's logs precede its record.
    create(lost);
    lost.forEach(this::recordLoss);
    List<Partition> partitions = new ArrayList<>();
    for (int index = 0; index < topic.partitions().size(); index++) {
      PartitionLog log = store.find(new TopicPartition(topic.name(), index)).orElseThrow();
      log.apply(settings);
      log.transactions().limitProducers(limits.producerStates());
      log.limitSegments(limits.segments());
      // Leader epochs in a log never decrease, even if the metadata has an older one.
      int leaderEpoch = Math.max(topic.partitions().get(index).leaderEpoch, log.latestEpoch());
      log.fenceEpochsBelow(leaderEpoch);
      partitions.add(new SoleReplica(index, nodeId, leaderEpoch, log, remote));
    }
    return new Topic(topic.name(), topic.id(), partitions, traffic);
  }

  /** Notes that a new log replaces the only replica of its partition. */
  void recordLoss(NewPartition created) {
    LOG.warn(
        "The directory of {} is missing, and no other replica has its records. It restarts empty, or from its backup or remote store if it has one.",
        created.partition());
    LogLosses.of(store.find(created.partition()).orElseThrow()).restarts();
  }

  /** Prepares the log of a partition for serving. Returns null if there is none. */
  PartitionLog take(TopicImage topic, int index) {
    PartitionLog log = store.find(new TopicPartition(topic.name(), index)).orElse(null);
    if (log == null || !log.topicId().equals(Ids.topicId(topic.id()))) {
      return null;
    }
    log.transactions().limitProducers(limits.producerStates());
    log.limitSegments(limits.segments());
    return log;
  }

  /**
   * Removes the logs that the cluster reassigned or deleted while this broker was down. Their files
   * are set aside, not deleted. No other replica could heal from them meanwhile, and a quorum that
   * has lost its metadata would look the same.
   */
  void removeUnassigned(MetadataImage image, int nodeId) throws IOException {
    List<PartitionLog> reassigned = new ArrayList<>();
    List<PartitionLog> unknown = new ArrayList<>();
    for (PartitionLog log : store.partitions()) {
      TopicImage topic = image.topics().getTopic(Ids.uuid(log.topicId()));
      PartitionRegistration state =
          topic == null || !topic.name().equals(log.topicPartition().topic())
              ? null
              : topic.partitions().get(log.topicPartition().partition());
      if (state != null && Replicas.contains(state.replicas, nodeId)) {
        continue;
      }
      Path directory = log.directory();
      if (log.view().end() == 0 && hasOnlyNewFiles(log)) {
        LOG.info("Deleting {}, which is empty and not in the metadata", directory);
        store.delete(log.topicPartition());
      } else {
        (state != null ? reassigned : unknown).add(log);
      }
    }
    for (Map.Entry<PartitionLog, Path> stray : store.setAsideAll(reassigned).entrySet()) {
      LOG.warn(
          "{} is no longer assigned to this broker. It was renamed to {}. Delete it if `tidelog health` reports no lost offsets in that partition.",
          stray.getKey().directory(),
          stray.getValue());
    }
    for (Map.Entry<PartitionLog, Path> stray : store.setAsideAll(unknown).entrySet()) {
      LOG.warn(
          "{} has topic id {}, which is not in the cluster's metadata. It was renamed to {}. Delete it if its topic was deleted.",
          stray.getKey().directory(),
          stray.getKey().topicId(),
          stray.getValue());
    }
  }

  /**
   * Deletes the logs of deleted topics. After a disk error the store and the next startup retry.
   */
  void delete(List<Topic> topics) {
    try {
      store.deleteAll(
          topics.stream()
              .flatMap(topic -> topic.localPartitions().stream())
              .map(partition -> partition.log().topicPartition())
              .toList());
    } catch (IOException e) {
      LOG.error(
          "Could not delete the files of deleted topic(s) {}: {}. The deletion will be retried.",
          topics.stream().map(Topic::name).collect(Collectors.joining(", ")),
          e.getMessage());
    }
  }

  /** Deletes the logs of deleted topics that a crash left behind. */
  void finishDeletions(Set<Uuid> deleted) throws IOException {
    for (PartitionLog log : List.copyOf(store.partitions())) {
      if (deleted.contains(Ids.uuid(log.topicId()))) {
        LOG.info("Deleting {}: its topic was deleted before the last shutdown", log.directory());
        store.delete(log.topicPartition());
      }
    }
  }

  /**
   * Warns of logs that belong to no topic and keeps them, unless they were never used. The logs
   * that {@link TopicAdoption} is about to record are no strays.
   */
  void reportStrays(MetadataImage image) throws IOException {
    for (Path directory : store.directories()) {
      pending.addAll(new PendingTopics(disk, directory).read().values());
    }
    for (PartitionLog log : List.copyOf(store.partitions())) {
      if (image.topics().getTopic(Ids.uuid(log.topicId())) != null
          || log.topicPartition().equals(TopicPartition.METADATA)
          || pending.contains(log.topicId())) {
        continue;
      }
      if (isUnused(log)) {
        LOG.info("Deleting {}, which an interrupted topic creation left empty", log.directory());
        store.delete(log.topicPartition());
      } else {
        LOG.warn(
            "{} has topic id {}, which is not in the metadata log. The directory is kept but not served.",
            log.directory(),
            log.topicId());
      }
    }
  }

  /** Whether nothing was ever appended to a log and its directory holds no other files. */
  private boolean isUnused(PartitionLog log) throws IOException {
    return log.view().end() == 0 && log.latestEpoch() < 0 && hasOnlyNewFiles(log);
  }

  private boolean hasOnlyNewFiles(PartitionLog log) throws IOException {
    return disk.list(log.directory()).stream()
        .allMatch(
            name -> PartitionFiles.isOwn(name) && NEW_FILES.stream().anyMatch(name::endsWith));
  }
}
