package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real Prometheus scrapes the real program, and runs the shipped rules and dashboard queries. */
class PrometheusIT {
  private static final Path MONITORING = Path.of("../dist/package/share/monitoring");
  private static final Path RULES = MONITORING.resolve("alerts.yml");
  private static final Path NO_INPUT = Path.of("/dev/null");
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final String GROUP = "say \"hi\"\\\nto Zoë";
  private static final int CONSUMED = 700;
  private static final int LAG = 45;

  @TempDir static Path directory;
  private static int metricsPort;
  private static Prometheus prometheus;
  private static BrokerProcess broker;
  private static KafkaConsumer<String, String> member;
  private static long consumedBytes;
  private static long producedBytes;

  @BeforeAll
  static void produceAndConsume() throws Exception {
    Prerequisite.PROMETHEUS.require();
    metricsPort = Ports.free();
    // First, because it takes five seconds until its first scrape.
    prometheus = Prometheus.start(directory, metricsPort, RULES);
    broker =
        BrokerProcess.start(
            BrokerProcess.Options.of(directory.resolve("data"))
                .with(
                    "tidelog.metrics.address=127.0.0.1:" + metricsPort,
                    "offsets.topic.num.partitions=1"));
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()))) {
      List<NewTopic> topics =
          List.of(new NewTopic("orders", 1, (short) 1), new NewTopic("quiet", 1, (short) 1));
      admin.createTopics(topics).all().get();
      assertThatThrownBy(() -> admin.createTopics(topics).all().get())
          .hasMessageContaining("exists");
    }
    Path segment = directory.resolve("data/orders-0/00000000000000000000.log");
    JavaClients.produce(broker.bootstrap(), "orders", Collections.nCopies(CONSUMED, "a value"));
    consumedBytes = Files.size(segment);
    consumeAndJoin();
    JavaClients.produce(broker.bootstrap(), "orders", Collections.nCopies(LAG, "another value"));
    producedBytes = Files.size(segment);

    // Rates need two scrapes that have every series.
    String settled =
        "count_over_time(kafka_consumergroup_members[5m]) > 1 and on () kafka_consumergroup_lag == "
            + LAG;
    double doneSeconds = System.currentTimeMillis() / 1e3;
    await()
        .atMost(PATIENCE)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() ->
            prometheus.query(settled).size() == 1
                && prometheus.value("timestamp(up)") > doneSeconds + 1);
  }

  /** The member that stays reads another topic, so that no fetch gets the later records. */
  private static void consumeAndJoin() {
    member =
        JavaClients.consumer(
            broker.bootstrap(),
            Map.of("group.id", GROUP, "group.protocol", "consumer", "enable.auto.commit", false));
    JavaClients.valuesByGroup(broker.bootstrap(), "orders", GROUP, CONSUMED);
    member.subscribe(List.of("quiet"));
    await()
        .atMost(PATIENCE)
        .pollInSameThread()
        .until(
            () -> member.poll(Duration.ofMillis(20)).isEmpty() && !member.assignment().isEmpty());
  }

  @AfterAll
  static void stop() {
    if (member != null) {
      member.close();
    }
    if (broker != null) {
      broker.close();
    }
    if (prometheus != null) {
      prometheus.close();
    }
  }

  @Test
  void the_counts_are_those_that_the_clients_produced_and_consumed() throws IOException {
    String topic = "kafka_server_brokertopicmetrics_";
    for (String selector : List.of("{topic='orders'}", "{topic=''}")) {
      assertThat(prometheus.value(topic + "messagesin_total" + selector)).isEqualTo(CONSUMED + LAG);
      assertThat(prometheus.value(topic + "bytesin_total" + selector))
          .isEqualTo((double) producedBytes);
      assertThat(prometheus.value(topic + "bytesout_total" + selector))
          .isEqualTo((double) consumedBytes);
    }
    assertThat(prometheus.value("kafka_log_log_size{topic='orders'}"))
        .isEqualTo((double) producedBytes);
    assertThat(prometheus.value("kafka_topic_partition_current_offset{topic='orders'}"))
        .isEqualTo(CONSUMED + LAG);
    assertThat(prometheus.value("kafka_consumergroup_current_offset")).isEqualTo(CONSUMED);
    assertThat(prometheus.value("kafka_consumergroup_lag_sum")).isEqualTo(LAG);
    assertThat(prometheus.value("kafka_consumergroup_members")).isEqualTo(1);
    assertThat(prometheus.value("tidelog_request_duration_seconds_count{request='Produce'}"))
        .isPositive()
        .isEqualTo(prometheus.value(topic + "totalproducerequests_total{topic=''}"));
    assertThat(
            prometheus.value(
                "kafka_network_requestmetrics_errors_total{error='TOPIC_ALREADY_EXISTS'}"))
        .isEqualTo(2);
  }

  @Test
  void a_group_id_arrives_as_it_was_sent() throws IOException {
    assertThat(prometheus.query("kafka_consumergroup_lag").at("/0/metric/consumergroup").asText())
        .isEqualTo(GROUP);
  }

  @Test
  void promtool_objects_only_to_the_suffixes_of_three_customary_names() throws Exception {
    Path scrape =
        Files.write(directory.resolve("scrape.txt"), Prometheus.get(metricsPort, "/metrics"));
    assertThat(Prometheus.promtool(scrape, "check", "metrics").output().lines())
        .containsExactlyInAnyOrder(
            "kafka_consumergroup_current_offset_sum non-histogram and non-summary metrics should not have \"_sum\" suffix",
            "kafka_consumergroup_lag_sum non-histogram and non-summary metrics should not have \"_sum\" suffix",
            "kafka_server_socket_server_metrics_connection_count non-histogram and non-summary metrics should not have \"_count\" suffix");
  }

  @Test
  void promtool_accepts_the_rules_and_they_fire_on_their_conditions() throws Exception {
    Prometheus.Check syntax =
        Prometheus.promtool(NO_INPUT, "check", "rules", "--lint-fatal", RULES.toString());
    assertThat(syntax.exitCode()).as(syntax.output()).isZero();
    Prometheus.Check cases =
        Prometheus.promtool(
            NO_INPUT, "test", "rules", "src/test/resources/monitoring/alert-cases.yml");
    assertThat(cases.exitCode()).as(cases.output()).isZero();
  }

  @Test
  void every_rule_is_evaluated_and_none_fires_on_a_healthy_broker() throws IOException {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(prometheus.api("rules").findValuesAsText("health"))
                .isNotEmpty()
                .containsOnly("ok"));
    assertThat(prometheus.query("ALERTS{alertstate='firing'}")).isEmpty();
  }

  @Test
  void every_query_of_the_dashboard_returns_data() throws IOException {
    JsonNode dashboard =
        new ObjectMapper().readTree(MONITORING.resolve("grafana-dashboard.json").toFile());
    List<String> queries = dashboard.findValuesAsText("expr");
    assertThat(queries).isNotEmpty();
    for (String query : queries) {
      assertThat(prometheus.query(withAllSelected(query))).as(query).isNotEmpty();
    }
    for (JsonNode variable : dashboard.at("/templating/list")) {
      if (variable.get("type").asText().equals("query")) {
        String query = withAllSelected(variable.get("query").asText());
        String byLabel = query.replaceFirst("label_values\\((.*), (\\w+)\\)", "count by ($2) ($1)");
        assertThat(prometheus.query(byLabel).at("/0/metric")).as(query).hasSize(1);
      }
    }
  }

  private static String withAllSelected(String query) {
    return query
        .replace("$__rate_interval", "1m")
        .replaceAll("\\$(job|instance|topic|group)", "(?s).*");
  }
}
