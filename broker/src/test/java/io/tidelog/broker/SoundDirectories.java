package io.tidelog.broker;

import io.tidelog.coordinator.txn.StateRecordCheck;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.repair.MetadataRecordCheck;
import io.tidelog.metadata.repair.SavedConfigs;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.Severity;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** Data directories of a stopped broker in which {@code tidelog verify --deep} finds nothing. */
final class SoundDirectories {
  private SoundDirectories() {}

  /**
   * Throws if it finds more than notes.
   *
   * @param known kinds of findings that are known and told elsewhere
   */
  static void require(Disk disk, List<Path> directories, FindingKind... known) throws IOException {
    List<Finding> findings =
        Verifier.verify(disk, directories, options()).atLeast(Severity.WARNING).stream()
            .filter(finding -> !List.of(known).contains(finding.kind()))
            .toList();
    if (!findings.isEmpty()) {
      throw new AssertionError(
          findings.stream()
              .map(finding -> finding.kind() + " " + finding)
              .collect(Collectors.joining("\n", "verify finds in what the broker left:\n", "")));
    }
  }

  /** All that the command knows. */
  static VerifyOptions options() {
    return VerifyOptions.deep()
        .withThreads(1)
        .withRecords(topic -> MetadataRecordCheck.of(topic).or(() -> StateRecordCheck.of(topic)))
        .withTopicsFrom(SavedConfigs::topics);
  }
}
