package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.Sample;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The {@link Simulation} with a {@link BackupWorkload}. */
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Tag("simulated")
class BackedUpSimulationTest {
  @Test
  void no_point_splits_a_transaction_and_no_consumer_skips_what_a_point_has() {
    Map<String, Integer> counts = new TreeMap<>();
    List<String> failures = new ArrayList<>();

    Seeds.run(
        0,
        Sample.isLongRun() ? 400 : 5,
        seed -> BackupWorkload.simulation(Scenario.of(seed), Flaw.NONE),
        counts,
        (sim, violation) -> {
          if (violation != null) {
            failures.add(
                failures.isEmpty()
                    ? Seeds.report(sim, violation)
                    : "seed " + sim.scenario.seed() + ": " + violation.getMessage());
          }
        });

    assertThat(failures).withFailMessage(() -> String.join("\n", failures)).isEmpty();
    assertThat(counts)
        .as("what the seeds went through")
        .containsKeys(
            "store: error",
            "point that lags",
            "commit that a point has or lacks",
            "damage to what only the backup has");
  }

  @Test
  @Tag("long")
  void giving_up_a_corrupt_empty_batch_skips_no_record() {
    Simulation sim = BackupWorkload.simulation(Scenario.of(34652232605867L), Flaw.NONE);

    assertThat(Seeds.violationOf(sim)).isNull();
  }

  @Test
  @Tag("long")
  void a_flipped_epoch_is_corrected_in_a_segment_that_begins_with_a_gap() {
    Simulation sim = BackupWorkload.simulation(Scenario.of(34652232604111L), Flaw.NONE);

    assertThat(Seeds.violationOf(sim)).isNull();
  }
}
