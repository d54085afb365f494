package io.tidelog.bench;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LastReleaseTest {
  @Test
  void the_last_release_is_the_first_row_of_the_changelog_with_a_commit() {
    String changelog =
        """
        | release | commit | files and protocol |
        | --- | --- | --- |
        | [0.8](#08) | not released yet | `other` |
        | [0.7](#07) | `c0a71152` | Kafka 4.4.0 |
        | [0.6](#06) | `c7d0fa0f` | Kafka 4.4.0 |
        """;

    assertThat(Baseline.lastRelease(changelog)).isEqualTo("c0a71152");
  }
}
