package io.tidelog.backup;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.RestoreMark;
import io.tidelog.backup.format.SecretBox;
import io.tidelog.backup.restore.PointReader;
import io.tidelog.backup.restore.Restore;
import io.tidelog.backup.restore.RestoredMetadata;
import io.tidelog.config.BackupSettings;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.objectstore.StoreWatch;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a single node that has lost its disk from serving as an empty broker, whose records no
 * backup would hold. In a cluster, a new directory is normal, and the other nodes fill it.
 */
final class EmptyStart {
  private static final Logger LOG = LoggerFactory.getLogger(EmptyStart.class);
  private static final List<String> CHOICES = List.of("refuse", "restore", "take-over", "start");

  /** Of each attempt to ask. A store that is down must not keep a new node from starting. */
  private static final String TIMEOUT_MS = "2000";

  private EmptyStart() {}

  static void check(ServerSettings settings, List<Path> directories, Surroundings around)
      throws IOException {
    String choice = settings.text(BackupSettings.ON_EMPTY).trim();
    if (!CHOICES.contains(choice)) {
      throw new IllegalArgumentException(BackupSettings.ON_EMPTY + " must be one of " + CHOICES);
    }
    if (settings.isCluster()
        || choice.equals("start")
        || !isNew(around.disk(), directories, !choice.equals("refuse"))) {
      return;
    }
    if (choice.equals("refuse")) {
      refuseIfBackedUp(settings, directories.get(0), around.disk());
      return;
    }
    try (Archive archive = Archive.of(settings.explicit(), around.disk())) {
      archive.requireOutside(directories);
      Archive.Head head = archive.head().orElse(null);
      if (head == null) {
        LOG.warn(
            "{} has no restore point, so the node starts empty. If it should have one, check that it is mounted.",
            archive.location());
      } else {
        restore(archive, head, settings, directories.get(0), choice.equals("take-over"), around);
      }
    }
  }

  private static boolean isNew(Disk disk, List<Path> directories, boolean resumes)
      throws IOException {
    for (Path directory : directories) {
      if (MetaProperties.isBeingRestored(disk, directory)) {
        return resumes;
      }
      if (disk.isDirectory(directory)
          && disk.list(directory).stream()
              .anyMatch(name -> PartitionFolder.parse(name).isPresent())) {
        return false;
      }
    }
    return true;
  }

  private static void refuseIfBackedUp(ServerSettings settings, Path directory, Disk disk)
      throws IOException {
    Map<String, String> impatient = new HashMap<>(settings.explicit());
    impatient.put(BackupSettings.PREFIX + "timeout.ms", TIMEOUT_MS);
    String location;
    try (Archive archive = Archive.of(impatient, disk)) {
      location = archive.hasPoints() ? archive.location() : null;
    } catch (IOException e) {
      LOG.warn(
          "The data directory is new, and it is unknown whether its backup has restore points: {}",
          StoreWatch.describe(e));
      return;
    }
    if (location != null) {
      throw new IOException(
          "%s is new, but %s has restore points. Restore them with `tidelog restore --config FILE --data %s --take-over --execute`, or use another location. %s lets startup do that."
              .formatted(directory, location, directory, BackupSettings.ON_EMPTY));
    }
  }

  private static IOException needsDecision(Archive archive, Point point, String reason) {
    return new IOException(
        "Restore point %d of %s needs a decision: %s. Run `tidelog restore`."
            .formatted(point.number(), archive.location(), reason));
  }

  private static void restore(
      Archive archive,
      Archive.Head head,
      ServerSettings settings,
      Path directory,
      boolean takesOver,
      Surroundings around)
      throws IOException {
    long begun = RestoreMark.inProgress(around.disk(), directory).number().orElse(-1L);
    boolean resumes = head.listed().stream().anyMatch(one -> one.number() == begun);
    Point point = archive.point(resumes ? begun : head.lastNumber());
    Optional<SecretBox> key = SecretBox.of(settings.explicit());
    if (!point.lags().isEmpty()) {
      throw needsDecision(archive, point, "a partition lags in it");
    } else if (point.secrets() != null && key.isEmpty()) {
      throw needsDecision(archive, point, "it needs " + BackupSettings.SECRETS_KEY);
    } else if (point.lacksSecrets() && !settings.flag(BackupSettings.WITHOUT_SECRETS)) {
      throw needsDecision(archive, point, "it lacks the users and other secrets of its node");
    } else if (point.client().isPresent()) {
      throw needsDecision(
          archive, point, "it is a copy of another cluster, and lacks what a client cannot read");
    }
    LOG.warn(
        "{} is new, so it is restored from point {} of {}, written at {}",
        directory,
        point.number(),
        archive.location(),
        Instant.ofEpochMilli(point.timeMs()));
    PointReader reader = new PointReader(archive, point, null);
    new Restore(reader, new RestoredMetadata(reader, key), around.disk(), directory)
        .run(
            settings.explicit().containsKey("node.id")
                ? settings.integer("node.id")
                : point.origin().nodeId(),
            takesOver,
            new Surroundings(
                around.disk(),
                around.clock(),
                around.random(),
                ThreadScheduler.start(2, LOG::error),
                StoreEvents.SILENT),
            new Restore.Listener() {
              @Override
              public void restored(long bytes, long totalBytes) {}

              @Override
              public void pausesRetention(Set<String> topics) {
                LOG.warn(
                    "The restore sets tidelog.retention.paused, because retention would delete restored records of {}",
                    topics);
              }

              @Override
              public void lacks(LogId log, long from, long to) {
                LOG.warn(
                    "{} lacks the offsets {} to {}, which were lost before their backup",
                    log,
                    from,
                    to - 1);
              }
            });
  }
}
