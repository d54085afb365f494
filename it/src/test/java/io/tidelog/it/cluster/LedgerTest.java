package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.it.cluster.Ledger.Entry;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Shows that the checks of {@link OverlappingFaultsIT} can fail. */
class LedgerTest {
  private static final List<Entry> WRITTEN =
      List.of(new Entry("a", "1"), new Entry("b", "2"), new Entry("a", null), new Entry("b", "3"));

  private static Ledger ledger(boolean isCompacted) {
    Ledger ledger = new Ledger(isCompacted);
    read(0, 1, 2, 3).forEach(ledger::acknowledge);
    return ledger;
  }

  private static NavigableMap<Long, Entry> read(int... offsets) {
    NavigableMap<Long, Entry> got = new TreeMap<>();
    for (int offset : offsets) {
      got.put((long) offset, WRITTEN.get(offset));
    }
    return got;
  }

  @Test
  void only_compaction_may_remove_a_record_and_never_the_latest_value() {
    ledger(true).assertServed("It", read(3));
    assertThatThrownBy(() -> ledger(false).assertServed("It", read(0, 2, 3)))
        .hasMessageContaining("led past 1 acknowledged");
    assertThatThrownBy(() -> ledger(true).assertServed("It", read(0, 1, 2)))
        .hasMessageContaining("led past 1 acknowledged");
  }

  @Test
  void a_record_that_was_truncated_or_aborted_must_not_have_been_served() {
    NavigableMap<Long, Entry> got = read(0, 1, 2, 3);
    got.put(1L, new Entry("b", "other"));
    assertThatThrownBy(() -> ledger(true).assertServed("It", got))
        .hasMessageContaining("at offset 1");
  }

  @Test
  void a_deleted_key_must_not_return() {
    ledger(true).assertLatestValues("It", read(1, 3));
    assertThatThrownBy(() -> ledger(true).assertLatestValues("It", read(0, 3)))
        .hasMessageContaining("value 1 for key a");
  }

  @Test
  void an_offset_must_not_be_acknowledged_twice() {
    assertThatThrownBy(() -> ledger(false).acknowledge(3, new Entry("c", "4")))
        .hasMessageContaining("acknowledged at offset 3");
  }
}
