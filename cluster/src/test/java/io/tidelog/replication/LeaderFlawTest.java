package io.tidelog.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** A new rule of the leader needs a flaw, which the long tests require the simulation to find. */
class LeaderFlawTest {
  /** The rules are the methods between two headings in the source. */
  @Test
  void every_rule_of_the_leader_has_a_flaw_that_removes_it() throws IOException {
    String source =
        Files.readString(
            Path.of("../broker/src/main/java/io/tidelog/replication/LeaderRules.java"));
    String rules =
        source.substring(source.indexOf("// ---- The rules"), source.indexOf("// ---- Input"));

    assertThat(
            Pattern.compile("(?m)^  \\w[\\w ]* (\\w+)\\(")
                .matcher(rules)
                .results()
                .map(rule -> rule.group(1)))
        .isNotEmpty()
        .containsExactlyInAnyOrderElementsOf(LeaderFlaw.removedRules());
  }
}
