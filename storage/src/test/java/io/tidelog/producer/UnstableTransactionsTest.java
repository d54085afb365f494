package io.tidelog.producer;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class UnstableTransactionsTest {
  /** A replay after a truncation finds a later start if the first batches are deleted. */
  @Test
  void a_marker_that_is_replayed_with_another_start_releases_the_last_stable_offset() {
    UnstableTransactions unstable = new UnstableTransactions();
    unstable.commitTo(19);
    unstable.begin(9);
    unstable.end(9, 19);

    unstable.startAgain(20);
    unstable.begin(18);
    unstable.end(18, 19);
    assertThat(unstable.firstUnstable(19)).isEqualTo(9);

    unstable.commitTo(20);
    assertThat(unstable.firstUnstable(20)).isEqualTo(20);
  }
}
