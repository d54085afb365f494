package io.tidelog.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Linux's {@code syncfs}, where it is as safe as an fsync of each file and likely to be faster. */
final class Syncfs implements FileSystemSync {
  /** Others, such as FUSE, may return before the data is durable. */
  private static final Set<String> FILE_SYSTEMS = Set.of("ext4", "xfs", "btrfs");

  /** A disk writes about this much in the time of one fsync. */
  private static final long KIB_PER_SYNC = 64;

  private final Path directory;
  private final Object device;
  private final int descriptor;

  private Syncfs(Path directory) throws IOException {
    this.directory = directory;
    this.device = device(directory);
    this.descriptor = Libc.openReadOnly(directory);
  }

  static Optional<FileSystemSync> open(Path directory, int savedSyncs) {
    try {
      boolean isSuitable =
          Libc.isAllowed()
              && reportsErrors(System.getProperty("os.name"), System.getProperty("os.version"))
              && FILE_SYSTEMS.contains(Files.getFileStore(directory).type())
              && isWorthIt(Files.readAllLines(Path.of("/proc/meminfo")), savedSyncs);
      return isSuitable ? Optional.of(new Syncfs(directory)) : Optional.empty();
    } catch (IOException fsyncsWorkWithout) {
      return Optional.empty();
    }
  }

  /** Before Linux 5.8, {@code syncfs} succeeds even if writeback has failed. */
  static boolean reportsErrors(String system, String version) {
    String[] numbers = version.split("[^0-9]", 3);
    try {
      return system.equals("Linux")
          && numbers.length > 1
          && Long.parseLong(numbers[0]) * 1000 + Long.parseLong(numbers[1]) >= 5008;
    } catch (NumberFormatException unknown) {
      return false;
    }
  }

  /** The call also waits for the unwritten data of all other files and programs. */
  static boolean isWorthIt(List<String> meminfo, int savedSyncs) {
    List<String> unwritten =
        meminfo.stream()
            .filter(line -> line.startsWith("Dirty:") || line.startsWith("Writeback:"))
            .toList();
    long kib = 0;
    for (String line : unwritten) {
      kib += Long.parseLong(line.replaceAll("[^0-9]", ""));
    }
    return !unwritten.isEmpty() && kib <= savedSyncs * KIB_PER_SYNC;
  }

  private static Object device(Path path) throws IOException {
    return Files.getAttribute(path, "unix:dev");
  }

  @Override
  public boolean covers(Path other) throws IOException {
    return device.equals(device(other));
  }

  @Override
  public void sync() throws IOException {
    // ext4 without a journal writes inodes after its cache flush. The fsync flushes again.
    if (Libc.syncfs(descriptor) != 0 || Libc.fsync(descriptor) != 0) {
      throw new IOException("The file system of " + directory + " could not be synced");
    }
  }

  @Override
  public void close() throws IOException {
    Libc.close(descriptor);
  }
}
