package io.tidelog.storage.tools.repair;

import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.epoch.LeaderEpochs;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.producer.ProducerSnapshots;
import io.tidelog.storage.recovery.LostMarkers;
import io.tidelog.storage.recovery.PartitionDirectory;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.TxnIndex;
import io.tidelog.storage.tools.repair.RepairStep.Kind;
import io.tidelog.storage.txn.LogProducers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;

/** Rebuilds a partition's indexes, snapshots and leader epochs from its repaired segments. */
final class DerivedFilesRepair {
  private final Target target;

  DerivedFilesRepair(Target target) {
    this.target = target;
  }

  /** Rebuilds both indexes of a segment. */
  RepairStep indexes(long baseOffset) {
    return RepairStep.of(
        Kind.REBUILD_INDEXES,
        target.path(baseOffset, SegmentFiles.LOG),
        "rebuild the segment's .index and .timeindex",
        quarantine -> {
          for (String suffix : new String[] {SegmentFiles.OFFSET_INDEX, SegmentFiles.TIME_INDEX}) {
            quarantine.keep(target.path(baseOffset, suffix));
            target.remove(target.path(baseOffset, suffix));
          }
          rebuildIndexes(baseOffset);
        });
  }

  private void rebuildIndexes(long baseOffset) throws IOException {
    Segment segment = Segment.open(target.setting(), baseOffset);
    try {
      segment.syncIndexes();
      target.disk().syncDirectory(target.folder());
    } finally {
      segment.unpin();
    }
  }

  /** Whether a segment's {@code .txnindex} cannot be parsed. */
  boolean isTxnIndexCorrupt(long baseOffset) throws IOException {
    try {
      TxnIndex.at(target.disk(), target.path(baseOffset, SegmentFiles.TXN_INDEX)).sound(baseOffset);
      return false;
    } catch (CorruptLogException corrupt) {
      return true;
    }
  }

  /** Rebuilds the transaction index of a segment. */
  RepairStep aborted(long baseOffset) {
    Path index = target.path(baseOffset, SegmentFiles.TXN_INDEX);
    return RepairStep.of(
        Kind.REBUILD_ABORTED,
        index,
        "rebuild the index from the abort markers in the log",
        quarantine -> {
          quarantine.keep(index);
          target.withSegments(segments -> {
            LogProducers producers = producers();
            for (int i = 0; i < segments.size(); i++) {
              Segment segment = segments.get(i);
              if (segment.baseOffset() == baseOffset) {
                LogProducers then = producers.before(baseOffset, segments.subList(0, i));
                long end =
                    i + 1 < segments.size() ? segments.get(i + 1).baseOffset() : LogPart.OPEN;
                segment.aborted().replace(sink -> then.replay(segment, end, end, sink));
              }
            }
          });
        });
  }

  /**
   * After a segment was deleted, truncated or split, moves the {@code .txnindex} entries of markers
   * that it no longer holds to other segments.
   */
  void keepAborted(long baseOffset) throws IOException {
    TxnIndex index = TxnIndex.at(target.disk(), target.path(baseOffset, SegmentFiles.TXN_INDEX));
    target.withSegments(
        segments -> new LostMarkers(producers(), segments).keep(index, baseOffset, baseOffset));
  }

  /** Before a corrupt marker is removed, saves the abort that only its bytes still show. */
  void keepDamagedMarker(long baseOffset, LogPart damage) throws IOException {
    target.withSegments(segments -> producers().indexCorruptMarker(segments, baseOffset, damage));
  }

  private LogProducers producers() throws IOException {
    LogProducers producers =
        new LogProducers(
            target.partition(), ProducerSnapshots.open(target.disk(), target.folder()));
    producers.setTiered(target.isTiered());
    return producers;
  }

  /** Deletes a corrupt or wrong producer snapshot. */
  RepairStep removeSnapshot(Path snapshot) {
    return RepairStep.of(
        Kind.REMOVE_SNAPSHOT,
        snapshot,
        "delete the producer snapshot: it is corrupt or disagrees with the log",
        quarantine -> {
          quarantine.keep(snapshot);
          target.remove(snapshot);
        });
  }

  /** Writes a producer snapshot at the log end offset. */
  RepairStep snapshotAtEnd() {
    return RepairStep.of(
        Kind.WRITE_SNAPSHOT,
        target.folder(),
        "write a producer snapshot at the log end offset",
        quarantine ->
            target.withSegments(segments -> {
              long end = target.end();
              LogProducers then = producers().before(end, segments);
              then.writeSnapshot(end);
            }));
  }

  /**
   * Rebuilds the leader epochs. The first begins at the log start offset.
   *
   * @param savedStart the log start offset that the checkpoint has, 0 if none
   */
  RepairStep epochs(long savedStart) {
    Path file = target.folder().resolve(LeaderEpochCheckpoint.FILE_NAME);
    return RepairStep.of(
        Kind.REBUILD_EPOCHS,
        file,
        "rebuild the leader epochs from the batch headers",
        quarantine -> {
          quarantine.keep(file);
          LeaderEpochs epochs =
              LeaderEpochs.lost(new LeaderEpochCheckpoint(target.disk(), target.folder()));
          PartitionDirectory files = target.files();
          NavigableSet<Long> bases = files.logs();
          long first = bases.isEmpty() ? 0 : bases.first();
          boolean hasRemote = target.isTiered() && savedStart <= first;
          if (hasRemote) {
            remoteEpochs(first).forEach(entry -> epochs.note(entry.epoch(), entry.startOffset()));
          }
          for (long base : bases) {
            files.forEachHeader(
                base, (position, header) -> epochs.note(header.leaderEpoch(), header.baseOffset()));
          }
          if (!hasRemote) {
            epochs.advanceTo(Math.max(savedStart, first));
          }
          epochs.save();
        });
  }

  /** No local batch has the epochs of the offsets before the first segment, so they are kept. */
  private List<EpochEntry> remoteEpochs(long firstLocal) throws IOException {
    try {
      return new LeaderEpochCheckpoint(target.disk(), target.folder())
          .read().stream().filter(entry -> entry.startOffset() < firstLocal).toList();
    } catch (MalformedFileException lost) {
      return List.of();
    }
  }

  /** Continues the log after lost offsets, so that new records do not reuse them. */
  RepairStep continueAfter(OffsetRange lost) {
    return new RepairStep(
        Kind.GO_ON_AT,
        target.path(lost.end(), SegmentFiles.LOG),
        "create an empty segment at offset %d, so that lost offsets are not reused"
            .formatted(lost.end()),
        lost.start() < lost.end() ? List.of(lost) : List.of(),
        quarantine -> {
          if (lost.start() < lost.end() && isEmptyReplica()) {
            createEmpty(lost.start()); // as in keepStart
          }
          createEmpty(lost.end());
        });
  }

  private boolean isEmptyReplica() throws IOException {
    return !target.partition().equals(TopicPartition.METADATA)
        && MetaProperties.isInCluster(target.disk(), target.folder().getParent())
        && (!target.disk().exists(target.folder()) || target.files().logs().isEmpty());
  }

  /** Keeps the log start offset of a replica whose first segments are lost. */
  RepairStep keepStart(OffsetRange lost) {
    return new RepairStep(
        Kind.SETTLE_START,
        target.path(lost.start(), SegmentFiles.LOG),
        "create an empty segment at offset %d, so that lost offsets do not count as deleted"
            .formatted(lost.start()),
        List.of(lost),
        quarantine -> createEmpty(lost.start()));
  }

  private void createEmpty(long baseOffset) throws IOException {
    target.disk().createDirectories(target.folder());
    target.disk().syncDirectory(target.folder().getParent());
    Segment segment = Segment.create(target.setting(), baseOffset);
    try {
      segment.syncLog();
      segment.syncIndexes();
      target.disk().syncDirectory(target.folder());
    } finally {
      segment.unpin();
    }
  }
}
