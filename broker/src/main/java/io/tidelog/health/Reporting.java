package io.tidelog.health;

/** A part of a node that adds to its health report. */
@FunctionalInterface
public interface Reporting {
  /** Runs on a worker, and waits for no other server. */
  FeatureReport report();
}
