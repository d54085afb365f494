package io.tidelog.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.FetchResponseData.SnapshotId;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class StalenessTest {
  private final Staleness staleness = new Staleness();

  @Test
  void a_node_that_keeps_up_or_has_no_quorum_is_not_stale() {
    for (int i = 0; i < 20; i++) {
      assertThat(staleness.sample(250L * i, false, i + 1, i)).isFalse();
    }
    assertThat(staleness.sample(60_000, false, 0, 20)).isFalse();
    assertThat(staleness.sample(120_000, false, 0, 20)).isFalse();
  }

  @Test
  void a_node_is_stale_while_it_does_not_apply_what_was_committed_a_second_ago() {
    assertThat(staleness.sample(0, false, 11, 10)).isFalse();
    assertThat(staleness.sample(750, false, 12, 10)).isFalse();
    assertThat(staleness.sample(1000, false, 13, 10)).isTrue();
    assertThat(staleness.sample(90_000, false, 200, 10)).isTrue();
    assertThat(staleness.sample(90_250, false, 200, 11)).as("a backlog").isTrue();
    assertThat(staleness.sample(90_500, false, 201, 200)).isFalse();
  }

  @Test
  void a_node_whose_raft_client_was_blocked_is_stale_until_it_has_applied_a_later_fetch() {
    assertThat(staleness.sample(0, true, 10, 10)).isTrue();
    assertThat(staleness.sample(250, false, 11, 11)).as("the blocked response").isTrue();
    assertThat(staleness.sample(4000, false, 11, 11)).isTrue();
    assertThat(staleness.sample(4250, false, 40, 20)).isTrue();
    assertThat(staleness.sample(4500, false, 40, 40)).isFalse();
  }

  @Test
  void an_empty_response_to_a_later_fetch_shows_that_nothing_was_missed() {
    assertThat(staleness.sample(0, true, 10, 10)).isTrue();
    staleness.leaderEndedAt(new Staleness.LeaderEnd(10, 500));
    assertThat(staleness.sample(1000, false, 10, 10)).as("an earlier fetch").isTrue();
    staleness.leaderEndedAt(new Staleness.LeaderEnd(12, 1000));
    assertThat(staleness.sample(1250, false, 10, 10)).as("before it is applied").isTrue();
    staleness.leaderEndedAt(new Staleness.LeaderEnd(10, 1250));
    assertThat(staleness.sample(1500, false, 10, 10)).isFalse();
  }

  @Test
  void a_response_that_may_bring_an_election_does_not_show_the_leaders_end() {
    PartitionData empty = new PartitionData().setHighWatermark(10);
    assertThat(RaftChannel.showsEnd(empty, 10)).isTrue();
    assertThat(
            List.of(
                empty.duplicate().setHighWatermark(9),
                empty
                    .duplicate()
                    .setRecords(
                        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]))),
                empty.duplicate().setDivergingEpoch(new EpochEndOffset().setEpoch(3)),
                empty.duplicate().setSnapshotId(new SnapshotId().setEndOffset(40))))
        .noneMatch(response -> RaftChannel.showsEnd(response, 10));
  }

  @Test
  void a_blocked_raft_client_does_not_hold_up_a_node_that_has_lost_its_quorum() {
    assertThat(staleness.sample(0, true, 10, 10)).isTrue();
    assertThat(staleness.sample(Staleness.MAX_CATCH_UP_MS, false, 0, 10)).isFalse();
  }
}
