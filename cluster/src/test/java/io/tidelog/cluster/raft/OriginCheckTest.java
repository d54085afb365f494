package io.tidelog.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.junit.jupiter.api.Test;

/** The leader's log ends at the committed position, as it does for a moment after an election. */
class OriginCheckTest {
  private static final OffsetAndEpoch COMMITTED = new OffsetAndEpoch(3, 1);
  private static final OriginCheck WITH_NEXT_BATCH = new OriginCheck(COMMITTED, 1, 4711);

  private static FetchResponseData.PartitionData nothingFromLeaderOf(int epoch) {
    var response = new FetchResponseData.PartitionData().setRecords(MemoryRecords.EMPTY);
    response.currentLeader().setLeaderId(1).setLeaderEpoch(epoch);
    return response;
  }

  @Test
  void a_leader_that_lacks_a_batch_of_its_own_epoch_has_another_origin() {
    assertThat(WITH_NEXT_BATCH.isRefutedBy(nothingFromLeaderOf(1))).isTrue();
  }

  @Test
  void a_later_leader_may_lack_a_batch_that_was_not_committed() {
    assertThat(WITH_NEXT_BATCH.isRefutedBy(nothingFromLeaderOf(2))).isFalse();
  }

  @Test
  void a_node_without_a_next_batch_accepts_the_leader() {
    assertThat(new OriginCheck(COMMITTED, -1, 0).isRefutedBy(nothingFromLeaderOf(1))).isFalse();
  }

  @Test
  void a_leader_may_have_replaced_the_batch_with_a_snapshot() {
    var response = nothingFromLeaderOf(1);
    response.snapshotId().setEndOffset(100).setEpoch(1);

    assertThat(WITH_NEXT_BATCH.isRefutedBy(response)).isFalse();
  }
}
