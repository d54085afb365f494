package io.tidelog.metadata;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.NewDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Kafka's {@code bootstrap.checkpoint}: the records with which the first active controller of a new
 * cluster begins the metadata log.
 *
 * @param directory the one that will hold the metadata log
 */
public record BootstrapFile(Disk disk, Path directory) {
  /** Whether the directory has no metadata yet. A node that waited in vain left an empty log. */
  public boolean isStillRead() throws IOException {
    MetadataDirectory log = MetadataDirectory.in(disk, directory);
    return !disk.isDirectory(log.path()) || (log.snapshots().isEmpty() && log.read().end() == 0);
  }

  /** Adds or replaces these credentials, atomically and durably, and returns the file. */
  public Path addUsers(List<UserScramCredentialRecord> users, InstantSource clock)
      throws IOException {
    List<ApiMessageAndVersion> records =
        new ArrayList<>(MetadataDirectory.in(disk, directory).readBootstrapFile());
    if (records.isEmpty()) {
      records.addAll(Features.ofNewCluster());
    }
    for (UserScramCredentialRecord user : users) {
      records.removeIf(record ->
          record.message() instanceof UserScramCredentialRecord old
              && old.name().equals(user.name())
              && old.mechanism() == user.mechanism());
      records.add(MetadataRecords.version0(user));
    }
    Path file = directory.resolve(MetadataDirectory.BOOTSTRAP_FILE);
    Path unfinished = directory.resolve(MetadataDirectory.BOOTSTRAP_FILE + ".tmp");
    NewDirectory.createDurably(disk, directory);
    if (disk.exists(unfinished)) {
      disk.delete(unfinished);
    }
    try (DiskFile created = disk.create(unfinished)) {
      SnapshotWriter.write(created, clock, records);
      created.sync();
    }
    disk.rename(unfinished, file);
    disk.syncDirectory(directory);
    return file;
  }
}
