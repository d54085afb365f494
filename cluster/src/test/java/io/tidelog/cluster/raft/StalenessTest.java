package io.tidelog.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class StalenessTest {
  private static final long TICK_MS = 250;

  private final Staleness staleness = new Staleness(0);
  private long nowMs;
  private boolean isBlocked;
  private boolean isLeader;
  private Optional<Staleness.Fetch> lastFetch = Optional.empty();

  /** Samples for this long, and returns whether the node is then stale. */
  private boolean isStaleAfter(long ms, long committedEnd, long appliedEnd) {
    for (long endMs = nowMs + ms; nowMs < endMs; ) {
      nowMs += TICK_MS;
      staleness.sample(
          nowMs, new Staleness.Sample(isBlocked, isLeader, committedEnd, appliedEnd, lastFetch));
    }
    return staleness.isStale(nowMs);
  }

  private void blockAt(long end) {
    isBlocked = true;
    assertThat(isStaleAfter(5000, end, end)).isTrue();
    isBlocked = false;
  }

  private void fetched(long sentMs, long highWatermark) {
    lastFetch = Optional.of(new Staleness.Fetch(sentMs, highWatermark));
  }

  @Test
  void a_node_that_keeps_up_or_has_no_quorum_is_not_stale() {
    for (int i = 0; i < 20; i++) {
      assertThat(isStaleAfter(TICK_MS, i + 1, i)).isFalse();
    }
    assertThat(isStaleAfter(120_000, 0, 20)).isFalse();
  }

  @Test
  void a_node_is_stale_while_it_does_not_apply_what_was_committed_a_second_ago() {
    assertThat(isStaleAfter(TICK_MS, 11, 10)).isFalse();
    assertThat(isStaleAfter(750, 12, 10)).isFalse();
    assertThat(isStaleAfter(TICK_MS, 13, 10)).isTrue();
    assertThat(isStaleAfter(90_000, 200, 10)).isTrue();
    assertThat(isStaleAfter(TICK_MS, 200, 11)).as("a backlog").isTrue();
    assertThat(isStaleAfter(TICK_MS, 201, 200)).isFalse();
  }

  @Test
  void a_leader_that_was_blocked_is_stale_until_it_has_applied_a_later_commit() {
    isLeader = true;
    blockAt(10);
    assertThat(isStaleAfter(TICK_MS, 11, 11)).as("a fetch that had waited").isTrue();
    assertThat(isStaleAfter(4000, 11, 11)).isTrue();
    assertThat(isStaleAfter(TICK_MS, 0, 15)).as("elected again, before its first commit").isTrue();
    assertThat(isStaleAfter(TICK_MS, 40, 20)).isTrue();
    assertThat(isStaleAfter(TICK_MS, 40, 40)).isFalse();
  }

  @Test
  void a_follower_has_caught_up_with_the_first_fetch_that_it_sends_after_the_blockage() {
    blockAt(10);
    fetched(nowMs - 1, 10);
    assertThat(isStaleAfter(TICK_MS, 10, 10)).as("an earlier fetch").isTrue();
    fetched(nowMs, 10);
    assertThat(isStaleAfter(TICK_MS, 10, 10)).isFalse();
  }

  @Test
  void a_follower_that_has_applied_all_that_it_has_fetched_may_still_lack_the_election() {
    blockAt(10);
    for (int end = 11; end < 100; end++) {
      fetched(nowMs + 1, 100);
      assertThat(isStaleAfter(1000, end, end)).isTrue();
    }
    assertThat(isStaleAfter(TICK_MS, 100, 100)).isFalse();
  }

  @Test
  void a_node_that_was_paused_is_stale_even_before_its_next_sample() {
    fetched(nowMs, 10);
    assertThat(isStaleAfter(1000, 10, 10)).isFalse();

    nowMs += Staleness.PAUSE_MS;

    assertThat(staleness.isStale(nowMs)).isTrue();
    assertThat(isStaleAfter(2000, 10, 10)).isTrue();
    fetched(nowMs, 12);
    assertThat(isStaleAfter(TICK_MS, 12, 12)).isFalse();
  }

  @Test
  void a_blocked_raft_client_does_not_hold_up_a_node_that_has_lost_its_quorum() {
    blockAt(10);
    assertThat(isStaleAfter(Staleness.MAX_CATCH_UP_MS, 0, 10)).isFalse();
  }
}
