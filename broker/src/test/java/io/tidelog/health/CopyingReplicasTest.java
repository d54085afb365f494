package io.tidelog.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.health.Finding.Kind;
import io.tidelog.metrics.snapshot.ReplicaSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Broker 1 leads a partition with min.insync.replicas=2, and broker 2 is being added. */
class CopyingReplicasTest {
  private static List<Kind> findings(NodeReport.Coverage ofLeader) {
    NodeReport report =
        new NodeReport(
            ofLeader,
            null,
            0,
            1,
            List.of(1),
            OptionalLong.empty(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            Map.of(),
            FeatureReport.NONE);
    var leader = new Facts.Broker(1, null, -1, null, false).with(null, report);
    var partition =
        new Facts.Partition("t", 0, 1, List.of(1), List.of(2), List.of(1), List.of(), 2);
    return Diagnosis.of(
            new Facts(
                "id", List.of(leader), List.of(partition), Quorum.UNKNOWN, List.of(), Views.NONE))
        .stream()
        .map(Finding::kind)
        .toList();
  }

  @Test
  void only_a_leader_on_kafka_rejects_writes_during_the_first_copy() {
    assertThat(findings(NodeReport.Coverage.DIRECTORIES)).contains(Kind.UNDER_MIN_ISR);
    assertThat(findings(NodeReport.Coverage.COMPLETE)).doesNotContain(Kind.UNDER_MIN_ISR);
  }

  @Test
  void the_leader_reports_an_added_replica_that_counts_and_is_out_of_sync() {
    for (int cap : List.of(1, 2)) {
      var set =
          new ReplicaSet(
              0, 1, 0, List.of(1, 2), List.of(1), List.of(2), List.of(), cap, null, null);
      assertThat(set.lacksOnlyAdded()).isEqualTo(cap == 2);
    }
  }
}
