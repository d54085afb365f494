package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.AppendLock;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.NonBlocking;
import io.tidelog.disk.WouldBlockException;
import io.tidelog.storage.log.NoRoomException;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The reserve on a file system that counts preallocated space as used. */
class PreallocatedSpaceTest {
  private static final Path DATA = Path.of("/data");
  private static final long CAPACITY_BYTES = 1_000_000;
  private static final long RESERVE_BYTES = CAPACITY_BYTES / 100;

  private final SimDisk sim = new SimDisk(1);
  private final Preallocating disk = new Preallocating();
  private Lab lab;

  /** A segment that has grown since its last release takes twice its size. */
  private final class Preallocating extends ForwardingDisk {
    private final Map<Path, Long> releasedAtBytes = new HashMap<>();

    private volatile Runnable beforeCreate = () -> {};

    Preallocating() {
      super(sim);
    }

    @Override
    public DiskFile create(Path file) throws IOException {
      if (file.toString().endsWith(".log")) {
        beforeCreate.run();
      }
      return super.create(file);
    }

    @Override
    public boolean preallocates(Path directory) {
      return true;
    }

    @Override
    public void releasePreallocated(Path file) throws IOException {
      assertThat(AppendLock.isAnyHeld()).as("an append would be truncated").isTrue();
      releasedAtBytes.put(file, sizeBytes(file));
    }

    @Override
    public long totalBytes(Path path) {
      return CAPACITY_BYTES;
    }

    @Override
    public long usableBytes(Path path) throws IOException {
      long freeBytes = sim.usableBytes(path);
      Path partition = DATA.resolve(Lab.ORDERS.folderName());
      for (String name : exists(partition) ? list(partition) : List.<String>of()) {
        Path file = partition.resolve(name);
        if (name.endsWith(".log") && sizeBytes(file) != releasedAtBytes.getOrDefault(file, 0L)) {
          freeBytes -= sizeBytes(file);
        }
      }
      return Math.max(0, freeBytes);
    }
  }

  private void open(String segmentBytes) throws IOException {
    sim.createDirectories(DATA);
    lab = Lab.open(disk, DATA, Map.of("segment.bytes", segmentBytes, "retention.ms", "-1"));
    sim.limitSpace(CAPACITY_BYTES);
    lab.scheduler.advanceMs(30_000);
  }

  @AfterEach
  void close() throws IOException {
    sim.limitSpace(1L << 40);
    lab.close();
    sim.close();
  }

  private void append(int records) throws IOException {
    for (int i = 0; i < records; i++) {
      Lab.append(lab.orders(), SimClock.START_MS, "x".repeat(1_000));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"100000", "2000000"})
  void records_fill_the_disk_up_to_the_reserve(String segmentBytes) throws IOException {
    open(segmentBytes);

    assertThatThrownBy(() -> append(1_000)).isInstanceOf(NoRoomException.class);

    assertThat(sim.usableBytes(DATA)).isBetween(RESERVE_BYTES - 2_000, RESERVE_BYTES + 2_000);
  }

  @Test
  void the_periodic_check_finds_no_shortage_in_preallocated_space() throws IOException {
    open("2000000");
    append(600);
    assertThat(disk.usableBytes(DATA)).isZero();

    lab.scheduler.advanceMs(30_000);

    assertThat(lab.events).noneMatch(event -> event.contains("almost full"));
  }

  @Test
  void the_periodic_check_neither_waits_for_a_busy_log_nor_calls_its_space_used() throws Exception {
    open("2000000");
    append(600);
    CompletableFuture<Void> mayEnd = new CompletableFuture<>();
    CompletableFuture<Void> isWriting = new CompletableFuture<>();
    disk.beforeCreate =
        () -> {
          isWriting.complete(null);
          mayEnd.join();
        };
    FutureTask<Void> roll =
        new FutureTask<>(() -> {
          lab.orders().rollIfNotEmpty();
          return null;
        });
    new Thread(roll).start();
    isWriting.join();

    try {
      lab.scheduler.advanceMs(1_000); // The simulated clock stands still during a wait.
    } finally {
      mayEnd.complete(null);
    }
    roll.get();

    assertThat(lab.events).noneMatch(event -> event.contains("almost full"));
    lab.scheduler.advanceMs(1_000);
    assertThat(disk.usableBytes(DATA)).isGreaterThan(RESERVE_BYTES);
  }

  @Test
  void an_event_loop_leaves_the_release_to_a_worker() throws IOException {
    open("2000000");
    append(600);
    Path partition = lab.orders().directory();

    NonBlocking loop = NonBlocking.begin();
    try {
      assertThatThrownBy(() -> lab.store.space().take(partition, 300_000))
          .isInstanceOf(WouldBlockException.class);
    } finally {
      loop.end();
    }
    lab.store.space().take(partition, 300_000);
  }
}
