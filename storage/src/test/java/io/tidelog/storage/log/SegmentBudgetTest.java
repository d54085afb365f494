package io.tidelog.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.limit.Limit;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.view.LogView;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SegmentBudgetTest {
  private static final Path DATA = Path.of("/data");

  private final SimDisk disk = new SimDisk(1);
  private final List<String> lines = new ArrayList<>();
  private final List<String> written = new ArrayList<>();

  private Limit limit(Lab lab, int max) throws IOException {
    Limit limit =
        new Limit("segments", "max.segments", max, "", new Limit.Reporting(lines::add, () -> 0));
    lab.orders().limitSegments(limit);
    return limit;
  }

  /** Appends batches that are 10 ms apart, all with one key. */
  private void append(Lab lab, int batches) throws IOException {
    for (int i = 0; i < batches; i++) {
      lab.clock.advanceMs(10);
      written.add("v" + written.size());
      Lab.append(lab.orders(), lab.clock.millis(), "key:" + written.get(written.size() - 1));
    }
  }

  @ParameterizedTest
  @CsvSource({"segment.ms, 1", "segment.bytes, 100", "segment.index.bytes, 12"})
  void at_the_limit_a_log_stops_rolling_and_keeps_every_record(String config, String value)
      throws IOException {
    Limit limit;
    try (Lab lab = Lab.open(disk, DATA, Map.of(config, value))) {
      limit = limit(lab, 5);
      append(lab, 30);
      assertThat(lab.orders().view().segmentCount()).isEqualTo(5);
      assertThat(limit.used()).isEqualTo(5);
      assertThat(lines).singleElement().asString().contains("max.segments (5)");
    }
    assertThat(limit.used()).as("after closing").isZero();

    try (Lab lab = Lab.open(disk, DATA, Map.of(config, value))) {
      assertThat(limit(lab, 2).used()).as("above the limit").isEqualTo(5);
      append(lab, 3);
      assertThat(lab.orders().view().segmentCount()).isEqualTo(5);
      assertThat(Lab.values(lab.orders())).isEqualTo(written);
    }
  }

  @Test
  void truncation_makes_room_for_rolls() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, Map.of("segment.ms", "1"))) {
      Limit limit = limit(lab, 5);
      append(lab, 10);
      lab.orders().truncateTo(2);
      assertThat(limit.used()).isEqualTo(lab.orders().view().segmentCount()).isLessThan(5);
      append(lab, 10);
      assertThat(limit.used()).isEqualTo(5);
    }
  }

  @ParameterizedTest
  @CsvSource({"retention.ms, 100", "retention.bytes, 700"})
  void retention_goes_on_while_other_logs_fill_the_limit(String config, String value)
      throws IOException {
    try (Lab lab = Lab.open(disk, DATA, Map.of("segment.ms", "1", config, value))) {
      Limit limit = limit(lab, 100);
      limit.add(1_000);
      for (int i = 0; i < 100; i++) {
        append(lab, 1);
        lab.store.enforceRetention();
        assertThat(limit.used()).isBetween(1_001L, 1_002L);
      }
      assertThat(lab.orders().view().start()).isGreaterThan(70);
    }
  }

  @Test
  void compaction_goes_on_while_other_logs_fill_the_limit() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, Map.of("segment.ms", "1", "cleanup.policy", "compact"))) {
      limit(lab, 100).add(100);
      for (int i = 0; i < 20; i++) {
        append(lab, 3);
        lab.compact();
      }
      assertThat(Lab.values(lab.orders())).hasSizeLessThan(10).endsWith("v59");
    }
  }

  @Test
  void rolls_for_compaction_end_at_a_sixteenth_above_the_limit() throws IOException {
    Map<String, String> configs = Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "1");
    try (Lab lab = Lab.open(disk, DATA, configs)) {
      Limit limit = limit(lab, 160);
      limit.add(159);
      append(lab, 40);
      assertThat(limit.used()).isEqualTo(171);
    }
  }

  @Test
  void a_large_segment_rolls_above_the_limit() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, Map.of("segment.ms", "1"))) {
      append(lab, 3);
      LogView view = lab.orders().view();
      SegmentBudget budget = new SegmentBudget();
      budget.limitTo(limit(lab, 1), view);
      int free = SegmentBudget.LARGE_SEGMENT_BYTES - view.active().sizeBytes();
      assertThat(budget.allowsRoll(view, lab.orders().settings(), free, 0)).isFalse();
      assertThat(budget.allowsRoll(view, lab.orders().settings(), free + 1, 0)).isTrue();
    }
  }
}
