package io.tidelog.storage.readonly;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.scan.WalkWindow;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a search pass large batches by their headers. A small batch is read with its header anyway,
 * so its CRC is checked. That includes every marker.
 */
@NullMarked
class LargeBatches implements SoundWalk.Trust {
  static final LargeBatches ALL = new LargeBatches();

  private static final int SMALL_BYTES = 4096;

  /** A walk that passes corrupt ranges silently. */
  static SoundWalk walk(WalkWindow window, DiskFile file, LogPart part) {
    return SoundWalk.in(window, file, new SoundWalk.Reading(part, ALL, corrupt -> {}));
  }

  @Override
  public boolean covers(int position, RecordBatch header) {
    return header.sizeBytes() > SMALL_BYTES && !header.isControl();
  }
}
