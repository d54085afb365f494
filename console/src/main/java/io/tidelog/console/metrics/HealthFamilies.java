package io.tidelog.console.metrics;

import io.tidelog.console.metrics.Exposition.Row;
import io.tidelog.health.Diagnosis;
import io.tidelog.health.Facts;
import io.tidelog.health.Finding;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** The findings of {@code tidelog health} as metrics. They are totals, and name no topic. */
final class HealthFamilies {
  private HealthFamilies() {}

  static void write(Exposition out, Facts facts) throws IOException {
    List<Finding> findings = Diagnosis.of(facts);
    out.gauge(
        "tidelog_health_findings",
        "How many brokers, partitions and so on have this finding of `tidelog health`.",
        Exposition.rows(
            Finding.Kind.all(),
            kind ->
                Labels.of("finding", Finding.nameOf(kind))
                    .add("status", Finding.nameOf(kind.status()))),
        kind -> findings.stream().filter(one -> one.kind() == kind).mapToInt(Finding::count).sum());
    out.gauge(
        "tidelog_health_skipped",
        "1 if this check of `tidelog health` lacks some facts.",
        Exposition.rows(Finding.Check.all(), check -> Labels.of("check", Finding.nameOf(check))),
        check -> findings.stream().anyMatch(one -> isSkipped(one, check)) ? 1 : 0);
    out.gauge(
        "tidelog_health_node_down",
        "1 if this broker or voter is fenced or does not respond.",
        Exposition.rows(
            facts.nodes().stream().filter(one -> !one.state().equals("unknown")).toList(),
            node -> Labels.of("node", Integer.toString(node.id()))),
        node -> node.state().equals("running") ? 0 : 1);
    out.gauge(
        "tidelog_quorum_survivable_failures",
        "How many more voters may fail; negative if the majority is lost. Absent if it is unknown.",
        Stream.ofNullable(facts.quorum().survives()).map(n -> new Row<>(Labels.EMPTY, n)).toList(),
        survives -> survives);
  }

  private static boolean isSkipped(Finding finding, Finding.Check check) {
    return finding.check() == check && finding.status() == Finding.Status.SKIPPED;
  }
}
