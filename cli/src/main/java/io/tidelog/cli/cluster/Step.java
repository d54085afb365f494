package io.tidelog.cli.cluster;

import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import java.util.List;

/**
 * A part of a plan that is not a move. A plan has only the steps that the cluster's state still
 * needs, so an interrupted command can be run again.
 *
 * @param action a name for programs
 * @param detail what it does, in the imperative
 */
record Step(String action, String detail, Runnable work) {
  static void print(List<Step> steps, Output output) {
    output.table(
        steps.stream()
            .map(step -> Row.of("step").with("action", step.action).with("detail", step.detail))
            .toList());
  }

  static void run(List<Step> steps, Streams streams, Output output) {
    for (int i = 0; i < steps.size(); i++) {
      output.note("Step %d of %d: %s.".formatted(i + 1, steps.size(), steps.get(i).detail));
      streams.out().flush();
      steps.get(i).work.run();
    }
  }
}
