package io.tidelog.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/** Reads Linux's statistics of a block device. The kernel serves them from memory. */
@NullMarked
final class DeviceCounters {
  private static final int COMPLETED_WRITES = 4;

  private DeviceCounters() {}

  /** See {@link Disk#completedWrites}. */
  static LongSupplier completedWrites(Path directory) {
    try {
      Path file = fileOf((Long) Files.getAttribute(directory, "unix:dev"));
      return () -> read(file);
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException noDevice) {
      return () -> 0;
    }
  }

  static Path fileOf(long device) {
    long major = (device >>> 8) & 0xfff;
    long minor = (device & 0xff) | ((device >>> 12) & 0xfff00);
    return Path.of("/sys/dev/block", major + ":" + minor, "stat");
  }

  static long read(Path file) {
    try {
      return Long.parseLong(Files.readString(file).trim().split(" +", -1)[COMPLETED_WRITES]);
    } catch (IOException | NumberFormatException | IndexOutOfBoundsException noStatistics) {
      return 0;
    }
  }
}
