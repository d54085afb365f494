package io.tidelog.cli.groups;

import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerCalls;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.lag.Cause;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Real consumers cause each state. All run at once, so that they wait for the patience together.
 */
class ExplainGroupTest {
  @Test
  void offsets_alone_are_used_only_if_every_broker_has_responded() {
    assertThat(
            ExplainGroupCommand.reported(
                "g", new BrokerCalls.Responses<>(Map.of(), List.of(1, 2), List.of())))
        .isEmpty();
    assertThatThrownBy(() ->
            ExplainGroupCommand.reported(
                "g", new BrokerCalls.Responses<>(Map.of(), List.of(1, 2), List.of(2))))
        .hasMessageContaining("broker 2 did not respond in time, and may coordinate group g");
  }

  @Nested
  class OneNodeWithTheClassicProtocol extends Cases {
    OneNodeWithTheClassicProtocol() {
      super(1, "classic");
    }

    @Test
    void a_denial_is_named_and_is_the_clients_last_error() {
      explained("denied", "denied", "TOPIC_AUTHORIZATION_FAILED");
      assertThat(ok("clients", "--topic", "denied")).contains("from Fetch for topic denied");
    }

    @Test
    void a_commit_past_the_end_has_no_lag_and_is_a_problem() throws Exception {
      apps.create(apps.topic("ahead", 2));
      apps.write("ahead", 1, 3, "v");
      apps.commit("ahead", 0, 50);
      apps.commit("ahead", 1, 0);
      assertThat(ok("groups", "describe", "ahead"))
          .contains("members=0 lag=3 ", "committedOffset=50 endOffset=0 lag=0");
      explained("ahead", "committed-past-end", "ahead-0 ends at offset 0", "\"problem\":true");
    }

    @Test
    void added_partitions_count_before_the_consumer_finds_them() throws Exception {
      apps.create(apps.topic("grown", 1));
      apps.write("grown", 0, 1, "v");
      apps.consume("grown", Map.of(), (consumer, records) -> {});
      explained("grown", "keeping-up", "no lag");
      apps.admin.createPartitions(Map.of("grown", NewPartitions.increaseTo(2))).all().get();
      apps.write("grown", 1, 5, "v");
      assertThat(explained("grown", "unassigned", "grown-1 has 5 offsets").has("problem"))
          .isFalse();
      BrokerOptions options =
          CommandLine.populateCommand(new BrokerOptions(), "-b", apps.address(1));
      try (BrokerAdmin admin = BrokerAdmin.open(options);
          var asKafka = new WatchedGroup(admin, options, InstantSource.system(), "grown", 2_000)) {
        assertThat(asKafka.explain()).map(Cause::kind).containsExactly(Cause.Kind.UNASSIGNED);
      }
    }

    @Test
    void a_group_that_never_got_a_member_is_explained_by_the_rejection() {
      apps.consume(
          "hasty",
          Map.of("session.timeout.ms", 1_000),
          consumer -> consumer.subscribe(List.of("old")),
          (consumer, records) -> {});
      eventually(() ->
          assertThat(apps.run("explain", "group", "hasty").out())
              .contains("cause=rejected", "INVALID_SESSION_TIMEOUT"));
      apps.stop("hasty");
    }

    @Test
    void a_fenced_static_member_stays_a_problem_while_its_successor_commits() throws Exception {
      apps.create(apps.topic("twins", 1));
      apps.write("twins", 0, 1, "v");
      Map<String, Object> configs = Map.of("group.instance.id", "pod-1");
      apps.consume("twins", configs, (consumer, records) -> {});
      explained("twins", "keeping-up", "no lag");
      apps.consume("twins", configs, (consumer, records) -> {});
      explained("twins", "rejected", "has fenced a static member");
    }

    @Test
    void a_corrupt_batch_is_named() throws Exception {
      apps.write("corrupt", 0, 1, "some value");
      apps.commit("corrupt", 0, 0);
      try (var file =
          FileChannel.open(
              directory.resolve("node-1/corrupt-0/" + "0".repeat(20) + ".log"), WRITE)) {
        file.write(ByteBuffer.wrap(new byte[] {'?'}), file.size() - 3);
      }
      explained("corrupt", "unreadable", "corrupt-0 cannot be read at offset 0");
    }
  }

  @Nested
  @Tag("long")
  class ThreeNodesWithTheConsumerProtocol extends Cases {
    ThreeNodesWithTheConsumerProtocol() {
      super(3, "consumer");
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void a_partition_without_a_leader_is_named_and_the_total_says_that_it_lacks_it()
        throws Exception {
      apps.create(new NewTopic("lonely", Map.of(0, List.of(3), 1, List.of(1))));
      for (int partition = 0; partition < 2; partition++) {
        apps.write("lonely", partition, 1, "v");
        apps.commit("lonely", partition, 0);
      }
      apps.nodes.get(2).close();
      explained("lonely", "offline", "lonely-0 is offline");
      assertThat(ok("groups", "list")).containsPattern("name=lonely .* lag=1 unknownPartitions=1");
      assertThat(CommandRun.onTerminal(apps.withAddress("groups", "describe", "lonely")).out())
          .contains("at least 1");
    }
  }

  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  @TestMethodOrder(MethodOrderer.OrderAnnotation.class)
  abstract static class Cases {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Map<String, Object> MANUAL = Map.of("enable.auto.commit", false);
    private static final BiConsumer<KafkaConsumer<String, String>, ConsumerRecords<String, String>>
        QUICK = (consumer, records) -> {};
    private static final long YEAR_MS = Duration.ofDays(365).toMillis();

    private final int nodes;
    private final String protocol;
    Path directory;
    Applications apps;
    private KafkaProducer<String, String> transactional;

    Cases(int nodes, String protocol) {
      this.nodes = nodes;
      this.protocol = protocol;
    }

    @BeforeAll
    void start(@TempDir Path data) throws Exception {
      directory = data;
      apps = new Applications(data, nodes, protocol);
      List<NewTopic> topics = new ArrayList<>();
      for (String name :
          "backlog poison retries rebalances held throttled denied crowded nightly abandoned losing flink markers hanging corrupt"
              .split(" ", -1)) {
        topics.add(apps.topic(name, 1));
      }
      topics.add(apps.topic("paused", 3));
      topics.add(apps.topic("slow", 1).configs(Map.of("retention.ms", "3600000")));
      topics.add(apps.topic("old", 1).configs(Map.of("retention.ms", "-1")));
      apps.create(topics.toArray(NewTopic[]::new));
      apps.every(
          200,
          () -> {
            long oldMs = System.currentTimeMillis() - YEAR_MS;
            var unused = apps.producer.send(new ProducerRecord<>("old", 0, oldMs, null, "v"));
            apps.write("slow", 0, 20, "v");
            apps.write("flink", 0, 1, "v");
            apps.write("paused", 0, 1, "v");
          });
      startSlowOnes();
      startStuckOnes();
      startHeldOnes();
      startHealthyOnes();
      apps.write("abandoned", 0, 200, "v");
      apps.commit("abandoned", 0, 0);
      delete("abandoned", 200);
    }

    private void startSlowOnes() {
      apps.write("backlog", 0, 3_000, "v");
      for (String name : List.of("backlog", "slow")) {
        apps.consume(name, Map.of("max.poll.records", 2), (consumer, records) -> apps.work(200));
      }
      apps.write("rebalances", 0, 5, "v");
      apps.consume(
          "rebalances",
          Map.of("max.poll.interval.ms", 1_000, "enable.auto.commit", false),
          (consumer, records) -> apps.work(records.isEmpty() ? 0 : 1_500));
    }

    private void startStuckOnes() throws Exception {
      apps.write("poison", 0, 5, "v");
      apps.write("poison", 0, 1, Applications.POISON);
      apps.write("poison", 0, 20, "v");
      apps.consume("poison", Map.of(), QUICK);

      apps.write("retries", 0, 20, "v");
      apps.commit("retries", 0, 7);
      apps.consume(
          "retries",
          MANUAL,
          (consumer, records) -> {
            records.partitions().forEach(partition -> consumer.seek(partition, 7));
            apps.work(100);
          });

      apps.write("paused", 2, 50, "v");
      for (int i = 0; i < 50; i++) {
        apps.write("losing", 0, 1, "v");
      }
      for (var stuck : List.of(new TopicPartition("paused", 2), new TopicPartition("losing", 0))) {
        apps.consume(
            stuck.topic(),
            Map.of("max.partition.fetch.bytes", 1),
            (consumer, records) -> {
              if (records.partitions().contains(stuck)) {
                consumer.seek(stuck, 10);
                consumer.pause(List.of(stuck));
              }
            });
      }

      apps.write("hanging", 0, 5, "v");
      apps.commit("hanging", 0, 1);
      apps.consume(
          "hanging", MANUAL, (consumer, records) -> apps.work(records.isEmpty() ? 0 : 200_000));
    }

    private void startHeldOnes() {
      transactional =
          TestClients.producer(
              apps.address(1), Map.of("transactional.id", "t", "transaction.timeout.ms", 600_000));
      transactional.initTransactions();
      transactional.beginTransaction();
      var unused = transactional.send(new ProducerRecord<>("markers", "v"));
      transactional.commitTransaction();
      transactional.beginTransaction();
      unused = transactional.send(new ProducerRecord<>("markers", "aborted"));
      transactional.flush();
      transactional.abortTransaction();
      transactional.beginTransaction();
      unused = transactional.send(new ProducerRecord<>("held", "v"));
      transactional.flush();
      apps.consume("held", Map.of("isolation.level", "read_committed"), QUICK);

      ok("quotas", "set", "--client-id", "limited", "consumer_byte_rate=1000");
      for (int i = 0; i < 60; i++) {
        apps.write("throttled", 0, 1, "x".repeat(3_000));
      }
      apps.consume("throttled", Map.of("client.id", "limited"), QUICK);

      ok("acls", "add", "--user", "ANONYMOUS", "--operation", "describe", "--topic", "denied");
      apps.consume("denied", Map.of(), QUICK);
    }

    private void startHealthyOnes() throws Exception {
      apps.consume("old", Map.of(), QUICK);
      apps.consume("crowded", Map.of(), QUICK);
      apps.consume("crowded", Map.of(), QUICK);
      apps.write("nightly", 0, 30, "v");
      apps.commit("nightly", 0, 10);
      apps.consume(
          "flink",
          MANUAL,
          consumer -> {
            consumer.assign(List.of(new TopicPartition("flink", 0)));
            consumer.commitSync(Map.of(new TopicPartition("flink", 0), new OffsetAndMetadata(0)));
          },
          QUICK);
      apps.consume(
          "markers",
          Map.of("enable.auto.commit", false, "isolation.level", "read_committed"),
          (consumer, records) ->
              records.forEach(one ->
                  consumer.commitSync(
                      Map.of(
                          new TopicPartition("markers", 0),
                          new OffsetAndMetadata(one.offset() + 1)))));
    }

    @AfterAll
    void stop() throws Exception {
      transactional.close(Duration.ZERO);
      apps.close();
    }

    private void delete(String topic, long offset) throws Exception {
      apps.admin
          .deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(offset)))
          .all()
          .get();
    }

    String ok(String... command) {
      CommandRun run = apps.run(command);
      assertThat(run.exitCode()).as("%s: %s", List.of(command), run.err()).isEqualTo(ExitCode.OK);
      return run.out();
    }

    static void eventually(ThrowingRunnable assertion) {
      await()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(300))
          .pollInSameThread()
          .atMost(Duration.ofSeconds(45))
          .untilAsserted(assertion);
    }

    /** Waits until this is the main cause, and its row has these texts. */
    JsonNode explained(String group, String cause, String... texts) {
      List<JsonNode> found = new ArrayList<>();
      eventually(() -> {
        String out = ok("explain", "group", group, "--patience", "2s", "--json");
        JsonNode main = JSON.readTree(out.lines().findFirst().orElseThrow());
        assertThat(main.get("cause").asText()).as(out).isEqualTo(cause);
        for (String text : texts) {
          assertThat(main.toString()).contains(text);
        }
        found.add(main);
      });
      return found.get(0);
    }

    @Test
    void a_backlog_that_shrinks_gets_an_estimate() {
      explained("backlog", "catching-up", "needs about", " min");
    }

    @Test
    void a_slow_group_gets_the_time_until_retention() {
      explained(
          "slow", "slower-than-producers", "is slower", "retention deletes unread records in 1 h");
    }

    @Test
    void a_record_that_cannot_be_deserialized_is_named_and_the_printed_command_shows_it() {
      assertThat(explained("poison", "stuck", "offset 5 of poison-0").get("offset").asInt())
          .isEqualTo(5);
      String shown =
          CommandRun.onTerminal(apps.withAddress("explain", "group", "poison", "--patience", "2s"))
              .out();
      String show =
          shown.lines().filter(line -> line.contains("tidelog consume")).findFirst().orElseThrow();
      assertThat(asTyped(show).out()).contains(Applications.POISON);
    }

    private static CommandRun asTyped(String line) {
      return CommandRun.of(line.strip().substring("tidelog ".length()).split(" ", -1));
    }

    @Test
    void a_consumer_that_seeks_back_for_ever_is_stuck_and_the_printed_command_skips_the_record() {
      JsonNode stuck = explained("retries", "stuck", "times to offset 7 of retries-0", "--to 8");
      apps.stop("retries");
      eventually(() -> assertThat(ok("groups", "describe", "retries")).contains("members=0"));
      assertThat(asTyped(stuck.get("toSkip").asText() + " --execute").exitCode()).isZero();
      apps.consume("retries", Map.of(), QUICK);
      explained("retries", "keeping-up", "no lag");
    }

    @Test
    void one_partition_is_stuck_while_the_others_move() {
      explained("paused", "stuck", "offset 10 of paused-2", "40 offsets behind");
    }

    @Test
    void a_silent_consumer_is_undecided() {
      explained("hanging", "undecided", "offset 1 of hanging-0", "hangs");
    }

    @Test
    void a_member_that_exceeds_its_poll_interval_is_named_with_its_reason() {
      String reason = protocol.equals("classic") ? "consumer poll timeout has expired" : " left";
      explained("rebalances", "rebalancing", "rebalances-", reason, "max.poll.interval.ms");
    }

    @Test
    void an_open_transaction_and_a_quota_are_named() {
      explained("held", "open-transaction", "tidelog explain lso held-0");
      explained("throttled", "throttled", "limited");
    }

    @Test
    void members_without_a_partition_are_named() {
      explained("crowded", "idle-members", "2 members for 1 partition");
    }

    @Test
    void healthy_habits_raise_no_alarm() {
      assertThat(explained("nightly", "no-members", "20 offsets").has("problem")).isFalse();
      explained("flink", "keeping-up", "only its commits are behind");
      explained("markers", "keeping-up", "Its lag is 3 offsets, but no record");
      explained("old", "keeping-up");
      assertThat(ok("groups", "describe", "markers")).contains(" lag=3 lagMs=0 commitAgoMs=");
    }

    @Test
    void old_timestamps_are_no_lag_in_time() throws Exception {
      apps.create(apps.topic("backfill", 1).configs(Map.of("retention.ms", "-1")));
      long oldMs = System.currentTimeMillis() - YEAR_MS;
      apps.producer.send(new ProducerRecord<>("backfill", 0, oldMs, null, "v")).get();
      apps.commit("backfill", 0, 0);
      JsonNode group =
          JSON.readTree(
              ok("groups", "describe", "backfill", "--json").lines().findFirst().orElseThrow());
      assertThat(group.get("lag").asLong()).isEqualTo(1);
      assertThat(group.get("lagMs").asLong()).isLessThan(Duration.ofMinutes(10).toMillis());
    }

    @Test
    @Order(1)
    void deleted_records_are_counted_and_an_abandoned_group_leaves_health_alone() throws Exception {
      explained("abandoned", "records-deleted", "deleted 200 offsets");
      assertThat(ok("groups", "describe", "abandoned")).contains(" lag=200 deleted=200 lagMs=0");
      explained("losing", "stuck");
      delete("losing", 40);
    }

    @Test
    @Order(Integer.MAX_VALUE - 1)
    void health_warns_while_a_group_with_members_loses_records() {
      eventually(() ->
          assertThat(apps.run("health").lines())
              .filteredOn(line -> line.contains("group-losing-records"))
              .singleElement()
              .asString()
              .contains("topic losing has deleted 30 offsets that group losing had not read"));
    }

    @Test
    void a_consumer_that_was_reset_past_deleted_records_is_remembered() throws Exception {
      apps.create(apps.topic("skipper", 1));
      apps.write("skipper", 0, 30, "v");
      apps.commit("skipper", 0, 5);
      delete("skipper", 25);
      apps.consume("skipper", Map.of(), QUICK);
      eventually(
          () -> assertThat(ok("groups", "describe", "skipper")).contains("committedOffset=30"));
      explained("skipper", "records-deleted", "found 20 offsets of skipper-0 deleted");
      apps.stop("skipper");
    }

    @Test
    void clients_are_listed_once_with_their_topics_and_errors() {
      assertThat(ok("clients", "--topic", "flink").lines())
          .satisfiesExactly(
              line ->
                  assertThat(line)
                      .matches(
                          "client clientId=flink-\\d+ user=User:ANONYMOUS address=127.0.0.1 library=apache-kafka-java version=4.* connections=[1-9].*"),
              line -> assertThat(line).startsWith("client clientId=till "),
              line ->
                  assertThat(line).matches("use clientId=flink-.* topic=flink readBytes=[1-9].*"),
              line ->
                  assertThat(line)
                      .matches("use clientId=till .* topic=flink writtenBytes=[1-9].*"));
    }

    @Test
    void kafkas_public_apis_decide_only_what_offsets_and_timestamps_show() {
      BrokerOptions options =
          CommandLine.populateCommand(new BrokerOptions(), "-b", apps.address(1));
      try (BrokerAdmin admin = BrokerAdmin.open(options)) {
        Map.of(
                "paused",
                Cause.Kind.UNDECIDED,
                "held",
                Cause.Kind.OPEN_TRANSACTION,
                "abandoned",
                Cause.Kind.RECORDS_DELETED,
                "old",
                Cause.Kind.KEEPING_UP)
            .forEach((group, kind) ->
                eventually(() -> {
                  try (var watched =
                      new WatchedGroup(admin, options, InstantSource.system(), group, 2_000)) {
                    assertThat(watched.explain().get(0).kind()).as(group).isEqualTo(kind);
                  }
                }));
      }
    }

    @Test
    void the_list_of_groups_marks_those_that_need_attention() {
      eventually(() ->
          assertThat(ok("groups", "list"))
              .containsPattern("name=abandoned .* cause=records-deleted problem\n")
              .containsPattern("name=old .* cause=keeping-up\n")
              .containsPattern("name=nightly .* lag=20\n"));
    }

    @Test
    void health_points_to_the_groups_with_a_problem_and_does_not_fail() {
      eventually(() ->
          assertThat(ok("health"))
              .containsPattern(
                  "check=groups status=warning detail=.\\d+ groups with a problem: abandoned .records-deleted.,")
              .doesNotContain("backlog"));
    }

    @Test
    void an_unknown_group_is_an_error() {
      CommandRun run = apps.run("explain", "group", "nightli");
      assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(run.err()).contains("does not exist", "did you mean nightly?");
    }
  }
}
