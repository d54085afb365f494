package io.tidelog.storage.scan;

import io.tidelog.disk.DiskFile;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/**
 * What starts at a position of a {@code .log} file. The order of offsets is not checked, because
 * {@code verify} reports it apart from corruption; {@link SoundWalk} adds that check.
 */
@NullMarked
public sealed interface SegmentBytes {
  /** A batch with a matching CRC. It is the current batch of the walk. */
  record Batch() implements SegmentBytes {}

  /** A valid message in format 0 or 1. */
  record Legacy(LegacyBatch message) implements SegmentBytes {}

  /** Anything else, up to the next valid batch or message. */
  record Corrupt(BatchWalk.Defect defect) implements SegmentBytes {}

  /**
   * Classifies the first bytes of a range, and moves the walk's {@link BatchWalk#end} past them.
   *
   * @param rest ends where the walk ends. A corrupt range ends only at a batch with such offsets.
   * @param maxCorruptBytes a longer corrupt range is returned in pieces
   */
  static SegmentBytes classify(DiskFile file, BatchWalk walk, LogPart rest, int maxCorruptBytes)
      throws IOException {
    int from = rest.from();
    walk.seek(from);
    if (walk.nextValid()) {
      return new Batch();
    }
    LegacyBatch message = LegacyBatch.at(file, from, rest.to());
    if (message != null) {
      walk.seek(from + message.sizeBytes());
      return new Legacy(message);
    }
    int to = (int) Math.min(rest.to(), (long) from + maxCorruptBytes);
    int batch =
        SoundBatches.after(file, new LogPart(from, to, rest.firstOffset(), rest.endOffset()));
    walk.seek(
        LegacyBatch.after(file, new LogPart(from, batch, rest.firstOffset(), rest.endOffset())));
    return new Corrupt(walk.defect());
  }
}
