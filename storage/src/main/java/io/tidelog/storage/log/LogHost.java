package io.tidelog.storage.log;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.filecache.FileCache;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.Journal;
import io.tidelog.storage.producer.ActiveProducer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.BiConsumer;

/** What a log needs from its store. */
public interface LogHost {

  /** Makes {@link LogStart#toSave} durable. */
  void saveStart(PartitionLog log) throws IOException;

  /** Called when the recovery point of a log has passed a sealed segment of this size. */
  void flushed(Path folder, int segmentBytes) throws IOException;

  /** Makes a log's recovery point durable. */
  void saveRecoveryPoint(PartitionLog log) throws IOException;

  /** Makes the durable recovery point at least this offset, and at most the log's own. */
  void saveRecoveryPoint(PartitionLog log, long atLeast) throws IOException;

  /**
   * Accounts for the disk space of a client's batch.
   *
   * @param folder the log's directory
   * @throws NoRoomException if the batch would use the disk reserve
   */
  void takeRoom(Path folder, int batchBytes) throws NoRoomException;

  /**
   * Like {@link #takeRoom}, for a batch behind unwritten ones, which the file system cannot account
   * for yet. Returns false unless the space is known to be free.
   */
  boolean takeKnownRoom(Path folder, int batchBytes);

  /** Marks the data directory of a log as blocked, until the result is run. */
  Runnable markBlocked(Path folder);

  /** Whether a write in the data directory of a log is known to be blocked. */
  boolean isBlocked(Path folder);

  /** Called before a log is truncated to an end offset. */
  void cutting(PartitionLog log, long end) throws IOException;

  /** Runs work once after a delay, in the background. */
  void later(long delayMs, Runnable work);

  /** The time on which delays are measured. */
  long elapsedMs(InstantSource wallClock);

  /** Decides whether anything may expire by the wall clock. */
  ClockCheck clockCheck();

  /** Reports that corrupt data on disk was repaired. */
  void repaired(String sentence);

  /** Reports segments that were deleted while a log was opened. */
  void deleted(String sentence);

  /** Reports a failure. */
  void noticed(String sentence);

  /** The cache that the segments of all logs share, or empty for small separate ones. */
  Optional<FileCache> fileCache();

  /** Empty unless the logs are replicas. */
  Optional<ReplicaHost> replicaHost();

  /** Whether a backup or a remote store may have a log's records, and is asked for lost ones. */
  boolean hasCopy(TopicPartition partition, LogSettings settings);

  /** Whether a log may have been compacted, or may have copied one that was. */
  boolean allowsGaps(PartitionLog log);

  /** The same for a log that is being opened: whether a cleaner checkpoint listed it at startup. */
  boolean hadAllowedGaps(TopicPartition partition);

  /** Resolves a transaction that is in doubt. It runs under the log's lock, and must not wait. */
  Optional<BiConsumer<PartitionLog, ActiveProducer>> resolver();

  /** Whether the run that crashed in a log's directory had synced its ABORT markers. */
  boolean hadSyncedDecisions(Path folder);

  /** Whether the run that crashed had synced this log up to its checkpointed high watermark. */
  boolean hadSyncedCommits(Path folder, TopicPartition partition);

  /** Runs the syncs of the logs. */
  SyncService syncService();

  /** The journal of a log's data directory, if the store uses one. */
  Optional<Journal> journalOf(Path folder);

  /** Whether a log that is being recovered may end before records that a journal acknowledged. */
  boolean endsBeforeJournal(Path folder, TopicPartition partition, long end);
}
