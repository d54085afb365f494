package io.tidelog.metadata;

import io.tidelog.config.ServerSettings;
import io.tidelog.metadata.RejectedDirectoryException.Reason;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.append.Appended;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.metadata.AbortTransactionRecord;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log of all metadata changes: partition 0 of {@code __cluster_metadata}, in KRaft's format.
 * Records that must become durable together form one batch, so a crash keeps all or none of them.
 *
 * <p>Retention never applies. Snapshots keep the log small: once one is durable, the segments below
 * it and all older snapshots are deleted.
 *
 * <p>Used by one thread.
 */
public final class MetadataLog {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataLog.class);
  private static final int FIRST_EPOCH = 1;

  private final LogStore store;
  private final PartitionLog log;
  private final MetadataDirectory directory;
  private final Surroundings around;
  private final ServerSettings settings;
  private final MetadataReplay replay;
  private final MetadataCodec codec = new MetadataCodec();
  private final int epoch;
  private long bytesSinceSnapshot;
  private long lastSnapshotMs;
  private boolean hasUnflushedRetention;

  private MetadataLog(
      LogStore store,
      PartitionLog log,
      MetadataDirectory directory,
      Surroundings around,
      ServerSettings settings,
      MetadataReplay replay) {
    this.store = store;
    this.log = log;
    this.directory = directory;
    this.around = around;
    this.settings = settings;
    this.replay = replay;
    int snapshotEpoch = replay.snapshot().map(SnapshotName::epoch).orElse(0);
    this.epoch = Math.max(FIRST_EPOCH, Math.max(snapshotEpoch, log.latestEpoch()));
    this.bytesSinceSnapshot = replay.bytesAfterSnapshot();
    this.lastSnapshotMs = around.elapsedMs();
  }

  /**
   * Opens and replays the store's metadata log. Creates an empty one if the store has none.
   *
   * @throws IOException if the log is unreadable or holds unsupported records
   */
  public static MetadataLog open(LogStore store, Surroundings around, ServerSettings settings)
      throws IOException {
    Optional<PartitionLog> found = store.find(TopicPartition.METADATA);
    PartitionLog log =
        found.isPresent()
            ? found.get()
            : store.create(TopicPartition.METADATA, TopicId.METADATA, settings.metadataLog());
    requireOpen(log);
    log.apply(settings.metadataLog());
    MetadataDirectory directory = new MetadataDirectory(around.disk(), log.directory());
    MetadataReplay replay = directory.read();
    if (replay.end() != log.view().end()) {
      throw new RejectedDirectoryException(
          Reason.UNREADABLE_METADATA_LOG,
          "%s ends at offset %d, but its valid batches end at offset %d%s. Restore the directory from a backup."
              .formatted(
                  log.directory(),
                  log.view().end(),
                  replay.end(),
                  replay.damage().map(damage -> ": " + damage.getMessage()).orElse("")));
    }
    for (Path file : directory.unfinishedSnapshots()) {
      around.disk().delete(file);
    }
    MetadataLog opened = new MetadataLog(store, log, directory, around, settings, replay);
    if (replay.isInTransaction()) {
      // Later records would otherwise belong to the open transaction and never take effect.
      opened.append(
          List.of(
              MetadataRecords.version0(
                  new AbortTransactionRecord()
                      .setReason("The transaction was open at the last shutdown"))));
      opened.flush();
    }
    return opened;
  }

  /** The store starts without a log that it cannot open, but the broker needs this one. */
  private static void requireOpen(PartitionLog log) throws IOException {
    if (log.isClosed()) {
      try {
        log.flush();
      } catch (LogClosedException e) {
        throw new RejectedDirectoryException(Reason.UNREADABLE_METADATA_LOG, e.getMessage(), e);
      }
    }
  }

  /** The state of the log when it was opened. */
  public MetadataReplay replay() {
    return replay;
  }

  /** The records that start a new log; none if the image already has a metadata.version. */
  public List<ApiMessageAndVersion> initialRecords(MetadataImage image) throws IOException {
    boolean needsFile =
        image.features().metadataVersion().isEmpty() && replay.bootstrap().isEmpty();
    return Features.initialRecords(
        image, needsFile ? directory.readBootstrapFile() : replay.bootstrap());
  }

  /** Appends the records as one batch. They are durable after {@link #flush}. */
  public MetadataProvenance append(List<ApiMessageAndVersion> records) throws IOException {
    long nowMs = around.clock().millis();
    RecordBatch batch = codec.encode(records, nowMs);
    bytesSinceSnapshot += batch.sizeBytes();
    Appended appended = log.append(batch.buffer(), epoch, AppendSource.COORDINATOR);
    hasUnflushedRetention |= changesRetention(records);
    return new MetadataProvenance(appended.lastOffset(), epoch, nowMs, true);
  }

  /** The configs of a new topic do not count: its records prove that its batch was durable. */
  private static boolean changesRetention(List<ApiMessageAndVersion> records) {
    Set<String> created = new HashSet<>();
    for (ApiMessageAndVersion record : records) {
      if (record.message() instanceof TopicRecord topic) {
        created.add(topic.name());
      } else if (record.message() instanceof ConfigRecord config
          && !created.contains(config.resourceName())
          && config.name().matches(".*(retention|cleanup|compaction).*")) {
        return true;
      }
    }
    return false;
  }

  /**
   * Makes the batches durable. A change of retention also moves the recovery point checkpoint, so
   * that startup cannot drop its batch as torn and delete records by the earlier value.
   */
  public void flush() throws IOException {
    log.flush();
    if (hasUnflushedRetention) {
      hasUnflushedRetention = false;
      try {
        store.saveRecoveryPoint(log);
      } catch (IOException e) {
        // On a full disk, lowering the retention must work.
        LOG.warn("Could not write the checkpoints after a change of retention: {}", e.toString());
      }
    }
  }

  /**
   * Writes a snapshot if enough bytes were appended, or enough time has passed, since the last one.
   *
   * @param image the result of all records in the log, which must be durable
   * @throws IOException if the snapshot cannot be written; the log is then unchanged
   */
  public void snapshotIfDue(MetadataImage image) throws IOException {
    long nowMs = around.elapsedMs();
    if (!isSnapshotDue(nowMs)) {
      return;
    }
    bytesSinceSnapshot = 0;
    lastSnapshotMs = nowMs;
    SnapshotName name = new SnapshotName(log.view().end(), log.latestEpoch());
    SnapshotWriter.write(directory, around.clock(), name, image, replay.quorum());
    log.dropSegmentsBelow(name.endOffset());
    for (SnapshotName other : directory.snapshots()) {
      if (!other.equals(name)) {
        directory.disk().delete(directory.path().resolve(other.fileName()));
      }
    }
    LOG.info("Wrote metadata snapshot {} with end offset {}", name.fileName(), name.endOffset());
  }

  private boolean isSnapshotDue(long nowMs) {
    long intervalMs = settings.metadataSnapshotIntervalMs();
    return bytesSinceSnapshot > 0
        && (bytesSinceSnapshot >= settings.metadataSnapshotBytes()
            || (intervalMs > 0 && nowMs - lastSnapshotMs >= intervalMs));
  }
}
