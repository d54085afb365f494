package io.tidelog.repair;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.DamagedStretch;
import io.tidelog.segment.LogPart;
import io.tidelog.segment.OffsetWitness;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.segment.SoundWalk;
import io.tidelog.verify.OldBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The valid and the corrupt ranges of one segment. Messages of format 0 and 1 are valid.
 *
 * @param file the segment's {@code .log}
 * @param baseOffset the offset in its name
 * @param sizeBytes its length
 * @param runs ranges of consecutive valid batches
 * @param damage the corrupt ranges between them
 */
record SegmentScan(
    Path file, long baseOffset, int sizeBytes, List<Run> runs, List<DamagedStretch> damage) {
  private static final int SEARCH_BYTES = 1 << 16;

  /**
   * Consecutive valid batches.
   *
   * @param from the position of the first one
   * @param to where the last one ends
   * @param baseOffset of the first one
   * @param nextOffset the offset after the last one
   */
  record Run(int from, int to, long baseOffset, long nextOffset) {}

  /**
   * Reads a segment and checks the CRC of every batch.
   *
   * @param endOffset the base offset of the next segment, or {@link LogPart#OPEN}
   */
  static SegmentScan read(Disk disk, Path directory, long baseOffset, long endOffset)
      throws IOException {
    Path file = SegmentFiles.path(directory, baseOffset, SegmentFiles.LOG);
    try (DiskFile log = disk.openReadOnly(file)) {
      int sizeBytes = Math.toIntExact(log.sizeBytes());
      SegmentScan scan =
          new SegmentScan(file, baseOffset, sizeBytes, new ArrayList<>(), new ArrayList<>());
      long limit = endOffset == LogPart.OPEN ? baseOffset + Integer.MAX_VALUE + 1L : endOffset;
      List<DamagedStretch> skipped = new ArrayList<>();
      SoundWalk walk =
          SoundWalk.over(
              log,
              new SoundWalk.Reading(
                  new LogPart(0, sizeBytes, baseOffset, limit),
                  new Witnessed(log, OffsetWitness.of(disk, directory, baseOffset)),
                  skipped::add));
      while (walk.next()) {
        if (!skipped.isEmpty()) {
          scan.addSkipped(log, skipped.remove(0));
        }
        RecordBatch batch = walk.batch();
        scan.add(new Run(walk.position(), walk.end(), batch.baseOffset(), batch.nextOffset()));
      }
      if (!skipped.isEmpty()) {
        scan.addSkipped(log, skipped.remove(0).endingAt(endOffset));
      }
      return scan;
    }
  }

  /** Checks every CRC, and believes the indexes where both contradict a batch's offset. */
  private record Witnessed(DiskFile log, OffsetWitness witness) implements SoundWalk.Trust {
    @Override
    public boolean covers(int position, RecordBatch header) {
      return false;
    }

    @Override
    public long lastOffset(int position, RecordBatch header) throws IOException {
      return witness.lastOffset(log, position, header);
    }
  }

  /** The walk knows only format 2, so what it skips may begin with valid older messages. */
  private void addSkipped(DiskFile log, DamagedStretch skipped) throws IOException {
    LogPart part = skipped.part();
    int at = part.from();
    long next = part.firstOffset();
    for (OldBatch old = OldBatch.at(log, at, part.to());
        old != null && old.offset() >= next && old.offset() < part.endOffset();
        old = OldBatch.at(log, at, part.to())) {
      add(new Run(at, at + old.sizeBytes(), next, old.offset() + 1));
      at += old.sizeBytes();
      next = old.offset() + 1;
    }
    if (at == part.from()) {
      damage.add(skipped);
    } else if (at < part.to()) {
      LogPart rest = new LogPart(at, part.to(), next, part.endOffset());
      damage.add(new DamagedStretch(file, rest, "no valid message or batch"));
    }
  }

  private void add(Run run) {
    int last = runs.size() - 1;
    if (last >= 0 && runs.get(last).to == run.from) {
      runs.set(last, new Run(runs.get(last).from, run.to, runs.get(last).baseOffset, run.nextOffset));
    } else {
      runs.add(run);
    }
  }

  /**
   * Whether a corrupt range still holds a valid message of format 0 or 1. A compressed one does not
   * state its first offset, so it cannot be moved to a new segment.
   */
  boolean hasOldMessagesInDamage(Disk disk) throws IOException {
    ByteBuffer window = ByteBuffer.allocate(SEARCH_BYTES + Long.BYTES + Integer.BYTES);
    try (DiskFile log = disk.openReadOnly(file)) {
      for (DamagedStretch stretch : damage) {
        int to = stretch.part().to();
        if (OldBatch.at(log, stretch.part().from(), to) != null) {
          return true;
        }
        for (long from = stretch.part().from(); from < to; from += SEARCH_BYTES) {
          int read = log.read(window.clear(), from) - Long.BYTES - Integer.BYTES;
          for (int i = 0; i < Math.min(read, to - from); i++) {
            long relative = window.getLong(i) - baseOffset;
            if (relative >= 0
                && relative <= Integer.MAX_VALUE
                && window.getInt(i + Long.BYTES) > 0
                && OldBatch.at(log, (int) from + i, to) != null) {
              return true;
            }
          }
        }
      }
    }
    return false;
  }

  /** The offset after its last valid batch. */
  long nextOffset() {
    return runs.isEmpty() ? baseOffset : runs.get(runs.size() - 1).nextOffset;
  }
}
