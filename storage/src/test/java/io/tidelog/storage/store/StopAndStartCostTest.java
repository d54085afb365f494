package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.DiskCall.Kind;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A stop and a start do not repeat what is known to be on disk, and leave out nothing else. */
class StopAndStartCostTest {
  private static final Path DATA = Path.of("/data");
  private static final Path FOLDER = DATA.resolve("orders-0");
  private static final Path FIRST_LOG = FOLDER.resolve("00000000000000000000.log");

  private final SimDisk sim = new SimDisk(1);
  private final List<DiskCall> calls = new ArrayList<>();

  private WatchedDisk watched(SimDisk disk) {
    WatchedDisk watched = new WatchedDisk(disk);
    watched.watch((call, bytes) -> calls.add(call));
    return watched;
  }

  private void appendAndStop(String value) throws IOException {
    try (Lab lab = Lab.open(sim, DATA, Map.of())) {
      Lab.append(lab.orders(), SimClock.START_MS, value);
    }
  }

  private void survivesPowerCuts(String... values) throws IOException {
    for (int seed = 0; seed < 20; seed++) {
      try (Lab lab = Lab.open(sim.crash(seed), DATA, Map.of())) {
        assertThat(lab.store.wasStoppedCleanly()).isTrue();
        assertThat(Lab.values(lab.orders())).containsExactly(values);
        assertThat(lab.events).isEmpty();
      }
    }
  }

  @Test
  void a_log_that_was_only_read_is_not_synced() throws IOException {
    appendAndStop("one");
    try (Lab lab = Lab.open(watched(sim), DATA, Map.of())) {
      assertThat(Lab.values(lab.orders())).containsExactly("one");
    }

    assertThat(calls)
        .filteredOn(call -> call.path().startsWith(FOLDER))
        .extracting(DiskCall::kind)
        .contains(Kind.READ)
        .doesNotContain(Kind.SYNC, Kind.SYNC_DIRECTORY, Kind.WRITE);
    survivesPowerCuts("one");
  }

  @Test
  void an_append_that_adds_no_index_entry_is_durable_after_the_stop() throws IOException {
    appendAndStop("one");
    appendAndStop("two");

    survivesPowerCuts("one", "two");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "00000000000000000000.index",
        "00000000000000000000.timeindex",
        "00000000000000000001.snapshot",
        "leader-epoch-checkpoint"
      })
  void what_a_start_made_again_is_durable_after_the_stop(String name) throws IOException {
    appendAndStop("one");
    sim.delete(FOLDER.resolve(name));
    sim.syncDirectory(FOLDER);

    Lab.open(sim, DATA, Map.of()).close();

    assertThat(sim.exists(FOLDER.resolve(name))).isTrue();
    survivesPowerCuts("one");
  }

  @Test
  void a_large_segment_that_was_flushed_is_not_read_again_after_a_crash() throws IOException {
    Map<String, String> settings = Map.of("segment.bytes", Integer.toString(66 << 20));
    String value = "x".repeat(1_000_000);
    Lab before = Lab.open(sim, DATA, settings);
    while (before.orders().segmentInfos().size() < 2) {
      Lab.append(before.orders(), SimClock.START_MS, value);
    }
    before.scheduler.runDue();
    long end = before.orders().view().end();

    WatchedDisk crashed = new WatchedDisk(sim.crash(1));
    LongAdder readBytes = new LongAdder();
    DiskCall read = new DiskCall(Kind.READ, FIRST_LOG);
    crashed.watch((call, bytes) -> readBytes.add(call.equals(read) ? bytes : 0));

    try (Lab after = Lab.open(crashed, DATA, settings)) {
      assertThat(after.orders().view().end()).isEqualTo(end);
      assertThat(readBytes.sum()).as("only for the check of its end").isLessThan(4_000_000);
    }
  }
}
