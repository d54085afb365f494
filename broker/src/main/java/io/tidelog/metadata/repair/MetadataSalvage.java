package io.tidelog.metadata.repair;

import io.tidelog.disk.DiskFile;
import io.tidelog.metadata.MetadataDirectory;
import io.tidelog.metadata.MetadataReplay;
import io.tidelog.metadata.SnapshotName;
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.LogPart;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.segment.SoundWalk;
import io.tidelog.verify.LostMetadataException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Adds up what is sound of metadata that are not whole: the newest snapshot that is, and every
 * batch of the log after it, over the damage. Without a whole snapshot a log that begins at offset
 * 0 tells everything; else the sound batches of the newest one tell some of it.
 */
final class MetadataSalvage {
  private final MetadataDirectory folder;
  private MetadataReplay replay = new MetadataReplay();
  private boolean endsWithDamage;

  private MetadataSalvage(MetadataDirectory folder) {
    this.folder = folder;
  }

  /**
   * Reads what there is.
   *
   * @param knownEnd up to where the log was on disk once, 0 if nobody knows
   * @throws RejectedDirectoryException if something is sound, but not understood
   */
  static MetadataReplay read(MetadataDirectory folder, long knownEnd) throws IOException {
    MetadataSalvage salvage = new MetadataSalvage(folder);
    NavigableSet<Long> logs = salvage.logs();
    if (!salvage.readWholeSnapshot() && (logs.isEmpty() || logs.first() > 0)) {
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
    folder.snapshots().forEach(snapshot -> salvage.loseUpTo(snapshot.endOffset()));
    return salvage.replay;
  }

  private NavigableSet<Long> logs() throws IOException {
    NavigableSet<Long> bases = new TreeSet<>();
    for (String name : folder.disk().list(folder.path())) {
      SegmentFiles.baseOffset(name, SegmentFiles.LOG).ifPresent(bases::add);
    }
    return bases;
  }

  private boolean readWholeSnapshot() throws IOException {
    List<SnapshotName> snapshots = folder.snapshots();
    for (int i = snapshots.size() - 1; i >= 0; i--) {
      MetadataReplay whole = new MetadataReplay();
      try {
        folder.readSnapshot(snapshots.get(i), whole);
        replay = whole;
        return true;
      } catch (LostMetadataException damaged) {
        // An older one may be whole, and the log go on from there.
      }
    }
    return false;
  }

  private void readPartOfSnapshot() throws IOException {
    List<SnapshotName> snapshots = folder.snapshots();
    if (!snapshots.isEmpty()) {
      SnapshotName newest = snapshots.get(snapshots.size() - 1);
      loseUpTo(newest.endOffset());
      Path file = folder.path().resolve(newest.fileName());
      eachSoundBatch(file, new Range(0, LogPart.OPEN), batch -> replay.addOf(newest, batch));
    }
  }

  private void readLog(long base, long nextBase) throws IOException {
    Path file = SegmentFiles.path(folder.path(), base, SegmentFiles.LOG);
    eachSoundBatch(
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

  /** Takes a batch in. */
  private interface Sink {
    void add(RecordBatch batch);
  }

  private void eachSoundBatch(Path path, Range offsets, Sink sink) throws IOException {
    try (DiskFile file = folder.disk().openReadOnly(path)) {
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
        MetadataDirectory.understand(path, batch, () -> sink.add(batch));
      }
    }
  }
}
