package io.tidelog.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionRequestData.BrokerState;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.junit.jupiter.api.Test;

/** The rules that keep a partition available. The simulation covers those that keep it safe. */
class LeaderRulesTest implements LeaderHost {
  private static final long MAX_LAG_MS = 1_000;
  private static final long EPOCH = 7;

  private long nowMs;
  private long eligibleEpoch = EPOCH;
  private boolean assignsDirectories = true;

  private LeaderRules leaderOfTwo(int minIsr, int... isr) {
    return new LeaderRules(new LeaderRules.Start(0, state(5, isr), minIsr, 0, 0, this));
  }

  private static PartitionRegistration state(int partitionEpoch, int... isr) {
    return builder(partitionEpoch, isr).build();
  }

  private static PartitionRegistration.Builder adding(int partitionEpoch, int... isr) {
    return builder(partitionEpoch, isr).setAddingReplicas(new int[] {1});
  }

  private static PartitionRegistration.Builder builder(int partitionEpoch, int... isr) {
    return new PartitionRegistration.Builder()
        .setReplicas(new int[] {0, 1})
        .setDirectories(DirectoryId.migratingArray(2))
        .setIsr(isr)
        .setLeader(0)
        .setLeaderRecoveryState(LeaderRecoveryState.RECOVERED)
        .setLeaderEpoch(3)
        .setPartitionEpoch(partitionEpoch);
  }

  private static void fetch(LeaderRules rules, long offset, long leaderEnd) {
    rules.onFetch(rules.follower(1), EPOCH, offset, 0, leaderEnd);
  }

  private static List<Integer> members(AlterPartitionRequestData.PartitionData proposal) {
    return proposal.newIsrWithEpochs().stream().map(BrokerState::brokerId).toList();
  }

  private static AlterPartitionResponseData.PartitionData failure(Errors error) {
    return new AlterPartitionResponseData.PartitionData().setErrorCode(error.code());
  }

  @Test
  void a_follower_that_is_always_one_fetch_behind_stays_and_a_slower_one_goes() {
    LeaderRules rules = leaderOfTwo(1, 0, 1);
    for (int round = 0; round < 10; round++) {
      nowMs += MAX_LAG_MS / 2;
      fetch(rules, round, round + 1);
      rules.onTick(round + 1);
      assertThat(rules.takeProposal()).isNull();
    }

    nowMs += MAX_LAG_MS;
    fetch(rules, 9, 20);
    rules.onTick(20);
    assertThat(members(rules.takeProposal())).containsExactly(0);
  }

  @Test
  void the_fetches_that_skip_an_idle_partition_keep_its_follower_caught_up() {
    LeaderRules rules = leaderOfTwo(1, 0, 1);
    assertThat(rules.isAtRest(0)).as("before the first fetch").isFalse();
    fetch(rules, 0, 0);
    assertThat(rules.isAtRest(0)).isTrue();
    long lastSkipMs = 100 * MAX_LAG_MS;
    rules.follower(1).skipping = () -> lastSkipMs;

    nowMs = lastSkipMs + MAX_LAG_MS;
    rules.onTick(1);
    assertThat(rules.takeProposal()).isNull();
    assertThat(rules.isAtRest(1)).isFalse();
    assertThat(rules.progress().get(0).lastFetchMs()).isEqualTo(lastSkipMs);

    nowMs++;
    rules.onTick(1);
    assertThat(members(rules.takeProposal())).containsExactly(0);
  }

  @Test
  void the_high_watermark_waits_for_a_follower_that_has_caught_up_so_that_it_can_join() {
    LeaderRules rules = leaderOfTwo(1, 0);
    assertThat(rules.advanceHighWatermark(10, 10)).isEqualTo(10);
    fetch(rules, 0, 10);
    assertThat(rules.advanceHighWatermark(20, 20)).isEqualTo(20);
    fetch(rules, 10, 20);
    assertThat(rules.advanceHighWatermark(30, 30)).isEqualTo(20);

    fetch(rules, 20, 30);
    assertThat(members(rules.takeProposal())).containsExactly(0, 1);
  }

  @Test
  void a_follower_joins_only_once_it_has_deleted_what_the_leader_has_deleted() {
    LeaderRules rules = leaderOfTwo(1, 0);
    rules.follower(1).startOffset = 3;
    rules.onFetch(rules.follower(1), EPOCH, 10, 4, 10);
    assertThat(rules.takeProposal()).isNull();

    rules.follower(1).startOffset = 4;
    rules.onFetch(rules.follower(1), EPOCH, 10, 4, 10);
    assertThat(members(rules.takeProposal())).containsExactly(0, 1);
  }

  @Test
  void a_follower_that_has_left_the_isr_is_neither_proposed_nor_waited_for_until_it_catches_up() {
    LeaderRules rules = leaderOfTwo(1, 0, 1);
    fetch(rules, 10, 10);
    assertThat(rules.advanceHighWatermark(20, 20)).isEqualTo(10);

    rules.update(state(6, 0), 1);
    fetch(rules, 10, 20);
    assertThat(rules.takeProposal()).isNull();
    assertThat(rules.advanceHighWatermark(20, 20)).isEqualTo(20);

    fetch(rules, 20, 20);
    assertThat(members(rules.takeProposal())).containsExactly(0, 1);
  }

  @Test
  void an_added_replica_counts_for_the_minimum_only_once_the_controller_could_elect_it() {
    LeaderRules rules =
        new LeaderRules(new LeaderRules.Start(0, adding(5, 0).build(), 2, 0, 0, this));
    assertThat(rules.advanceHighWatermark(10, 10)).isEqualTo(10);

    rules.update(adding(6, 0, 1).build(), 2);
    nowMs += 2 * MAX_LAG_MS;
    rules.onTick(20);
    // The controller has made it eligible, and the metadata does not show that yet.
    rules.onResponse(
        rules.takeProposal(),
        failure(Errors.NONE).setLeaderEpoch(3).setPartitionEpoch(7).setIsr(List.of(0)));
    assertThat(rules.isr()).containsExactly(0);
    assertThat(rules.advanceHighWatermark(20, 20)).isEqualTo(10);
  }

  @Test
  void an_added_replica_that_is_eligible_counts_for_the_minimum_although_its_join_was_missed() {
    LeaderRules rules =
        new LeaderRules(new LeaderRules.Start(0, adding(5, 0).build(), 2, 0, 0, this));
    PartitionRegistration eligible = adding(7, 0).setElr(new int[] {1}).build();
    rules.update(eligible, 2);
    assertThat(rules.isUnderMinIsr()).isTrue();
    assertThat(new LeaderRules(new LeaderRules.Start(0, eligible, 2, 0, 0, this)).isUnderMinIsr())
        .isTrue();
  }

  @Test
  void a_fenced_follower_is_neither_proposed_nor_waited_for() {
    LeaderRules rules = leaderOfTwo(1, 0);
    eligibleEpoch = -1;
    fetch(rules, 10, 10);

    assertThat(rules.takeProposal()).isNull();
    assertThat(rules.advanceHighWatermark(20, 20)).isEqualTo(20);
  }

  @Test
  void a_proposal_is_repeated_after_an_unexpected_error_and_not_after_a_rejection() {
    LeaderRules rules = leaderOfTwo(1, 0);
    fetch(rules, 10, 10);
    AlterPartitionRequestData.PartitionData proposal = rules.takeProposal();
    eligibleEpoch = -1;

    rules.onResponse(proposal, failure(Errors.UNKNOWN_SERVER_ERROR));
    assertThat(rules.takeProposal()).isNull();
    assertThat(rules.advanceHighWatermark(20, 20)).isEqualTo(10);
    nowMs += MAX_LAG_MS;
    assertThat(rules.takeProposal()).isSameAs(proposal);

    rules.onResponse(proposal, failure(Errors.INELIGIBLE_REPLICA));
    nowMs += MAX_LAG_MS;
    assertThat(rules.takeProposal()).isNull();
  }

  @Test
  void an_isr_of_one_waits_for_a_rejected_member_until_the_partition_epoch_rises() {
    LeaderRules rules = afterRejection(leaderOfTwo(1, 0));
    assertThat(rules.needsPartitionEpoch()).isTrue();

    rules.update(state(5, 0), 1);
    assertThat(rules.advanceHighWatermark(20, 20)).isEqualTo(10);

    rules.update(state(6, 0), 1);
    assertThat(rules.needsPartitionEpoch()).isFalse();
    assertThat(rules.advanceHighWatermark(20, 20)).isEqualTo(20);
  }

  @Test
  void it_does_not_wait_if_nothing_can_raise_the_partition_epoch() {
    assignsDirectories = false;
    LeaderRules rules = afterRejection(leaderOfTwo(1, 0));

    assertThat(rules.needsPartitionEpoch()).isFalse();
    assertThat(rules.advanceHighWatermark(20, 20)).isEqualTo(20);
  }

  @Test
  void a_rejected_member_is_also_waited_for_if_the_reordered_isr_is_rejected() {
    LeaderRules rules = afterRejection(leaderOfThree());

    rules.onResponse(rules.takeProposal(), failure(Errors.INELIGIBLE_REPLICA));

    assertThat(rules.needsPartitionEpoch()).isTrue();
    assertThat(rules.advanceHighWatermark(20, 20)).isEqualTo(10);
  }

  /** Follower 1 is proposed at offset 10, and is fenced before the controller decides. */
  private LeaderRules afterRejection(LeaderRules rules) {
    fetch(rules, 10, 10);
    eligibleEpoch = -1;
    rules.onResponse(rules.takeProposal(), failure(Errors.INELIGIBLE_REPLICA));
    return rules;
  }

  /** Follower 2 is in the ISR, at offset 20. */
  private LeaderRules leaderOfThree() {
    PartitionRegistration ofThree =
        builder(5, 0, 2)
            .setReplicas(new int[] {0, 1, 2})
            .setDirectories(DirectoryId.migratingArray(3))
            .build();
    LeaderRules rules = new LeaderRules(new LeaderRules.Start(0, ofThree, 2, 0, 0, this));
    rules.onFetch(rules.follower(2), EPOCH, 20, 0, 20);
    return rules;
  }

  @Test
  void a_rejected_member_is_waited_for_until_no_late_attempt_can_add_it() {
    LeaderRules rules = afterRejection(leaderOfThree());

    assertThat(rules.advanceHighWatermark(20, 20)).isEqualTo(10);
    AlterPartitionRequestData.PartitionData reordered = rules.takeProposal();
    assertThat(members(reordered)).containsExactly(2, 0);
    assertThat(reordered.partitionEpoch()).isEqualTo(5);

    rules.onResponse(
        reordered,
        new AlterPartitionResponseData.PartitionData()
            .setLeaderEpoch(3)
            .setPartitionEpoch(6)
            .setIsr(List.of(2, 0)));
    assertThat(rules.advanceHighWatermark(20, 20)).isEqualTo(20);
    assertThat(rules.takeProposal()).isNull();
  }

  @Test
  void min_isr_is_capped_at_the_number_of_replicas() {
    assertThat(leaderOfTwo(3, 0, 1).isUnderMinIsr()).isFalse();
    assertThat(leaderOfTwo(3, 0).isUnderMinIsr()).isTrue();
  }

  @Test
  void a_follower_joins_the_isr_only_with_its_registered_broker_epoch_or_with_none() {
    for (long brokerEpoch : List.of(EPOCH - 1, EPOCH, EPOCH + 1, -1L)) {
      LeaderRules rules = leaderOfTwo(1, 0);

      rules.onFetch(rules.follower(1), brokerEpoch, 10, 0, 10);

      assertThat(rules.takeProposal() != null)
          .as("broker epoch %d", brokerEpoch)
          .isEqualTo(brokerEpoch == EPOCH || brokerEpoch == -1);
    }
  }

  @Test
  void the_low_watermark_waits_for_live_followers_only() {
    LeaderRules rules = leaderOfTwo(1, 0, 1);
    rules.follower(1).startOffset = 4;

    assertThat(rules.lowWatermark(9, id -> true)).isEqualTo(4);
    assertThat(rules.lowWatermark(9, id -> false)).isEqualTo(9);
  }

  @Override
  public long nowMs() {
    return nowMs;
  }

  @Override
  public long maxLagMs() {
    return MAX_LAG_MS;
  }

  @Override
  public long eligibleEpoch(int brokerId) {
    return eligibleEpoch;
  }

  @Override
  public boolean assignsDirectories() {
    return assignsDirectories;
  }

  @Override
  public long brokerEpoch() {
    return 1;
  }

  @Override
  public CompletableFuture<AlterPartitionResponseData.PartitionData> alterPartition(
      Uuid topicId, AlterPartitionRequestData.PartitionData proposal) {
    throw new AssertionError("the rules send nothing");
  }
}
