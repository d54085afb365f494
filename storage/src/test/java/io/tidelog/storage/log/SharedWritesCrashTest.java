package io.tidelog.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.DiskFullException;
import io.tidelog.storage.append.Appended;
import io.tidelog.storage.append.Offer;
import io.tidelog.storage.producer.ProducerStateException;
import io.tidelog.storage.store.FullScan;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.store.Produced;
import io.tidelog.storage.store.Produced.Producer;
import io.tidelog.storage.store.WatchedDisk;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Batches that share a write, when it works, fails, or is cut short. */
@Tag("simulated")
class SharedWritesCrashTest {
  private static final Path DATA = Path.of("/data");
  private static final Path FOLDER = DATA.resolve("orders-0");
  private static final Producer PRODUCER = new Producer(7, (short) 0);
  private static final Map<String, String> FLUSHED =
      Map.of("segment.bytes", "900", "index.interval.bytes", "100", "flush.messages", "1");

  @Test
  void batches_that_follow_each_other_cost_one_write_and_one_sync() throws IOException {
    try (SimDisk sim = new SimDisk(1)) {
      sim.createDirectories(DATA);
      WatchedDisk disk = new WatchedDisk(sim);
      try (Lab lab = Lab.open(disk, DATA, Map.of("flush.messages", "1"))) {
        append(lab.orders(), 1);
        List<DiskCall.Kind> calls = new ArrayList<>();
        disk.watch((call, bytes) -> calls.add(call.kind()));
        List<Offer> offers = append(lab.orders(), 20);
        assertThat(calls)
            .filteredOn(kind -> kind != DiskCall.Kind.READ)
            .containsExactly(DiskCall.Kind.WRITE, DiskCall.Kind.SYNC, DiskCall.Kind.SIZE);
        assertThat(offers.get(19).outcome().baseOffset()).isEqualTo(20);
      }
    }
  }

  @Test
  void a_write_that_fits_in_part_leaves_nothing_and_can_be_repeated() throws IOException {
    try (SimDisk disk = new SimDisk(1)) {
      disk.createDirectories(DATA);
      try (Lab lab = Lab.open(disk, DATA, Map.of())) {
        PartitionLog log = lab.orders();
        append(log, 1);
        Path file = log.segmentInfos().get(0).path(".log");
        long before = disk.sizeBytes(file);
        disk.limitSpace(3 * before);
        for (Offer offer : append(log, 5)) {
          assertThatThrownBy(offer::outcome).isInstanceOf(DiskFullException.class);
        }
        assertThat(disk.sizeBytes(file)).isEqualTo(before);
        disk.limitSpace(1 << 30);
        assertThat(append(log, 5).get(4).outcome()).isEqualTo(new Appended(5, 5, -1, 0, false));
      }
    }
  }

  @Test
  void they_leave_the_reserve_of_the_disk_alone() throws IOException {
    try (SimDisk disk = new SimDisk(1)) {
      disk.createDirectories(DATA);
      try (Lab lab = Lab.open(disk, DATA, Map.of(), 50_000)) {
        append(lab.orders(), 1);
        disk.limitSpace(53_000);
        lab.scheduler.advanceMs(30_000);
        List<Offer> offers = append(lab.orders(), 200);
        assertThat(offers.get(20).outcome().baseOffset()).isEqualTo(21);
        assertThat(disk.usableBytes(DATA)).isBetween(50_000L, 50_200L);
      }
    }
  }

  @Test
  void a_power_cut_at_any_call_loses_nothing_that_was_acknowledged() throws Exception {
    assertThat(sweep().afterEachCut(SharedWritesCrashTest::check)).isGreaterThan(40);
  }

  @Test
  void nor_does_a_failure_of_any_call() throws Exception {
    assertThat(sweep().afterEachFailure(SharedWritesCrashTest::check)).isGreaterThan(60);
  }

  private static CrashSweep<Long> sweep() {
    return CrashSweep.<Long>of(SharedWritesCrashTest::live)
        .startingWith(disk -> {
          disk.createDirectories(DATA);
          disk.syncDirectory(DATA.getParent());
          try (Lab lab = Lab.open(disk, DATA, FLUSHED)) {
            append(lab.orders(), 1);
          }
        });
  }

  private static void live(SimDisk disk, Consumer<Long> acknowledged) throws IOException {
    try (Lab lab = Lab.open(disk, DATA, FLUSHED).harmed()) {
      for (int round = 0; round < 5; round++) {
        for (Offer offer : append(lab.orders(), 6)) {
          try {
            acknowledged.accept(offer.outcome().lastOffset());
          } catch (IOException | ProducerStateException refused) {
            // The next round goes on where the log ends.
          }
        }
      }
    } catch (LogClosedException closed) {
      throw new IOException(closed);
    }
  }

  private static void check(SimDisk disk, List<Long> acknowledged) throws IOException {
    try (Lab lab = Lab.open(disk, DATA, FLUSHED)) {
      PartitionLog log = lab.orders();
      long end = log.view().end();
      assertThat(acknowledged).doesNotHaveDuplicates().allMatch(offset -> offset < end);
      assertThat(append(log, 3).get(2).outcome().lastOffset()).isEqualTo(end + 2);
      assertThat(Lab.values(log))
          .isEqualTo(
              LongStream.range(0, end + 3).mapToObj(i -> "at " + (SimClock.START_MS + i)).toList());
      FullScan.of(disk, FOLDER).agreesWith(log);
    }
  }

  /** Batches of one record, whose sequence number and time tell the offset that it should get. */
  private static List<Offer> append(PartitionLog log, int count) {
    int end = (int) log.view().end();
    List<Offer> offers =
        IntStream.range(end, end + count)
            .mapToObj(i -> new Offer(Produced.by(PRODUCER, i, SimClock.START_MS + i, 1), 0))
            .toList();
    log.appendAll(offers);
    return offers;
  }
}
