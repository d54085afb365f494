package io.tidelog.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A partition with the replicas 1, 2 and 3. Each digit is a broker id. */
class ElectionTest {
  private static List<Node> nodes(String digits) {
    return digits.chars().mapToObj(digit -> new Node(digit - '0', "host", 1)).toList();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # type, leader, ISR, running, candidates
          PREFERRED, 1,  123, 123, []
          PREFERRED, 2,  123, 123, [1]
          PREFERRED, 2,  23,  123, [null]
          PREFERRED, 2,  123, 23,  [null]
          PREFERRED, '', 3,   12,  [null]
          UNCLEAN,   2,  2,   123, []
          UNCLEAN,   '', 1,   32,  [2]
          UNCLEAN,   '', 1,   '',  [null]
          """)
  void only_an_unclean_election_without_a_leader_picks_a_replica_outside_the_isr(
      ElectionType type, String leader, String isr, String running, String candidates) {
    TopicPartitionInfo partition =
        new TopicPartitionInfo(
            0, nodes(leader).stream().findFirst().orElse(null), nodes("123"), nodes(isr));

    List<Election> elections =
        Election.needed(
            type,
            List.of(new TopicDescription("t", false, List.of(partition))),
            nodes(running).stream().map(Node::id).toList());

    assertThat(elections.stream().map(Election::candidate).toList()).hasToString(candidates);
  }
}
