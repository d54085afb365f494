package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.tidelog.simulation.Scenario.Extra;
import java.util.Set;
import java.util.stream.LongStream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Requests of transactions arrive after their retries. There is no other fault. */
@Tag("simulated")
class LateRequestTest {
  private static final int MAX_SEEDS = 300;

  /** The first seeds only shorten the search. */
  @ParameterizedTest
  @CsvSource({"END_TXN, 21", "TXN_OFFSET_COMMIT, 21", "WRITE_TXN_MARKERS, 6"})
  void only_the_age_of_its_connection_keeps_a_late_request_from_the_next_transaction(
      ApiKeys api, long firstSeed) {
    long harmful =
        LongStream.range(firstSeed, firstSeed + MAX_SEEDS)
            .filter(seed -> failsWithoutTheAge(api, seed))
            .findFirst()
            .orElseThrow();
    Simulation sim = holding(api, harmful);

    sim.run();

    assertThat(sim.events.counts()).containsKey("held request");
  }

  private static boolean failsWithoutTheAge(ApiKeys api, long seed) {
    Simulation sim = holding(api, seed);
    sim.network.hidesAgeOfConnections = true;
    return catchThrowableOfType(Violation.class, sim::run) != null;
  }

  private static Simulation holding(ApiKeys api, long seed) {
    Set<Extra> extras = Set.of(Extra.GROUP_OFFSETS);
    Simulation sim =
        new Simulation(
            new Scenario(seed, 3, true, 4000, false, true, -1, 900, Set.of(), extras), Flaw.NONE);
    sim.network.held = Set.of(api);
    return sim;
  }
}
