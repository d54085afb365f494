package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.tidelog.record.Compression;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.DiskCall.Kind;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Cost is counted in disk calls and allocated bytes, which do not depend on the machine's load. */
class ManySegmentsCostTest {
  private static final Path DATA = Path.of("/data");
  private static final Map<String, String> SETTINGS =
      Map.of("segment.bytes", "100", "retention.bytes", "1000000000");
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private final SimDisk sim = new SimDisk(1);
  private final WatchedDisk disk = new WatchedDisk(sim);
  private final ByteBuffer batch = Lab.batch(Compression.NONE, SimClock.START_MS, "value");

  private record Cost(long diskCalls, long allocatedBytes) {}

  private interface Operation {
    void run() throws IOException;
  }

  @Test
  void a_roll_a_retention_pass_and_a_read_cost_the_same_with_ten_times_the_segments()
      throws IOException {
    Lab lab = Lab.open(disk, DATA, SETTINGS);
    PartitionLog log = lab.orders();
    Map<String, Operation> operations =
        Map.of(
            "roll and flush",
            () -> roll(lab, 1),
            "retention",
            lab.store::enforceRetention,
            "read",
            () -> log.read(1, 1, ReadUpTo.LAST_STABLE_OFFSET).release());
    roll(lab, 200);
    Map<String, Cost> few = costs(operations);
    roll(lab, 1800);
    costs(operations)
        .forEach((name, many) -> {
          assertThat(many.diskCalls).as(name).isEqualTo(few.get(name).diskCalls);
          assertThat(many.allocatedBytes)
              .as(name)
              .isLessThan(few.get(name).allocatedBytes * 21 / 20 + 500);
        });
  }

  @Test
  void a_flush_of_a_compacted_log_with_a_backup_does_not_list_its_segments_again()
      throws IOException {
    SimClock clock = new SimClock();
    Surroundings around =
        new Surroundings(
            disk, clock, new SplittableRandom(1), new ManualScheduler(clock), StoreEvents.SILENT);
    try (LogStore store =
        LogStore.open(
            List.of(DATA), StoreSettings.DEFAULTS.withCopies((name, settings) -> true), around)) {
      PartitionLog log =
          store.create(
              Lab.ORDERS,
              Lab.ORDERS_ID,
              LogSettings.of(Map.of("segment.bytes", "100", "cleanup.policy", "compact")));
      for (int i = 0; i < 500; i++) {
        Lab.append(log, SimClock.START_MS, "key:value");
      }
      log.flush();

      assertThat(costs(Map.of("flush", log::flush)).get("flush").allocatedBytes).isLessThan(2000);
    }
  }

  @Test
  void quick_rolls_share_one_background_flush() throws IOException {
    Lab lab = Lab.open(disk, DATA, SETTINGS);
    for (int i = 0; i < 50; i++) {
      lab.orders().append(batch.duplicate().putLong(0, 0), 0, AppendSource.CLIENT);
    }
    assertThat(lab.scheduler.runNext()).isTrue();
    assertThat(lab.orders().recoveryPoint()).isEqualTo(50);
    assertThat(lab.scheduler.runNext()).as("the check for a due checkpoint").isTrue();
    assertThat(lab.scheduler.runNext()).isFalse();
  }

  @Test
  void a_retention_pass_writes_the_log_start_offsets_of_many_partitions_once() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, SETTINGS)) {
      for (int i = 0; i < 20; i++) {
        lab.store
            .create(new TopicPartition("orders", i), Lab.ORDERS_ID, LogSettings.DEFAULTS)
            .append(batch.duplicate().putLong(0, 0), 0, AppendSource.CLIENT);
      }
      AtomicInteger writes = new AtomicInteger();
      disk.watch((call, bytes) -> {
        if (call.kind() == Kind.CREATE && call.path().toString().contains("log-start-offset")) {
          writes.incrementAndGet();
        }
      });
      lab.clock.advanceMs(8 * 86_400_000L);
      lab.store.enforceRetention();
      assertThat(lab.store.partitions()).allMatch(log -> log.view().start() == 1);
      assertThat(writes).hasValue(1);
    }
  }

  private void roll(Lab lab, int segments) throws IOException {
    for (int i = 0; i < segments; i++) {
      lab.orders().append(batch.duplicate().putLong(0, 0), 0, AppendSource.CLIENT);
    }
    lab.scheduler.runDue();
  }

  private Map<String, Cost> costs(Map<String, Operation> operations) throws IOException {
    Map<String, Cost> costs = new HashMap<>();
    for (Map.Entry<String, Operation> each : operations.entrySet()) {
      costs.put(each.getKey(), cost(each.getValue()));
    }
    return costs;
  }

  /** The least of several runs, which leaves out class loading and the growth of arrays. */
  private Cost cost(Operation operation) throws IOException {
    long calls = Long.MAX_VALUE;
    long bytes = Long.MAX_VALUE;
    for (int i = 0; i < 10; i++) {
      long callsBefore = sim.calls();
      long bytesBefore = THREADS.getCurrentThreadAllocatedBytes();
      operation.run();
      bytes = Math.min(bytes, THREADS.getCurrentThreadAllocatedBytes() - bytesBefore);
      calls = Math.min(calls, sim.calls() - callsBefore);
    }
    return new Cost(calls, bytes);
  }
}
