package io.tidelog.cli.verify;

import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Rows;
import io.tidelog.disk.Disk;
import io.tidelog.storage.text.Plural;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.ReplicaComparison;
import io.tidelog.storage.tools.verify.Severity;
import io.tidelog.storage.tools.verify.VerifyReport;
import io.tidelog.tiered.inspect.BucketCheck;
import java.io.PrintStream;
import java.util.HashSet;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** Prints a report as text or as JSON rows. */
final class ReportText {
  /** For this locale alone Java formats numbers without opening each jar to look for locales. */
  private static final Locale PLAIN = Locale.US;

  private final Disk disk;
  private final VerifyReport report;
  private final Optional<ReplicaComparison> comparison;
  private final Optional<BucketCheck.Report> bucket;

  ReportText(
      Disk disk,
      VerifyReport report,
      Optional<ReplicaComparison> comparison,
      Optional<BucketCheck.Report> bucket) {
    this.bucket = bucket;
    this.comparison = comparison;
    this.disk = disk;
    this.report = report;
  }

  /** As text: similar findings are grouped, and each kind is explained once. */
  void to(PrintStream out) {
    Set<String> explained = new HashSet<>();
    for (Together alike : Together.of(report.findings())) {
      Finding finding = alike.first();
      out.println(alike.findings().size() == 1 ? headline(finding) : headline(alike));
      out.printf(Locale.ROOT, "  found %s, expected %s%n", finding.found(), finding.expected());
      String advice = ReplicaAdvice.of(disk, finding);
      if (explained.add(finding.kind().code() + advice)) {
        out.printf(
            Locale.ROOT, "  %s.%n  Action: %s.%n", capitalized(finding.kind().meaning()), advice);
      }
    }
    if (comparison.isPresent()) {
      out.printf(
          PLAIN,
          "Compared the replicas of %s: %s%n",
          Plural.grouped(comparison.get().partitions(), "partition"),
          Plural.grouped(comparison.get().batches(), "pair") + " of equal batches");
    }
    if (bucket.isPresent()) {
      out.printf(
          PLAIN,
          "Checked %s with %s in %s%s%n",
          Plural.grouped(bucket.get().segments(), "remote segment"),
          Plural.grouped(bucket.get().bytes(), "byte"),
          bucket.get().location(),
          bucket.get().orphanBytes() == 0
              ? ""
              : "; orphans take " + Plural.grouped(bucket.get().orphanBytes(), "byte"));
    }
    out.printf(
        PLAIN,
        "Checked %s, %s, %s, %s: %s%n",
        Plural.grouped(report.partitions(), "partition"),
        Plural.grouped(report.segments(), "segment"),
        Plural.grouped(report.batches(), "batch"),
        Plural.grouped(report.logBytes(), "byte"),
        verdict());
  }

  private String headline(Together alike) {
    Finding first = alike.first();
    return String.format(
        PLAIN,
        "%s %s %s: %,d findings%s; first: %s",
        first.severity(),
        first.kind().code(),
        alike.place(),
        alike.findings().size(),
        alike.files().size() < alike.findings().size() || first.kind().code().startsWith("remote-")
            ? ""
            : String.format(PLAIN, " in files of %,d bytes", alike.bytes(disk)),
        alike.place().relativize(first.file()));
  }

  private static String headline(Finding finding) {
    StringBuilder line = new StringBuilder();
    line.append(finding.severity()).append(' ').append(finding.kind().code());
    line.append(' ').append(finding.file());
    if (finding.position() > 0 || finding.offsets().isPresent()) {
      line.append(" at byte ").append(finding.position());
    }
    finding.offsets().ifPresent(range -> line.append(", ").append(range.describe()));
    if (finding.kind() == FindingKind.OFFSETS_GIVEN_UP) {
      line.append(" (").append(Plural.grouped(lostRecords(finding), "record")).append(')');
    }
    return line.toString();
  }

  /** A file name at the start, such as {@code meta.properties}, keeps its case. */
  private static String capitalized(String sentence) {
    String firstWord = sentence.split(" ", 2)[0];
    if (firstWord.contains(".") || firstWord.contains("-")) {
      return sentence;
    }
    return sentence.substring(0, 1).toUpperCase(Locale.ROOT) + sentence.substring(1);
  }

  private String verdict() {
    if (report.findings().isEmpty()) {
      return "valid";
    }
    long givenUp = recordsGivenUp();
    return (report.isSound() ? "valid; " : "")
        + count(Severity.DAMAGE)
        + " damaged, "
        + Plural.grouped(count(Severity.WARNING), "warning")
        + ", "
        + Plural.grouped(count(Severity.NOTE), "note")
        + (givenUp == 0 ? "" : "; earlier repairs gave up " + Plural.grouped(givenUp, "record"));
  }

  private long recordsGivenUp() {
    long records = 0;
    for (Finding finding : report.findings()) {
      records += finding.kind() == FindingKind.OFFSETS_GIVEN_UP ? lostRecords(finding) : 0;
    }
    return records;
  }

  private static long lostRecords(Finding finding) {
    return finding.offsets().map(range -> range.end() - range.start()).orElse(0L);
  }

  private long count(Severity severity) {
    return report.findings().stream().filter(found -> found.severity() == severity).count();
  }

  /** As rows: one per finding, and a summary. */
  void to(Rows rows) {
    for (Finding finding : report.findings()) {
      Row row =
          Row.of("finding")
              .with("severity", finding.severity().name().toLowerCase(Locale.ROOT))
              .with("code", finding.kind().code())
              .with("file", finding.file().toString())
              .with("position", finding.position());
      finding
          .offsets()
          .ifPresent(
              range -> row.with("firstOffset", range.start()).with("lastOffset", range.end() - 1));
      rows.row(
          row.with("found", finding.found())
              .with("expected", finding.expected())
              .with("meaning", finding.kind().meaning())
              .with("advice", ReplicaAdvice.of(disk, finding)));
    }
    if (comparison.isPresent()) {
      rows.row(
          Row.of("replicas")
              .with("partitions", comparison.get().partitions())
              .with("batchPairs", comparison.get().batches()));
    }
    if (bucket.isPresent()) {
      rows.row(
          Row.of("remote")
              .with("location", bucket.get().location())
              .with("segments", bucket.get().segments())
              .with("logBytes", bucket.get().bytes())
              .with("orphanBytes", bucket.get().orphanBytes()));
    }
    rows.row(
        Row.of("summary")
            .with("sound", report.isSound() ? "yes" : "no")
            .with("partitions", report.partitions())
            .with("segments", report.segments())
            .with("batches", report.batches())
            .with("logBytes", report.logBytes())
            .with("damage", count(Severity.DAMAGE))
            .with("warnings", count(Severity.WARNING))
            .with("notes", count(Severity.NOTE))
            .with("recordsGivenUp", recordsGivenUp()));
  }
}
