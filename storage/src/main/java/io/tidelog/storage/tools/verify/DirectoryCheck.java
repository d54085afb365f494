package io.tidelog.storage.tools.verify;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.checkpoint.PartitionFiles;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.PendingTopics;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.JournalFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Checks a data directory's own files and lists its partitions. */
final class DirectoryCheck {
  /** Written by kafka-storage.sh for the first startup. */
  private static final String BOOTSTRAP = "bootstrap.checkpoint";

  private static final String SHARE_GROUPS = "__share_group_state";
  private static final int LEAST_BYTES = "0\n0\n".length();
  private static final String TEMPORARY_SUFFIX = ".tmp";

  private final Disk disk;
  private final Path directory;
  private final DirectoryState state;
  private final FindingList findings;
  private final Map<TopicPartition, Path> folders = new TreeMap<>();
  private final Set<TopicPartition> futures = new HashSet<>();

  DirectoryCheck(Disk disk, Path directory, DirectoryState state, FindingList findings) {
    this.disk = disk;
    this.directory = directory;
    this.state = state;
    this.findings = findings;
  }

  /** Runs the checks and returns the directories of the live partitions. */
  Map<TopicPartition, Path> run() throws IOException {
    if (state.stop() == Stop.RUNNING) {
      report(
          FindingKind.IN_USE,
          directory.resolve(".lock"),
          "a lock held by another process",
          "no lock");
    }
    for (String name : disk.list(directory)) {
      look(name);
    }
    checkIdentity();
    checkMarker();
    checkPendingTopics();
    for (Kind kind : Kind.values()) {
      checkOffsets(kind);
    }
    return folders;
  }

  private void look(String name) {
    Path path = directory.resolve(name);
    Optional<PartitionFolder> folder =
        disk.isDirectory(path) && !PartitionFiles.isForeign(disk, path)
            ? PartitionFolder.parse(name)
            : Optional.empty();
    if (folder.isPresent()) {
      lookAt(folder.get(), path);
    } else if (name.equals(BOOTSTRAP)) {
      report(FindingKind.NOT_CHECKED, path, "KRaft bootstrap metadata", "any contents");
    } else if (JournalFiles.isKept(name)) {
      report(FindingKind.CUT_COPY, path, "a file of a damaged journal", "no such file");
    } else if (isOwnTemporary(name)) {
      report(FindingKind.LEFTOVER, path, "a temporary file", "no such file");
    } else if (!DirectoryFiles.has(name)) {
      reportUnknown(name, path);
    }
  }

  private static boolean isOwnTemporary(String name) {
    String stem = name.substring(0, Math.max(0, name.lastIndexOf('.')));
    return name.endsWith(TEMPORARY_SUFFIX) && (DirectoryFiles.has(stem) || stem.equals(BOOTSTRAP));
  }

  /** The name may be a broken symbolic link to a partition directory. */
  private void reportUnknown(String name, Path path) {
    try {
      if (!disk.isDirectory(path) && PartitionFolder.parse(name).isPresent()) {
        disk.sizeBytes(path);
      }
    } catch (IOException unreadable) {
      findings.add(Unreadable.finding(path, unreadable));
      return;
    }
    report(
        FindingKind.NAME_UNKNOWN,
        path,
        "an unknown name",
        "a partition, a checkpoint or meta.properties");
  }

  private void lookAt(PartitionFolder folder, Path path) {
    if (folder.state() == PartitionFolder.State.LIVE) {
      folders.put(folder.partition(), path);
      if (folder.partition().topic().equals(SHARE_GROUPS)) {
        report(FindingKind.NOT_CHECKED, path, "share group records", "any contents");
      }
    } else {
      if (folder.state() == PartitionFolder.State.FUTURE) {
        futures.add(folder.partition());
      }
      report(FindingKind.FOLDER_ASIDE, path, "a renamed partition directory", "no such directory");
    }
  }

  private void checkIdentity() {
    try {
      boolean hasKRaftMetadata = isBrokers() || state.topics().isPresent();
      if (!hasKRaftMetadata && MetaProperties.readZooKeeperIdentity(disk, directory).isPresent()) {
        report(
            FindingKind.ZOOKEEPER_DIRECTORY,
            directory.resolve(MetaProperties.FILE_NAME),
            "version=0 (ZooKeeper)",
            "version=1 (KRaft)");
      } else if (MetaProperties.isBeingRestored(disk, directory)) {
        report(
            FindingKind.RESTORE_UNFINISHED,
            directory.resolve(MetaProperties.RESTORE_FILE_NAME),
            "an unfinished restore",
            "meta.properties");
      } else if (MetaProperties.read(disk, directory).isEmpty() && isBrokers()) {
        report(
            FindingKind.IDENTITY_MISSING,
            directory.resolve(MetaProperties.FILE_NAME),
            "no such file",
            "cluster.id and node.id");
      }
    } catch (MalformedFileException damage) {
      findings.add(Malformed.finding(FindingKind.IDENTITY_UNREADABLE, damage));
    } catch (IOException unreadable) {
      findings.add(Unreadable.finding(directory.resolve(MetaProperties.FILE_NAME), unreadable));
    }
  }

  /** A directory that only the library uses needs no {@code meta.properties}. */
  private boolean isBrokers() {
    return folders.keySet().stream().anyMatch(TopicPartition.METADATA::equals);
  }

  private void checkPendingTopics() {
    try {
      new PendingTopics(disk, directory).read();
    } catch (MalformedFileException damage) {
      findings.add(Malformed.finding(FindingKind.PENDING_TOPICS_UNREADABLE, damage));
    } catch (IOException unreadable) {
      findings.add(Unreadable.finding(directory.resolve(PendingTopics.FILE_NAME), unreadable));
    }
  }

  private void checkMarker() {
    CleanShutdownMarker marker = new CleanShutdownMarker(disk, directory);
    Path file = directory.resolve(CleanShutdownMarker.FILE_NAME);
    try {
      if (marker.exists() && marker.brokerEpoch().isEmpty()) {
        report(
            FindingKind.MARKER_ODD, file, "no broker epoch", "{\"version\":0,\"brokerEpoch\":N}");
      }
    } catch (IOException unreadable) {
      findings.add(Unreadable.finding(file, unreadable));
    }
  }

  private void checkOffsets(Kind kind) {
    OffsetCheckpoint checkpoint = new OffsetCheckpoint(disk, directory, kind);
    Map<TopicPartition, Long> offsets;
    try {
      offsets = checkpoint.read();
      if (isWrittenAtShutdown(kind)) {
        checkpoint.requireWritten();
        requireWhole(kind);
      }
    } catch (MalformedFileException damage) {
      findings.add(Malformed.finding(unreadable(kind), damage));
      return;
    } catch (IOException unreadable) {
      findings.add(Unreadable.finding(directory.resolve(kind.fileName()), unreadable));
      return;
    }
    if (state.stop() != Stop.RUNNING) {
      compareNames(kind, offsets);
    }
  }

  /** A file that was truncated after its version would read as one without entries. */
  private void requireWhole(Kind kind) throws IOException {
    Path file = directory.resolve(kind.fileName());
    if (disk.exists(file) && disk.sizeBytes(file) < LEAST_BYTES) {
      findings.add(
          Finding.of(
              unreadable(kind),
              file,
              0,
              disk.sizeBytes(file) + " bytes",
              "a version, a count and an entry per partition"));
    }
  }

  /** In a directory without topics, Kafka leaves its checkpoints empty or outdated. */
  private boolean isWrittenAtShutdown(Kind kind) {
    return state.stop() == Stop.CLEAN
        && kind != Kind.CLEANER
        && (hasTopics() || kind != Kind.HIGH_WATERMARK && !isEmptyFile(kind));
  }

  private boolean hasTopics() {
    return folders.keySet().stream()
        .anyMatch(partition -> !partition.equals(TopicPartition.METADATA));
  }

  private boolean isEmptyFile(Kind kind) {
    try {
      return disk.sizeBytes(directory.resolve(kind.fileName())) == 0;
    } catch (IOException missing) {
      return false;
    }
  }

  private static FindingKind unreadable(Kind kind) {
    return switch (kind) {
      case RECOVERY_POINT -> FindingKind.RECOVERY_POINTS_UNREADABLE;
      case LOG_START -> FindingKind.STARTS_UNREADABLE;
      case HIGH_WATERMARK, CLEANER -> FindingKind.CHECKPOINT_UNREADABLE;
    };
  }

  private void compareNames(Kind kind, Map<TopicPartition, Long> offsets) {
    Path file = directory.resolve(kind.fileName());
    Set<TopicPartition> strays = new HashSet<>(offsets.keySet());
    strays.removeAll(folders.keySet());
    strays.removeAll(futures); // Kafka checkpoints a replica while it moves here
    boolean isCurrent = isWrittenAtShutdown(kind);
    for (TopicPartition stray : strays) {
      report(
          isCurrent ? FindingKind.CHECKPOINT_MISNAMED : FindingKind.CHECKPOINT_STRAY,
          file,
          "an entry for " + stray,
          "a directory of that name");
    }
    if (state.stop() == Stop.CLEAN && kind == Kind.RECOVERY_POINT && disk.exists(file)) {
      folders.keySet().stream()
          .filter(partition -> !offsets.containsKey(partition))
          .filter(partition -> !partition.equals(TopicPartition.METADATA))
          .forEach(partition ->
              report(
                  FindingKind.CHECKPOINT_LACKS,
                  file,
                  "no entry for " + partition,
                  "an entry per partition"));
    }
  }

  private void report(FindingKind kind, Path path, String found, String expected) {
    findings.add(Finding.of(kind, path, 0, found, expected));
  }
}
