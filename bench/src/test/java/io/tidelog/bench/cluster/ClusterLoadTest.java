package io.tidelog.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterLoadTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "idle",
        "groups-500",
        "transactions",
        "transactions-100",
        "failover-controller",
        "keyed-5000",
        "keyed-highest",
        "keyed-highest-5000"
      })
  void a_load_keeps_its_name(String name) {
    assertThat(ClusterLoad.parse(name).map(ClusterLoad::name)).contains(name);
  }

  @ParameterizedTest
  @ValueSource(strings = {"groups", "groups-0", "groups-99999999999", "steady-3", "produce", ""})
  void a_missing_or_needless_number_and_an_unknown_name_are_rejected(String name) {
    assertThat(ClusterLoad.parse(name)).isEmpty();
  }
}
