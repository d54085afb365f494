package io.tidelog.metadata;

import io.tidelog.storage.checkpoint.MetaProperties;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;

/**
 * The contents of {@code meta.properties} in the data directories.
 *
 * @param clusterId cluster.id, usually 22 characters of URL-safe base64
 * @param nodeId node.id
 * @param directoryIds the directory.id of each data directory
 */
public record NodeIdentity(String clusterId, int nodeId, Map<Path, Uuid> directoryIds) {
  public NodeIdentity {
    directoryIds = Map.copyOf(directoryIds);
  }

  /** The first of the files by name, for error messages. */
  Path file() {
    return Collections.min(directoryIds.keySet()).resolve(MetaProperties.FILE_NAME);
  }

  /**
   * The directory id for the record of a new partition. With several directories it is UNASSIGNED,
   * because the store chooses the directory later.
   */
  Uuid directoryOfNewPartitions() {
    return directoryIds.size() == 1
        ? directoryIds.values().iterator().next()
        : DirectoryId.UNASSIGNED;
  }
}
