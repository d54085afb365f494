package io.tidelog.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import javax.security.auth.login.Configuration;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The variables of other Kafka images, with a directory in the place of the image's root. */
class ContainerTest {
  @TempDir Path root;

  @BeforeEach
  void layOut() throws IOException {
    Files.createDirectories(root.resolve("dev/shm"));
  }

  /** A mounted JAAS file becomes that of the JVM. */
  @AfterEach
  void forgetJaasFile() {
    System.clearProperty("java.security.auth.login.config");
    Configuration.setConfiguration(null);
  }

  @Test
  void readiness_is_reported_again_after_a_check_that_failed() throws Exception {
    Container container =
        new Container(Map.of(Container.ROOT, root.toString()), InstantSource.system());
    CountDownLatch checked = new CountDownLatch(1);
    CountDownLatch asked = new CountDownLatch(1);
    container.reportReadiness(
        () -> {
          checked.countDown();
          throw new IllegalStateException("A check fails.");
        },
        asked);
    checked.await();

    asked.countDown();

    Path report = root.resolve("dev/shm/tidelog-ready");
    await().untilAsserted(() -> assertThat(report).content().contains("shutting down"));
  }

  private Path mount(String name, String text) throws IOException {
    Path file = root.resolve("opt/bitnami/kafka/config").resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  private BrokerSettings resolve(String... variables) {
    Map<String, String> environment = new HashMap<>(Map.of(Container.ROOT, root.toString()));
    for (String variable : variables) {
      environment.put(variable.split("=", 2)[0], variable.split("=", 2)[1]);
    }
    Container container = new Container(environment, InstantSource.system());
    ServeOptions options = ServeOptions.ofPlain(new String[] {"serve", "--env"}).orElseThrow();
    BrokerSettings settings = new ServeSettings(options, environment, container).resolve();
    container.prepare(settings);
    return settings;
  }

  private static void logIn(int port, String mechanism, String user, String password)
      throws Exception {
    String module = mechanism.equals("PLAIN") ? "plain.Plain" : "scram.Scram";
    try (Admin admin =
        Admin.create(
            Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + port,
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                mechanism,
                "sasl.jaas.config",
                "org.apache.kafka.common.security.%sLoginModule required username='%s' password='%s';"
                    .formatted(module, user, password)))) {
      admin.listTopics().names().get();
    }
  }

  @Test
  void without_variables_it_listens_on_all_interfaces_and_uses_the_volume() {
    assertThat(resolve().explicit())
        .containsEntry("listeners", "PLAINTEXT://:9092")
        .containsEntry("advertised.listeners", "PLAINTEXT://localhost:9092")
        .containsEntry("log.dirs", root + "/var/lib/kafka/data");
  }

  @Test
  void the_data_of_another_image_is_found() throws IOException {
    Path data = Files.createDirectories(root.resolve("bitnami/kafka/data"));
    Files.createFile(data.resolve("meta.properties"));

    assertThat(resolve().dataDirectories()).containsExactly(data);
    Files.createFile(
        Files.createDirectories(root.resolve("var/lib/kafka/data")).resolve("meta.properties"));
    assertThatThrownBy(this::resolve).hasMessageContaining("Set KAFKA_LOG_DIRS");
  }

  @Test
  void bitnamis_users_log_in_and_its_default_user_does_not() throws Exception {
    int port = Ports.free();
    BrokerSettings settings =
        resolve(
            "KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://127.0.0.1:" + port,
            "KAFKA_CFG_INTER_BROKER_LISTENER_NAME=SASL_PLAINTEXT",
            "KAFKA_CLIENT_USERS=alice,bob",
            "KAFKA_CLIENT_PASSWORDS=one,$(two)\"");

    Broker broker = Broker.start(settings);
    try (broker) {
      for (String mechanism : new String[] {"PLAIN", "SCRAM-SHA-512"}) {
        logIn(port, mechanism, "bob", "$(two)\"");
        assertThatThrownBy(() -> logIn(port, mechanism, "user", "bitnami"))
            .hasCauseInstanceOf(SaslAuthenticationException.class);
      }
    }
  }

  @Test
  void a_jaas_configuration_leaves_no_default_password() {
    assertThat(
            resolve(
                    "KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://127.0.0.1:0",
                    "KAFKA_CLIENT_USERS=admin",
                    "KAFKA_CLIENT_LISTENER_NAME=SASL_PLAINTEXT",
                    "KAFKA_CFG_SASL_ENABLED_MECHANISMS=PLAIN",
                    "KAFKA_CFG_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG=org.apache.kafka.common.security.plain.PlainLoginModule required user_admin=own;")
                .explicit()
                .keySet())
        .filteredOn(name -> name.endsWith("jaas.config"))
        .hasSize(1);
    assertThat(root.resolve("var/lib/kafka/data/bootstrap.checkpoint")).doesNotExist();
    assertThat(root.resolve("dev/shm/tidelog-client.properties"))
        .content()
        .doesNotContain("bitnami");
  }

  @Test
  void the_default_password_is_not_stored() {
    resolve("KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://127.0.0.1:0");

    assertThat(root.resolve("var/lib/kafka/data/bootstrap.checkpoint")).doesNotExist();
  }

  @Test
  void topics_may_have_their_own_separator() {
    assertThat(
            resolve("KAFKA_CREATE_TOPICS=a:1:1:compact,delete|b", "KAFKA_CREATE_TOPICS_SEPARATOR=|")
                .explicit())
        .containsEntry("tidelog.create.topics", "a:1:1:compact,delete;b;");
  }

  @ParameterizedTest
  @CsvSource({
    "KAFKA_CFG_TLS_CLIENT_AUTH=required, KAFKA_CFG_TLS_CLIENT_AUTH",
    "KAFKA_TLS_INTER_BROKER_AUTH=required, KAFKA_TLS_INTER_BROKER_AUTH",
    "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP_FILE=/map, PROTOCOL_MAP_FILE",
    "KAFKA_TIDELOG_CONSOLE_SASL=true, KAFKA_TIDELOG_CONSOLE_SASL",
    "KAFKA_CFG_LISTENERS=SSL://127.0.0.1:0, kafka.keystore.jks",
    "KAFKA_CLIENT_PASSWORDS=hidden;word, 2 password(s)",
    "'KAFKA_CONTROLLER_PASSWORD=\t', KAFKA_CONTROLLER_PASSWORD is empty",
    "KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://127.0.0.1:0 KAFKA_CFG_INTER_BROKER_LISTENER_NAME=SASL_PLAINTEXT KAFKA_CLIENT_PASSWORDS=hidden KAFKA_INTER_BROKER_PASSWORD=other, different passwords",
    "KAFKA_CFG_NODE_ID=1 KAFKA_BROKER_USER=app KAFKA_BROKER_PASSWORD=, KAFKA_BROKER_PASSWORD is empty",
    "KAFKA_TLS_SSL_CLIENT_AUTH=required KAFKA_CFG_LISTENER_NAME_SSL_SSL_CLIENT_AUTH=none, disagree",
    "'KAFKA_CFG_LISTENERS=SSL://:2 KAFKA_LISTENERS=SSL://kafka:1,SASL_SSL://kafka:2', disagree",
    "KAFKA_CFG_LISTENERS=PLAINTEXT://:0 KAFKA_LISTENERS=SASL_PLAINTEXT://:0, disagree",
    "KAFKA_CFG_LISTENERS=A://:0 KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=A:PLAINTEXT KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=A:SASL_SSL, disagree",
    "KAFKA_CLIENT_PASSWORDS_FILE=/missing, KAFKA_CLIENT_PASSWORDS_FILE",
    "KAFKA_ZOOKEEPER_CONNECT=zk:2181 KAFKA_BROKER_ID=2, one of several brokers"
  })
  void protection_or_replication_that_would_be_missing_stops_startup(
      String variables, String message) {
    assertThatThrownBy(() -> resolve(variables.split(" ", -1)))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining(message)
        .hasMessageNotContaining("hidden");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "KAFKA_CLIENT_SASL_MECHANISM=PLAIN",
        "KAFKA_SECURITY_PROTOCOL=SASL_SSL",
        "KAFKA_SASL_ENABLE=true",
        "KAFKA_REPLICATION_FACTOR=3",
        "KAFKA_ZOOKEEPER_CONNECT=zk KAFKA_BROKER_ID=1001"
      })
  void a_variable_that_protects_nothing_in_the_other_images_does_not_stop_startup(
      String variables) {
    assertThatCode(() -> resolve(variables.split(" ", -1))).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "kafka.security.authorizer.AclAuthorizer",
        "kafka.security.auth.SimpleAclAuthorizer"
      })
  void the_standard_authorizer_replaces_that_of_zookeeper_mode(String name) {
    String variable = "KAFKA_AUTHORIZER_CLASS_NAME=" + name;
    try (CapturedLog log = CapturedLog.start()) {
      assertThat(resolve(variable, "KAFKA_ZOOKEEPER_CONNECT=zk").explicit())
          .containsEntry("authorizer.class.name", StandardAuthorizer.class.getName());
      assertThat(log.linesWith(name + " needs ZooKeeper")).hasSize(1);
    }
    assertThat(resolve(variable).explicit()).containsEntry("authorizer.class.name", name);
  }

  @Test
  void the_users_of_the_variables_replace_those_of_a_mounted_jaas_file() throws IOException {
    mount("kafka_jaas.conf", "");
    assertThat(
            resolve(
                    "KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://127.0.0.1:0",
                    "KAFKA_CLIENT_PASSWORDS=new")
                .explicit()
                .get("listener.name.sasl_plaintext.plain.sasl.jaas.config"))
        .contains("new");
  }

  @ParameterizedTest
  @CsvSource({
    "LISTENER_SECURITY_PROTOCOL_MAP, CLIENT:PLAINTEXT, true",
    "LISTENERS, OTHER://:9092, true",
    "LISTENERS, PLAINTEXT://:9091, true",
    "ALLOW_EVERYONE_IF_NO_ACL_FOUND, true, true",
    "LISTENER_SECURITY_PROTOCOL_MAP, CLIENT: SASL_SSL, false",
    "LISTENERS, CLIENT://:9094, false"
  })
  void a_variable_takes_no_protection_from_bitnamis_mounted_file(
      String name, String value, boolean isRejected) throws IOException {
    Path file =
        mount(
            "..data/server.properties",
            "listeners=PLAINTEXT://127.0.0.1:9091,CLIENT://:9092\nlistener.security.protocol.map=CLIENT:SASL_PLAINTEXT\nauthorizer.class.name=any");
    Files.createSymbolicLink(file.getParent().resolveSibling("server.properties"), file);
    Map<String, String> environment =
        Map.of(Container.ROOT, root.toString(), "KAFKA_CFG_" + name, value);
    ServeOptions options =
        ServeOptions.ofPlain(new String[] {"serve", file.toString(), "--env"}).orElseThrow();
    Throwable thrown =
        catchThrowable(
            new ServeSettings(
                    options, environment, new Container(environment, InstantSource.system()))
                ::resolve);
    assertThat(String.valueOf(thrown).contains("disagree on"))
        .as("%s", thrown)
        .isEqualTo(isRejected);
  }

  @Test
  void a_mounted_jaas_file_has_the_users_of_bitnamis_default_mechanisms() throws IOException {
    Path file = mount("kafka_jaas.conf", "");

    Map<String, String> settings =
        resolve("KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://127.0.0.1:0").explicit();

    assertThat(settings)
        .containsEntry("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
    assertThat(settings.keySet()).noneMatch(name -> name.endsWith("jaas.config"));
    assertThat(System.getProperty("java.security.auth.login.config")).isEqualTo(file.toString());
  }

  @Test
  void bitnamis_older_variables_replace_its_default_user() {
    assertThat(
            resolve(
                    "KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://127.0.0.1:0",
                    "KAFKA_BROKER_USER=app",
                    "KAFKA_BROKER_PASSWORD=own")
                .explicit()
                .get("listener.name.sasl_plaintext.plain.sasl.jaas.config"))
        .contains("user_app=\"own\"")
        .doesNotContain("bitnami");
  }

  @Test
  void bitnamis_pem_files_stay_files_and_require_client_certificates() throws IOException {
    Path chain = mount("certs/kafka.keystore.pem", "chain");
    mount("certs/kafka.keystore.key", "key");
    mount("certs/kafka.truststore.pem", "authority");

    assertThat(
            resolve(
                    "KAFKA_LISTENERS=SSL://127.0.0.1:0,SASL_SSL://127.0.0.1:0",
                    "KAFKA_TLS_TYPE=PEM",
                    "KAFKA_TLS_SASL_SSL_CLIENT_AUTH=required",
                    "KAFKA_CLIENT_LISTENER_NAME=SSL")
                .explicit())
        .containsEntry("ssl.keystore.location", chain.toString())
        .containsEntry("ssl.client.auth", "required")
        .containsEntry("listener.name.sasl_ssl.ssl.client.auth", "required");
    assertThat(root.resolve("dev/shm/tidelog-client.properties"))
        .content()
        .contains("ssl.keystore.key=key")
        .doesNotContain("ssl.keystore.location");
  }

  @Test
  void a_first_user_has_a_password_for_each_mechanism() throws Exception {
    int port = Ports.free();
    Files.writeString(
        root.resolve("dev/shm/tidelog-add-scram"),
        "SCRAM-SHA-256=[name=app,password=one]\nSCRAM-SHA-512=[name=app,password=two]\n");

    Broker broker =
        Broker.start(
            resolve(
                "KAFKA_LISTENERS=SASL_PLAINTEXT://127.0.0.1:" + port,
                "KAFKA_SASL_ENABLED_MECHANISMS=SCRAM-SHA-256,SCRAM-SHA-512"));
    try (broker) {
      logIn(port, "SCRAM-SHA-256", "app", "one");
      logIn(port, "SCRAM-SHA-512", "app", "two");
    }
  }

  @Test
  void a_new_volume_gets_the_cluster_id_of_apaches_image_and_an_old_one_keeps_its_own()
      throws IOException {
    String listeners = "KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:0";
    String old = "KAFKA_LOG_DIRS=" + root.resolve("old");
    Broker.start(resolve(listeners, old, "CLUSTER_ID=4L6g3nShT-eMCtK--X86sw")).close();

    try (Broker fresh = Broker.start(resolve(listeners));
        Broker restarted = Broker.start(resolve(listeners, old))) {
      assertThat(fresh.clusterId()).isEqualTo("5L6g3nShT-eMCtK--X86sw");
      assertThat(restarted.clusterId()).isEqualTo("4L6g3nShT-eMCtK--X86sw");
    }
  }

  @Test
  void the_listener_between_brokers_replaces_zookeeper_for_tools() {
    resolve(
        "KAFKA_ZOOKEEPER_CONNECT=zk:2181",
        "KAFKA_ADVERTISED_LISTENERS=HOST://localhost:9092,DOCKER://localhost:29092",
        "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=HOST:PLAINTEXT,DOCKER:PLAINTEXT",
        "KAFKA_INTER_BROKER_LISTENER_NAME=DOCKER");

    assertThat(root.resolve("dev/shm/tidelog-zookeeper")).hasContent("localhost:29092 zk:2181");
  }
}
