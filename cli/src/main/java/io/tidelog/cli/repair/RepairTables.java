package io.tidelog.cli.repair;

import io.tidelog.cli.terminal.Paragraph;
import io.tidelog.cli.terminal.Table;
import io.tidelog.storage.text.Plural;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.repair.RepairStep;
import io.tidelog.storage.tools.verify.Finding;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;

/** The output for a terminal: the steps, the lost offsets and their total as aligned tables. */
final class RepairTables implements RepairOutput {
  private final PrintStream out;

  RepairTables(PrintStream out) {
    this.out = out;
  }

  @Override
  public void planned(Path directory, Repair.Plan plan, Path quarantine) {
    if (plan.isSound()) {
      out.println(directory + " is valid and needs no repair.");
      return;
    }
    printSteps("Plan for " + directory + ":", directory, plan.steps());
    printUnrepairable(directory, plan.beyond());
    if (!plan.steps().isEmpty()) {
      Paragraph.print(
          out,
          "Nothing was changed. Add --apply to run this plan; it copies what it removes or"
              + " replaces to "
              + quarantine);
      out.println();
      printLosses(directory, plan, "would be lost");
    }
  }

  @Override
  public void interrupted(Path directory, List<RepairStep> started) {
    printSteps("Steps started in " + directory + ":", directory, started);
  }

  @Override
  public void applied(Path directory, Repair.Plan done, Repair.Plan left, Path quarantine) {
    printSteps("Steps run in " + directory + ":", directory, done.steps());
    printSteps("Steps left for another run:", directory, left.steps());
    printUnrepairable(directory, left.beyond());
    out.println(directory + (left.isSound() ? " is valid." : " is still damaged."));
    if (!done.steps().isEmpty()) {
      out.println("Any removed or replaced data was copied to " + quarantine);
      out.println();
      printLosses(directory, done, "lost");
    }
    out.flush();
  }

  private void printSteps(String title, Path directory, List<RepairStep> steps) {
    if (steps.isEmpty()) {
      return;
    }
    out.println(title);
    Table table = new Table("FILE", "ACTION");
    steps.forEach(step -> table.row(directory.relativize(step.file()), step.does()));
    table.print(out);
    out.println();
  }

  private void printUnrepairable(Path directory, List<Finding> findings) {
    if (findings.isEmpty()) {
      return;
    }
    out.println("Repair cannot fix these findings in " + directory + ":");
    for (Finding finding : findings) {
      Path file = finding.file();
      out.println(
          finding.kind().code()
              + " "
              + (file.startsWith(directory) ? directory.relativize(file) : file));
      Paragraph.print(
          out, "  ", "Found " + finding.found() + ", expected " + finding.expected() + ".");
      Paragraph.print(out, "  ", "Action: " + RepairOutput.advice(finding) + ".");
    }
    out.println();
  }

  private void printLosses(Path directory, Repair.Plan plan, String verb) {
    Table table = new Table("PARTITION", "RECORDS", "LOST OFFSETS");
    plan.lostOffsets()
        .forEach((partition, ranges) ->
            table.row(
                directory.relativize(partition),
                RepairOutput.records(ranges),
                RepairOutput.text(ranges)));
    table.print(out);
    long total = RepairOutput.lostRecords(plan);
    String count = Plural.grouped(total, "record");
    if (plan.hasUnknownLoss()) {
      count = total == 0 ? "an unknown number of records" : count + " and an unknown number more";
    }
    out.println("Total: " + count + " " + verb + ".");
  }
}
