package io.tidelog.storage.tools.verify;

import java.util.List;

/**
 * The findings of a verification, and how much it checked.
 *
 * @param findings by file and position
 * @param partitions the number of partition directories
 * @param segments the number of segments
 * @param batches the number of valid batches
 * @param logBytes the total size of the {@code .log} files
 */
public record VerifyReport(
    List<Finding> findings, int partitions, int segments, long batches, long logBytes) {
  public VerifyReport {
    findings = List.copyOf(findings);
  }

  /** Whether nothing is worse than a note. */
  public boolean isSound() {
    return findings.stream().allMatch(finding -> finding.severity() == Severity.NOTE);
  }

  /** The findings of at least this severity. */
  public List<Finding> atLeast(Severity least) {
    return findings.stream().filter(finding -> finding.severity().compareTo(least) >= 0).toList();
  }
}
