package io.tidelog.tiered.inspect;

import io.tidelog.metadata.Ids;
import io.tidelog.objectstore.ObjectStore;
import io.tidelog.objectstore.owner.Claim;
import io.tidelog.objectstore.owner.NodeClaims;
import io.tidelog.objectstore.owner.Ownership;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.TieredLogs;
import io.tidelog.storage.tools.verify.VerifyListener;
import io.tidelog.tiered.layout.SegmentKey;
import io.tidelog.tiered.layout.StorageManagers;
import io.tidelog.tiered.layout.StoreOwner;
import io.tidelog.tiered.metadata.MetadataRecords;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.metadata.RemoteSegments;
import io.tidelog.tiered.metadata.SegmentCatalog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;

/**
 * Checks a remote store against {@code __remote_log_metadata} and the local logs.
 *
 * <p>Brokers may upload and delete meanwhile. So the metadata is read before and after the store is
 * listed: a segment must be complete only if it is finished in both, and an object is an orphan
 * only if neither knows it.
 */
public final class BucketCheck {

  private final RemoteTier tier;
  private final Set<Path> onlyPartitions;
  private final List<Finding> findings = new ArrayList<>();
  private final Set<Integer> absentMetadata = new TreeSet<>();

  /**
   * What a check found.
   *
   * @param segments the finished segments that were checked
   * @param bytes the size of their logs
   * @param orphanBytes the size of the objects that no metadata lists
   */
  public record Report(
      String location, List<Finding> findings, int segments, long bytes, long orphanBytes) {}

  private BucketCheck(RemoteTier tier, Set<Path> onlyPartitions) {
    this.tier = tier;
    this.onlyPartitions = onlyPartitions;
  }

  /**
   * @param onlyPartitions the partition directories to check; empty for the whole store
   * @param isDeep whether to download each segment and check its batches
   * @throws IOException if the store or the metadata cannot be read at all
   */
  public static Report run(
      RemoteTier tier, Set<Path> onlyPartitions, boolean isDeep, VerifyListener progress)
      throws IOException {
    return new BucketCheck(tier, onlyPartitions).run(isDeep, progress);
  }

  private Report run(boolean isDeep, VerifyListener progress) throws IOException {
    Map<RemoteLogSegmentId, RemoteSegment> before = listedSegments();
    Optional<ObjectStore> store = StorageManagers.storeOf(tier.manager());
    Map<String, Long> objects = store.isPresent() ? list(store.get()) : Map.of();
    if (store.isPresent()) {
      requireOwn(store.get());
      if (onlyPartitions.isEmpty()
          && before.values().stream().noneMatch(RemoteSegment::isFinished)) {
        requireOwnClaim(store.get());
      }
    }
    SegmentCheck check = new SegmentCheck(tier.manager(), objects, isDeep);
    Map<RemoteLogSegmentId, List<Finding>> doubts = new LinkedHashMap<>();
    int segments = 0;
    long bytes = 0;
    long total = before.values().stream().mapToLong(RemoteSegment::sizeBytes).sum();
    for (Map.Entry<RemoteLogSegmentId, RemoteSegment> listed : before.entrySet()) {
      RemoteSegment segment = listed.getValue();
      if (segment.isFinished() && !isOfDeletedTopic(segment.partition())) {
        doubts.put(listed.getKey(), check.of(segment));
        segments++;
        bytes += segment.sizeBytes();
        progress.progress(bytes, total);
      } else {
        String state =
            segment.isFinished() ? "a segment of a deleted topic" : segment.state().name();
        add(FindingKind.REMOTE_PENDING, check.pathOf(segment), state, "a finished segment");
      }
    }
    tier.rereadMetadata();
    Map<RemoteLogSegmentId, RemoteSegment> after = listedSegments();
    doubts.forEach((id, found) -> {
      if (after.containsKey(id) && after.get(id).isFinished()) {
        findings.addAll(found);
      }
    });
    after.putAll(before);
    long orphanBytes = reportOrphans(objects, after.keySet());
    checkLocalLogs();
    reportUnchecked(store.isPresent());
    return new Report(tier.location(), findings, segments, bytes, orphanBytes);
  }

  /** All objects of another cluster would look like orphans. */
  private void requireOwn(ObjectStore store) throws IOException {
    Optional<String> owner = StoreOwner.ownerOf(store);
    Optional<String> own =
        MetaProperties.read(tier.disk(), tier.dataDirectories().get(0))
            .map(MetaProperties::clusterId);
    if (owner.isPresent() && own.isPresent() && !owner.equals(own)) {
      throw new IOException(
          "%s belongs to the cluster %s, and this directory to %s"
              .formatted(store.location(), owner.get(), own.get()));
    }
  }

  /** Single nodes in containers share a cluster id, and differ only in their directory ids. */
  private void requireOwnClaim(ObjectStore store) throws IOException {
    MetaProperties own =
        MetaProperties.read(tier.disk(), tier.dataDirectories().get(0)).orElse(null);
    if (own == null || own.isInCluster() || own.directoryId().isEmpty()) {
      return;
    }
    Optional<Claim> last = NodeClaims.lastFor(store, own.nodeId());
    if (last.isPresent()
        && !last.get().directories().contains(own.directoryId().get().toString())) {
      throw new IOException(
          "%s %s: %s".formatted(store.location(), Ownership.REJECTED, last.get().describe()));
    }
  }

  private Map<RemoteLogSegmentId, RemoteSegment> listedSegments() throws IOException {
    List<RemoteSegments> partitions = new ArrayList<>();
    for (Path directory : onlyPartitions) {
      partitions.add(tier.segmentsOf(directory));
    }
    for (int index = 0; onlyPartitions.isEmpty() && index < tier.metadata().partitions(); index++) {
      Optional<SegmentCatalog> catalog = tier.metadata().catalog(index);
      if (catalog.isPresent()) {
        partitions.addAll(catalog.get().all());
      } else if (hasMetadataTopic()) {
        absentMetadata.add(index);
      }
    }
    Map<RemoteLogSegmentId, RemoteSegment> segments = new LinkedHashMap<>();
    for (RemoteSegments partition : partitions) {
      for (RemoteSegment segment : partition.all()) {
        segments.put(new RemoteLogSegmentId(segment.partition(), segment.id()), segment);
      }
    }
    return segments;
  }

  /** True if that is unknown. */
  private boolean hasMetadataTopic() {
    return tier.topics().map(topics -> topics.find(MetadataRecords.TOPIC).isPresent()).orElse(true);
  }

  private boolean isOfDeletedTopic(TopicIdPartition partition) {
    return tier.topics().isPresent()
        && tier.topics()
            .get()
            .find(partition.topic())
            .filter(topic -> topic.id().equals(Ids.topicId(partition.topicId())))
            .isEmpty();
  }

  /** The size of each object, by key. */
  private Map<String, Long> list(ObjectStore store) throws IOException {
    store.check();
    Map<String, Long> sizes = new HashMap<>();
    store.listAll("").forEach(object -> sizes.put(object.key(), object.sizeBytes()));
    return sizes;
  }

  private long reportOrphans(Map<String, Long> objects, Set<RemoteLogSegmentId> known)
      throws IOException {
    if (!onlyPartitions.isEmpty()) {
      return 0;
    }
    long bytes = 0;
    for (Map.Entry<String, Long> object : new TreeMap<>(objects).entrySet()) {
      String key = object.getKey();
      Optional<RemoteLogSegmentId> id = SegmentKey.parse(key).map(SegmentKey.Parsed::id);
      if (id.isEmpty() && !key.startsWith(StoreOwner.PREFIX)) {
        add(
            FindingKind.REMOTE_NAME_UNKNOWN,
            SegmentCheck.pathOf(key),
            "an unknown key",
            "the key of a segment");
      } else if (id.isPresent() && !known.contains(id.get()) && isListComplete(id.get())) {
        bytes += object.getValue();
        add(
            FindingKind.REMOTE_ORPHAN,
            Path.of(key),
            "an object of " + object.getValue() + " bytes",
            "its segment in " + MetadataRecords.TOPIC);
      }
    }
    return bytes;
  }

  private boolean isListComplete(RemoteLogSegmentId id) throws IOException {
    return tier.metadata()
        .catalog(tier.metadata().indexOf(id.topicIdPartition()))
        .map(catalog -> catalog.problem().isEmpty())
        .orElse(!hasMetadataTopic());
  }

  /** Each offset from the log start offset on must be local or remote. */
  private void checkLocalLogs() throws IOException {
    Set<Path> directories = new TreeSet<>(onlyPartitions);
    for (Path data : onlyPartitions.isEmpty() ? tier.dataDirectories() : List.<Path>of()) {
      for (Map.Entry<TopicPartition, Path> log :
          PartitionFolder.live(tier.disk(), data).entrySet()) {
        if (TieredLogs.isTiered(tier.disk(), log.getValue(), log.getKey().topic(), tier.topics())) {
          directories.add(log.getValue());
        }
      }
    }
    for (Path directory : directories) {
      try {
        checkLocalLog(directory);
      } catch (IOException unreadable) {
        add(FindingKind.REMOTE_NOT_CHECKED, directory, unreadable.getMessage(), "readable files");
      }
    }
  }

  private void checkLocalLog(Path directory) throws IOException {
    TopicIdPartition partition = tier.idOf(directory);
    if (absentMetadata.contains(tier.metadata().indexOf(partition))) {
      return;
    }
    RemoteSegments remote =
        hasMetadataTopic() ? tier.segmentsOf(directory) : new RemoteSegments(partition);
    if (!tier.prefix(directory, remote).missing().isEmpty() && hasMetadataTopic()) {
      tier.rereadMetadata(); // A broker may just have uploaded and removed a segment.
      remote = tier.segmentsOf(directory);
    }
    for (OffsetRange range : tier.prefix(directory, remote).missing()) {
      findings.add(
          new Finding(
              FindingKind.REMOTE_OFFSETS_MISSING,
              directory,
              0,
              Optional.of(range),
              "no local and no remote segment",
              "a segment with offset " + range.start()));
    }
  }

  private void reportUnchecked(boolean isListed) throws IOException {
    Path first = tier.dataDirectories().get(0);
    if (!absentMetadata.isEmpty()) {
      add(
          FindingKind.REMOTE_NOT_CHECKED,
          first,
          "no replica of the partitions %s of %s".formatted(absentMetadata, MetadataRecords.TOPIC),
          "the data directories of enough nodes");
    }
    for (int index = 0; index < tier.metadata().partitions(); index++) {
      Optional<String> problem = tier.metadata().catalog(index).flatMap(SegmentCatalog::problem);
      if (problem.isPresent()) {
        add(FindingKind.REMOTE_METADATA_INCOMPLETE, first, problem.get(), "all records");
      }
    }
    if (!isListed) {
      add(FindingKind.REMOTE_NOT_CHECKED, first, "a plugin", "a store that can list its objects");
    }
  }

  private void add(FindingKind kind, Path file, String found, String expected) {
    findings.add(new Finding(kind, file, 0, Optional.empty(), found, expected));
  }
}
