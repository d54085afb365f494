package io.tidelog.metadata.repair;

import io.tidelog.disk.Disk;
import io.tidelog.metadata.Features;
import io.tidelog.metadata.IdentityFiles;
import io.tidelog.metadata.MetadataDirectory;
import io.tidelog.metadata.MetadataLoader;
import io.tidelog.metadata.MetadataRecords;
import io.tidelog.metadata.MetadataReplay;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.metadata.Quorum;
import io.tidelog.metadata.RejectedDirectoryException;
import io.tidelog.metadata.RejectedDirectoryException.Reason;
import io.tidelog.metadata.SnapshotName;
import io.tidelog.metadata.SnapshotWriter;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.tools.repair.MetadataRenewal;
import io.tidelog.storage.tools.repair.Quarantine;
import io.tidelog.storage.tools.repair.RepairStep;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Replaces a corrupt metadata log with a snapshot and an empty log. The snapshot holds all valid
 * metadata and the topics whose partitions are on disk.
 */
public final class MetadataRebuilder implements MetadataRenewal {
  private static final Set<String> KEPT =
      Set.of(PartitionMetadata.FILE_NAME, MetadataDirectory.QUORUM_STATE);

  private final List<Path> directories;
  private final RandomGenerator random;

  /**
   * @param directories all data directories of the broker
   * @param random generates lost topic ids and the next producer id
   */
  public MetadataRebuilder(List<Path> directories, RandomGenerator random) {
    this.directories = List.copyOf(directories);
    this.random = random;
  }

  @Override
  public RepairStep plan(Disk disk, Path path) throws IOException {
    MetadataDirectory files = new MetadataDirectory(disk, path);
    NodeIdentity node = identity(disk);
    MetadataReplay salvaged = MetadataSalvage.read(files, MetadataLoader.recoveryPoint(disk, path));
    MetadataImage known =
        with(salvaged.image(), salvaged, Features.initialRecords(salvaged.image(), List.of()));
    requireAllDirectories(known, node);
    OrphanedTopics found = new OrphanedTopics(disk, node, random);
    found.compareWith(known, salvaged);
    List<ApiMessageAndVersion> records = new ArrayList<>();
    boolean isLossy = !salvaged.lost().isEmpty() || !found.created().isEmpty();
    if (isLossy) {
      records.addAll(afterLoss(known, node.nodeId()));
    }
    records.addAll(found.records());
    MetadataImage all = with(known, salvaged, records);
    RetainAllConfigs keeping = new RetainAllConfigs(all);
    MetadataImage next = isLossy ? with(all, salvaged, keeping.records()) : all;
    return new RepairStep(
        RepairStep.Kind.RENEW_METADATA,
        path,
        sentence(salvaged, found, next) + (isLossy ? "; " + keeping.sentence() : ""),
        salvaged.lost(),
        quarantine -> write(files, next, salvaged.quorum(), quarantine));
  }

  private NodeIdentity identity(Disk disk) throws IOException {
    return IdentityFiles.read(disk, directories, OptionalInt.empty())
        .orElseThrow(() -> IdentityFiles.missing(directories.get(0)));
  }

  /** Records that make the image safe whichever records were lost. */
  private List<ApiMessageAndVersion> afterLoss(MetadataImage known, int nodeId) {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    records.add(MetadataRecords.producerIdsAfterLoss(known, nodeId, random));
    if (!known.cluster().brokers().containsKey(nodeId)) {
      records.addAll(MetadataRecords.leaderElections(known, nodeId, true));
      records.add(Features.disableEligibleLeaderReplicas());
    }
    return records;
  }

  /** Applies the records at one new offset, so that no offset stands for two different states. */
  private static MetadataImage with(
      MetadataImage image, MetadataReplay salvaged, List<ApiMessageAndVersion> records) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
    records.forEach(record -> delta.replay(record.message()));
    MetadataProvenance last = image.provenance();
    return delta.apply(
        new MetadataProvenance(
            salvaged.end(),
            Math.max(1, last.lastContainedEpoch()),
            Math.max(0, last.lastContainedLogTimeMs()),
            true));
  }

  /** An omitted directory may hold topics that the rebuild would lose. */
  private void requireAllDirectories(MetadataImage image, NodeIdentity node)
      throws RejectedDirectoryException {
    BrokerRegistration broker = image.cluster().brokers().get(node.nodeId());
    if (broker != null && !node.directoryIds().values().containsAll(broker.directories())) {
      throw new RejectedDirectoryException(
          Reason.MISSING_LOG_DIR,
          "The broker has %d data directories, but these %d do not include all of them: %s. Pass all of them, because the others may hold topics."
              .formatted(broker.directories().size(), directories.size(), directories));
    }
  }

  private static String sentence(
      MetadataReplay salvaged, OrphanedTopics found, MetadataImage next) {
    StringBuilder text =
        new StringBuilder("replace the metadata log with a new snapshot (topics: ");
    text.append(next.topics().topicsByName().size()).append(')');
    if (!salvaged.lost().isEmpty()) {
      text.append("; the changes in the lost records are undone");
    }
    if (!found.created().isEmpty()) {
      text.append(
              "; topics recreated from their partition directories alone, with configs that keep every record: ")
          .append(String.join(", ", found.created()));
    }
    return text.toString();
  }

  private static void write(
      MetadataDirectory files, MetadataImage image, Quorum quorum, Quarantine quarantine)
      throws IOException {
    Disk disk = files.disk();
    List<Path> old =
        disk.list(files.path()).stream()
            .filter(name -> !KEPT.contains(name))
            .map(files.path()::resolve)
            .toList();
    for (Path file : old) {
      quarantine.keep(file);
    }
    MetadataProvenance last = image.provenance();
    SnapshotName name = new SnapshotName(last.lastContainedOffset() + 1, last.lastContainedEpoch());
    InstantSource then = InstantSource.fixed(Instant.ofEpochMilli(last.lastContainedLogTimeMs()));
    SnapshotWriter.write(files, then, name, image, quorum);
    for (Path file : old) {
      if (disk.exists(
          file)) { // An interrupted run may have left a partial snapshot, which is gone now.
        disk.delete(file);
      }
    }
    files.createEmptyLog(name.endOffset());
  }
}
