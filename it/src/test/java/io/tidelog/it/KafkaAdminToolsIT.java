package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's tools say the same of a directory, whether Kafka or Tidelog serves it. */
@Timeout(300)
@Tag("long")
class KafkaAdminToolsIT {
  private static final String FEATURES = "org.apache.kafka.tools.FeatureCommand";
  private static final String CONFIGS = "org.apache.kafka.tools.ConfigCommand";
  private static final String PASSWORD = "SCRAM-SHA-256=[iterations=8192,password=secret]";
  private static final Map<String, String> SETTINGS =
      KafkaProcess.withVotersInTheLog(KafkaProcess.quick());

  @TempDir Path directory;

  @Test
  void features_and_users_are_the_same_under_kafka_and_under_tidelog() throws Exception {
    Path data = directory.resolve("data");
    KafkaProcess.format(data, SETTINGS, "--standalone");
    List<String> byKafka;
    try (KafkaProcess kafka = KafkaProcess.start(data, SETTINGS)) {
      set(kafka.bootstrap(), "anna", PASSWORD);
      set(kafka.bootstrap(), "anna", "producer_byte_rate=1000");
      byKafka = look(kafka.bootstrap());
      kafka.stop();
    }
    assertThat(byKafka.get(0)).contains("kraft.version was upgraded to 1.");
    assertThat(byKafka.get(1))
        .contains("'anna'", "producer_byte_rate=1000", "SCRAM-SHA-256=iterations=8192");

    try (BrokerProcess tidelog =
        BrokerProcess.start(BrokerProcess.Options.of(data).with("tidelog.allow.insecure=true"))) {
      assertThat(look(tidelog.bootstrap())).isEqualTo(byKafka);
      set(tidelog.bootstrap(), "ben", PASSWORD);
      assertThat(tidelog.stop()).isZero();
    }

    try (KafkaProcess kafka = KafkaProcess.start(data, SETTINGS)) {
      assertThat(look(kafka.bootstrap()).get(1)).contains("'anna'", "'ben'");
      kafka.stop();
    }
  }

  private void set(String bootstrap, String user, String config) throws Exception {
    run(
        CONFIGS,
        bootstrap,
        "--alter",
        "--entity-type",
        "users",
        "--entity-name",
        user,
        "--add-config",
        config);
  }

  private List<String> look(String bootstrap) throws Exception {
    return List.of(
        run(FEATURES, bootstrap, "upgrade", "--release-version", "4.4"),
        run(CONFIGS, bootstrap, "--describe", "--entity-type", "users"));
  }

  private String run(String tool, String bootstrap, String... arguments) throws Exception {
    List<String> all = new ArrayList<>(List.of("--bootstrap-server", bootstrap));
    all.addAll(List.of(arguments));
    Path output = directory.resolve("output");
    Command.java(output, tool, all.toArray(String[]::new));
    return Files.readString(output);
  }
}
