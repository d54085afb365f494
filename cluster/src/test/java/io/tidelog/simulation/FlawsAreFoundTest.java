package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.replication.LeaderFlaw;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The simulation can fail: it finds each rule that is taken out of the brokers. */
@Tag("long")
@Tag("simulated")
class FlawsAreFoundTest {
  private static final int MAX_SEEDS = Integer.getInteger("sim.seeds", 1000);

  @ParameterizedTest
  @EnumSource
  void a_leader_that_lacks_one_rule_breaks_an_invariant(LeaderFlaw rule) {
    requireFound(rule, Flaw.of(rule), seed -> scenarioFor(rule, seed));
  }

  /** The faults that need the rule, so that few seeds are enough. */
  private static Scenario scenarioFor(LeaderFlaw rule, long seed) {
    return switch (rule) {
      case COMMITS_BELOW_MIN_ISR -> focused(seed, false, Fault.STALLED_FETCHES);
      case NEVER_COUNTS_AN_ADDED_REPLICA -> Scenario.growth(seed);
      case COUNTS_ITS_UNSYNCED_RECORDS -> focused(seed, true, Fault.POWER_CUT);
      case ADMITS_BELOW_EPOCH_START ->
          focused(seed, false, Fault.STALLED_FETCHES, Fault.ELECTION, Fault.SHUTDOWN);
      case TRUSTS_FETCHES_OF_OLD_BROKER_EPOCHS -> focused(seed, false, Fault.LATE_FETCH);
      case PROPOSES_WITHOUT_BROKER_EPOCH ->
          focused(seed, false, Fault.POWER_CUT, Fault.LATE_PROPOSAL, Fault.STALLED_FETCHES);
      case ADOPTS_OLDER_METADATA ->
          focused(seed, false, Fault.STALLED_FETCHES, Fault.LATE_PROPOSAL, Fault.LATE_METADATA);
      default -> focused(seed, false, Fault.STALLED_FETCHES, Fault.LATE_PROPOSAL);
    };
  }

  private static Scenario focused(long seed, boolean isFsync, Fault... faults) {
    return new Scenario(seed, 3, isFsync, 200, false, false, -1, 900, Set.of(faults));
  }

  @ParameterizedTest
  @EnumSource
  void a_broker_that_lacks_one_rule_breaks_an_invariant(BrokerFlaw flaw) {
    assumeTrue(flaw.name().matches(System.getProperty("sim.flaws", ".*")));
    requireFound(flaw, flaw, flaw::scenario);
  }

  @ParameterizedTest
  @EnumSource
  void an_ordinary_day_shows_the_symptom_of_each_earlier_rule(PowerCutFlaw flaw) {
    assumeTrue(flaw.name().matches(System.getProperty("sim.flaws", ".*")));
    requireFound(flaw, flaw, flaw::scenario, message -> message.contains(flaw.symptom));
  }

  @Test
  void a_controller_that_keeps_removed_replicas_eligible_loses_committed_records() {
    Flaw flaw =
        new Flaw() {
          @Override
          public boolean keepsRemovedReplicasEligible() {
            return true;
          }
        };
    requireFound(
        "a controller without ElrFilter",
        flaw,
        Scenario::growth,
        message -> message.matches(".*(but lacks|it has truncated).*"));
  }

  static void requireFound(Enum<?> name, Flaw flaw, LongFunction<Scenario> scenarios) {
    requireFound(name, flaw, scenarios, message -> true);
  }

  /** A failure counts only if it is no exception, and if the same seed passes without the flaw. */
  static void requireFound(
      Object name, Flaw flaw, LongFunction<Scenario> scenarios, Predicate<String> isSymptom) {
    for (long seed = 0; seed < MAX_SEEDS; seed++) {
      Scenario scenario = scenarios.apply(seed);
      Violation found = Seeds.violationOf(new Simulation(scenario, flaw));
      if (found != null
          && found.getCause() == null
          && isSymptom.test(found.getMessage())
          && Seeds.violationOf(new Simulation(scenario, Flaw.NONE)) == null) {
        System.out.println(name + " is found by seed " + seed + ": " + found.getMessage());
        return;
      }
    }
    fail("No seed shows that the simulation finds " + name);
  }
}
