package io.tidelog.coordinator.txn;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.coordinator.txn.Inquiry.Verdict;
import io.tidelog.storage.heal.DoubtedTransaction.LostMarker;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.server.common.TransactionVersion;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The open transaction has epoch 5. The states follow each other at intervals of 10 ms. */
class DecisionSearchTest {
  private static final long NOW_MS = 5_000;
  private static final TopicPartition HERE = new TopicPartition("here", 0);
  private static final Map<Character, TransactionState> STATES =
      Map.of(
          'E', TransactionState.EMPTY,
          'O', TransactionState.ONGOING,
          'C', TransactionState.PREPARE_COMMIT,
          'A', TransactionState.PREPARE_ABORT,
          'c', TransactionState.COMPLETE_COMMIT,
          'a', TransactionState.COMPLETE_ABORT);

  /**
   * A state is its letter and epoch, with + for version 2 and ~ for another partition. The
   * producer's previous marker was appended at |, the first batch is dated *, the doubt began at !,
   * and ... stands for missing records. A skew of -1 is a single node.
   */
  @ParameterizedTest
  @CsvSource({
    "E5 O5+, false, -1, OPEN",
    "E5 O5+ C6+, true, -1, OPEN",
    "E5 O5+ C6+ c6+ O6+ A7+ a7+ E8, true, -1, COMMITTED",
    "O4+ C5+ c5+ O5+ A6+ a6+ O6+, true, -1, ABORTED",
    "O4+ C5+ c5+ O5+~ C6+~ c6+, false, -1, UNKNOWN",
    "... C6+ c6+, false, -1, COMMITTED",
    "... c6+, false, -1, UNKNOWN",
    "... a6+, false, -1, UNKNOWN",
    "... O7+, false, -1, UNKNOWN",
    "O4+ C5+ c5+, false, -1, UNKNOWN",
    "E5 O5 C5 | c5 O5, false, -1, OPEN",
    "E5 O5 C5 | c5 O5, true, -1, OPEN",
    "E5 O5 C5 | c5 O5 A6+, false, -1, OPEN",
    "E5 O5 C5 | c5 O5 A5 a5 O5 C5 c5 O5, false, -1, ABORTED",
    "E5 O5 A5 | a5 O5~ A5~ a5 O5 C5 c5 O5 A6+ a6+, false, -1, COMMITTED",
    "E5 O5 A5 | a5 O5 C5 c5 E6 O6 A6, false, -1, COMMITTED",
    "E5 O5 C5 | c5 ... O5 C5 c5, false, -1, UNKNOWN",
    "E5 O5 C5 | c5 ... O5, true, -1, UNKNOWN",
    "E5 O5 C5 | c5 ... O5, false, -1, UNKNOWN",
    "E5 O5 C5 | c5 * ... O5, false, -1, UNKNOWN",
    "E5 O5 C5 | c5 ... O5 *, false, -1, OPEN",
    "E5 O5 C5 | ... c5 * O5, false, -1, OPEN",
    "E5 O5 C5 | c5 * O5, false, -1, OPEN",
    "E5 O5 C5 | c5, false, -1, UNKNOWN",
    "E5 O5 C5 | c5 E6 O6 A6, false, -1, UNKNOWN",
    "E5 O5 C5 c5 O5 C5 c5, false, -1, UNKNOWN",
    "E5 O5 C5 c5 O5, false, -1, UNKNOWN",
    "E5 O5 * C5 c5 O5, false, 0, UNKNOWN",
    "E5 O5 C5 c5 * O5, false, 0, OPEN",
    "E5 O5 C5 c5 O5 *, false, -1, OPEN",
    "E5 O5 C5 |, false, -1, UNKNOWN",
    "E5 O5 A5 |, false, 0, UNKNOWN",
    "E5 O5 A5 | a5 O5 C5 c5 O5 *, false, -1, UNKNOWN",
    "E5 O5 A5 | a5 O5 * C5 c5 O5, false, -1, COMMITTED",
    "E5 O5 | ! C5, false, -1, UNKNOWN",
    "E5 O5 | ! C5 c5, false, -1, UNKNOWN",
    "E5 O5 |, false, -1, UNKNOWN",
    "E5 O5 C5 | c5 ! O5, false, -1, UNKNOWN",
    "E5 O5 C5 | c5 ! O5 C5 c5, false, 0, UNKNOWN",
    "E5 O5 C5 | c5 O5 A5 a5 ! O5, false, 0, ABORTED",
    "E5 O5 C5 | c5 O5 A5 a5 O5, false, 0, UNKNOWN",
    "E5 O5 | C5 c5 O5, false, 0, OPEN",
    "E5 O5 C5 | c5 O5, false, 500, OPEN",
    "E5 O5 C5 | c5 O5 A5 a5, false, 20, UNKNOWN",
    "E5 O5 C5 | c5 O5 C5 c5, false, 20, COMMITTED"
  })
  void a_verdict_needs_evidence(String history, boolean hasGap, long skewMs, Verdict expected) {
    assertThat(verdict(history, hasGap, skewMs, LostMarker.ANY, true)).isEqualTo(expected);
    assertThat(verdict(history, hasGap, skewMs, LostMarker.COMMIT, false)).isEqualTo(expected);
  }

  /**
   * The unknown cases have a gap in the partition, or states that contradict the rule. The clock is
   * set back at {@code <}, and 2 s pass at {@code >}.
   */
  @ParameterizedTest
  @CsvSource({
    "... c6+, false, -1, COMMITTED",
    "... O7+, false, 0, COMMITTED",
    "E5 O5 C5 c5 ! > *, false, -1, COMMITTED",
    "E5 O5 C5 c5 *, false, -1, COMMITTED",
    "* ... c5, false, -1, COMMITTED",
    "E5 O5 C5 | c5 O5 C5 c5 < E6, false, 0, COMMITTED",
    "E5 O5 C5 | c5 O5 C5 c5 < O5~, false, -1, COMMITTED",
    "E5 O5 C5 | c5 O5 < A6+, false, -1, OPEN",
    "E5 O5 C5 | c5 ... O5 C5 c5, false, -1, COMMITTED",
    "E5 O5 A5 a5 O5 C5 c5, false, -1, COMMITTED",
    "E5 O5 A5 | a5 O5 C5 c5 E6 *, false, -1, COMMITTED",
    "E5 O5 A5 | a5 O5 C5 c5, false, 500, COMMITTED",
    "E5 O5 C5 | c5 O5 C5 c5 O5, false, -1, COMMITTED",
    "E5 O5 C5 | c5 ... O5, false, -1, OPEN",
    "* E5 O5 C5 c5 O5, false, -1, OPEN",
    "E5 O5 |, false, -1, OPEN",
    "E5 O5 C5 | c5 O5 C5 c5 O5, false, 0, OPEN",
    "O5+ A6+ a6+, false, -1, ABORTED",
    "... c6+, true, -1, UNKNOWN",
    "... c5+, false, -1, UNKNOWN",
    "E5 O5 C5 c5 > *, false, -1, UNKNOWN",
    "... c5 > *, false, -1, UNKNOWN",
    "c5+ ..., false, -1, UNKNOWN",
    "E5 ..., false, -1, UNKNOWN",
    "... E5 E6, false, -1, UNKNOWN",
    "O4+ C5+ c5+ E6, false, -1, UNKNOWN",
    "E5 O5 C5 | c5, false, -1, UNKNOWN",
    "E5 O5 C5 c5 O5 A5 a5, false, -1, UNKNOWN"
  })
  void with_synced_decisions_a_transaction_is_current_or_committed(
      String history, boolean hasGap, long skewMs, Verdict expected) {
    assertThat(verdict(history, hasGap, skewMs, LostMarker.COMMIT, true)).isEqualTo(expected);
  }

  /** A first batch that is dated before the lost commit has an event-time timestamp. */
  @ParameterizedTest
  @CsvSource({
    "E5 O5 C5 | c5 O5 C5 c5 * O5, false, -1, OPEN",
    "E5 O5 C5 | c5 O5 C5 c5 * O5 A5, false, 0, OPEN",
    "* E5 O5 C5 | c5 O5 C5 c5 O5, false, -1, OPEN",
    "* E5 O5 C5 | c5 O5 C5 c5 O5, false, 0, UNKNOWN",
    "E5 O5 C5 | c5 O5 C5 c5 * O5 C5 c5 O5, false, 0, UNKNOWN",
    "E5 O5 C5 | c5 O5 C5 c5 * ... O5, false, 0, UNKNOWN",
    "E5 O5 C5 | c5 O5 C5 c5 O5 A5 a5 * O5, false, -1, UNKNOWN",
    "E5 O5 C5 | c5 O5 C5 c5 * O5, true, -1, UNKNOWN"
  })
  void after_a_clean_restart_a_commit_that_an_earlier_crash_took_ends_no_later_transaction(
      String history, boolean hasGap, long skewMs, Verdict expected) {
    assertThat(verdict(history, hasGap, skewMs, LostMarker.NONE, true)).isEqualTo(expected);
  }

  private static Verdict verdict(
      String history, boolean hasGap, long skewMs, LostMarker lost, boolean hasAllDecisions) {
    String[] steps = history.split(" ", -1);
    int marker = List.of(steps).indexOf("|");
    long afterMs = marker < 0 ? -1 : 1_000 + 10L * marker;
    int doubt = List.of(steps).indexOf("!");
    long beforeMs = doubt < 0 ? NOW_MS : 1_000 + 10L * doubt;
    int first = List.of(steps).indexOf("*");
    int pause = List.of(steps).indexOf(">");
    long firstMs = first < 0 ? -1 : 1_000 + 10L * first + (pause < 0 ? 0 : 2_000);
    long leaderMs = skewMs < 0 ? -1 : NOW_MS - skewMs;
    DecisionSearch search =
        new DecisionSearch(
            new Inquiry(
                HERE, 7, (short) 5, true, hasGap, lost, afterMs, firstMs, beforeMs, leaderMs),
            () -> NOW_MS,
            hasAllDecisions);
    int setBack = List.of(steps).indexOf("<");
    long startMs = -1;
    for (int i = 0; i < steps.length; i++) {
      long nowMs = (setBack >= 0 && i > setBack ? 0 : 1_000) + 10L * i;
      if (steps[i].equals("...")) {
        search.gap();
      } else if (i != marker && i != doubt && i != first && i != setBack && i != pause) {
        startMs = steps[i].startsWith("O") ? nowMs : startMs;
        search.accept(state(steps[i], startMs, nowMs));
      }
    }
    return search.verdict();
  }

  private static TransactionMetadata state(String step, long startMs, long nowMs) {
    Set<TopicPartition> partitions =
        Set.of(step.contains("~") ? new TopicPartition("other", 0) : HERE);
    return new TransactionMetadata(
        "id",
        7,
        -1,
        -1,
        (short) (step.charAt(1) - '0'),
        (short) -1,
        60_000,
        STATES.get(step.charAt(0)),
        "OCA".indexOf(step.charAt(0)) >= 0 ? partitions : Set.of(),
        startMs,
        nowMs,
        step.contains("+") ? TransactionVersion.TV_2 : TransactionVersion.TV_0);
  }

  @ParameterizedTest
  @CsvSource({"false, NONE", "false, COMMIT", "true, NONE", "true, COMMIT", "true, ANY"})
  void an_inquiry_and_its_result_survive_their_tagged_fields(boolean isSuspect, LostMarker lost) {
    Inquiry inquiry =
        new Inquiry(HERE, 7, (short) 5, isSuspect, true, lost, 1_000, 1_200, 1_500, 2_000);
    Inquiry.Result result = new Inquiry.Result(Verdict.ABORTED, 17);

    assertThat(Inquiry.of(inquiry.request())).contains(inquiry);
    assertThat(Inquiry.Result.of(result.response())).contains(result);
  }
}
