package io.tidelog.backup.restore;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.BadObjectException;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.MetadataCopy;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.SecretBox;
import io.tidelog.config.ConfigLookup;
import io.tidelog.config.Printable;
import io.tidelog.config.TierSettings;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.Features;
import io.tidelog.metadata.MetadataDirectory;
import io.tidelog.metadata.MetadataRecords;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.metadata.Quorum;
import io.tidelog.metadata.SnapshotName;
import io.tidelog.metadata.SnapshotWriter;
import io.tidelog.storage.checkpoint.PendingTopics;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.retention.Retention;
import io.tidelog.storage.retention.Verdict;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.ProducerIdsRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** The metadata of a point, as a single node needs it. */
public final class RestoredMetadata {
  /** A restored topic has all its records locally, and no replica to move. */
  private static final Pattern DROPPED_CONFIGS =
      Pattern.compile("(remote|local)\\..*|.*\\.throttled\\.replicas");

  private final Point point;
  private final List<ApiMessageAndVersion> records = new ArrayList<>();
  private final MetadataImage stored;

  /** Reads the secrets too if there is a key. */
  public RestoredMetadata(PointReader reader, Optional<SecretBox> key) throws IOException {
    this.point = reader.point;
    try {
      records.addAll(MetadataCopy.decode(reader.archive.read(point.metadata())));
    } catch (BadObjectException e) {
      if (reader.gaps == null) {
        throw e;
      }
      replaceDamaged(reader, e);
    }
    try {
      if (point.secrets() != null && key.isPresent()) {
        records.addAll(
            MetadataCopy.decode(key.get().decrypt(reader.archive.read(point.secrets()))));
      }
    } catch (BadObjectException e) {
      if (reader.gaps == null) {
        throw e;
      }
      reader.gaps.lacks(
          e.getMessage()
              + ". SCRAM users, delegation tokens and dynamic TLS and SASL configs are not restored.");
    }
    point
        .client()
        .ifPresent(view ->
            records.add(
                MetadataRecords.producerIds(point.origin().nodeId(), view.producers().nextId())));
    stored = imageOf(records);
  }

  /**
   * Takes an earlier point's metadata, if any is valid. A topic that it lacks keeps all records.
   */
  private void replaceDamaged(PointReader reader, BadObjectException damage) throws IOException {
    Point earlier = readEarlier(reader);
    if (earlier == null) {
      records.addAll(Features.initialRecords(MetadataImage.EMPTY, List.of()));
    }
    Map<String, Uuid> unknown = new TreeMap<>();
    point.logs().forEach(log -> unknown.put(log.id().topic(), log.id().topicId()));
    Map<String, Uuid> known = new HashMap<>();
    imageOf(records).topics().topicsByName().forEach((name, topic) -> known.put(name, topic.id()));
    known.entrySet().retainAll(unknown.entrySet());
    unknown.keySet().removeAll(known.keySet());
    records.removeIf(one ->
        (one.message() instanceof TopicRecord topic && !known.containsKey(topic.name()))
            || (one.message() instanceof PartitionRecord partition
                && !known.containsValue(partition.topicId()))
            || (one.message() instanceof ConfigRecord config
                && config.resourceType() == ConfigResource.Type.TOPIC.id()
                && !known.containsKey(config.resourceName())));
    unknown.forEach((name, id) -> {
      records.add(MetadataRecords.topic(name, id));
      PendingTopics.KEEP_ALL.forEach(
          (config, value) -> records.add(MetadataRecords.topicConfig(name, config, value)));
    });
    reader.gaps.lacks(
        "%s. %s%s"
            .formatted(
                damage.getMessage(),
                earlier == null
                    ? "Configs, ACLs and quotas are not restored."
                    : "Configs, ACLs and quotas are those of %s, so check them."
                        .formatted(Instant.ofEpochMilli(earlier.timeMs())),
                unknown.isEmpty()
                    ? ""
                    : " These topics keep all records until you set their configs: "
                        + String.join(", ", unknown.keySet())));
  }

  /** Null if no earlier point has valid metadata. */
  private Point readEarlier(PointReader reader) throws IOException {
    long before = Archive.numberOf(point.metadata().pack());
    List<Point.Entry> listed = reader.listed();
    for (int i = listed.size() - 1; i >= 0; i--) {
      Point other =
          listed.get(i).number() < before
              ? reader.other(listed.get(i).number()).orElse(null)
              : null;
      if (other != null) {
        try {
          records.addAll(MetadataCopy.decode(reader.archive.read(other.metadata())));
          return other;
        } catch (BadObjectException damagedToo) {
          before = Archive.numberOf(other.metadata().pack());
        }
      }
    }
    return null;
  }

  /** The most replicas that a partition of a topic had, without a reassignment's; 0 if unknown. */
  public int replicasOf(String topic) {
    TopicImage found = stored.topics().getTopic(topic);
    return found == null
        ? 0
        : found.partitions().values().stream()
            .mapToInt(one -> one.replicas.length - one.removingReplicas.length)
            .max()
            .orElse(0);
  }

  private MetadataImage imageOf(List<ApiMessageAndVersion> all) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
    all.forEach(record -> delta.replay(record.message()));
    return delta.apply(new MetadataProvenance(0, 1, point.timeMs(), true));
  }

  /** The configs that a restored topic gets. */
  public Map<String, String> configsOf(String topic) {
    Map<String, String> configs = new TreeMap<>(storedConfigsOf(topic));
    configs.keySet().removeIf(DROPPED_CONFIGS.asMatchPredicate());
    return configs;
  }

  private Map<String, String> storedConfigsOf(String topic) {
    return stored.configs().configMapForResource(ConfigLookup.topic(topic));
  }

  /** Each ACL as a phrase. */
  public Set<String> acls() {
    return stored.acls().acls().values().stream()
        .map(acl ->
            Printable.of(
                "%s %s on %s %s %s for %s from %s"
                    .formatted(
                        acl.permissionType(),
                        acl.operation(),
                        acl.patternType(),
                        acl.resourceType(),
                        acl.resourceName(),
                        acl.principal(),
                        acl.host())))
        .collect(Collectors.toSet());
  }

  public boolean wasTiered(String topic) {
    return ConfigLookup.isTiered(storedConfigsOf(topic));
  }

  /** The topic's segments, without its retention, compaction and syncs. */
  LogSettings settingsWhileRestoring(String topic) {
    Map<String, String> configs = configsOf(topic);
    configs.keySet().removeIf(name -> !name.contains("segment."));
    configs.putAll(PendingTopics.KEEP_ALL);
    configs.put("file.delete.delay.ms", "0");
    configs.put("tidelog.durability", "page-cache");
    return new ConfigLookup(Map.of(), 0).logSettings(ConfigurationsImage.EMPTY, configs);
  }

  /** Whether the original's retention.ms would now delete records of a restored log. */
  boolean hasExpiredRecords(PartitionLog log, long nowMs) throws IOException {
    LogSettings settings =
        new ConfigLookup(point.origin().settings(), point.origin().nodeId())
            .logSettings(stored.configs(), configsOf(log.topicPartition().topic()));
    long end = log.view().end();
    LogView.Offsets offsets = new LogView.Offsets(log.view().start(), end, end, end);
    return Retention.deletable(log.segmentInfos(), offsets, settings, nowMs).stream()
        .anyMatch(verdict -> verdict.reason() == Verdict.Reason.TIME);
  }

  /** Makes the node keep expired records until its operator removes the config. */
  void pauseRetention() {
    records.add(
        MetadataRecords.config(ConfigLookup.ALL_BROKERS, ConfigLookup.RETENTION_PAUSED, "true"));
  }

  /** Writes a snapshot and an empty log, in which this node leads every partition. */
  void write(
      MetadataDirectory directory,
      NodeIdentity node,
      Map<LogId, Integer> leaderEpochs,
      Surroundings around)
      throws IOException {
    List<ApiMessageAndVersion> all = new ArrayList<>(records);
    Set<Uuid> topics = point.topicIds();
    all.removeIf(one ->
        one.message() instanceof PartitionRecord
            || one.message() instanceof ProducerIdsRecord
            || (one.message() instanceof TopicRecord topic && !topics.contains(topic.topicId()))
            || (one.message() instanceof ConfigRecord config && isDropped(config, node.nodeId())));
    leaderEpochs.forEach((id, epoch) ->
        all.add(MetadataRecords.partition(stored, node, id.topicId(), id.index(), epoch)));
    all.add(MetadataRecords.producerIdsAfterLoss(stored, node.nodeId(), around.random()));
    all.add(Features.disableEligibleLeaderReplicas());
    Disk disk = directory.disk();
    disk.createDirectories(directory.path());
    disk.makePrivate(directory.path());
    for (String leftOver : disk.list(directory.path())) {
      disk.delete(directory.path().resolve(leftOver));
    }
    new io.tidelog.storage.checkpoint.PartitionMetadata(disk, directory.path())
        .write(TopicId.METADATA);
    SnapshotWriter.write(
        directory, around.clock(), new SnapshotName(1, 1), imageOf(all), Quorum.UNKNOWN);
    directory.createEmptyLog(1);
  }

  private static boolean isDropped(ConfigRecord config, int nodeId) {
    String resource = config.resourceName();
    if (config.resourceType() == ConfigResource.Type.TOPIC.id()) {
      return resource.equals(TierSettings.METADATA_TOPIC)
          || DROPPED_CONFIGS.matcher(config.name()).matches();
    }
    return config.resourceType() == ConfigResource.Type.BROKER.id()
        && !resource.isEmpty()
        && !resource.equals(Integer.toString(nodeId));
  }
}
