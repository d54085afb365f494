package io.tidelog.storage.tools.verify;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks that the given directories are consistent: they belong to the same node, no partition is
 * in two of them, a topic's partitions share its id, and no partition that the metadata lists is
 * missing.
 */
final class AgreementCheck {
  private final Disk disk;
  private final FindingList findings;
  private final Map<Path, MetaProperties> identities = new LinkedHashMap<>();
  private final Map<Path, DirectoryState> states = new LinkedHashMap<>();

  AgreementCheck(Disk disk, FindingList findings) {
    this.disk = disk;
    this.findings = findings;
  }

  /** Adds a data directory. */
  void addDirectory(Path directory, DirectoryState state) {
    states.put(directory, state);
    try {
      MetaProperties.read(disk, directory)
          .ifPresent(identity -> identities.put(directory, identity));
    } catch (IOException toldByDirectoryCheck) {
      // DirectoryCheck has already reported the unreadable file.
    }
  }

  /** Compares all added directories, and these partitions. */
  void compare(List<PartitionContext> partitions) throws IOException {
    compareIdentities(partitions.stream().anyMatch(partition -> !partition.isMetadata()));
    // Two brokers have replicas of the same partitions, and neither may be removed.
    if (identities.values().stream().map(MetaProperties::nodeId).distinct().count() <= 1) {
      reportDoubles(partitions);
    }
    compareTopicIds(partitions);
    reportMissing();
  }

  /** Reports partitions that are in the metadata and in a checkpoint, but have no directory. */
  private void reportMissing() throws IOException {
    Set<TopicPartition> here = new HashSet<>();
    for (Path directory : states.keySet()) {
      for (String name : disk.list(directory)) {
        PartitionFolder.parse(name).map(PartitionFolder::partition).ifPresent(here::add);
      }
    }
    states.forEach((directory, state) ->
        state.saved().stream()
            .flatMap(saved -> saved.partitions().stream())
            .filter(partition -> !here.contains(partition) && isInMetadata(partition, state))
            .forEach(partition -> reportMissing(partition, directory, state)));
  }

  private static boolean isInMetadata(TopicPartition partition, DirectoryState state) {
    return state
        .topics()
        .flatMap(topics -> topics.find(partition.topic()))
        .filter(topic -> partition.partition() < topic.partitions())
        .isPresent();
  }

  private void reportMissing(TopicPartition partition, Path directory, DirectoryState state) {
    state
        .known(partition)
        .filter(known -> known.reached() > 0)
        .ifPresent(known ->
            findings.add(
                Finding.of(
                        FindingKind.FOLDER_MISSING,
                        directory.resolve(partition.folderName()),
                        0,
                        "no such directory",
                        "a partition directory with records up to offset " + (known.reached() - 1))
                    .about(Math.max(0, known.start()), known.reached())));
  }

  private void compareIdentities(boolean isBroker) {
    Map<TopicId, Path> ids = new HashMap<>();
    Optional<Map.Entry<Path, MetaProperties>> first = identities.entrySet().stream().findFirst();
    identities.forEach((directory, identity) -> {
      MetaProperties other = first.orElseThrow().getValue();
      compare("cluster.id", directory, identity.clusterId(), other.clusterId());
      compare("node.id", directory, identity.nodeId(), other.nodeId());
      compareWithMetadata(directory, identity.nodeId(), isBroker);
      identity.directoryId().ifPresent(id -> reportIfTaken(id, directory, ids));
    });
  }

  private void compare(String key, Path directory, Object found, Object expected) {
    if (!Objects.equals(found, expected)) {
      Path first = identities.keySet().iterator().next();
      report(
          FindingKind.IDENTITY_WRONG,
          directory.resolve(MetaProperties.FILE_NAME),
          key + " " + found,
          "%s, as in %s".formatted(expected, first.resolve(MetaProperties.FILE_NAME)));
    }
  }

  private void compareWithMetadata(Path directory, int nodeId, boolean isBroker) {
    Set<Integer> brokers =
        states.get(directory).topics().map(TopicCatalog::brokers).orElse(Set.of());
    // A controller-only node has no partitions, and the metadata does not list it as a broker.
    if (isBroker && !brokers.isEmpty() && !brokers.contains(nodeId)) {
      report(
          FindingKind.IDENTITY_WRONG,
          directory.resolve(MetaProperties.FILE_NAME),
          "node.id " + nodeId,
          "one of %s, the broker ids in the cluster metadata".formatted(brokers));
    }
  }

  private void reportIfTaken(TopicId id, Path directory, Map<TopicId, Path> ids) {
    Path other = ids.putIfAbsent(id, directory);
    if (other != null) {
      report(
          FindingKind.IDENTITY_WRONG,
          directory.resolve(MetaProperties.FILE_NAME),
          "directory.id " + id,
          "a unique id, but " + other.resolve(MetaProperties.FILE_NAME) + " has the same");
    }
  }

  private void reportDoubles(List<PartitionContext> partitions) {
    Map<TopicPartition, Path> folders = new HashMap<>();
    for (PartitionContext context : partitions) {
      Path folder = context.files().folder();
      Path other = folders.put(context.partition(), folder);
      if (other != null) {
        report(
            FindingKind.PARTITION_TWICE,
            folder,
            "the same partition as " + other,
            "one directory per partition");
      }
    }
  }

  /** If the cluster metadata is known, each partition is compared with that instead. */
  private void compareTopicIds(List<PartitionContext> partitions) {
    Map<String, Map<TopicId, List<Path>>> topics = new TreeMap<>();
    for (PartitionContext context : partitions) {
      if (context.facts().isEmpty() && context.state().stop() != Stop.RUNNING) {
        Path folder = context.files().folder();
        idIn(folder)
            .ifPresent(id ->
                topics
                    .computeIfAbsent(context.partition().topic(), t -> new LinkedHashMap<>())
                    .computeIfAbsent(id, i -> new ArrayList<>())
                    .add(folder));
      }
    }
    topics.values().forEach(this::reportFewer);
  }

  private Optional<TopicId> idIn(Path folder) {
    try {
      return new PartitionMetadata(disk, folder).read();
    } catch (IOException toldByFolderCheck) {
      return Optional.empty();
    }
  }

  /** The id that most partitions have counts as correct. In a tie the first one wins. */
  private void reportFewer(Map<TopicId, List<Path>> folders) {
    TopicId right =
        Collections.max(
                folders.entrySet(), Comparator.comparingInt(entry -> entry.getValue().size()))
            .getKey();
    folders.forEach((id, wrong) -> {
      if (!id.equals(right)) {
        for (Path folder : wrong) {
          report(
              FindingKind.TOPIC_ID_WRONG,
              folder.resolve(PartitionMetadata.FILE_NAME),
              "topic id " + id,
              "%s, as in %s".formatted(right, folders.get(right).get(0).getFileName()));
        }
      }
    });
  }

  private void report(FindingKind kind, Path path, String found, String expected) {
    findings.add(Finding.of(kind, path, 0, found, expected));
  }
}
