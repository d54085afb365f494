package io.tidelog.storage.tools.verify;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.scan.LegacyBatch;
import java.io.IOException;

/**
 * A message in format 0 or 1: the released view of {@link LegacyBatch}, which documents the format.
 *
 * @param sizeBytes the size of the message, including its header
 * @param offset its last offset
 */
public record OldBatch(int sizeBytes, long offset) {
  /** Returns the valid message that starts at a position and ends by {@code to}, or null. */
  public static OldBatch at(DiskFile log, int position, int to) throws IOException {
    LegacyBatch message = LegacyBatch.at(log, position, to);
    return message == null ? null : new OldBatch(message.sizeBytes(), message.offset());
  }
}
