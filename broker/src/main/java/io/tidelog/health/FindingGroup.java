package io.tidelog.health;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A finding without a known cause, and the findings that it causes.
 *
 * @param status the worst of them
 * @param consequences the worst first
 */
public record FindingGroup(Finding.Status status, Finding finding, List<Finding> consequences) {

  /** Puts each finding into exactly one group. The worst group comes first. */
  public static List<FindingGroup> of(List<Finding> findings) {
    List<FindingGroup> groups = new ArrayList<>();
    for (Finding finding : findings) {
      if (finding.cause() == null) {
        List<Finding> consequences =
            findings.stream()
                .filter(one -> finding.equals(one.cause()))
                .sorted(Comparator.comparing(Finding::status).reversed())
                .toList();
        Finding.Status worst =
            consequences.stream()
                .map(Finding::status)
                .reduce(finding.status(), (a, b) -> a.compareTo(b) < 0 ? b : a);
        groups.add(new FindingGroup(worst, finding, consequences));
      }
    }
    groups.sort(Comparator.comparing(FindingGroup::status).reversed());
    return groups;
  }
}
