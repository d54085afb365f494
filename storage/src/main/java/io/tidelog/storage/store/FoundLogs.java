package io.tidelog.storage.store;

import io.tidelog.disk.NotAFileException;
import io.tidelog.storage.checkpoint.PartitionFiles;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.LogSurroundings;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.loss.LossState.End;
import io.tidelog.storage.recovery.InterruptedSwaps;
import io.tidelog.storage.recovery.KnownState;
import io.tidelog.storage.recovery.Listing;
import io.tidelog.storage.recovery.LogOpener;
import io.tidelog.storage.recovery.StrayLogs;
import io.tidelog.storage.runtime.ParallelWork;
import io.tidelog.storage.scan.CorruptLogException;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Opens the logs in a store's data directories. */
final class FoundLogs {
  private final StoreSettings settings;
  private final Surroundings around;
  private final LogSurroundings logSurroundings;
  private final Map<TopicPartition, PartitionLog> logs;

  /**
   * @param logs receives the opened logs
   */
  FoundLogs(
      StoreSettings settings,
      Surroundings around,
      LogSurroundings logSurroundings,
      Map<TopicPartition, PartitionLog> logs) {
    this.settings = settings;
    this.around = around;
    this.logSurroundings = logSurroundings;
    this.logs = logs;
  }

  /** Opens all logs. If this throws, some logs may already be open. */
  void open(List<DataDirectory> directories) throws IOException {
    InterruptedMoves.settle(around, directories);
    // A single recovery thread gives tests a deterministic order of disk calls.
    int atOnce = settings.recoveryThreads() == 1 ? 1 : directories.size();
    try (ParallelWork work = ParallelWork.start(around.platform(), atOnce)) {
      for (DataDirectory directory : directories) {
        work.add(() -> openFolders(directory, directories));
      }
    }
    for (DataDirectory directory : directories) {
      openMissing(directory);
    }
    reportLostTails();
  }

  private void openFolders(DataDirectory directory, List<DataDirectory> all) throws IOException {
    try (ParallelWork work = ParallelWork.start(around.platform(), settings.recoveryThreads())) {
      for (String name : around.disk().list(directory.path())) {
        Optional<PartitionFolder> folder = PartitionFolder.parse(name);
        if (folder.isPresent()) {
          work.add(() -> openFolder(directory, name, folder.get(), all));
        }
      }
    }
  }

  private void reportLostTails() {
    List<String> ends =
        logs.values().stream()
            .filter(log -> !log.isClosed() && LogHealing.of(log).end() == End.TAIL_LOST)
            .map(log -> log.topicPartition() + " at offset " + log.view().end())
            .sorted()
            .toList();
    if (!ends.isEmpty()) {
      String line = "Unflushed data was lost in a crash or power cut. These logs now end earlier: ";
      logSurroundings.host().repaired(line + String.join(", ", ends));
    }
  }

  /**
   * Recreates the missing directories of topics that still exist. Each log continues at its
   * checkpointed offset, so that no offset is reused.
   */
  private void openMissing(DataDirectory directory) throws IOException {
    for (TopicPartition partition : directory.missing()) {
      boolean isKnown = !settings.topicIds().apply(partition).equals(TopicId.ZERO);
      if (isKnown && !logs.containsKey(partition)) {
        Path folder = directory.path().resolve(partition.folderName());
        PartitionFolder.create(around.disk(), folder);
        around.disk().syncDirectory(directory.path());
        directory.found(new PartitionFolder(partition, PartitionFolder.State.LIVE));
        openLog(directory, folder, partition);
      }
    }
  }

  private void openFolder(
      DataDirectory directory, String name, PartitionFolder folder, List<DataDirectory> all)
      throws IOException {
    Path path = directory.path().resolve(name);
    if (!around.disk().isDirectory(path)) {
      openFile(directory, path, folder);
      return;
    }
    if (settings.topicIds().apply(folder.partition()).equals(TopicId.ZERO)
        && PartitionFiles.isForeign(around.disk(), path)) {
      return;
    }
    directory.found(folder);
    if (settings.isInCluster() && folder.partition().equals(TopicPartition.METADATA)) {
      return;
    }
    switch (folder.state()) {
      case LIVE -> {
        directory.adoptIfMoved(folder.partition(), all);
        openLog(directory, path, folder.partition());
      }
      case DELETED -> DeletedFolder.remove(around.disk(), path);
      case FUTURE, STRAY ->
          around
              .events()
              .happened(
                  StoreEvents.Kind.REPAIRED,
                  path + " is a stray or future partition directory and is ignored");
    }
  }

  /** Ignores a plain file, unless it has the name of a partition that should be here. */
  private void openFile(DataDirectory directory, Path path, PartitionFolder folder)
      throws IOException {
    TopicId expected = settings.topicIds().apply(folder.partition());
    if (folder.state() == PartitionFolder.State.LIVE && !expected.equals(TopicId.ZERO)) {
      directory.found(folder);
      add(unread(directory, folder.partition(), path, whatIsThere(path)));
    }
  }

  private NotAFileException whatIsThere(Path path) throws IOException {
    try {
      around.disk().sizeBytes(path);
      return NotAFileException.file(path);
    } catch (NotAFileException other) {
      return other;
    }
  }

  private void openLog(DataDirectory directory, Path path, TopicPartition partition)
      throws IOException {
    try {
      KnownState known = directory.known(partition);
      LogSettings logSettings = settings.logSettings().apply(partition);
      TopicId topicId = new FolderOwner(around, path).find(settings.topicIds().apply(partition));
      Listing settled = InterruptedSwaps.settle(logSurroundings.segmentSetting(path, logSettings));
      Listing listing =
          new StrayLogs(around.disk(), path, known.end())
              .putRight(settled, logSurroundings.host()::repaired);
      PartitionLog.Identity identity = new PartitionLog.Identity(partition, topicId, path);
      add(LogOpener.open(identity, logSurroundings, logSettings, known, listing));
    } catch (NotAFileException | CorruptLogException unusable) {
      add(unread(directory, partition, path, unusable));
    }
  }

  private PartitionLog unread(
      DataDirectory directory, TopicPartition partition, Path path, IOException why)
      throws IOException {
    PartitionLog.Identity identity =
        new PartitionLog.Identity(partition, settings.topicIds().apply(partition), path);
    LogSettings logSettings = settings.logSettings().apply(partition);
    tellNotServed(partition, why);
    return LogOpener.unread(
        identity, logSurroundings, logSettings, directory.known(partition), why);
  }

  private void tellNotServed(TopicPartition partition, IOException why) {
    around
        .events()
        .happened(StoreEvents.Kind.FAILED, partition + " is not served: " + why.getMessage());
  }

  private void add(PartitionLog log) throws IOException {
    PartitionLog other = logs.putIfAbsent(log.topicPartition(), log);
    if (other != null) {
      log.abandon();
      throw new FileAlreadyExistsException(
          log.directory().toString(),
          other.directory().toString(),
          "this partition exists in two data directories; move one of the copies out");
    }
  }
}
