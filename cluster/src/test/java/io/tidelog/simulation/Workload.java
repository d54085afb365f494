package io.tidelog.simulation;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiMessage;

/** Clients with their own topics and checks, beside those that every simulation has. */
interface Workload {
  Workload NONE = new Workload() {};

  /** Further settings of each broker. */
  default Map<String, String> settings() {
    return Map.of();
  }

  default List<Scenario.TopicPlan> topics() {
    return List.of();
  }

  /** The topics exist, and the faults have not begun. */
  default void start() {}

  /** Reads the file slices of a response. Returns whether all came whole. */
  default boolean load(ApiMessage response) {
    return true;
  }

  /** Whether a partition may reject writes until the operator gives up offsets of another. */
  default boolean waitsForOperator(History partition) {
    return false;
  }

  /** Waits out a pause that the brokers make on purpose, and that they report. */
  default void awaitPause() {}

  /** What it still waits for after the faults have stopped; null if nothing. */
  default String awaited() {
    return null;
  }

  /** Runs its own phases, after all other checks have passed. */
  default void finish() {}
}
