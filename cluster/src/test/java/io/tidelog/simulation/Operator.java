package io.tidelog.simulation;

import java.util.List;

/** Gives up lost ranges. */
final class Operator {
  Operator(Simulation sim, List<History> partitions) {}

  void start() {}
}
