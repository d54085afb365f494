package io.tidelog.cli.testapi;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TestApiTest {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  private static final String HOST = "Host: localhost";

  @TempDir static Path data;
  private static ServedTestApi node;
  private static int registryPort;
  private static int consolePort;

  @BeforeAll
  static void start() throws IOException {
    registryPort = Ports.free();
    consolePort = Ports.free();
    // A free port of the system could be taken by an outgoing connection during a reset.
    node =
        ServedTestApi.start(
            data,
            "listeners=PLAINTEXT://127.0.0.1:" + Ports.free(),
            "tidelog.create.topics=orders",
            "offsets.topic.num.partitions=1",
            "tidelog.registry.address=127.0.0.1:" + registryPort,
            "tidelog.console.address=127.0.0.1:" + consolePort);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @BeforeEach
  void reset() {
    assertThat(post("/reset", "")).contains("200 OK");
  }

  private static String http(int port, String request, String headers, String body) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      String text =
          "%s HTTP/1.1\r\n%s\r\nConnection: close\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s"
              .formatted(request, headers, body.length(), body.replace('\'', '"'));
      socket.getOutputStream().write(text.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String post(String path, String body) {
    return http(node.port(), "POST " + path, HOST, body);
  }

  private static Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", node.bootstrap()));
  }

  private static void send(KafkaProducer<String, String> producer, String value) throws Exception {
    producer.send(new ProducerRecord<>("orders", value)).get();
  }

  private static List<String> orders() {
    try (var consumer =
        TestClients.consumer(
            node.bootstrap(), Map.of("auto.offset.reset", "earliest", "fetch.max.wait.ms", "10"))) {
      consumer.assign(List.of(ORDERS));
      return TestClients.readToEnd(consumer, ORDERS).stream().map(ConsumerRecord::value).toList();
    }
  }

  @Test
  void each_fault_reports_how_often_it_fired() throws Exception {
    node.run("fail Produce CORRUPT_MESSAGE --topic other");
    node.run("fail Produce NOT_ENOUGH_REPLICAS --topic orders --count 2");
    node.run("drop Produce --client-id shop");
    node.run("delay Produce 1ms");
    try (var producer =
        TestClients.producer(
            node.bootstrap(), Map.of("client.id", "shop", "retry.backoff.ms", "1"))) {
      send(producer, "a");
    }

    assertThat(node.run("faults --json"))
        .containsSubsequence(
            "\"fired\":0,\"pending\":1", "\"fired\":2", "shop\",\"fired\":1", "\"fired\":1");
    assertThat(orders()).containsExactly("a");
    node.run("clear");
    assertThat(node.run("faults --json")).isEmpty();
  }

  @Test
  void the_disk_fills_and_the_clock_expires_records() throws Exception {
    try (var producer =
        TestClients.producer(
            node.bootstrap(), Map.of("enable.idempotence", "false", "retries", "0"))) {
      node.run("fill-disk");
      assertThatThrownBy(() -> send(producer, "rejected"))
          .hasCauseInstanceOf(KafkaStorageException.class);
      node.run("free-disk");
      send(producer, "a");
    }
    node.run("advance 6d");
    assertThat(orders()).containsExactly("a");
    node.run("advance 2d");
    assertThat(orders()).isEmpty();
  }

  @Test
  void a_reset_leaves_only_the_identity_and_the_topics_of_startup() throws Exception {
    String clusterId;
    try (Admin admin = admin();
        var producer = TestClients.producer(node.bootstrap())) {
      clusterId = admin.describeCluster().clusterId().get();
      send(producer, "a");
      admin.createTopics(List.of(new NewTopic("more", 1, (short) 1))).all().get();
      admin
          .alterConsumerGroupOffsets("billing", Map.of(ORDERS, new OffsetAndMetadata(1)))
          .all()
          .get();
    }
    assertThat(http(registryPort, "POST /subjects/a/versions", HOST, "{'schema':'\\'int\\''}"))
        .contains("200 OK");
    node.run("advance 1d");
    node.run("drop Produce");
    node.run("fill-disk");

    String state = post("/reset", "");

    assertThat(state).contains("\"diskFull\":false,\"faults\":[],");
    assertThat(Long.parseLong(state.replaceFirst("(?s).*nowMs\":(\\d+).*", "$1")))
        .isLessThan(System.currentTimeMillis() + 3_600_000);
    assertThat(orders()).isEmpty();
    assertThat(http(registryPort, "GET /subjects", HOST, "")).contains("\r\n[]");
    try (Admin admin = admin()) {
      assertThat(admin.listTopics().names().get()).contains("orders").doesNotContain("more");
      assertThat(admin.listGroups().all().get()).isEmpty();
      assertThat(admin.describeCluster().clusterId().get()).isEqualTo(clusterId);
    }
  }

  @Test
  void a_producer_that_outlives_resets_is_not_mistaken_for_a_new_one() throws Exception {
    try (var old = TestClients.producer(node.bootstrap())) {
      send(old, "deleted");
      reset();
      reset();
      try (var fresh = TestClients.producer(node.bootstrap())) {
        send(fresh, "a");
        send(fresh, "b");
      }
      send(old, "c");
      assertThat(orders()).containsExactly("a", "b", "c");

      reset();
      send(old, "first");
      assertThat(orders()).containsExactly("first");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"resume", "clear", "reset"})
  void a_paused_broker_responds_only_after(String command) throws Exception {
    try (var producer = TestClients.producer(node.bootstrap())) {
      send(producer, "before");
      node.run("pause");
      var sent = producer.send(new ProducerRecord<>("orders", "during"));
      assertThat(post("/records/await", "{'topic':'orders','count':2,'timeoutMs':300}"))
          .contains("It has 1 committed record");
      assertThat(sent).isNotDone();

      node.run(command);

      sent.get();
      send(producer, "after");
      assertThat(orders()).endsWith("after");
    }
  }

  @Test
  void health_shows_the_api() {
    CommandRun health = CommandRun.of("health", "--bootstrap-server", node.bootstrap());
    assertThat(health.out()).contains("test-api", "can inject faults and delete all data");
  }

  @Test
  void neither_a_web_page_nor_the_console_can_reset() {
    node.run("drop Produce");
    for (String headers :
        List.of("Host: other.example", HOST + "\r\nOrigin: http://other.example")) {
      assertThat(http(node.port(), "POST /reset", headers, "")).startsWith("HTTP/1.1 403");
    }
    assertThat(http(node.port(), "GET /reset", HOST, "")).startsWith("HTTP/1.1 405");
    assertThat(http(consolePort, "POST /reset", HOST, "")).startsWith("HTTP/1.1 405");
    assertThat(node.run("faults")).contains("drop");
  }

  @Test
  void bad_input_is_rejected_with_what_is_valid() {
    Map.of(
            "{'api':'Prodce','drop':true}",
            "nearest names are [PRODUCE,",
            "{'api':'Fetch','error':'NOT_LEADER'}",
            "nearest names are [NOT_LEADER_OR_FOLLOWER,",
            "{'api':'Fetch','drop':true,'group':'g'}",
            "cannot be limited to a group",
            "{'api':'Fetch','drop':true,'count':0}",
            "expected 1 or more",
            "{'api':'Fetch','drop':true,'topics':'t'}",
            "topics",
            "{'api':'Fetch','delayMs':-1}",
            "zero to one day",
            "{'api':'Fetch','drop':true,'delayMs':1}",
            "exactly one of")
        .forEach((body, advice) ->
            assertThat(post("/faults", body)).startsWith("HTTP/1.1 400").contains(advice));
    assertThat(post("/clock/advance", "{'ms':-1}")).contains("zero to 100 years");
    assertThat(post("/clock/advance", "{}")).contains("ms is required");
    assertThat(post("/clock", "")).startsWith("HTTP/1.1 404").contains("POST /clock/advance");
    assertThat(node.runAs("", "drop Prodce").exitCode()).isEqualTo(ExitCode.USAGE);
  }
}
