package io.tidelog.storage.tools.verify;

import io.tidelog.disk.Disk;
import io.tidelog.storage.ids.TopicId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The topics and brokers in the cluster metadata. Used by many threads. */
@FunctionalInterface
public interface TopicCatalog {

  /** Returns a topic; empty if the metadata has none of this name. */
  Optional<TopicFacts> find(String topic);

  /** Whether the first offsets of a topic may be in a remote store. */
  default boolean isTiered(String topic) {
    return false;
  }

  /** Whether the metadata still records the deletion of a topic with this id. */
  default boolean wasDeleted(TopicId id) {
    return false;
  }

  /** The ids of the brokers that the metadata lists, as registered brokers or as replicas. */
  default Set<Integer> brokers() {
    return Set.of();
  }

  /** Where a catalog comes from: only a broker can read the metadata log. */
  @FunctionalInterface
  interface Source {
    Source NONE = (disk, directories) -> Optional.empty();

    /**
     * Reads the metadata in one broker's data directories, and changes nothing.
     *
     * @return empty if none of them has a metadata log
     * @throws LostMetadataException if metadata is lost, so that the broker would not start
     * @throws IOException if it cannot be read or decoded
     */
    Optional<TopicCatalog> read(Disk disk, List<Path> directories) throws IOException;
  }

  /**
   * What a check needs to know of a topic.
   *
   * @param id the topic's id
   * @param partitions how many it has
   * @param cleanup what may be removed from its logs
   * @param indexIntervalBytes bytes of log per index entry
   */
  record TopicFacts(TopicId id, int partitions, Cleanup cleanup, int indexIntervalBytes) {}

  /** What may be removed from a log. */
  enum Cleanup {
    /** Whole segments at its start. */
    DELETE,
    /** Records anywhere, if a later one has their key. */
    COMPACT
  }
}
