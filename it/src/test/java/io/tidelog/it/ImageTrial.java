package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.security.TestAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** The image in real containers. Only {@code ./dev image} runs it. */
class ImageTrial {
  private static final List<String> READY = List.of("tidelog-ready");
  private static final Pattern SENT =
      Pattern.compile(
          "\\{\"timestamp\":(\\d+),\"name\":\"producer_send_success\".*\"value\":\"(\\d+)\"");

  @TempDir Path directory;
  private Containers containers;

  @BeforeEach
  void connect() throws Exception {
    containers = new Containers(directory);
  }

  @AfterEach
  void remove() {
    containers.close();
  }

  private static void use(String servers) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
      admin.createTopics(List.of(new NewTopic("orders", 2, (short) 1))).all().get();
      assertThat(admin.listTopics().names().get()).containsExactly("orders");
    }
  }

  @Test
  @SuppressWarnings("deprecation") // the third class is still widely used
  void testcontainers_for_java_starts_it_with_each_class() throws Exception {
    DockerImageName image = DockerImageName.parse("tidelog:latest");
    DockerImageName confluent = image.asCompatibleSubstituteFor("confluentinc/cp-kafka");
    try (var kafka = new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka"))) {
      kafka.start();
      use(kafka.getBootstrapServers());
    }
    try (var kafka = new ConfluentKafkaContainer(confluent)) {
      kafka.start();
      use(kafka.getBootstrapServers());
    }
    try (var kafka = new org.testcontainers.containers.KafkaContainer(confluent)) {
      kafka.start(); // in ZooKeeper mode
      use(kafka.getBootstrapServers());
    }
    try (var kafka = new org.testcontainers.containers.KafkaContainer(confluent).withKraft()) {
      kafka.start();
      use(kafka.getBootstrapServers());
    }
  }

  @Test
  void testcontainers_for_node_starts_it_in_both_modes() throws Exception {
    Path node = Path.of("target/node").toAbsolutePath();
    Path program =
        Files.copy(
            node.resolve("testcontainers.mjs"),
            node.resolve("image/testcontainers.mjs"),
            StandardCopyOption.REPLACE_EXISTING);

    assertThat(containers.shell.start("node", program).output())
        .containsExactly("tidelog:7.5.0 orders", "tidelog:8.0.0 orders");
  }

  /**
   * The module is in no registry that the tests use. These are its variables, calls and log lines.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void the_steps_of_testcontainers_for_python_start_it(boolean isKraft) throws Exception {
    String kraft =
        """
        export CLUSTER_ID=MkU3OEVBNTcwNTJENDM2Qk KAFKA_NODE_ID=1 KAFKA_PROCESS_ROLES=broker,controller
        export KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9094 KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
        KAFKA_LISTENERS=$KAFKA_LISTENERS,CONTROLLER://0.0.0.0:9094
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=$KAFKA_LISTENER_SECURITY_PROTOCOL_MAP,CONTROLLER:PLAINTEXT
        sed -i /ZOOKEEPER/d $scripts/configure
        echo kafka-storage format --ignore-formatted -t $CLUSTER_ID -c /etc/kafka/kafka.properties >>$scripts/configure
        """;
    String zooKeeper =
        """
        echo clientPort=2181 >zookeeper.properties
        zookeeper-server-start zookeeper.properties &
        export KAFKA_ZOOKEEPER_CONNECT=localhost:2181
        """;
    String id =
        containers.run(
            "kafka",
            List.of(),
            "sh",
            "-c",
            """
            scripts=/etc/confluent/docker
            export KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092 KAFKA_BROKER_ID=1
            export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9093,BROKER://$(hostname -i):9092
            export KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT
            export KAFKA_INTER_BROKER_LISTENER_NAME=BROKER KAFKA_LOG_FLUSH_INTERVAL_MESSAGES=10000000
            export KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1 KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS=1
            %s
            . $scripts/bash-config; $scripts/configure; $scripts/launch
            """
                .formatted(isKraft ? kraft : zooKeeper));

    containers.awaitSuccess(id, READY);

    assertThat(containers.logOf(id))
        .contains(isKraft ? "Kafka Server started" : "[KafkaServer id=1] started");
    assertThat(
            containers.engine(
                "exec",
                id,
                "kafka-topics",
                "--bootstrap-server",
                "localhost:9093",
                "--create",
                "--topic",
                "orders"))
        .containsExactly("Created topic orders.");
  }

  @Test
  void a_config_directory_that_it_cannot_enter_stops_startup() throws Exception {
    Path config = Files.createDirectory(directory.resolve("config"));
    Files.setPosixFilePermissions(config, PosixFilePermissions.fromString("rwx------"));
    Shell.Run run =
        containers.start(
            "run",
            "--rm",
            "--volume",
            config + ":/mnt/shared/config",
            "--user",
            "54321:0",
            "tidelog",
            "timeout",
            "60",
            "/etc/kafka/docker/run");

    assertThat(run.process().waitFor()).isEqualTo(2);
    assertThat(run.errors()).contains("cannot enter /mnt/shared/config");
  }

  @ParameterizedTest
  @ValueSource(strings = {"1000", "1001:0"})
  void it_has_the_directories_the_programs_and_the_shell_of_the_other_images(String user)
      throws Exception {
    assertThat(
            containers.engine(
                "run",
                "--rm",
                "--user",
                user,
                "tidelog",
                "sh",
                "-ec",
                """
                for path in /opt/kafka{,/config} /mnt/shared/config /etc/kafka{,/secrets} /var/log/kafka \\
                  /opt/bitnami/kafka/{config,logs} /bitnami/kafka/data; do touch $path/file; done
                java -version; keytool -help
                false &>/dev/null || echo bash
                """))
        .endsWith("bash");
  }

  @Test
  void it_has_labels_a_small_size_and_no_interval_that_another_check_would_inherit()
      throws Exception {
    JsonNode image =
        new ObjectMapper()
            .readTree(String.join("", containers.engine("image", "inspect", "tidelog")))
            .get(0);

    assertThat(image.at("/Config/Labels/org.opencontainers.image.title").asText())
        .isEqualTo("Tidelog");
    assertThat(image.get("Size").asLong()).isLessThan(300_000_000);
    assertThat(image.findValue("Healthcheck").has("Interval")).isFalse();
  }

  @Test
  void the_pytest_and_node_examples_pass_against_its_test_api() throws Exception {
    String bootstrap = "127.0.0.1:" + Ports.free();
    String api = "127.0.0.1:" + Ports.free();
    String id =
        containers.run(
            "kafka",
            List.of(
                "--publish=" + bootstrap + ":9092",
                "--publish=" + api + ":9099",
                "--env=KAFKA_LISTENERS=PLAINTEXT://:9092",
                "--env=KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://" + bootstrap,
                "--env=TIDELOG_TEST_API=true"));
    containers.awaitSuccess(id, READY);

    TestApiExamples.run(bootstrap, "http://" + api, directory);

    containers.awaitSuccess(id, READY);
  }

  @Test
  void a_container_for_tools_becomes_healthy() throws Exception {
    String id = containers.run("tools", List.of(), "sleep", "infinity");

    await()
        .atMost(Containers.PATIENCE)
        .pollInterval(Duration.ofSeconds(1))
        .until(() ->
            containers
                .engine("inspect", "--format", "{{.State.Health.Status}}", id)
                .contains("healthy"));
  }

  @Test
  void the_error_for_a_volume_of_bitnamis_names_the_user_that_can_serve_it() throws Exception {
    String volume = "--volume=" + containers.volume("data") + ":/bitnami";
    String first = containers.run("kafka", List.of(volume, "--user=1001:0"));
    containers.awaitSuccess(first, READY);
    containers.engine("stop", first);

    Shell.Run run =
        containers.start("run", "--rm", volume, "tidelog", "timeout", 60, "/etc/kafka/docker/run");

    assertThat(run.process().waitFor()).isEqualTo(3);
    assertThat(run.errors()).contains("user: 1001:0");
  }

  @Test
  void each_of_kafkas_tools_finds_its_classes() throws Exception {
    List<String> output =
        containers.engine(
            "run",
            "--rm",
            "tidelog",
            "sh",
            "-c",
            """
            while read -r name _; do $name --help 2>&1 </dev/null; done </opt/kafka/tools/classes.txt
            kafka-storage random-uuid
            """);

    assertThat(output)
        .hasSizeGreaterThan(500)
        .noneMatch(line -> line.matches(".*(NoClassDef|ClassNotFound).*"));
    assertThat(output.get(output.size() - 1)).matches("[\\w-]{22}");
  }

  static Stream<String> composeFiles() {
    return Stream.concat(
        Stream.of("confluent-registry.yml"),
        Stream.of("apache", "confluent", "bitnami")
            .flatMap(image ->
                Stream.of("one", "sasl-ssl", "three").map(kind -> image + "-" + kind + ".yml")));
  }

  @ParameterizedTest
  @MethodSource("composeFiles")
  void a_compose_file_of_another_image_works(String name) throws Exception {
    Files.copy(Containers.RESOURCES.resolve(name), directory.resolve("compose.yml"));
    writeSecrets(Files.createDirectory(directory.resolve("secrets")));
    containers.shell.set("COMPOSE_PROJECT_NAME", containers.network);

    try {
      assertThat(containers.shell.start("docker-compose", "run", "--rm", "-T", "setup").output())
          .contains("hello");
    } catch (AssertionError e) {
      throw new AssertionError(
          String.join("\n", containers.shell.start("docker-compose", "logs").output()), e);
    } finally {
      containers.shell.start("docker-compose", "down", "--volumes", "--timeout", "1").output();
    }
  }

  private static void writeSecrets(Path secrets) throws Exception {
    TestAuthority authority = new TestAuthority("CN=authority");
    authority
        .issue("CN=kafka", Instant.now().plusSeconds(3600), "kafka")
        .writeKeyStore(secrets.resolve("kafka.keystore.jks"), "JKS");
    authority.writeTrustStore(secrets.resolve("kafka.truststore.jks"), "JKS");
    Files.writeString(secrets.resolve("password"), TestAuthority.PASSWORD);
    String login =
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"app\" password=\"app-secret\"";
    Files.writeString(
        secrets.resolve("jaas.conf"),
        "KafkaServer { %s user_app=\"app-secret\"; };".formatted(login));
    Files.writeString(
        secrets.resolve("client.properties"),
        """
        security.protocol=SASL_SSL
        sasl.mechanism=PLAIN
        sasl.jaas.config=%s;
        ssl.truststore.location=/etc/kafka/secrets/kafka.truststore.jks
        """
            .formatted(login));
    Files.setPosixFilePermissions(secrets, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  @Test
  void it_serves_as_any_user_with_a_read_only_root_and_128_mib() throws Exception {
    String id =
        containers.run(
            "kafka",
            List.of(
                "--user",
                "54321:0",
                "--read-only",
                "--tmpfs",
                "/tmp:mode=1777",
                "--memory",
                "128m",
                "--memory-swap",
                "128m",
                "--env",
                "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092",
                "--env",
                "KAFKA_CREATE_TOPICS=orders:3"));
    containers.awaitSuccess(id, READY);

    String load =
        containers.run(
            "load",
            List.of(),
            "sh",
            "-c",
            """
            kafka-producer-perf-test --bootstrap-server kafka:9092 --topic orders --num-records 200000 --record-size 500 --throughput -1 >&2
            kafka-console-consumer --bootstrap-server kafka:9092 --topic orders --from-beginning --max-messages 200000 --timeout-ms 60000 | wc -l
            """);

    while (containers.isRunning(load)) {
      assertThat(containers.engine("exec", id, READY)).containsExactly("ready");
    }
    assertThat(containers.engine("logs", load)).containsExactly("200000");
  }

  /** It prints the longest pause between two acknowledgements. */
  @Test
  void three_nodes_lose_nothing_when_each_is_killed_and_returns_with_a_new_address()
      throws Exception {
    List<String> volumes =
        List.of(containers.volume("0"), containers.volume("1"), containers.volume("2"));
    List<String> ids = new ArrayList<>();
    for (int node = 0; node < 3; node++) {
      ids.add(runNode(node, volumes.get(node)));
    }
    for (String id : ids) {
      containers.awaitSuccess(id, READY);
    }
    String servers = "kafka0:9092,kafka1:9092,kafka2:9092";
    String load =
        containers.run(
            "load",
            List.of(),
            "sh",
            "-c",
            """
            printf 'retries=1000000\\npartitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner\\n' >settings
            # By default the client waits up to 30 s for an address that has gone, and refreshes no metadata meanwhile.
            printf 'socket.connection.setup.timeout%s.ms=1000\\n' '' .max >>settings
            # Its JVM would remember the old address of a name for 30 s.
            export KAFKA_OPTS="-Dsun.net.inetaddr.ttl=1 -Dsun.net.inetaddr.negative.ttl=1"
            exec kafka-verifiable-producer --bootstrap-server "$0" --topic orders --throughput 100 --command-config settings
            """,
            servers);
    await()
        .atMost(Containers.PATIENCE)
        .until(() -> containers.logOf(load).contains("producer_send_success"));

    for (int node = 0; node < 3; node++) {
      String before = addressOf(ids.get(node));
      containers.engine("kill", ids.get(node));
      containers.engine("rm", "--force", ids.get(node));
      // The address is gone and refuses nothing, so the failover comes when the session times out.
      int sent = containers.engine("logs", load).size();
      await()
          .atMost(Containers.PATIENCE)
          .pollInterval(Duration.ofSeconds(2))
          .until(() -> containers.engine("logs", load).size() > sent + 1200);
      ids.set(node, runNode(node, volumes.get(node)));
      containers.awaitSuccess(ids.get(node), READY);
      assertThat(addressOf(ids.get(node))).isNotEqualTo(before);
      containers.engine(
          "exec", ids.get(node), "tidelog", "cluster", "can-stop", (node + 1) % 3, "--wait", 120);
    }

    containers.engine("stop", "--time", 60, load);
    List<String> acknowledged = new ArrayList<>();
    long[] lastMs = new long[3];
    List<Long> pausesMs = new ArrayList<>();
    for (String line : containers.engine("logs", load)) {
      var sent = SENT.matcher(line);
      if (sent.find()) {
        int partition = Integer.parseInt(line.replaceFirst(".*\"partition\":(\\d+).*", "$1"));
        long nowMs = Long.parseLong(sent.group(1));
        pausesMs.add(lastMs[partition] == 0 ? 0 : nowMs - lastMs[partition]);
        lastMs[partition] = nowMs;
        acknowledged.add(sent.group(2));
      }
    }
    List<String> stored =
        containers.engine("exec", ids.get(0), "tidelog", "consume", "orders", "--exit-at-end");
    assertThat(acknowledged).hasSizeGreaterThan(1000);
    assertThat(new HashSet<>(stored).containsAll(acknowledged)).isTrue();
    pausesMs.sort(null);
    System.out.println(
        "Longest pauses in ms: " + pausesMs.subList(pausesMs.size() - 6, pausesMs.size()));
  }

  private String addressOf(String id) throws Exception {
    return containers.engine("exec", id, "hostname", "-I").get(0);
  }

  private String runNode(int node, String volume) throws Exception {
    List<String> options = new ArrayList<>(List.of("--volume", volume + ":/var/lib/kafka/data"));
    for (String variable :
        List.of(
            "NODE_ID=" + node,
            "PROCESS_ROLES=broker,controller",
            "CONTROLLER_LISTENER_NAMES=CONTROLLER",
            "CONTROLLER_QUORUM_VOTERS=0@kafka0:9093,1@kafka1:9093,2@kafka2:9093",
            "LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093",
            "ADVERTISED_LISTENERS=PLAINTEXT://kafka%d:9092".formatted(node),
            "CREATE_TOPICS=orders:3:3:min.insync.replicas=2")) {
      options.add("--env=KAFKA_" + variable);
    }
    return containers.run("kafka" + node, options);
  }
}
