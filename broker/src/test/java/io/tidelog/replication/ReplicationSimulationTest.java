package io.tidelog.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.tidelog.testkit.Sample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs {@link Simulation}. {@code -Dsim.seed=N} repeats one run, {@code -Dsim.seeds=N} sets their
 * number, and {@code -Dsim.trace=N} prints that many events with a failure.
 */
class ReplicationSimulationTest {
  /** The runs from here on include the rare case of a follower behind the leader's start offset. */
  private static final long FIRST_SEED = 35;

  private static final int MAX_SEEDS_FOR_A_FLAW = 3_000;

  /** The 2,000 seeds of a long run take longer than the default timeout. */
  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void nothing_committed_is_lost_or_changed_and_the_cluster_recovers() {
    Map<String, Integer> counts = new TreeMap<>();
    Long only = Long.getLong("sim.seed");
    if (only != null) {
      new Simulation(only, Flaw.NONE, counts).run();
      return;
    }
    int seeds = Integer.getInteger("sim.seeds", Sample.isLongRun() ? 2_000 : 22);
    for (long seed = FIRST_SEED; seed < FIRST_SEED + seeds; seed++) {
      new Simulation(seed, Flaw.NONE, counts).run();
    }
    assertThat(counts)
        .as("what the runs went through")
        .containsKeys(
            "COMMITTED",
            "FENCED",
            "INELIGIBLE_REPLICA",
            "INVALID_UPDATE_VERSION",
            "full disk",
            "list offsets",
            "power cut",
            "restored range",
            "truncation");
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void a_leader_that_lacks_one_rule_breaks_an_invariant(Flaw flaw) {
    for (long seed = firstSeed(flaw); seed < MAX_SEEDS_FOR_A_FLAW; seed++) {
      try {
        new Simulation(seed, flaw, new TreeMap<>()).runFaults();
      } catch (Simulation.Violation expected) {
        if (seed != firstSeed(flaw)) {
          System.out.println(flaw + " now needs seed " + seed + "; update firstSeed");
        }
        return;
      }
    }
    fail("no seed shows that this rule is needed");
  }

  /** The rules are the methods between two headings in the source. */
  @Test
  void every_rule_of_the_leader_has_a_flaw_that_removes_it() throws IOException {
    String source =
        Files.readString(Path.of("src/main/java/io/tidelog/replication/LeaderRules.java"));
    String rules =
        source.substring(source.indexOf("// ---- The rules"), source.indexOf("// ---- Input"));
    assertThat(
            Pattern.compile("(?m)^  \\w[\\w ]* (\\w+)\\(")
                .matcher(rules)
                .results()
                .map(rule -> rule.group(1)))
        .isNotEmpty()
        .containsExactlyInAnyOrderElementsOf(Flaw.removedRules());
  }

  /** A seed that is known to show the flaw. If a change shifts the events, later ones are tried. */
  private static long firstSeed(Flaw flaw) {
    return switch (flaw) {
      case ADMITS_BELOW_EPOCH_START -> 9;
      case COUNTS_ITS_UNSYNCED_RECORDS, PROPOSES_WITHOUT_BROKER_EPOCH -> 25;
      case TAKES_ANY_ERROR_FOR_A_REJECTION -> 34;
      case ADOPTS_OLDER_METADATA -> 72;
      case TRUSTS_FETCHES_OF_OLD_BROKER_EPOCHS -> 446;
      default -> 0;
    };
  }
}
