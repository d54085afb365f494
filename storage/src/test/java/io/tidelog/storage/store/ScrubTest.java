package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.view.SegmentInfo;
import io.tidelog.testkit.DiskCall.Kind;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Damage in records that nobody reads is found in the background, at a bounded rate. */
class ScrubTest {
  private static final Path DATA = Path.of("/data");
  private static final Path FIRST_LOG = DATA.resolve("orders-0/00000000000000000000.log");
  private static final Map<String, String> SETTINGS =
      Map.of("segment.bytes", "2000", "retention.ms", "-1");
  private static final int BYTES_PER_SECOND = 500;

  private final SimDisk sim = new SimDisk(1);
  private final WatchedDisk disk = new WatchedDisk(sim);
  private final AtomicLong readBytes = new AtomicLong();

  @BeforeEach
  void write() throws IOException {
    disk.createDirectories(DATA);
    try (Lab lab = Lab.open(disk, DATA, SETTINGS)) {
      for (int i = 0; i < 100; i++) {
        Lab.append(lab.orders(), SimClock.START_MS, "value " + i);
      }
    }
    disk.watch((call, bytes) -> {
      if (call.kind() == Kind.READ && call.path().toString().endsWith(".log")) {
        readBytes.addAndGet(bytes);
      }
    });
  }

  /** Returns just before the first pass reads anything. */
  private static void startScrub(Lab lab) {
    lab.store.scrub(BYTES_PER_SECOND);
    lab.scheduler.advanceMs(Scrub.FIRST_PASS_MS - 1);
  }

  @Test
  void what_is_damaged_is_reported_once_and_a_pass_reads_each_segment_once() throws IOException {
    new Damage(sim).invert(FIRST_LOG, 300);
    try (Lab lab = Lab.open(disk, DATA, SETTINGS).harmed()) {
      startScrub(lab);
      assertThat(lab.events).isEmpty();
      lab.scheduler.advanceMs(60_000);
      assertThat(lab.events).singleElement().asString().contains(FIRST_LOG + " at byte ");
      readBytes.set(0);
      lab.scheduler.advanceMs(60_000);
      assertThat(readBytes.get()).isZero();
      lab.scheduler.advanceMs(Scrub.PASS_INTERVAL_MS);
      assertThat(readBytes.get()).isGreaterThan(lab.orders().sizeBytes());
      assertThat(lab.events).hasSize(1);
    }
  }

  @Test
  void the_next_pass_finds_later_damage_in_the_active_segment() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, SETTINGS).harmed()) {
      startScrub(lab);
      lab.scheduler.advanceMs(60_000);
      Lab.append(lab.orders(), SimClock.START_MS, "last");
      SegmentInfo active = lab.orders().segmentInfos().getLast();
      Path file = SegmentFiles.path(lab.orders().directory(), active.baseOffset(), ".log");
      new Damage(sim).invert(file, active.sizeBytes() - 2);
      assertThat(LogHealing.of(lab.orders()).ranges()).isEmpty();

      lab.scheduler.advanceMs(Scrub.PASS_INTERVAL_MS);

      assertThat(LogHealing.of(lab.orders()).ranges()).containsExactly(new OffsetRange(100, 101));
    }
  }

  @Test
  void it_checks_the_disk_although_the_page_cache_has_valid_bytes() throws IOException {
    SimDisk device = sim.restart(1);
    new Damage(device).invert(FIRST_LOG, 300);
    Disk cached =
        new ForwardingDisk(sim.restart(1)) {
          @Override
          public DiskFile openUncached(Path file) throws IOException {
            return device.openReadOnly(file);
          }
        };
    try (Lab lab = Lab.open(cached, DATA, SETTINGS).harmed()) {
      assertThat(Lab.values(lab.orders())).hasSize(100);
      startScrub(lab);
      lab.scheduler.advanceMs(60_000);

      assertThat(LogHealing.of(lab.orders()).ranges()).hasSize(1);
    }
  }

  @Test
  void a_log_that_cannot_be_read_is_reported_and_holds_up_no_other() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, SETTINGS).harmed()) {
      List<PartitionLog> others = new ArrayList<>();
      for (int i = 1; i <= 5; i++) {
        PartitionLog log =
            lab.store.create(
                new TopicPartition("orders", i), Lab.ORDERS_ID, lab.orders().settings());
        Lab.append(log, SimClock.START_MS, "value");
        new Damage(sim).invert(log.directory().resolve(FIRST_LOG.getFileName()), 68);
        others.add(log);
      }
      startScrub(lab);
      sim.failWhen(call -> call.path().equals(FIRST_LOG));
      lab.scheduler.advanceMs(60_000);

      assertThat(lab.events).anyMatch(event -> event.contains("scrub of orders-0 failed"));
      assertThat(others).allMatch(log -> !LogHealing.of(log).ranges().isEmpty());
      sim.heal();
    }
  }

  @Test
  void it_reports_a_segment_that_an_operator_has_deleted_once_and_continues() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, SETTINGS).harmed()) {
      long second = lab.orders().segmentInfos().get(1).baseOffset();
      startScrub(lab);
      sim.delete(FIRST_LOG);
      new Damage(sim).invert(SegmentFiles.path(FIRST_LOG.getParent(), second, ".log"), 68);
      lab.scheduler.advanceMs(60_000);

      assertThat(lab.events).filteredOn(event -> event.contains("deleted " + FIRST_LOG)).hasSize(1);
      assertThat(LogHealing.of(lab.orders()).ranges())
          .contains(new OffsetRange(second, second + 1));
    }
  }

  @Test
  void no_more_is_checked_in_a_second_than_is_allowed() throws IOException {
    List<Integer> seconds = new ArrayList<>();
    for (int at : new int[] {300, 1_700}) {
      SimDisk copy = sim.restart(1);
      new Damage(copy).invert(FIRST_LOG, at);
      try (Lab lab = Lab.open(copy, DATA, SETTINGS).harmed()) {
        startScrub(lab);
        int passed = 0;
        while (lab.events.isEmpty()) {
          lab.scheduler.advanceMs(1000);
          passed++;
        }
        seconds.add(passed);
      }
    }
    assertThat(seconds.get(0)).isLessThan(seconds.get(1));
    assertThat(seconds.get(1)).isBetween(3, 6);
  }

  @Test
  void a_rate_of_zero_turns_it_off() throws IOException {
    new Damage(sim).invert(FIRST_LOG, 300);
    try (Lab lab = Lab.open(disk, DATA, SETTINGS).harmed()) {
      lab.store.scrub(0);
      lab.scheduler.advanceMs(2 * Scrub.FIRST_PASS_MS);
      assertThat(lab.events).isEmpty();
    }
  }

  @Test
  void a_deleted_log_can_be_garbage_collected() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, SETTINGS)) {
      startScrub(lab);
      lab.scheduler.advanceMs(2000);
      WeakReference<?> log = new WeakReference<>(lab.orders());
      lab.store.delete(Lab.ORDERS);
      lab.scheduler.advanceMs(120_000);

      for (int i = 0; i < 10 && !log.refersTo(null); i++) {
        System.gc();
      }
      assertThat(log.get()).isNull();
    }
  }
}
