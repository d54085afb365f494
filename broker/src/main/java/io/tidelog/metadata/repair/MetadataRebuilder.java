package io.tidelog.metadata.repair;

import io.tidelog.checkpoint.PartitionMetadata;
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
import io.tidelog.repair.MetadataRenewal;
import io.tidelog.repair.Quarantine;
import io.tidelog.repair.RepairStep;
import io.tidelog.segment.SegmentFiles;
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
 * Begins the metadata log anew: with a snapshot of all that is sound in it and of the topics whose
 * partitions lie in the data directories, and an empty log after it, as after any snapshot.
 */
public final class MetadataRebuilder implements MetadataRenewal {
  private static final Set<String> KEPT =
      Set.of(PartitionMetadata.FILE_NAME, MetadataDirectory.QUORUM_STATE);

  private static final List<String> EMPTY_LOG =
      List.of(SegmentFiles.LOG, SegmentFiles.OFFSET_INDEX, SegmentFiles.TIME_INDEX);

  private final List<Path> directories;
  private final RandomGenerator random;

  /**
   * @param directories all data directories of the broker
   * @param random gives ids to topics that have lost theirs, and says where producer ids go on
   */
  public MetadataRebuilder(List<Path> directories, RandomGenerator random) {
    this.directories = List.copyOf(directories);
    this.random = random;
  }

  @Override
  public RepairStep plan(Disk disk, Path folder) throws IOException {
    MetadataDirectory files = new MetadataDirectory(disk, folder);
    NodeIdentity node = identity(disk);
    MetadataReplay left = MetadataSalvage.read(files, MetadataLoader.notedEnd(disk, folder));
    MetadataImage known =
        with(left.image(), left, Features.initialRecords(left.image(), List.of()));
    requireAllDirectories(known, node);
    FoundTopics found = new FoundTopics(disk, node, random);
    found.compareWith(known, left);
    List<ApiMessageAndVersion> records = new ArrayList<>();
    boolean isLossy = !left.lost().isEmpty() || !found.created().isEmpty();
    if (isLossy) {
      records.addAll(afterLoss(known, node.nodeId()));
    }
    records.addAll(found.records());
    MetadataImage all = with(known, left, records);
    KeepingConfigs keeping = new KeepingConfigs(all);
    MetadataImage next = isLossy ? with(all, left, keeping.records()) : all;
    return new RepairStep(
        RepairStep.Kind.RENEW_METADATA,
        folder,
        sentence(left, found, next) + (isLossy ? "; " + keeping.sentence() : ""),
        left.lost(),
        quarantine -> write(files, next, left.quorum(), quarantine));
  }

  private NodeIdentity identity(Disk disk) throws IOException {
    return IdentityFiles.read(disk, directories, OptionalInt.empty())
        .orElseThrow(() -> IdentityFiles.missing(directories.get(0)));
  }

  /** What must be right whichever records are lost. */
  private List<ApiMessageAndVersion> afterLoss(MetadataImage known, int nodeId) {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    // The lost records may have reserved any number of producer ids, even by an earlier repair.
    // A large random jump avoids all of them.
    long nextProducerId =
        known.producerIds().nextProducerId() + random.nextLong(1L << 32, 1L << 48);
    records.add(MetadataRecords.producerIds(nodeId, nextProducerId));
    if (!known.cluster().brokers().containsKey(nodeId)) {
      records.addAll(MetadataRecords.leaderElections(known, nodeId, true));
      records.add(Features.disableEligibleLeaderReplicas());
    }
    return records;
  }

  /** One more record adds them, as it were: so no offset stands for two states. */
  private static MetadataImage with(
      MetadataImage image, MetadataReplay left, List<ApiMessageAndVersion> records) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
    records.forEach(record -> delta.replay(record.message()));
    MetadataProvenance last = image.provenance();
    return delta.apply(
        new MetadataProvenance(
            left.end(),
            Math.max(1, last.lastContainedEpoch()),
            Math.max(0, last.lastContainedLogTimeMs()),
            true));
  }

  /** Topics may lie in the others alone. */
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

  private static String sentence(MetadataReplay left, FoundTopics found, MetadataImage next) {
    StringBuilder text = new StringBuilder("begin it anew with a snapshot (topics: ");
    text.append(next.topics().topicsByName().size()).append(')');
    if (!left.lost().isEmpty()) {
      text.append("; what the lost records altered is as it was before them");
    }
    if (!found.created().isEmpty()) {
      text.append("; known by their folders alone, with configs that keep every record: ")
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
      if (disk.exists(file)) { // but for what an interrupted run had begun to write
        disk.delete(file);
      }
    }
    for (String suffix : EMPTY_LOG) {
      disk.create(SegmentFiles.path(files.path(), name.endOffset(), suffix)).close();
    }
    disk.syncDirectory(files.path());
  }
}
