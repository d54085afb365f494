package io.tidelog.library;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each case runs in a JVM of its own, whose limits end it if the library needs too much memory. */
class FootprintTest {
  private static final boolean IS_LONG = Boolean.getBoolean("sweep.long");
  private static final LogOptions FAST = LogOptions.defaults().fsync(false);

  @TempDir Path work;

  @Test
  void direct_memory_threads_and_descriptors_stay_level_with_each_codec() throws Exception {
    run("512m", "operations", IS_LONG ? 1_000_000 : 4_000);
  }

  @Test
  void a_read_only_log_needs_a_small_heap_and_no_thread() throws Exception {
    int mib = IS_LONG ? 5 << 10 : 64;
    try (LogDirectory directory = LogDirectory.open(work)) {
      Log log = directory.log("large", FAST);
      List<NewRecord> batch = Collections.nCopies(64, NewRecord.of(null, new byte[1024]));
      for (int i = 0; i < 16 * mib; i++) {
        log.appendAll(batch);
      }
    }
    run("32m", "read", mib << 10);
  }

  private void run(String heap, String what, int count) throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xms" + heap,
                "-Xmx" + heap,
                "-XX:MaxDirectMemorySize=12m",
                "-XX:+DisableExplicitGC",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Djdk.virtualThreadScheduler.parallelism=2",
                "-cp",
                System.getProperty("java.class.path"),
                FootprintTest.class.getName(),
                work.toString(),
                what,
                "" + count)
            .redirectErrorStream(true)
            .start();
    String output = Bytes.text(process.getInputStream().readAllBytes());
    assertThat(process.waitFor()).as(output).isZero();
  }

  public static void main(String[] arguments) throws Exception {
    int count = Integer.parseInt(arguments[2]);
    if (arguments[1].equals("read")) {
      long started = ManagementFactory.getThreadMXBean().getTotalStartedThreadCount();
      try (LogDirectory directory = LogDirectory.openReadOnly(arguments[0])) {
        assertThat(directory.log("large").readFrom(0).stream().count()).isEqualTo(count);
      }
      assertThat(ManagementFactory.getThreadMXBean().getTotalStartedThreadCount())
          .isEqualTo(started);
      return;
    }
    operate(Path.of(arguments[0], "platform"), count, Executors.newSingleThreadExecutor());
    operate(Path.of(arguments[0], "virtual"), count, Executors.newVirtualThreadPerTaskExecutor());
  }

  private static void operate(Path path, int operations, ExecutorService threads) throws Exception {
    try (LogDirectory directory = LogDirectory.open(path)) {
      for (Codec codec : Codec.values()) {
        Log log = directory.log(codec.name(), FAST.compression(codec));
        Cursor cursor = log.cursor("reader");
        Callable<Boolean> fourOperations =
            () -> {
              long offset = log.append("key", "x".repeat(100));
              log.append("key", "y".repeat(100));
              return cursor.poll(9, Duration.ZERO).size() == 2 && log.read(offset).isPresent();
            };
        long before = threadsAndDescriptors();
        for (int i = 0; i < operations / 4; i++) {
          assertThat(threads.submit(fourOperations).get()).isTrue();
        }
        // The pools of the library and of the JVM start their few threads when they are needed.
        assertThat(threadsAndDescriptors()).isLessThan(before + 16);
      }
    } finally {
      threads.shutdown();
    }
  }

  private static long threadsAndDescriptors() {
    return ManagementFactory.getThreadMXBean().getThreadCount()
        + (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix.getOpenFileDescriptorCount()
            : 0);
  }
}
