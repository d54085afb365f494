package io.tidelog.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.config.ConfigLookup.Altered;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DynamicSettingsTest {
  private static final String WAIT = "remote.fetch.max.wait.ms";
  private static final String STATIC = "remote.log.manager.task.interval.ms";

  private final ServerSettings given = new ServerSettings(Map.of(WAIT, "600"));

  @Test
  void the_first_valid_value_wins_of_this_broker_all_brokers_and_the_settings() {
    assertThat(waitMs("800", "700")).isEqualTo(800);
    assertThat(waitMs("soon", " 700")).isEqualTo(700);
    assertThat(waitMs("0", "")).isEqualTo(600);
  }

  @Test
  void a_setting_that_is_not_dynamic_keeps_its_value() {
    Altered altered = new Altered(Map.of(STATIC, "20", "unknown", "1"), Map.of());

    assertThat(given.with(altered).explicit()).isEqualTo(given.explicit());
  }

  private long waitMs(String onThis, String onAll) {
    return given.with(new Altered(Map.of(WAIT, onThis), Map.of(WAIT, onAll))).number(WAIT);
  }
}
