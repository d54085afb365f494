package io.tidelog.storage.log.schedules;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.filecache.FileCache;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.Journal;
import io.tidelog.storage.log.ClockCheck;
import io.tidelog.storage.log.LogHost;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.ReplicaHost;
import io.tidelog.storage.log.SyncService;
import io.tidelog.storage.producer.ActiveProducer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;

/** A host without checkpoints or background work, so that only the steps use the log. */
final class IdleHost implements LogHost {
  final List<String> reports = new ArrayList<>();

  @Override
  public void repaired(String sentence) {
    reports.add(sentence);
  }

  @Override
  public void noticed(String sentence) {
    reports.add(sentence);
  }

  @Override
  public boolean takeKnownRoom(Path directory, int batchBytes) {
    return true;
  }

  @Override
  public void takeRoom(Path directory, int batchBytes) {}

  @Override
  public void saveStart(PartitionLog log) {}

  @Override
  public void saveRecoveryPoint(PartitionLog log) {}

  @Override
  public void flushed(Path directory, int segmentBytes) {}

  @Override
  public void cutting(PartitionLog log, long end) {}

  @Override
  public void later(long delayMs, Runnable work) {}

  @Override
  public void saveRecoveryPoint(PartitionLog log, long atLeast) throws IOException {
    saveRecoveryPoint(log);
  }

  @Override
  public Runnable markBlocked(Path folder) {
    return () -> {};
  }

  @Override
  public boolean isBlocked(Path folder) {
    return false;
  }

  @Override
  public long elapsedMs(InstantSource wallClock) {
    return wallClock.millis();
  }

  @Override
  public ClockCheck clockCheck() {
    return ClockCheck.NONE;
  }

  @Override
  public void deleted(String sentence) {}

  @Override
  public Optional<FileCache> fileCache() {
    return Optional.empty();
  }

  @Override
  public Optional<ReplicaHost> replicaHost() {
    return Optional.empty();
  }

  @Override
  public boolean hasCopy(TopicPartition partition, LogSettings settings) {
    return false;
  }

  @Override
  public boolean allowsGaps(PartitionLog log) {
    return true;
  }

  @Override
  public boolean hadAllowedGaps(TopicPartition partition) {
    return false;
  }

  @Override
  public Optional<BiConsumer<PartitionLog, ActiveProducer>> resolver() {
    return Optional.empty();
  }

  @Override
  public boolean hadSyncedDecisions(Path folder) {
    return false;
  }

  @Override
  public boolean hadSyncedCommits(Path folder, TopicPartition partition) {
    return false;
  }

  @Override
  public SyncService syncService() {
    return new SyncService(work -> later(0, work), () -> 0, () -> 0);
  }

  @Override
  public Optional<Journal> journalOf(Path folder) {
    return Optional.empty();
  }

  @Override
  public boolean endsBeforeJournal(Path folder, TopicPartition partition, long end) {
    return false;
  }
}
