package io.tidelog.embedded.isolated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Ordinary use over simulated days meets no limit and leaks nothing. {@code ./dev soak year} sets
 * the days, the nodes and the heap.
 *
 * <p>Each step sends the requests of six hours at once, and advances the clock by six hours. The
 * logs skip fsync, and no node restarts. Connections, file times and a cluster's quorum keep the
 * real time.
 *
 * <p>The tolerances for growth are 1 % for the limits' counts and 10 % for the heap, the metric
 * series and the connections, after day 9. In runs of 200 days or more, those three get 5 % after
 * day 50, and segments, descriptors and files 10 %. Two bounded parts of the heap grow for months:
 * the index cache, and up to 18 MiB of weak references in Kafka's group coordinator.
 */
@Tag("long")
class SoakTest {
  private static final int DAYS = Integer.getInteger("soak.days", 2);
  private static final int NODES = Integer.getInteger("soak.nodes", 1);

  /** A reading costs as much as a day of load. The period must not follow the weekly rolls. */
  private static final int DAYS_PER_READING = DAYS > 14 ? 5 : 2;

  /** Transactional ids and offsets expire after a week. */
  private static final int MEMORY_GROWS_DAYS = 9;

  /** A roll, each compaction and the backup's retention take a week each. */
  private static final int STORAGE_GROWS_DAYS = 50;

  /** Kafka's group coordinator drops its references to deleted groups about every 100 days. */
  private static final int LONG_RUN_DAYS = 200;

  private static final int IDLE_DAYS = 12;

  @TempDir Path root;

  private final List<SoakReading> readings = new ArrayList<>();

  @Test
  void ordinary_use_is_never_rejected_levels_off_and_leaves_no_count_behind() throws Exception {
    soak(NODES, DAYS, Map.of());

    assertThat(growing(SoakReading::counts, MEMORY_GROWS_DAYS, 1)).isEmpty();
    assertThat(growing(SoakReading::memory, MEMORY_GROWS_DAYS, 10)).isEmpty();
    if (DAYS >= LONG_RUN_DAYS) {
      assertThat(growing(SoakReading::memory, STORAGE_GROWS_DAYS, 5)).isEmpty();
      assertThat(growing(SoakReading::storage, STORAGE_GROWS_DAYS, 10)).isEmpty();
    }
  }

  @Test
  void the_soak_fails_if_a_request_is_rejected() {
    assertThatThrownBy(() -> soak(1, 1, Map.of("tidelog.max.transactional.ids", "1000")))
        .hasMessage("InitProducerId was rejected with POLICY_VIOLATION");
  }

  @Test
  void the_soak_fails_if_health_has_a_finding() {
    assertThatThrownBy(() -> soak(1, 1, Map.of("tidelog.max.partitions", "270")))
        .hasMessageContainingAll("health on day 0", "tidelog.max.partitions");
  }

  @Test
  void the_soak_notices_state_that_never_expires() {
    assertThatThrownBy(() -> soak(1, 4, Map.of("offsets.retention.minutes", "1000000")))
        .hasMessageContainingAll("after the clients have left", "committed_offset_bytes");

    assertThat(growing(SoakReading::counts, 1, 1))
        .containsKey("committed_offset_bytes")
        .doesNotContainKey("partitions");
    assertThat(growing(SoakReading::memory, 1, 5)).containsKeys("live heap bytes", "series");
    assertThat(growing(SoakReading::storage, 1, 10)).containsKeys("data bytes", "backup bytes");
  }

  private void soak(int nodeCount, int days, Map<String, String> settings) throws Exception {
    try (SoakNodes nodes = new SoakNodes(root, nodeCount)) {
      nodes.start(settings);
      try (SoakRouter router = new SoakRouter(nodes)) {
        SoakLoad load = new SoakLoad(nodes, router);
        load.prepare();
        endStep(nodes);
        checkHealth(nodes, 0);
        readings.add(read(nodes, 0));
        for (int day = 1; day <= days; day++) {
          for (int step = 0; step < SoakLoad.STEPS_PER_DAY; step++) {
            load.runStep();
            endStep(nodes);
          }
          checkHealth(nodes, day);
          if (day % DAYS_PER_READING == 0) {
            readings.add(read(nodes, day));
          }
        }
        System.out.println("SOAK retries: " + router.retries());
      }
      for (int step = 0; step < IDLE_DAYS * SoakLoad.STEPS_PER_DAY; step++) {
        endStep(nodes);
      }
      checkHealth(nodes, days + IDLE_DAYS);
      SoakReading.classHistogram().lines().limit(30).forEach(System.out::println);
      assertThat(read(nodes, days + IDLE_DAYS).counts())
          .as("the counts after the clients have left")
          .isEqualTo(readings.get(0).counts());
    }
  }

  private static void endStep(SoakNodes nodes) {
    nodes.settle();
    nodes.advance(Duration.ofHours(SoakLoad.STEP_HOURS));
    nodes.backUp();
  }

  private static void checkHealth(SoakNodes nodes, int day) throws IOException {
    nodes.settle();
    try (BufferedReader health = nodes.get(1, "/api/health/cluster")) {
      assertThat(health.readLine()).as("health on day %d", day).startsWith("{\"status\":\"ok\"");
    }
  }

  private static SoakReading read(SoakNodes nodes, int day) throws IOException {
    SoakReading reading = SoakReading.take(nodes, day);
    Duration cpu = ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    System.out.println("SOAK after " + cpu.toSeconds() + " s of CPU: " + reading);
    return reading;
  }

  /** The figures whose mean in the second half of the readings after a day exceeds the first's. */
  private Map<String, String> growing(
      Function<SoakReading, Map<String, Long>> figures, int afterDay, int percent) {
    List<Map<String, Long>> settled =
        readings.stream().filter(reading -> reading.day() > afterDay).map(figures).toList();
    int half = (settled.size() + 1) / 2;
    Map<String, Long> earlier = means(settled.subList(0, half));
    Map<String, String> grown = new TreeMap<>();
    means(settled.subList(half, settled.size()))
        .forEach((name, later) -> {
          long before = earlier.getOrDefault(name, 0L);
          long noise = before * percent / 100 + (name.contains("bytes") ? 256 << 10 : 16);
          if (later > before + noise) {
            grown.put(name, "from " + before + " to " + later);
          }
        });
    return grown;
  }

  private static Map<String, Long> means(List<Map<String, Long>> figures) {
    Map<String, Long> means = new HashMap<>();
    figures.forEach(ofDay -> ofDay.forEach((name, value) -> means.merge(name, value, Long::sum)));
    means.replaceAll((name, sum) -> sum / figures.size());
    return means;
  }
}
