package io.tidelog.cli.client;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import picocli.CommandLine.Option;

/** The {@code --execute} option of the commands that destroy something. */
public final class ExecuteOption {
  @Option(names = "--execute", description = "Make the change (default: only print the plan).")
  private boolean execute;

  /** Whether to make the change. */
  public boolean isSet() {
    return execute;
  }

  /** The {@code status} field of a row that was planned, or carried out. */
  public String status() {
    return execute ? "done" : "planned";
  }

  /**
   * Ends a dry run with a note.
   *
   * @param action what {@code --execute} would do, such as "delete these records"
   */
  public void noteDryRun(Output output, String action) {
    if (!execute) {
      output.note("Nothing was changed. Add --execute to " + action + ".");
    }
  }

  /**
   * Prints a plan with the status of each step, so that a partial failure shows what did change.
   *
   * @param complete carries out a step or waits for it; called only with {@code --execute}
   * @throws CommandException the first failure, after all rows are printed
   */
  public <K> void report(Output output, Map<K, Row> plan, Consumer<K> complete, String action) {
    List<CommandException> failures = new ArrayList<>();
    plan.forEach((step, row) -> {
      try {
        if (execute) {
          complete.accept(step);
        }
        row.with("status", status());
      } catch (CommandException failure) {
        row.with("status", "failed");
        failures.add(failure);
      }
    });
    output.table(List.copyOf(plan.values()));
    if (!failures.isEmpty()) {
      throw failures.get(0);
    }
    noteDryRun(output, action);
  }
}
