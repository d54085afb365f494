package io.tidelog.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class QuantitiesTest {
  private static final InstantSource NOON =
      InstantSource.fixed(Instant.parse("2024-05-31T12:00:00Z"));

  @ParameterizedTest
  @CsvSource({
    "retention.ms, 7d, 604800000",
    "retention.ms, 1h30m, 5400000",
    "retention.ms, 1.5 hours, 5400000",
    "retention.ms, PT1S, 1000",
    "retention.bytes, 1GiB, 1073741824",
    "retention.ms, -1, -1",
    "retention.ms, 6M, 6M",
    "retention.ms, 0.5ms, 0.5ms",
    "retention.ms, 9999999999999999999d, 9999999999999999999d",
    "retention.bytes, 7d, 7d",
    "cleanup.policy, 7d, 7d"
  })
  void only_a_clear_unit_of_the_right_kind_is_converted(String name, String given, String sent) {
    assertThat(Quantities.inConfigs(Map.of(name, given))).containsExactly(Map.entry(name, sent));
  }

  @ParameterizedTest
  @CsvSource({
    "-1h, 2024-05-31T11:00:00Z",
    "1h, 2024-05-31T11:00:00Z",
    "now-1h, 2024-05-31T11:00:00Z",
    "2 days ago, 2024-05-29T12:00:00Z",
    "+5m, 2024-05-31T12:05:00Z",
    "2024-01-02 03:04:05 UTC, 2024-01-02T03:04:05Z",
    "now, 2024-05-31T12:00:00Z",
    "-9999w, 1970-01-01T00:00:00Z",
    "2024-01-02 03:04:05+01:00, 2024-01-02T02:04:05Z"
  })
  void a_duration_counts_from_now(String text, Instant time) {
    assertThat(StartingPoint.parse("--to", text, NOON))
        .isEqualTo(new StartingPoint(StartingPoint.Kind.TIME, time.toEpochMilli()));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "-1",
        "-1y",
        "2027-02-30",
        "2027-02-30 10:00",
        "1h ago ago",
        "+9223372036854775807ms"
      })
  void other_positions_are_rejected(String text) {
    assertThatThrownBy(() -> StartingPoint.parse("--to", text, NOON))
        .hasMessageContaining("is invalid");
  }
}
