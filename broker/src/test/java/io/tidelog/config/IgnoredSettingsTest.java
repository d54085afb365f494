package io.tidelog.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.server.config.DynamicConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IgnoredSettingsTest {
  private static final Path NAMES =
      Path.of("src/main/resources/io/tidelog/config/kafka-settings.txt");

  @Test
  void the_list_of_names_is_kafkas() throws IOException {
    Set<String> names = new TreeSet<>(AbstractKafkaConfig.CONFIG_DEF.names());
    names.addAll(DynamicConfig.Broker.configKeys().keySet());
    if (Boolean.getBoolean("tidelog.docs.write")) {
      Files.write(NAMES, names);
    }
    assertThat(Files.readAllLines(NAMES))
        .as("run IgnoredSettingsTest with -Dtidelog.docs.write=true to update the list")
        .containsExactlyElementsOf(names);
  }

  @ParameterizedTest
  @CsvSource({
    "log.retention.hour, log.retention.hours",
    "LOG.RETENTION.HOURS, log.retention.hours",
    "log_retention_hours, log.retention.hours",
    "KAFKA_LOG_DIRS, log.dirs",
    "cfg.num.partitions, num.partitions",
    "lgo.dirs, log.dirs",
    "retention.hours, log.retention.hours",
    "max.message.bytes, message.max.bytes",
    "tidelog.durabilty, tidelog.durability",
  })
  void a_wrong_name_gets_the_closest_right_one(String name, String meant) {
    assertThat(IgnoredSettings.warning(name, null))
        .isEqualTo("Unknown setting " + name + "; did you mean " + meant + "?");
  }

  @Test
  void a_wrong_variable_gets_the_right_variable() {
    assertThat(IgnoredSettings.warning("log.retention.hour", "KAFKA_LOG_RETENTION_HOUR"))
        .isEqualTo(
            "KAFKA_LOG_RETENTION_HOUR: Unknown setting log.retention.hour; did you mean KAFKA_LOG_RETENTION_HOURS?");
  }

  @ParameterizedTest
  @CsvSource({
    "replica.fetch.max.bytes, Only a node of a cluster uses it.",
    "listener.name.inside.replica.fetch.max.bytes, Tidelog does not implement it.",
    "ssl.keystore.location, No listener with TLS or SASL uses it.",
    "listener.name.other.plain.sasl.jaas.config, No listener with TLS or SASL uses it.",
    "log.preallocate, Segments are not preallocated.",
    "zookeeper.connect, Kafka 4 does not have it either.",
  })
  void a_real_setting_is_not_called_unknown(String name, String reason) {
    assertThat(IgnoredSettings.warning(name, "f line 2"))
        .isEqualTo("f line 2: Setting " + name + " has no effect. " + reason);
  }

  @Test
  void a_name_that_resembles_none_gets_no_guess_and_stays_on_one_line() {
    assertThat(IgnoredSettings.warning("colour\nERROR", null))
        .startsWith("Unknown setting colour\\u000aERROR; see ");
  }
}
