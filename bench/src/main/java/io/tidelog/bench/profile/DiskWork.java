package io.tidelog.bench.profile;

import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Counts syncs and the requests to block devices, of all processes, from the moment of its
 * creation. It costs them no CPU worth measuring. What cannot be counted is left out of the sample.
 */
@NullMarked
public final class DiskWork implements Closeable {
  private static final Figure SYNCS = Figure.of("syncs", "per s");

  /** Linux counts a request for a flush as a write too. */
  private static final Figure WRITES = Figure.of("device writes", "per s");

  private static final Figure FLUSHES = Figure.of("device flushes", "per s");
  private static final Figure WRITTEN = Figure.of("device writes", "MiB/s");
  public static final List<Figure> FIGURES = List.of(SYNCS, WRITES, FLUSHES, WRITTEN);

  // The fields of a device's stat file.
  private static final int WRITES_FIELD = 4;
  private static final int SECTORS_FIELD = 6;
  private static final int FLUSHES_FIELD = 15;
  private static final int SECTORS_PER_MIB = 2048;

  private final Set<Path> devices = new HashSet<>();
  private final Optional<SystemCalls> syncs;
  private final long[] before;
  private final long begunNs;

  /** For the devices that hold these directories. */
  public DiskWork(List<Path> directories) throws IOException {
    boolean isExt4 = true;
    for (Path directory : directories) {
      long device = (Long) Files.getAttribute(directory, "unix:dev");
      long major = (device >>> 8) & 0xfff;
      long minor = (device & 0xff) | ((device >>> 12) & 0xfff00);
      devices.add(Path.of("/sys/dev/block", major + ":" + minor, "stat"));
      isExt4 &= Files.getFileStore(directory).type().equals("ext4");
    }
    devices.removeIf(Files::notExists);
    syncs = isExt4 ? SystemCalls.startSyncs() : Optional.empty();
    before = readDevices();
    begunNs = System.nanoTime();
  }

  private long[] readDevices() throws IOException {
    long[] sums = new long[FLUSHES_FIELD + 1];
    for (Path device : devices) {
      String[] fields = Files.readString(device).strip().split(" +", -1);
      for (int i = 0; i < sums.length; i++) {
        sums[i] += Long.parseLong(fields[i]);
      }
    }
    return sums;
  }

  /** Ends the counting, and returns the rates. */
  public Sample stop() throws IOException {
    double seconds = (System.nanoTime() - begunNs) / 1e9;
    long[] after = readDevices();
    Sample sample = new Sample();
    if (syncs.isPresent()) {
      sample.with(SYNCS, syncs.get().stop() / seconds);
    }
    if (!devices.isEmpty()) {
      sample
          .with(WRITES, (after[WRITES_FIELD] - before[WRITES_FIELD]) / seconds)
          .with(FLUSHES, (after[FLUSHES_FIELD] - before[FLUSHES_FIELD]) / seconds)
          .with(
              WRITTEN, (after[SECTORS_FIELD] - before[SECTORS_FIELD]) / seconds / SECTORS_PER_MIB);
    }
    return sample;
  }

  @Override
  public void close() throws IOException {
    if (syncs.isPresent()) {
      syncs.get().cancel();
    }
  }
}
