package io.tidelog.health;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.health.Finding.Kind;
import io.tidelog.health.NodeReport.Coverage;
import io.tidelog.health.NodeReport.Damage;
import io.tidelog.health.NodeReport.OpenTransaction;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.DescribeLogDirsResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The races and the responses that a real broker does not produce on demand. */
class SurveyTest {
  private static final OpenTransaction OPEN = new OpenTransaction("orders", 0, 7, 42);

  /** One broker gives these responses to DescribeConfigs in turn, and then no more. */
  private static Facts survey(DescribeConfigsResponseData... responses) {
    return survey(List.of(), responses);
  }

  private static Facts survey(
      List<Facts.Partition> partitions, DescribeConfigsResponseData... responses) {
    Deque<DescribeConfigsResponseData> left = new ArrayDeque<>(List.of(responses));
    Survey.Nodes broker =
        new Survey.Nodes() {
          @Override
          public CompletableFuture<AbstractResponse> send(
              Facts.Broker to, AbstractRequest.Builder<?> request) {
            return switch (request.apiKey()) {
              case API_VERSIONS ->
                  completedFuture(new ApiVersionsResponse(new ApiVersionsResponseData()));
              case METADATA -> new CompletableFuture<>();
              case DESCRIBE_LOG_DIRS ->
                  completedFuture(
                      new DescribeLogDirsResponse(
                          new DescribeLogDirsResponseData()
                              .setResults(
                                  List.of(
                                      new DescribeLogDirsResult()
                                          .setLogDir("/data")
                                          .setTotalBytes(100L << 30)
                                          .setUsableBytes(64L << 20)))));
              default ->
                  left.isEmpty()
                      ? new CompletableFuture<>()
                      : completedFuture(new DescribeConfigsResponse(left.remove()));
            };
          }

          @Override
          public CompletableFuture<AbstractResponse> sendToController(
              AbstractRequest.Builder<?> request) {
            return CompletableFuture.failedFuture(new UnsupportedOperationException());
          }
        };
    List<Facts.Broker> known = List.of(new Facts.Broker(1, null, -1, null, false));
    return new Survey(broker, 1, 1).take("id", known, partitions);
  }

  private static List<Finding> diagnose(DescribeConfigsResponseData... responses) {
    return Diagnosis.of(survey(responses));
  }

  private static DescribeConfigsResponseData report(List<Damage> damage, OpenTransaction... open) {
    return ReportConfigs.response(
        1,
        new NodeReport(
            Coverage.COMPLETE,
            "9.1.0",
            0,
            1,
            List.of(1),
            OptionalLong.empty(),
            List.of(),
            damage,
            List.of(open),
            List.of(),
            Map.of(),
            FeatureReport.NONE));
  }

  private static DescribeConfigsResponseData open(OpenTransaction... open) {
    return report(List.of(), open);
  }

  private static List<String> rows(List<Finding> findings) {
    return findings.stream()
        .map(one -> Finding.nameOf(one.check()) + " " + Finding.nameOf(one.status()))
        .toList();
  }

  @ParameterizedTest
  @CsvSource({"1, 1", "2, 0"})
  void a_transaction_hangs_only_at_the_leader_of_its_partition(int leader, int hanging) {
    List<Integer> replicas = List.of(1, 2);
    var partition =
        new Facts.Partition("orders", 0, leader, replicas, List.of(), replicas, List.of(), 1);
    assertThat(survey(List.of(partition), open(OPEN), open(), open(OPEN)).hanging())
        .hasSize(hanging);
  }

  @ParameterizedTest
  @CsvSource({"1, 1, 0", "2, 2, 0", "3, 3, 1", "3, 2, 0", "3, 1, -1", "4, 3, 0", "5, 5, 2"})
  void a_quorum_needs_more_than_half_of_its_voters(int voters, int up, int survives) {
    assertThat(Quorum.survives(voters, up)).isEqualTo(survives);
  }

  @Test
  void a_transaction_that_ends_while_the_coordinator_is_asked_does_not_hang() {
    assertThat(rows(diagnose(open(OPEN), open(), open()))).contains("transactions ok");
    assertThat(rows(diagnose(open(OPEN), open(), open(OPEN)))).contains("transactions failed");
  }

  @Test
  void a_transaction_is_neither_hanging_nor_ok_if_a_later_response_is_missing() {
    assertThat(rows(diagnose(open(OPEN)))).contains("transactions skipped");
    assertThat(rows(diagnose(open(OPEN), open()))).contains("transactions skipped");
  }

  @Test
  void a_hidden_transaction_is_unknown_and_does_not_hide_another_that_hangs() {
    OpenTransaction hidden = new OpenTransaction("wages", -1, -1, -1);
    var both = open(hidden, OPEN);

    assertThat(rows(diagnose(open(hidden)))).contains("transactions skipped");
    assertThat(rows(diagnose(both, open(), open(hidden)))).contains("transactions skipped");
    assertThat(rows(diagnose(both, open(), both))).containsOnlyOnce("transactions failed");
  }

  @Test
  void why_a_broker_is_silent_needs_describe_on_the_cluster() {
    Facts.Broker silent =
        new Facts.Broker(1, null, -1, null, false)
            .with(
                new Facts.Silence(
                    "Cannot connect to inner:9094", Facts.Silence.Cause.NO_CONNECTION),
                NodeReport.of(Coverage.NONE));
    Facts facts =
        new Facts("id", List.of(silent), List.of(), Quorum.UNKNOWN, List.of(), Views.NONE);

    assertThat(Diagnosis.of(facts.seenBy(topic -> true, topic -> true, true)).toString())
        .contains("inner:9094");
    assertThat(Diagnosis.of(facts.seenBy(topic -> true, topic -> true, false)).toString())
        .contains("broker 1 does not respond")
        .doesNotContain("inner");
  }

  @Test
  void a_broker_whose_report_is_late_is_not_taken_for_dead() {
    assertThat(rows(diagnose())).contains("brokers ok", "disk skipped");
  }

  @Test
  void without_a_readable_report_the_disks_are_still_checked() {
    DescribeConfigsResponseData malformed = open();
    malformed.results().get(0).configs().get(0).setValue("yesterday");

    for (var response : List.of(new DescribeConfigsResponseData(), malformed)) {
      assertThat(rows(diagnose(response)))
          .contains("brokers ok", "disk failed", "offsets skipped", "certificates skipped");
    }
  }

  @Test
  void a_version_is_reported_or_follows_from_the_form_of_the_report() {
    DescribeConfigsResponseData third = open();
    var node = third.results().get(0).configs().get(0);
    assertThat(node.value()).as("0.3 reads the first three fields").isEqualTo("0\n1\n1\n9.1.0");
    node.setValue("0\n1\n1");

    assertThat(survey(open()).nodes().get(0).version()).isEqualTo("9.1.0");
    assertThat(survey(third).nodes().get(0).version()).isEqualTo("0.3");
    assertThat(survey(new DescribeConfigsResponseData()).nodes().get(0).version())
        .isEqualTo("Kafka, or an old release");
    assertThat(survey().nodes().get(0).version()).isNull();
    assertThat(survey(open()).seenBy(topic -> true, topic -> true, false).nodes().get(0).version())
        .isNull();
  }

  @Test
  void an_unclean_election_is_advised_only_if_no_replica_that_runs_is_in_sync() {
    assertThat(adviceForDeadLeader(List.of(1, 2), List.of(1))).contains("--unclean --topic orders");
    assertThat(adviceForDeadLeader(List.of(1, 2), List.of(1, 2))).doesNotContain("--unclean");
    assertThat(adviceForDeadLeader(List.of(1), List.of(1))).doesNotContain("--unclean");
  }

  private static String adviceForDeadLeader(List<Integer> replicas, List<Integer> isr) {
    List<Facts.Broker> brokers =
        List.of(
            new Facts.Broker(1, null, -1, null, true), new Facts.Broker(2, null, -1, null, false));
    List<Facts.Partition> orders = List.of(new Facts.Partition("orders", 0, 1, replicas, isr, 1));
    return Diagnosis.of(new Facts("id", brokers, orders, Quorum.UNKNOWN, List.of(), Views.NONE))
        .stream()
        .filter(one -> one.kind() == Kind.OFFLINE_PARTITIONS)
        .findFirst()
        .orElseThrow()
        .advice();
  }

  @Test
  void many_findings_of_a_kind_are_summed_up_and_all_are_counted() {
    List<Damage> damage =
        IntStream.range(0, 25)
            .mapToObj(index -> new Damage("orders", index, Damage.State.CORRUPT, "a\nb", List.of()))
            .toList();

    List<Finding> corrupt =
        diagnose(report(damage)).stream().filter(one -> one.kind() != null).toList();

    assertThat(corrupt).hasSize(11).allMatch(one -> one.kind() == Kind.CORRUPT_DATA);
    assertThat(corrupt.get(0).detail()).isEqualTo("broker 1: orders-0 cannot read a b");
    assertThat(corrupt.stream().mapToInt(Finding::count).sum()).isEqualTo(25);
  }
}
