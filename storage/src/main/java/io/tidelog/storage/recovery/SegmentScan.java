package io.tidelog.storage.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.BaseOffsetRule;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LegacyBatch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.OffsetWitness;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The valid and the corrupt ranges of one segment file. Scanning changes nothing.
 *
 * @param file the {@code .log} file
 * @param baseOffset the offset in its name
 * @param sizeBytes its size
 * @param runs the valid ranges, in file order
 * @param damage the corrupt ranges, in file order
 */
public record SegmentScan(
    Path file, long baseOffset, int sizeBytes, List<Run> runs, List<DamagedStretch> damage) {

  /**
   * Adjacent valid batches.
   *
   * @param from the position of the first batch
   * @param to the position after the last batch
   * @param baseOffset the first offset; a lower bound if the run starts with a compressed legacy
   *     message, whose header has only its last offset
   * @param nextOffset the offset after the last batch
   * @param isLegacy whether some of the batches have message format 0 or 1
   */
  public record Run(int from, int to, long baseOffset, long nextOffset, boolean isLegacy) {}

  /**
   * Scans a segment and checks the CRC of every batch.
   *
   * @param endOffset the base offset of the next segment, or {@link LogPart#OPEN}
   */
  public static SegmentScan read(Disk disk, Path directory, long baseOffset, long endOffset)
      throws IOException {
    try (DiskFile log =
        disk.openReadOnly(SegmentFiles.path(directory, baseOffset, SegmentFiles.LOG))) {
      long limit = endOffset == LogPart.OPEN ? BaseOffsetRule.limit(baseOffset) : endOffset;
      Indexed trust = new Indexed(log, OffsetWitness.of(disk, directory, baseOffset));
      SegmentScan scan = read(log, baseOffset, limit, trust);
      scan.damage.replaceAll(each -> scan.isTail(each) ? each.endingAt(endOffset) : each);
      return scan;
    }
  }

  static SegmentScan read(DiskFile log, long baseOffset, long endOffset, SoundWalk.Trust trust)
      throws IOException {
    LogPart all = whole(log, baseOffset, endOffset);
    SegmentScan scan =
        new SegmentScan(log.path(), baseOffset, all.to(), new ArrayList<>(), new ArrayList<>());
    List<DamagedStretch> skipped = new ArrayList<>();
    SoundWalk walk = SoundWalk.over(log, new SoundWalk.Reading(all, trust, skipped::add));
    boolean hasBatch = true;
    while (hasBatch) {
      hasBatch = walk.next();
      if (!skipped.isEmpty()) {
        scan.addSkipped(log, skipped.remove(0));
      }
      if (hasBatch) {
        RecordBatch batch = walk.batch();
        scan.add(
            new Run(walk.position(), walk.end(), batch.baseOffset(), batch.nextOffset(), false));
      }
    }
    return scan;
  }

  static LogPart whole(DiskFile log, long baseOffset, long endOffset) throws IOException {
    return new LogPart(
        0, (int) Math.min(log.sizeBytes(), Integer.MAX_VALUE), baseOffset, endOffset);
  }

  /** Checks every CRC, and lets the two indexes together overrule a base offset. */
  private record Indexed(DiskFile log, OffsetWitness witness) implements SoundWalk.Trust {
    @Override
    public boolean covers(int position, RecordBatch header) {
      return false;
    }

    @Override
    public long lastOffset(int position, RecordBatch header) throws IOException {
      return witness.lastOffset(log, position, header);
    }
  }

  /** Splits a range without a format 2 batch into valid legacy messages and corrupt bytes. */
  private void addSkipped(DiskFile log, DamagedStretch skipped) throws IOException {
    LogPart part = skipped.part();
    long expected = part.firstOffset();
    int at = part.from();
    while (at < part.to()) {
      LegacyBatch message = LegacyBatch.at(log, at, part.to());
      if (message == null
          || !BaseOffsetRule.fits(message.offset(), 0, expected, part.endOffset())) {
        int next = LegacyBatch.after(log, new LogPart(at, part.to(), expected, part.endOffset()));
        message = LegacyBatch.at(log, next, part.to());
        long end = message == null ? part.endOffset() : message.offset();
        String finding = at == part.from() ? skipped.finding() : "no valid batch starts here";
        damage.add(new DamagedStretch(file, new LogPart(at, next, expected, end), finding));
        at = next;
      }
      if (message != null) {
        long first = message.isCompressed() ? expected : message.offset();
        expected = message.offset() + 1;
        add(new Run(at, at + message.sizeBytes(), first, expected, true));
        at += message.sizeBytes();
      }
    }
  }

  private void add(Run run) {
    Run last = runs.isEmpty() ? null : runs.get(runs.size() - 1);
    if (last == null || last.to != run.from) {
      runs.add(run);
    } else {
      boolean isLegacy = last.isLegacy || run.isLegacy;
      runs.set(
          runs.size() - 1, new Run(last.from, run.to, last.baseOffset, run.nextOffset, isLegacy));
    }
  }

  /** Whether no valid batch follows a corrupt range. */
  public boolean isTail(DamagedStretch range) {
    return range.part().to() == sizeBytes;
  }

  /** The offset after the last valid batch; the base offset if there is none. */
  public long nextOffset() {
    return runs.isEmpty() ? baseOffset : runs.get(runs.size() - 1).nextOffset;
  }
}
