package io.tidelog.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImageEnvironmentTest {
  @TempDir Path secrets;

  @ParameterizedTest
  @CsvSource({
    "KAFKA_LOG_DIRS, log.dirs",
    "KAFKA_SASL_KERBEROS_SERVICE_NAME, sasl.kerberos.service.name",
    "KAFKA_LISTENER_NAME_SASL__SSL_SCRAM___SHA___256_SASL_JAAS_CONFIG, listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config",
    "KAFKA_CLUSTER_ID, cluster.id",
  })
  void a_variable_names_a_setting(String variable, String setting) throws IOException {
    assertThat(ImageEnvironment.read(Map.of(variable, "x")).values())
        .isEqualTo(Map.of(setting, "x"));
    assertThat(ImageEnvironment.variableOf(setting)).isEqualTo(variable);
  }

  @ParameterizedTest
  @CsvSource({
    "KAFKA_PORT, tcp://10.0.0.1:9092",
    "KAFKA_UI_PORT, tcp://10.0.0.1:8080",
    "KAFKA_PORT_9092_TCP, tcp://10.0.0.1:9092",
    "KAFKA_PORT_9092_TCP_ADDR, 10.0.0.1",
    "KAFKA_PORT_9092_TCP_PORT, 9092",
    "KAFKA_SERVICE_HOST, 10.0.0.1",
    "KAFKA_HEADLESS_SERVICE_PORT_CLIENT, 9092",
    "KAFKA_OPTS, -Dx=y",
    "KAFKA_HEAP_OPTS, -Xmx1g",
    "KAFKA_JMX_PORT, 9101",
    "KAFKA_VERSION, 4.4.0",
    "KAFKA_LOG4J_ROOT_LOGLEVEL, WARN",
    "PATH, /bin",
  })
  void variables_of_kubernetes_and_of_kafkas_scripts_are_no_settings(String name, String value)
      throws IOException {
    assertThat(ImageEnvironment.variablesIn(Map.of(name, value))).isEmpty();
    assertThat(ImageEnvironment.read(Map.of(name, value)).values()).isEmpty();
  }

  @Test
  void listeners_are_derived_from_the_advertised_ones_unless_they_are_given() throws IOException {
    String advertised = "INSIDE://kafka:19092,OUTSIDE://[::1]:9092";

    assertThat(ImageEnvironment.read(Map.of("KAFKA_ADVERTISED_LISTENERS", advertised)).values())
        .containsEntry("listeners", "INSIDE://0.0.0.0:19092,OUTSIDE://0.0.0.0:9092");
    assertThat(
            ImageEnvironment.read(
                    Map.of("KAFKA_ADVERTISED_LISTENERS", advertised, "KAFKA_LISTENERS", "A://:1"))
                .values())
        .containsEntry("listeners", "A://:1");
  }

  @Test
  void stores_and_passwords_come_from_the_secrets_directory() throws IOException {
    Files.writeString(secrets.resolve("key.p12"), "");
    Files.writeString(secrets.resolve("trust.p12"), "");
    Files.writeString(secrets.resolve("a"), "first # secret\n");
    Files.writeString(secrets.resolve("b"), "second\r\n");

    GivenSettings settings =
        ImageEnvironment.read(
            Map.of(
                "TIDELOG_SECRETS_DIR", secrets.toString(),
                "KAFKA_SSL_KEYSTORE_FILENAME", "key.p12",
                "KAFKA_SSL_TRUSTSTORE_FILENAME", "trust.p12",
                "KAFKA_SSL_KEY_CREDENTIALS", "a",
                "KAFKA_SSL_KEYSTORE_CREDENTIALS", "b",
                "KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "b"));

    assertThat(settings.values())
        .isEqualTo(
            Map.of(
                "ssl.keystore.location", secrets.resolve("key.p12").toString(),
                "ssl.truststore.location", secrets.resolve("trust.p12").toString(),
                "ssl.key.password", "first # secret",
                "ssl.keystore.password", "second",
                "ssl.truststore.password", "second"));
    assertThat(settings.warnings()).isEmpty();
  }

  @Test
  void a_password_in_the_place_of_its_file_is_not_repeated() {
    Map<String, String> environment =
        Map.of("TIDELOG_SECRETS_DIR", secrets.toString(), "KAFKA_SSL_KEY_CREDENTIALS", "hunter2");

    assertThatThrownBy(() -> ImageEnvironment.read(environment))
        .hasMessageContainingAll("KAFKA_SSL_KEY_CREDENTIALS", secrets.toString())
        .hasMessageNotContaining("hunter2");
  }
}
