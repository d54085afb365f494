package io.tidelog.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.health.Facts;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each digit is a node id, and node 1 is the subject. A star marks a risk by design. */
class SafetyTest {
  private static List<Integer> ids(String digits) {
    return digits.chars().mapToObj(digit -> digit - '0').toList();
  }

  private static Set<Integer> set(String digits) {
    return Set.copyOf(ids(digits));
  }

  private static String reasons(List<Risk> risks) {
    return risks.stream()
        .map(risk -> risk.reason() + (risk.isByDesign() ? "*" : ""))
        .collect(Collectors.joining(" "));
  }

  private static void assertRisks(Safety safety, String stop, String remove, String erase) {
    assertThat(reasons(safety.ofStopping(Set.of(1)))).as("stop").isEqualTo(stop);
    assertThat(reasons(safety.ofRemoving(1))).as("remove").isEqualTo(remove);
    assertThat(reasons(safety.ofErasing(1))).as("erase").isEqualTo(erase);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # voters, up, stop, remove, erase
          123,   123,  '',      '',      ''
          123,   23,   '',      '',      ''
          123,   12,   quorum,  quorum,  quorum
          12,    12,   quorum*, '',      quorum
          12,    1,    quorum,  quorum,  quorum
          1,     1,    quorum*, quorum,  quorum
          1234,  123,  quorum,  '',      quorum
          12345, 1234, '',      '',      ''
          12345, 123,  quorum,  quorum,  quorum
          234,   23,   '',      '',      ''
          '',    '',   unknown, unknown, unknown
          """)
  void a_majority_of_the_voters_stays_up(
      String voters, String up, String stop, String remove, String erase) {
    assertRisks(
        new Safety(set(voters), set(up), set(up), List.of(), Set.of(), Set.of(), List.of()),
        stop,
        remove,
        erase);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # replicas, ISR, leader, min ISR, brokers up, stop, remove, erase
          123, 123, 1,  2, 123, '',                '',      ''
          123, 12,  2,  2, 123, min-isr,           '',      min-isr
          123, 123, 1,  2, 12,  min-isr,           '',      min-isr
          123, 23,  2,  2, 23,  '',                '',      ''
          123, 2,   2,  2, 12,  '',                '',      ''
          123, 12,  1,  1, 12,  '',                '',      ''
          123, 1,   1,  1, 123, last-in-sync,      '',      last-in-sync
          12,  12,  1,  1, 1,   last-in-sync,      '',      last-in-sync
          12,  12,  1,  2, 12,  too-few-replicas*, '',      too-few-replicas*
          12,  1,   1,  2, 12,  last-in-sync,      '',      last-in-sync
          123, 123, 1,  3, 123, too-few-replicas*, '',      too-few-replicas*
          1,   1,   1,  1, 123, only-replica*,     '',      ''
          1,   1,   -1, 1, 23,  '',                offline, offline
          123, '',  -1, 2, 23,  '',                offline, offline
          23,  '',  -1, 2, 1,   '',                '',      ''
          123, 123, 1,  0, 123, unknown,           '',      unknown
          """)
  void a_partition_keeps_its_minimum_and_its_last_copy(
      String replicas,
      String isr,
      int leader,
      int minIsr,
      String up,
      String stop,
      String remove,
      String erase) {
    Facts.Partition partition =
        new Facts.Partition("t", 0, leader, ids(replicas), ids(isr), minIsr);
    assertRisks(
        new Safety(
            set("789"), set("789"), set(up), List.of(partition), Set.of(), Set.of(), List.of()),
        stop,
        remove,
        erase);
  }

  private static Safety healthy(Set<TopicPartition> healing, List<String> unknown) {
    List<Facts.Partition> partitions =
        List.of(
            new Facts.Partition("__consumer_offsets", 0, 1, ids("123"), ids("123"), 2),
            new Facts.Partition("t", 0, 1, ids("123"), ids("123"), 2));
    return new Safety(set("123"), set("123"), set("123"), partitions, healing, Set.of(), unknown);
  }

  @Test
  void no_replica_is_deleted_while_another_lacks_records() {
    assertRisks(healthy(Set.of(new TopicPartition("t", 0)), List.of()), "", "unhealed", "unhealed");
  }

  @Test
  void nothing_is_safe_while_something_is_unknown() {
    assertRisks(healthy(Set.of(), List.of("Hidden topics.")), "unknown", "unknown", "unknown");
  }

  @Test
  void nodes_that_stop_together_count_together_and_users_topics_come_first() {
    List<Risk> risks = healthy(Set.of(), List.of()).ofStopping(set("12"));

    assertThat(reasons(risks)).isEqualTo("quorum* too-few-replicas*");
    assertThat(Risk.details(risks)).contains("1 of the 3 voters", "t-0, __consumer_offsets-0");
  }

  @ParameterizedTest
  @CsvSource({"2, unverified", "1, ''", "4, ''"})
  void no_replica_is_deleted_while_another_cannot_report_that_it_is_complete(
      String earlier, String reason) {
    List<Facts.Partition> partitions = healthy(Set.of(), List.of()).partitions();
    assertRisks(
        new Safety(
            set("123"), set("123"), set("123"), partitions, Set.of(), set(earlier), List.of()),
        "",
        reason,
        reason);
  }
}
