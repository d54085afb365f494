package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.library.Log;
import io.tidelog.library.LogDirectory;
import io.tidelog.library.LogFullException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real XFS, which counts the space that it has preallocated for growing files as used. */
@Tag("long")
class FullXfsIT {
  private static final int LOGS = 4;
  private static final int VALUE_BYTES = 128 << 10;

  private final AtomicLong storedBytes = new AtomicLong();
  private final AtomicLong storedAtFirstRejection = new AtomicLong(Long.MAX_VALUE);

  @Test
  void concurrent_writers_fill_the_disk_up_to_the_reserve(@TempDir Path directory)
      throws Exception {
    Prerequisite.XFS.require();
    SmallDisk disk = SmallDisk.xfs(Files.createDirectory(directory.resolve("disk")), 400);
    ExecutorService threads = Executors.newFixedThreadPool(LOGS);
    long capacityBytes = disk.freeBytes();
    try (LogDirectory logs = LogDirectory.open(disk.root().resolve("data"))) {
      List<Callable<Long>> writers = new ArrayList<>();
      for (int i = 0; i < LOGS; i++) {
        Log log = logs.log("log-" + i);
        writers.add(() -> appendUntilRejected(log));
      }
      List<Future<Long>> appended = threads.invokeAll(writers);

      for (int i = 0; i < LOGS; i++) {
        long records = appended.get(i).get();
        assertThat(logs.log("log-" + i).readFrom(0)).hasSize((int) records);
      }
      long reserveBytes = Files.getFileStore(disk.root()).getTotalSpace() / 100;
      assertThat(disk.freeBytes()).as("the reserve").isGreaterThan(reserveBytes / 2);
      assertThat(storedAtFirstRejection.get()).isGreaterThan(capacityBytes / 100 * 95);
    } finally {
      threads.shutdown();
      disk.remove();
    }
  }

  /** Returns the number of records. */
  private long appendUntilRejected(Log log) throws IOException {
    byte[] value = new byte[VALUE_BYTES];
    new Random(1).nextBytes(value);
    long records = 0;
    try {
      for (; ; records++) {
        log.append(new byte[0], value);
        storedBytes.addAndGet(VALUE_BYTES);
      }
    } catch (LogFullException full) {
      storedAtFirstRejection.accumulateAndGet(storedBytes.get(), Math::min);
      return records;
    }
  }
}
