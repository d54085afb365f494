package io.tidelog.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.embedded.EmbeddedTidelog;
import io.tidelog.junit.spring.EmbeddedKafka;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationContext;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** What only Tidelog's annotation does. ExamplesIT compares the rest with Spring's annotation. */
class EmbeddedKafkaTest {
  private static final String GIVEN = "embedded.kafka.test.given";
  private static final List<Boolean> BROKER_RAN_AT_SHUTDOWN = new ArrayList<>();

  @AfterEach
  void forget() {
    BROKER_RAN_AT_SHUTDOWN.clear();
    List.of(GIVEN, "spring.kafka.bootstrap-servers", "spring.embedded.kafka.brokers")
        .forEach(System::clearProperty);
  }

  /** Like a Kafka client, it does not depend on the broker's bean. */
  static class Client implements DisposableBean {
    EmbeddedTidelog broker;

    @Override
    public void destroy() {
      BROKER_RAN_AT_SHUTDOWN.add(broker.isRunning());
    }
  }

  @SpringJUnitConfig(Client.class)
  @DirtiesContext
  abstract static class WithContext {
    @Test
    void has_its_own_address(
        EmbeddedTidelog tidelog, EmbeddedKafkaBroker broker, ApplicationContext context) {
      context.getBean(Client.class).broker = tidelog;
      System.setProperty("spring.embedded.kafka.brokers", "of a later context");
      assertThat(context.getEnvironment().getProperty("spring.embedded.kafka.brokers"))
          .isEqualTo(broker.getBrokersAsString());
    }
  }

  @EmbeddedKafka(topics = "t", brokerProperties = "log.dir=${" + GIVEN + "}")
  static class InDirectory extends WithContext {
    @Test
    void stores_its_logs_there(@Autowired EmbeddedTidelog broker) {
      assertThat(broker.dataDirectory().resolve("t-1"))
          .startsWith(Path.of(System.getProperty(GIVEN)));
    }
  }

  @Test
  void the_broker_closes_last_and_deletes_only_its_own_files(@TempDir Path directory)
      throws IOException {
    Path segment =
        Files.createDirectory(directory.resolve("t-0")).resolve("00000000000000000000.log");
    Files.writeString(segment, "mine");
    System.setProperty(GIVEN, directory.toString());

    Launch.passing(2, InDirectory.class);

    assertThat(BROKER_RAN_AT_SHUTDOWN).containsExactly(true);
    assertThat(directory.toFile().list()).containsExactly("t-0");
    assertThat(segment).hasContent("mine");
  }

  @EmbeddedKafka(brokerProperties = "listeners=PLAINTEXT://${" + GIVEN + "}")
  static class NamesPort extends WithContext {}

  @EmbeddedKafka(kraft = true, brokerProperties = "listeners=PLAINTEXT://${" + GIVEN + "}")
  static class NamesPortAndKraft extends WithContext {}

  /** With Spring Kafka 3 the first class fails, which FixedPortTest of ExamplesIT checks. */
  @Test
  void a_port_in_use_fails_no_test_with_spring_kafka_4() {
    try (var holder = EmbeddedTidelog.start()) {
      System.setProperty(GIVEN, holder.bootstrapServers());
      Launch.passing(1, NamesPort.class);
      Launch.passing(1, NamesPortAndKraft.class);
    }
  }

  abstract static class WithoutContext {
    @Test
    void runs() {}
  }

  @EmbeddedKafka(
      topics = "t",
      brokerProperties = {
        "listeners=EXTERNAL://localhost:0,CONTROLLER://localhost:0",
        "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
        "super.users=User:ANONYMOUS",
        "transaction.state.log.replication.factor=3"
      })
  static class SettingsOfKafka extends WithoutContext {}

  @Test
  void it_takes_springs_listener_names_the_old_authorizer_and_too_many_replicas() {
    Launch.passing(1, SettingsOfKafka.class);
  }

  @EmbeddedKafka(zookeeperPort = 2181)
  static class ZooKeeper extends WithoutContext {}

  @EmbeddedKafka(
      value = 3,
      ports = {0, 0})
  static class TooFewPorts extends WithoutContext {}

  @EmbeddedKafka(brokerPropertiesLocation = "classpath:missing")
  static class MissingFile extends WithoutContext {}

  @EmbeddedKafka(brokerProperties = "metric.reporters=com.example.Reporter")
  static class Unsupported extends WithoutContext {}

  @EmbeddedKafka(brokerProperties = "log.retention.ms=long")
  static class Invalid extends WithoutContext {}

  @Test
  void what_cannot_be_honored_fails_the_class_with_its_name() {
    Map.of(
            ZooKeeper.class,
            "zookeeperPort",
            TooFewPorts.class,
            "ports must",
            MissingFile.class,
            "brokerPropertiesLocation",
            Unsupported.class,
            "metric.reporters",
            Invalid.class,
            "log.retention.ms")
        .forEach((type, name) ->
            assertThat(Launch.failure(type)).hasMessageContainingAll(type.getName(), name));
  }

  @Test
  void the_attributes_and_defaults_are_those_of_spring() {
    Map<String, Object> springs =
        new HashMap<>(defaults(org.springframework.kafka.test.context.EmbeddedKafka.class));
    // Only Spring Kafka 3 has these.
    springs.put("kraft", false);
    springs.put("zookeeperPort", 0);
    springs.put("zkConnectionTimeout", 18_000);
    springs.put("zkSessionTimeout", 18_000);
    assertThat(defaults(EmbeddedKafka.class)).containsExactlyInAnyOrderEntriesOf(springs);
  }

  private static Map<String, Object> defaults(Class<?> annotation) {
    return Stream.of(annotation.getDeclaredMethods())
        .collect(Collectors.toMap(Method::getName, Method::getDefaultValue));
  }
}
