package io.tidelog.health;

import io.tidelog.config.FeatureSpecs;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.replica.Partition;
import java.util.List;
import java.util.stream.Stream;

/** The part of a feature's declaration that health reads. */
public interface HealthRules {
  /** Its check, which has its kinds of finding. */
  Finding.Check check();

  /** Adds what follows from all brokers' reports. The problems that they list are added already. */
  void diagnose(Diagnosis diagnosis);

  /** What fails on a broker that has these replicas, because the feature is off there. */
  default Stream<Problem> problemsWhileOff(Stream<Partition> replicas) {
    return Stream.empty();
  }

  static List<HealthRules> all() {
    return FeatureSpecs.all().stream()
        .filter(HealthRules.class::isInstance)
        .map(HealthRules.class::cast)
        .toList();
  }
}
