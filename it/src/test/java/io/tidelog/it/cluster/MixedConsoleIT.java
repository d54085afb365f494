package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The console of a node whose only peer has all the data, and is Kafka or the last release. */
@Tag("long")
@Tag("cluster")
class MixedConsoleIT {
  private static final int PEER = 2;
  private static final String RECORDS = "/api/topics/payments/records";

  private final HttpClient http = HttpClient.newHttpClient();
  private String console;

  @ParameterizedTest
  @EnumSource(names = {"KAFKA", "RELEASE_0_8"})
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void the_console_shows_and_changes_what_another_program_has(
      Program peer, @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    console = "127.0.0.1:" + Ports.free();
    Map<String, String> common =
        Map.of("offsets.topic.num.partitions", "1", "transaction.state.log.num.partitions", "1");
    try (ProcessCluster cluster = new ProcessCluster(root, 1, common)) {
      Map<String, String> settings = cluster.settingsOf(1);
      settings.put("tidelog.console.address", console);
      settings.put("tidelog.console.writable", "true");
      cluster.launch(Program.TIDELOG, 1, settings, List.of());
      cluster.awaitReady(1);
      cluster.start(peer, PEER);
      fill(cluster);

      eventually().untilAsserted(this::assertRecordsAndTransactions);
      eventually()
          .untilAsserted(
              () -> assertThat(get("/api/groups").findValuesAsText("lag")).containsExactly("4"));
      assertThat(get("/api/topics/payments/partitions/0").get("consoles").toString())
          .isEqualTo("[{\"node\":2,\"url\":null}]");
      String plan =
          send("POST", "/api/group/plan?id=billing", "{\"to\": \"end\", \"topic\": \"payments\"}")
              .body();
      assertThat(plan).contains("\"offset\":5");
      String offsets =
          "{\"offsets\": [{\"topic\": \"payments\", \"partition\": 0, \"offset\": 5}]}";
      assertThat(send("PUT", "/api/group/offsets?id=billing", offsets).statusCode()).isEqualTo(204);
      assertThat(get("/api/group?id=billing").get("lag").asText()).isEqualTo("0");
      assertThat(send("DELETE", "/api/group?id=billing", "").statusCode()).isEqualTo(204);
      assertThat(cluster.admin().listGroups().all().get()).isEmpty();
    }
  }

  /** Partition 0 gets a committed, an aborted and an open record, and partition 1 a plain one. */
  private static void fill(ProcessCluster cluster) throws Exception {
    List<Integer> onPeer = List.of(PEER);
    cluster
        .admin()
        .createTopics(
            List.of(
                new NewTopic("__consumer_offsets", Map.of(0, onPeer)),
                new NewTopic("__transaction_state", Map.of(0, onPeer)),
                new NewTopic("payments", Map.of(0, onPeer, 1, onPeer))))
        .all()
        .get();
    KafkaProducer<String, String> payer =
        producer(
            Map.of(
                "bootstrap.servers",
                cluster.bootstrap(),
                "transactional.id",
                "payer",
                "transaction.timeout.ms",
                600_000));
    try {
      payer.initTransactions();
      payer.beginTransaction();
      payer.send(new ProducerRecord<>("payments", 0, null, "kept")).get();
      payer.commitTransaction();
      payer.beginTransaction();
      payer.send(new ProducerRecord<>("payments", 0, null, "dropped")).get();
      payer.abortTransaction();
      payer.beginTransaction();
      payer.send(new ProducerRecord<>("payments", 0, null, "pending")).get();
    } finally {
      payer.close(Duration.ZERO); // A normal close would abort the transaction.
    }
    try (var plain = producer(Map.of("bootstrap.servers", cluster.bootstrap()))) {
      plain.send(new ProducerRecord<>("payments", 1, null, "plain")).get();
    }
    var offsets = Map.of(new TopicPartition("payments", 0), new OffsetAndMetadata(1));
    cluster.admin().alterConsumerGroupOffsets("billing", offsets).all().get();
  }

  private static KafkaProducer<String, String> producer(Map<String, Object> settings) {
    return TestClients.producer(settings);
  }

  private void assertRecordsAndTransactions() throws IOException, InterruptedException {
    assertThat(get(RECORDS).findValuesAsText("text"))
        .containsExactly("plain", "pending", "dropped", "kept");
    assertThat(get(RECORDS + "?time=1").findValuesAsText("transaction"))
        .containsExactly("committed", "aborted", "open");
    assertThat(get(RECORDS + "?committed").findValuesAsText("text"))
        .containsExactly("plain", "kept");
    assertThat(get("/api/transactions/open").findValuesAsText("transactionalId"))
        .containsExactly("payer");
    JsonNode topic = get("/api/topics/payments");
    assertThat(topic.get("offsets").asInt()).isEqualTo(6);
    assertThat(topic.get("sizeBytes").asInt()).isGreaterThan(6 * 61);
    assertThat(topic.get("missing")).isEmpty();
  }

  private JsonNode get(String path) throws IOException, InterruptedException {
    HttpResponse<String> response = send("GET", path, "");
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return new ObjectMapper().readTree(response.body());
  }

  private HttpResponse<String> send(String method, String path, String body)
      throws IOException, InterruptedException {
    return http.send(
        HttpRequest.newBuilder(URI.create("http://" + console + path))
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }
}
