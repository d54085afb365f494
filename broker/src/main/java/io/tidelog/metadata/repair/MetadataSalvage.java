package io.tidelog.metadata.repair;

import io.tidelog.disk.DiskFile;
import io.tidelog.metadata.MetadataDirectory;
import io.tidelog.metadata.MetadataReplay;
import io.tidelog.metadata.SnapshotName;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.tools.verify.LostMetadataException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Replays what is valid in a corrupt metadata log: the newest intact snapshot and every valid batch
 * after it. Without an intact snapshot, a log that starts at offset 0 is enough; otherwise the
 * valid batches of the newest snapshot are used.
 */
final class MetadataSalvage {
  private final MetadataDirectory directory;
  private MetadataReplay replay = new MetadataReplay();
  private boolean endsWithDamage;

  private MetadataSalvage(MetadataDirectory directory) {
    this.directory = directory;
  }

  /**
   * Replays all valid metadata.
   *
   * @param knownEnd the offset up to which the log was once durable; 0 if unknown
   * @throws RejectedDirectoryException if a valid batch holds unsupported records
   */
  static MetadataReplay read(MetadataDirectory directory, long knownEnd) throws IOException {
    MetadataSalvage salvage = new MetadataSalvage(directory);
    NavigableSet<Long> logs = salvage.logs();
    if (!salvage.readIntactSnapshot() && (logs.isEmpty() || logs.first() > 0)) {
      salvage.readPartOfSnapshot();
    }
    for (long base : logs) {
      Long next = logs.higher(base);
      salvage.readLog(base, next == null ? LogPart.OPEN : next);
    }
    if (salvage.endsWithDamage) {
      salvage.loseUpTo(salvage.replay.end() + 1);
    }
    salvage.loseUpTo(knownEnd);
    directory.snapshots().forEach(snapshot -> salvage.loseUpTo(snapshot.endOffset()));
    return salvage.replay;
  }

  private NavigableSet<Long> logs() throws IOException {
    NavigableSet<Long> bases = new TreeSet<>();
    for (String name : directory.disk().list(directory.path())) {
      SegmentFiles.baseOffset(name, SegmentFiles.LOG).ifPresent(bases::add);
    }
    return bases;
  }

  private boolean readIntactSnapshot() throws IOException {
    List<SnapshotName> snapshots = directory.snapshots();
    for (int i = snapshots.size() - 1; i >= 0; i--) {
      MetadataReplay whole = new MetadataReplay();
      try {
        directory.readSnapshot(snapshots.get(i), whole);
        replay = whole;
        return true;
      } catch (LostMetadataException damaged) {
        // An older snapshot may be intact, with the log continuing from it.
      }
    }
    return false;
  }

  private void readPartOfSnapshot() throws IOException {
    List<SnapshotName> snapshots = directory.snapshots();
    if (!snapshots.isEmpty()) {
      SnapshotName newest = snapshots.get(snapshots.size() - 1);
      loseUpTo(newest.endOffset());
      Path file = directory.path().resolve(newest.fileName());
      eachValidBatch(file, new Range(0, LogPart.OPEN), batch -> replay.addOf(newest, batch));
    }
  }

  private void readLog(long base, long nextBase) throws IOException {
    Path file = SegmentFiles.path(directory.path(), base, SegmentFiles.LOG);
    eachValidBatch(
        file,
        new Range(base, nextBase),
        batch -> {
          if (batch.nextOffset() > replay.end()) {
            loseUpTo(batch.baseOffset());
            replay.add(batch);
          }
        });
  }

  private void loseUpTo(long offset) {
    if (offset > replay.end()) {
      replay.loseUpTo(offset);
    }
  }

  /** The offsets that a file may hold. */
  private record Range(long start, long end) {}

  /** Receives a batch. */
  private interface Sink {
    void add(RecordBatch batch);
  }

  private void eachValidBatch(Path path, Range offsets, Sink sink) throws IOException {
    try (DiskFile file = directory.disk().openReadOnly(path)) {
      int sizeBytes = Math.toIntExact(file.sizeBytes());
      LogPart all = new LogPart(0, sizeBytes, offsets.start, offsets.end);
      endsWithDamage = false;
      SoundWalk walk =
          SoundWalk.over(
              file,
              new SoundWalk.Reading(
                  all,
                  SoundWalk.Trust.NONE,
                  damage -> endsWithDamage = damage.part().to() == sizeBytes));
      while (walk.next()) {
        RecordBatch batch = walk.soundBatch();
        MetadataDirectory.replayBatch(path, batch, () -> sink.add(batch));
      }
    }
  }
}
