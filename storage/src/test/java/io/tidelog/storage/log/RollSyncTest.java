package io.tidelog.storage.log;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.storage.store.Lab;
import io.tidelog.storage.store.WatchedDisk;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The roll of a log that must have no gap after a power cut. */
class RollSyncTest {
  private static final Path DATA = Path.of("/data");
  private static final Map<String, String> COMPACTED = Map.of("cleanup.policy", "compact");

  private final SimDisk disk = new SimDisk(1);

  @Test
  void a_compacted_segment_is_durable_before_the_next_one_begins() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, COMPACTED)) {
      PartitionLog log = lab.orders();
      log.flush();
      for (String record : List.of("a:1", "b:2")) {
        Lab.append(log, START_MS, record);
        log.rollIfNotEmpty();
      }

      try (Lab crashed = Lab.open(disk.worstCrashImage(), DATA, COMPACTED)) {
        assertThat(Lab.values(crashed.orders())).containsExactly("1", "2");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"compact, true", "delete, false"})
  void no_other_roll_waits_for_a_sync(String policy, boolean isFlushed) throws IOException {
    WatchedDisk watched = new WatchedDisk(disk);
    try (Lab lab = Lab.open(watched, DATA, Map.of("cleanup.policy", policy))) {
      Lab.append(lab.orders(), START_MS, "a:1");
      if (isFlushed) {
        lab.orders().flush();
      }
      List<DiskCall.Kind> calls = new ArrayList<>();
      watched.watch((call, bytes) -> calls.add(call.kind()));

      lab.orders().rollIfNotEmpty();

      assertThat(calls).doesNotContain(DiskCall.Kind.SYNC, DiskCall.Kind.SYNC_DIRECTORY);
    }
  }

  @Test
  void a_failed_sync_closes_the_log() throws IOException {
    PartitionLog log = Lab.open(disk, DATA, COMPACTED).orders();
    Lab.append(log, START_MS, "a:1");
    disk.failWhen(call -> call.kind() == DiskCall.Kind.SYNC);

    assertThatThrownBy(log::rollIfNotEmpty).isInstanceOf(IOException.class);

    assertThat(log.isClosed()).isTrue();
  }
}
