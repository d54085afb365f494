package io.tidelog.storage.store;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.Severity;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VerifyRunningStoreTest {
  private static final Path DATA = Path.of("/data");

  @Test
  void no_finding_speaks_of_a_crash() throws IOException {
    SimDisk disk = new SimDisk(0);
    try (Replica replica = Replica.open(disk, DATA, Map.of())) {
      LogReplica.of(replica.log).becomeLeader(0);
      new Writers().idempotent(1, 1, START_MS).to(replica.log, 0);

      assertThat(Verifier.verify(disk, DATA, VerifyOptions.batches()).atLeast(Severity.NOTE))
          .extracting(Finding::kind)
          .contains(FindingKind.IN_USE, FindingKind.EPOCHS_STALE)
          .noneMatch(kind -> (kind.meaning() + kind.advice()).contains("crash"));
    }
  }
}
