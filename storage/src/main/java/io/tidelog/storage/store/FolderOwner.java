package io.tidelog.storage.store;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Determines the topic id of a partition directory. If {@code partition.metadata} is corrupt, the
 * id comes from the cluster metadata, by name. A different valid id means that the directory
 * belongs to another topic.
 */
final class FolderOwner {
  private final Surroundings around;
  private final Path folder;
  private final PartitionMetadata file;

  FolderOwner(Surroundings around, Path folder) {
    this.around = around;
    this.folder = folder;
    this.file = new PartitionMetadata(around.disk(), folder);
  }

  /**
   * Returns the topic id, or {@link TopicId#ZERO} if it is unknown.
   *
   * @param expected the id in the cluster metadata, or {@link TopicId#ZERO}
   */
  TopicId find(TopicId expected) throws IOException {
    String damage;
    try {
      Optional<TopicId> found = file.read();
      if (found.isPresent() && !found.get().isAlmost(expected)) {
        return found.get();
      }
      if (found.isEmpty() && expected.equals(TopicId.ZERO)) {
        return TopicId.ZERO; // The directory never had a topic id.
      }
      if (found.isEmpty() && !hasRecords()) {
        file.write(expected); // The directory was only just created.
        return expected;
      }
      damage =
          found
              .map(id -> "has a partition.metadata with the corrupt topic id " + id)
              .orElse("has no partition.metadata");
    } catch (MalformedFileException malformed) {
      damage = "has an unreadable partition.metadata (" + malformed.finding() + ")";
    }
    if (expected.equals(TopicId.ZERO)) {
      tell(folder + " " + damage + ", and no topic of that name exists; restore the file");
      return TopicId.ZERO;
    }
    file.write(expected);
    tell(folder + " " + damage + "; the file was rewritten with topic id " + expected);
    return expected;
  }

  private boolean hasRecords() throws IOException {
    Disk disk = around.disk();
    for (String name : disk.list(folder)) {
      if (SegmentFiles.baseOffset(name, SegmentFiles.LOG).isPresent()
          && disk.sizeBytes(folder.resolve(name)) > 0) {
        return true;
      }
    }
    return false;
  }

  private void tell(String sentence) {
    around.events().happened(StoreEvents.Kind.REPAIRED, sentence);
  }
}
