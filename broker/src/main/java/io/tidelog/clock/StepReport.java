package io.tidelog.clock;

import io.tidelog.health.FeatureReport;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding;
import io.tidelog.health.Reporting;
import io.tidelog.storage.store.ClockSteps;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Reports to health that retention waits after a step of the clock. */
@NullMarked
public record StepReport(ClockSteps steps) implements Reporting {
  @Override
  public FeatureReport report() {
    return steps
        .doubt()
        .map(step ->
            new Problem(
                Finding.Kind.RETENTION_WAITS,
                "",
                "retention waits: " + step,
                "If the machine's time is right, do nothing. Otherwise correct it before the wait ends."))
        .map(problem -> new FeatureReport(Set.of(), List.of(problem), null))
        .orElse(FeatureReport.NONE);
  }
}
