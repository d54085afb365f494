package io.tidelog.storage.producer;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnstableTransactionsTest {
  /**
   * A replay finds a later start if the first batches are deleted, and an earlier one if they are
   * restored.
   */
  @ParameterizedTest
  @CsvSource({"9, 18", "18, 9"})
  void a_replayed_marker_holds_the_lower_start_until_it_is_committed(long first, long replayed) {
    UnstableTransactions unstable = new UnstableTransactions();
    unstable.commitTo(19);
    unstable.begin(first);
    unstable.end(first, 19);

    unstable.startAgain(20);
    unstable.begin(replayed);
    unstable.end(replayed, 19);
    assertThat(unstable.firstUnstable(19)).isEqualTo(9);

    unstable.commitTo(20);
    assertThat(unstable.firstUnstable(20)).isEqualTo(20);
  }
}
