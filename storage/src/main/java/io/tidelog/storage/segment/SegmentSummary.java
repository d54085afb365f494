package io.tidelog.storage.segment;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.filecache.FileLocation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The {@code .summary} of a segment. It confirms that the time index and the transaction index lack
 * no entry, which otherwise only a scan shows.
 *
 * <pre>
 *  at  size  field         meaning
 *   0     4  logBytes      size of the .log
 *   4     4  lastCrc       CRC of its last batch
 *   8     8  maxTimestamp  its largest timestamp, ms
 *  16     4  firstEntry    the time index is right from this entry on; -1 is the segment's start
 *  20     8  timesSum      checksum of those entries
 *  28     8  abortsSum     checksum of the .txnindex; absent if that index was never checked
 * </pre>
 *
 * <p>Big-endian. It is a cache that is never synced, and it counts only while its fields match.
 */
public record SegmentSummary(
    int logBytes,
    int lastCrc,
    long maxTimestamp,
    int firstEntry,
    long timesSum,
    OptionalLong abortsSum) {
  private static final int BYTES = 36;

  /** A checksum is the sum of these. Unlike a CRC, it can follow appends and truncations. */
  static long hash(long first, long second, long third) {
    return mix(mix(mix(first + 1) + second) + third);
  }

  private static long mix(long value) {
    long product = value * 0x9E3779B97F4A7C15L;
    return product ^ (product >>> Integer.SIZE);
  }

  /** Empty if the file is missing or unreadable. */
  public static Optional<SegmentSummary> read(Disk disk, Path file) {
    return read(FileLocation.of(disk, file));
  }

  static Optional<SegmentSummary> read(FileLocation file) {
    try {
      if (!file.disk().exists(file.path())) {
        return Optional.empty();
      }
      ByteBuffer bytes = file.disk().readFirst(file.path(), BYTES);
      return bytes.remaining() < BYTES - Long.BYTES
          ? Optional.empty()
          : Optional.of(
              new SegmentSummary(
                  bytes.getInt(),
                  bytes.getInt(),
                  bytes.getLong(),
                  bytes.getInt(),
                  bytes.getLong(),
                  bytes.remaining() == Long.BYTES
                      ? OptionalLong.of(bytes.getLong())
                      : OptionalLong.empty()));
    } catch (IOException scannedInstead) {
      return Optional.empty();
    }
  }

  /** Leaves an equal file alone. A failure costs only a later scan. */
  void writeIfPossible(FileLocation file) {
    if (read(file).equals(Optional.of(this))) {
      return;
    }
    deleteIfPossible(file);
    ByteBuffer bytes = ByteBuffer.allocate(BYTES);
    bytes
        .putInt(logBytes)
        .putInt(lastCrc)
        .putLong(maxTimestamp)
        .putInt(firstEntry)
        .putLong(timesSum);
    abortsSum.ifPresent(bytes::putLong);
    try (DiskFile target = file.disk().create(file.path())) {
      target.write(bytes.flip(), 0);
    } catch (IOException scannedInstead) {
      // A short file counts as missing.
    }
  }

  static void deleteIfPossible(FileLocation file) {
    try {
      if (file.disk().exists(file.path())) {
        file.disk().delete(file.path());
      }
    } catch (IOException harmless) {
      // It does not match.
    }
  }
}
