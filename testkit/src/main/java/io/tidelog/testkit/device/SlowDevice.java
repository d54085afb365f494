package io.tidelog.testkit.device;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Real ext4, with its journal and write-back, on a loop device in memory. The device serves one
 * request at a time from a queue of 32. It needs Linux, root, gcc and Python.
 *
 * <p>A process that waits for a hung device cannot be killed, so {@link #release} comes first.
 */
@NullMarked
public final class SlowDevice implements Closeable {
  // The fields of the control file; see image.c.
  private static final int HANGS = 0;
  private static final int SPEED = 1;
  private static final int WRITTEN_BYTES = 5;

  private final String directory;
  private final Path log;
  private final LongBuffer control;
  private final Process process;

  /** An fsync of ext4 makes three writes and two flushes. A limit of zero is none. */
  public record Speed(
      long requestMicros,
      long flushMicros,
      long megabytesPerSecond,
      long operationsPerSecond,
      int maxRequestKiB) {
    public static final Speed CLOUD = new Speed(100, 500, 125, 0, 256);
    public static final Speed SLOW = new Speed(300, 9_000, 60, 0, 256);

    /**
     * A cloud volume that limits operations: reads, writes and flushes. The sync of an append takes
     * 2 ms, and that of an overwrite, which needs only one flush, takes half of that.
     */
    public static final Speed METERED = new Speed(0, 900, 0, 3_000, 256);

    /**
     * Little data saturates it. Its requests are small, so a full queue takes a quarter of a
     * second.
     */
    public static final Speed NARROW = new Speed(0, 9_000, 1, 0, 8);
  }

  /** Whether this process may create devices. */
  public static boolean isPermitted() {
    return Stream.of("/dev/fuse", "/dev/loop-control", "/sys/block")
        .map(Path::of)
        .allMatch(Files::isWritable);
  }

  /**
   * Mounts an empty file system. Its helper files go into a new directory beside the mount point.
   */
  public SlowDevice(Path mountPoint, Speed speed) throws IOException {
    if (!isPermitted()) {
      throw new IOException("A slow device needs root, and Linux with FUSE and loop devices");
    }
    directory = Files.createDirectories(mountPoint).toAbsolutePath().toString();
    Path helpers = Files.createDirectory(Path.of(directory + ".device"));
    log = helpers.resolve("log");
    Files.writeString(helpers.resolve("image.c"), resource("image.c"));
    Files.writeString(helpers.resolve("device.py"), resource("device.py"));
    try (FileChannel file =
        FileChannel.open(
            helpers.resolve("control"),
            StandardOpenOption.CREATE_NEW,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE)) {
      control =
          file.map(FileChannel.MapMode.READ_WRITE, 0, (WRITTEN_BYTES + 1L) * Long.BYTES)
              .order(ByteOrder.nativeOrder())
              .asLongBuffer();
    }
    process =
        new ProcessBuilder("/usr/bin/python3", "device.py", directory, "" + speed.maxRequestKiB)
            .directory(helpers.toFile())
            .redirectError(log.toFile())
            .start();
    if (process.inputReader(UTF_8).readLine() == null) {
      throw new IOException(directory + " could not be mounted: " + Files.readString(log));
    }
    control.put(
        SPEED,
        new long[] {
          speed.requestMicros,
          speed.flushMicros,
          speed.megabytesPerSecond,
          speed.operationsPerSecond
        });
  }

  static String resource(String name) throws IOException {
    try (InputStream text = Objects.requireNonNull(SlowDevice.class.getResourceAsStream(name))) {
      return new String(text.readAllBytes(), UTF_8);
    }
  }

  /** No request completes until {@link #resume}. */
  public void hang() {
    control.put(HANGS, 1);
  }

  public void resume() {
    control.put(HANGS, 0);
  }

  /** Blocks every write to the file system until {@link #thaw}. Reads go on. */
  public void freeze() throws IOException {
    fsfreeze("--freeze");
  }

  public void thaw() throws IOException {
    fsfreeze("--unfreeze");
  }

  private void fsfreeze(String option) throws IOException {
    if (new ProcessBuilder("fsfreeze", option, directory).start().onExit().join().exitValue()
        != 0) {
      throw new IOException("fsfreeze " + option + " failed for " + directory);
    }
  }

  /** Ends a hang and all delays, so that the device's users can be killed at once. */
  public void release() {
    control.put(HANGS, new long[WRITTEN_BYTES]);
  }

  /** What has reached the device, including the journal. */
  public long writtenBytes() {
    return control.get(WRITTEN_BYTES);
  }

  @Override
  public void close() throws IOException {
    process.getOutputStream().close();
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException("A slow device could not be removed: " + Files.readString(log));
    }
  }
}
