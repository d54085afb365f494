package io.tidelog.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

class GivenSettingsTest {
  private static GivenSettings file(String name, String value) {
    return new GivenSettings().put(name, value, "file line 1");
  }

  @Test
  void a_larger_unit_in_a_higher_source_loses_with_a_warning() {
    GivenSettings given = file("log.retention.ms", "-1");
    given.overrideWith(new GivenSettings().put("log.retention.hours", "1", "--set"));
    assertThat(given.values())
        .isEqualTo(Map.of("log.retention.ms", "-1", "log.retention.hours", "1"));
    assertThat(given.warnings())
        .containsExactly(
            "--set: Setting log.retention.hours has no effect, because log.retention.ms (file line 1) takes precedence. Set log.retention.ms instead.");
  }

  @Test
  void a_smaller_unit_in_a_higher_source_causes_no_warning() {
    GivenSettings given = file("log.roll.hours", "1");
    given.overrideWith(new GivenSettings().put("log.roll.ms", "5", "--set"));
    assertThat(given.warnings()).isEmpty();
  }

  @Test
  void derived_listeners_replace_those_of_the_file_with_a_warning() throws IOException {
    GivenSettings given = file("listeners", "PLAINTEXT://127.0.0.1:9092");
    given.overrideWith(
        ImageEnvironment.read(Map.of("KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://localhost:9092")));
    assertThat(given.values()).containsEntry("listeners", "PLAINTEXT://0.0.0.0:9092");
    assertThat(given.warnings())
        .singleElement()
        .asString()
        .contains("KAFKA_ADVERTISED_LISTENERS", "all interfaces", "file line 1");
  }

  @Test
  void a_directory_that_is_not_expanded_causes_a_warning() {
    assertThat(file("log.dirs", "a, ~/b").warnings()).singleElement().asString().contains("~");
    GivenSettings given = file("log.dirs", "${env:HOME}/b");
    assertThat(given.warnings()).singleElement().asString().contains("config.providers");
    given.overrideWith(new GivenSettings().put("config.providers", "env", "--set"));
    assertThat(given.warnings()).isEmpty();
  }
}
