package io.tidelog.storage.tools.repair;

import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.tools.repair.RepairStep.Kind;
import io.tidelog.storage.tools.verify.TopicCatalog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Restores {@code partition.metadata} from the KRaft metadata or the topic's other partitions. The
 * id of the metadata log is a constant.
 */
final class TopicIdRepair {
  private final Collection<Target> all;
  private final Optional<TopicCatalog> topics;

  /**
   * @param all the partitions in the directory
   * @param topics the cluster metadata, if known
   */
  TopicIdRepair(Collection<Target> all, Optional<TopicCatalog> topics) {
    this.all = all;
    this.topics = topics;
  }

  /**
   * The step; empty if the id is unknown. A valid but entirely different id is kept, because the
   * records then belong to another topic.
   */
  Optional<RepairStep> of(Target target) throws IOException {
    Path file = target.folder().resolve(PartitionMetadata.FILE_NAME);
    Optional<TopicId> found = idOf(target);
    return known(target)
        .filter(right -> found.isEmpty() || found.get().isAlmost(right))
        .map(id ->
            RepairStep.of(
                Kind.RESTORE_TOPIC_ID,
                file,
                "rewrite the file with topic id " + id,
                quarantine -> {
                  quarantine.keep(file);
                  new PartitionMetadata(target.disk(), target.folder()).write(id);
                }));
  }

  private Optional<TopicId> known(Target target) throws IOException {
    if (target.partition().equals(TopicPartition.METADATA)) {
      return Optional.of(TopicId.METADATA);
    }
    Optional<TopicId> saved =
        topics
            .flatMap(catalog -> catalog.find(target.partition().topic()))
            .map(TopicCatalog.TopicFacts::id);
    return saved.isPresent() ? saved : ofSiblings(target);
  }

  private Optional<TopicId> ofSiblings(Target target) throws IOException {
    Set<TopicId> found = new HashSet<>();
    for (Target other : all) {
      if (other.partition().topic().equals(target.partition().topic())
          && !other.folder().equals(target.folder())) {
        idOf(other).ifPresent(found::add);
      }
    }
    return found.size() == 1 ? Optional.of(found.iterator().next()) : Optional.empty();
  }

  private static Optional<TopicId> idOf(Target other) throws IOException {
    try {
      return new PartitionMetadata(other.disk(), other.folder()).read();
    } catch (MalformedFileException damaged) {
      return Optional.empty();
    }
  }
}
