package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that were written for a release's test API keep working, also on its directories. */
class ReleasedTestApiIT {
  private static final Release RELEASE = Release.V0_5;

  @TempDir Path directory;

  @Test
  void the_directory_is_served_and_reset_and_routes_and_output_stay() throws Exception {
    try (TestApiNode node = new TestApiNode(RELEASE.extract("test-api.zip", directory))) {
      assertThat(node.served()).isEqualTo(RELEASE.lines("test-api-served.txt"));
      node.exercise(Facts.keptSince(RELEASE));
      assertThat(node.served()).isEqualTo(RELEASE.lines("test-api-reset.txt"));
    }
  }

  @Test
  void a_reset_that_the_release_began_is_finished_at_startup() throws Exception {
    try (TestApiNode node = new TestApiNode(RELEASE.extract("test-api-resetting.zip", directory))) {
      assertThat(node.served()).isEqualTo(RELEASE.lines("test-api-reset.txt"));
    }
  }

  @Test
  void the_directory_is_not_served_without_the_test_api() throws Exception {
    Path data = RELEASE.extract("test-api.zip", directory);

    assertThatThrownBy(() -> Broker.start(Release.settings(data)).close())
        .hasMessageContaining("needs --test-api");
  }
}
