package io.tidelog.cli.repair;

import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Rows;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.repair.RepairStep;
import io.tidelog.storage.tools.verify.Finding;
import java.nio.file.Path;

/** The output for programs: {@code key=value} lines or JSON. Row kinds and fields are released. */
final class RepairRows implements RepairOutput {
  private final Rows rows;

  RepairRows(Rows rows) {
    this.rows = rows;
  }

  @Override
  public void planned(Path directory, Repair.Plan plan, Path quarantine) {
    plan.steps().forEach(step -> print("would", step));
    plan.beyond().forEach(this::print);
    if (plan.isSound()) {
      rows.row(Row.of("sound").with("directory", directory.toString()));
    } else if (!plan.steps().isEmpty()) {
      rows.row(
          withLoss(Row.of("unchanged").with("directory", directory.toString()), plan)
              .with("next", "add --apply; removed or replaced data is copied to " + quarantine));
    }
  }

  @Override
  public void running(RepairStep step) {
    print("does", step);
  }

  @Override
  public void applied(Path directory, Repair.Plan done, Repair.Plan left, Path quarantine) {
    left.beyond().forEach(this::print);
    left.steps().forEach(step -> print("left", step));
    rows.row(
        withLoss(
            Row.of(left.isSound() ? "sound" : "unsound")
                .with("directory", directory.toString())
                .with("quarantine", quarantine.toString()),
            done));
  }

  private static Row withLoss(Row row, Repair.Plan plan) {
    Row counted = row.with("lostRecords", RepairOutput.lostRecords(plan));
    return plan.hasUnknownLoss() ? counted.with("unknownLoss", true) : counted;
  }

  private void print(String kind, RepairStep step) {
    Row row =
        Row.of(kind).with("step", RepairOutput.code(step)).with("file", step.file().toString());
    if (!step.lost().isEmpty()) {
      row.with("lostOffsets", RepairOutput.text(step.lost()));
    }
    rows.row(row.with("what", step.does()));
  }

  private void print(Finding finding) {
    rows.row(
        Row.of("cannot")
            .with("file", finding.file().toString())
            .with("code", finding.kind().code())
            .with("found", finding.found())
            .with("expected", finding.expected())
            .with("toDo", RepairOutput.advice(finding)));
  }
}
