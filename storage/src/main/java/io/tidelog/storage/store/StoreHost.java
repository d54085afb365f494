package io.tidelog.storage.store;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.filecache.FileCache;
import io.tidelog.storage.heal.DoubtedTransaction;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.Journal;
import io.tidelog.storage.log.ClockCheck;
import io.tidelog.storage.log.LogHost;
import io.tidelog.storage.log.NoRoomException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.ReplicaHost;
import io.tidelog.storage.log.SyncService;
import io.tidelog.storage.producer.ActiveProducer;
import io.tidelog.storage.runtime.Scheduler.Lane;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/** The services that a store provides to its logs. */
final class StoreHost implements LogHost {
  private final Surroundings around;
  private final Placing placing;
  private final DiskSpace space;
  private final PendingWrites writes;
  private final Map<TopicPartition, PartitionLog> served;
  private final CleanOffsets cleanOffsets;
  private final SyncService syncService;
  private final Journals journals;
  private final FileCache fileCache;
  private final Optional<ReplicaHost> replicaHost;
  private final BiPredicate<TopicPartition, LogSettings> hasCopy;
  private volatile ClockCheck clockCheck = ClockCheck.NONE;
  private volatile BiConsumer<PartitionLog, ActiveProducer> resolver;

  /**
   * @param served the logs in service, which the store keeps up to date
   * @param cleanOffsets how far each log has been compacted
   */
  StoreHost(
      Surroundings around,
      List<DataDirectory> directories,
      Placing placing,
      DiskSpace space,
      PendingWrites writes,
      Map<TopicPartition, PartitionLog> served,
      CleanOffsets cleanOffsets,
      FileCache fileCache,
      StoreSettings settings) {
    Optional<ReplicaSettings> replicas = settings.replicas();
    this.hasCopy = settings.hasCopy();
    this.replicaHost =
        replicas.isEmpty() ? Optional.empty() : Optional.of(new Replicas(replicas.get()));
    this.fileCache = fileCache;
    this.around = around;
    this.placing = placing;
    this.space = space;
    this.writes = writes;
    this.served = served;
    this.cleanOffsets = cleanOffsets;
    this.syncService =
        new SyncService(
            around.scheduler().lane(Lane.SYNCS)::execute,
            around::elapsedMs,
            around.platform()::nanoTime);
    this.journals = new Journals(around, directories, syncService);
  }

  Journals journals() {
    return journals;
  }

  @Override
  public Optional<Journal> journalOf(Path folder) {
    return journals.of(folder.getParent());
  }

  @Override
  public boolean endsBeforeJournal(Path folder, TopicPartition partition, long end) {
    return journals.endsEarly(folder, partition, end);
  }

  @Override
  public void saveStart(PartitionLog log) throws IOException {
    if (served.get(log.topicPartition()) == log) {
      placing.of(log).saveStartOf(log);
    }
  }

  @Override
  public void saveRecoveryPoint(PartitionLog log) throws IOException {
    saveRecoveryPoint(log, log.recoveryPoint());
  }

  @Override
  public void saveRecoveryPoint(PartitionLog log, long atLeast) throws IOException {
    if (served.get(log.topicPartition()) == log) {
      placing.of(log).saveRecoveryPointOf(log, atLeast);
    }
  }

  @Override
  public void flushed(Path folder, int segmentBytes) throws IOException {
    DataDirectory directory = placing.at(folder.getParent());
    if (directory.isCheckpointDueAfter(segmentBytes)) {
      directory.saveCheckpoints();
    }
  }

  @Override
  public void takeRoom(Path folder, int batchBytes) throws NoRoomException {
    space.take(folder, batchBytes);
  }

  @Override
  public boolean takeKnownRoom(Path folder, int batchBytes) {
    return space.takeKnown(folder, batchBytes);
  }

  @Override
  public Runnable markBlocked(Path folder) {
    return writes.markBlocked(folder);
  }

  @Override
  public boolean isBlocked(Path folder) {
    return writes.isBlocked(folder);
  }

  @Override
  public void cutting(PartitionLog log, long end) throws IOException {
    if (served.get(log.topicPartition()) == log) {
      cleanOffsets.cut(log, end);
    }
  }

  @Override
  public long elapsedMs(InstantSource wallClock) {
    return around.elapsedMs();
  }

  @Override
  public ClockCheck clockCheck() {
    return clockCheck;
  }

  void checkClockWith(ClockCheck check) {
    clockCheck = check;
  }

  @Override
  public void later(long delayMs, Runnable work) {
    around.scheduler().after(delayMs, work);
  }

  @Override
  public void repaired(String sentence) {
    around.events().happened(StoreEvents.Kind.REPAIRED, sentence);
  }

  @Override
  public void deleted(String sentence) {
    around.events().happened(StoreEvents.Kind.DELETED, sentence);
  }

  @Override
  public void noticed(String sentence) {
    around.events().happened(StoreEvents.Kind.FAILED, sentence);
  }

  @Override
  public SyncService syncService() {
    return syncService;
  }

  @Override
  public Optional<FileCache> fileCache() {
    return Optional.of(fileCache);
  }

  @Override
  public Optional<ReplicaHost> replicaHost() {
    return replicaHost;
  }

  @Override
  public Optional<BiConsumer<PartitionLog, ActiveProducer>> resolver() {
    return Optional.ofNullable(resolver);
  }

  @Override
  public boolean hasCopy(TopicPartition partition, LogSettings settings) {
    return !partition.equals(TopicPartition.METADATA) && hasCopy.test(partition, settings);
  }

  @Override
  public boolean allowsGaps(PartitionLog log) {
    return cleanOffsets.of(log.topicPartition()).isPresent();
  }

  @Override
  public boolean hadAllowedGaps(TopicPartition partition) {
    return cleanOffsets.wasListed(partition);
  }

  @Override
  public boolean hadSyncedDecisions(Path folder) {
    return placing.at(folder.getParent()).hadSyncedDecisions();
  }

  @Override
  public boolean hadSyncedCommits(Path folder, TopicPartition partition) {
    return placing.at(folder.getParent()).hadSyncedCommits(partition);
  }

  void setResolver(Consumer<DoubtedTransaction> next) {
    resolver = (log, producer) -> next.accept(new DoubtedTransaction(log, producer));
  }

  private final class Replicas implements ReplicaHost {
    private final ReplicaSettings settings;

    Replicas(ReplicaSettings settings) {
      this.settings = settings;
    }

    @Override
    public boolean forcesFsync() {
      return settings.isFsync();
    }

    @Override
    public boolean ranInFsyncMode(PartitionLog log) {
      return placing.of(log).ranInFsyncMode();
    }

    /** Recovery and the tools accept gaps in a log that has an entry in the cleaner checkpoint. */
    @Override
    public void allowGaps(PartitionLog log) throws IOException {
      if (served.get(log.topicPartition()) == log) {
        cleanOffsets.begin(log, log.view().start());
      }
    }

    @Override
    public void execute(Runnable work) {
      around.scheduler().lane(Lane.REQUESTS).execute(work);
    }

    @Override
    public void saveHighWatermark(PartitionLog log, long atLeast) throws IOException {
      if (served.get(log.topicPartition()) == log) {
        placing.of(log).saveHighWatermarkOf(log, atLeast);
      }
    }

    @Override
    public void lowerSavedHighWatermark(PartitionLog log) throws IOException {
      if (served.get(log.topicPartition()) == log) {
        placing.of(log).lowerHighWatermarkOf(log);
      }
    }
  }
}
