package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that were written for a release's test API keep working, also on its directories. */
class ReleasedTestApiIT {
  @TempDir Path directory;

  static List<Release> releases() {
    return Release.V0_5.andLatest();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void the_directory_is_served_and_reset_and_routes_and_output_stay(Release release)
      throws Exception {
    try (TestApiNode node = new TestApiNode(release.extract("test-api.zip", directory))) {
      assertThat(node.served()).isEqualTo(release.lines("test-api-served.txt"));
      node.exercise(Facts.kept());
      assertThat(node.served()).isEqualTo(release.lines("test-api-reset.txt"));
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void a_reset_that_the_release_began_is_finished_at_startup(Release release) throws Exception {
    try (TestApiNode node = new TestApiNode(release.extract("test-api-resetting.zip", directory))) {
      assertThat(node.served()).isEqualTo(release.lines("test-api-reset.txt"));
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void the_directory_is_not_served_without_the_test_api(Release release) throws Exception {
    Path data = release.extract("test-api.zip", directory);

    assertThatThrownBy(() -> Broker.start(Release.settings(data)).close())
        .hasMessageContaining("needs --test-api");
  }
}
