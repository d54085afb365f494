package io.tidelog.it.power;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A file system in an image of its own, which {@code volume.py} mounts, writes back and cuts. */
final class Volume implements AutoCloseable {
  /** What a cut took from the segment files. */
  record Loss(int files, long bytes) {
    Loss plus(Loss other) {
      return new Loss(files + other.files, bytes + other.bytes);
    }
  }

  private final Path directory;
  private final Path log;
  private final Process process;

  /**
   * @param maxDirtySeconds a changed file is written back after a random time up to this one
   */
  Volume(Path directory, String fileSystem, long seed, double maxDirtySeconds) throws IOException {
    requirePrivateMounts();
    this.directory = directory;
    log = Path.of(directory + ".log");
    process =
        new ProcessBuilder(
                "/usr/bin/python3",
                "-B",
                "src/test/python/volume.py",
                directory.toString(),
                fileSystem,
                Long.toString(seed),
                Double.toString(maxDirtySeconds))
            .redirectError(log.toFile())
            .start();
    assertThat(response()).isEqualTo("mounted");
  }

  static void requirePrivateMounts() throws IOException {
    assertThat(System.getProperty("power.outer.namespace"))
        .withFailMessage("This test needs a mount namespace of its own. Run it with ./dev power")
        .isNotNull()
        .isNotEqualTo(Files.readSymbolicLink(Path.of("/proc/self/ns/mnt")).toString());
  }

  Path data() {
    return directory.resolve("data");
  }

  /** Begins a cut. If it flushes the journal, new files exist without their unsynced contents. */
  void cut(boolean flushesJournal) throws IOException {
    process
        .outputWriter(UTF_8)
        .append(flushesJournal ? "flush-journal\n" : "flush-nothing\n")
        .flush();
  }

  /** Waits until the image is mounted again, and its canaries have shown that the cut was real. */
  Loss awaitMounted() throws IOException {
    String[] fields = response().split(" ", -1);
    return new Loss(Integer.parseInt(fields[0]), Long.parseLong(fields[1]));
  }

  private String response() throws IOException {
    String line = process.inputReader(UTF_8).readLine();
    if (line == null) {
      throw new IOException("The volume " + directory + " has failed: " + Files.readString(log));
    }
    return line;
  }

  @Override
  public void close() throws IOException {
    process.getOutputStream().close();
    process.onExit().join();
  }
}
