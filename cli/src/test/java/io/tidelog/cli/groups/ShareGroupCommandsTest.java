package io.tidelog.cli.groups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** In each test, the group and its topic have the same name. */
class ShareGroupCommandsTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static Broker broker;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    broker =
        Broker.start(
            BrokerSettings.embedded(data)
                .with("offsets.topic.num.partitions", "1")
                .with("share.coordinator.state.topic.num.partitions", "1")
                .with("group.share.min.heartbeat.interval.ms", "100")
                .with("group.share.heartbeat.interval.ms", "100")
                .with("group.share.assignment.interval.ms", "0"));
  }

  @AfterAll
  static void stop() throws Exception {
    broker.close();
  }

  private static String address() {
    return "127.0.0.1:" + broker.port();
  }

  private static CommandRun run(String command) {
    return CommandRun.of((command + " -b " + address()).split(" "));
  }

  private static String ok(String command) {
    CommandRun run = run(command);
    assertThat(run.exitCode()).as("%s: %s", command, run.err()).isEqualTo(ExitCode.OK);
    return run.out();
  }

  /** Writes the records job-0, job-1 and so on, in one batch. */
  private static void fill(String name, int records, String moreConfigs) {
    ok("topics create " + name);
    ok("configs set --group " + name + " share.auto.offset.reset=earliest" + moreConfigs);
    Map<String, Object> settings = Map.of("bootstrap.servers", address(), "linger.ms", 60_000);
    try (var producer = TestClients.producer(settings)) {
      for (int i = 0; i < records; i++) {
        var record = new ProducerRecord<>(name, "key", "job-" + i);
        record.headers().add("trace", "abc".getBytes(UTF_8));
        var unused = producer.send(record);
      }
    }
  }

  private static KafkaShareConsumer<String, String> member(String name) {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            address(),
            "group.id",
            name,
            "client.id",
            "worker-1",
            "share.acknowledgement.mode",
            "explicit",
            "fetch.max.wait.ms",
            20);
    var member =
        new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    member.subscribe(List.of(name));
    return member;
  }

  private static List<ConsumerRecord<String, String>> take(
      KafkaShareConsumer<String, String> member) {
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    member.poll(PATIENCE).forEach(records::add);
    assertThat(records).isNotEmpty();
    return records;
  }

  /** Rejects the records with odd offsets, and waits until all are finished. */
  private static void rejectOdd(String name) {
    try (var member = member(name)) {
      for (var record : take(member)) {
        member.acknowledge(
            record, record.offset() % 2 == 1 ? AcknowledgeType.REJECT : AcknowledgeType.ACCEPT);
      }
      member.commitSync();
    }
    await().atMost(PATIENCE).until(() -> ok("groups describe " + name).contains("members=0 lag=0"));
  }

  @Test
  void a_share_group_is_described_with_its_blocking_record_and_is_reset_and_deleted() {
    fill("held", 100, " share.partition.max.record.locks=100");
    try (var member = member("held")) {
      take(member).stream().filter(record -> record.offset() > 0).forEach(member::acknowledge);
      member.commitSync();
      assertThat(ok("groups in-flight held")).doesNotContain("blocking");
      CommandRun.withInput("waits\n".getBytes(UTF_8), "produce", "held", "-b", address());

      assertThat(ok("groups list")).contains("name=held type=share state=Stable members=1 lag=2\n");
      assertThat(ok("groups describe held"))
          .contains("endOffset=101 lag=2 startOffset=0 members=1");
      assertThat(ok("groups in-flight held"))
          .contains("topic=held partition=0 startOffset=0 acquired=1 available=0")
          .containsPattern(
              "firstOffset=0 lastOffset=0 state=acquired deliveryCount=1 clientId=worker-1 memberId=\\S+ deadline=20\\S+ blocking\n");
      assertThat(run("groups reset held --to end --execute").err()).contains("has active members");
    }
    await()
        .atMost(PATIENCE)
        .until(() -> ok("groups list").contains("name=held type=share state=Empty"));

    ok("groups reset held --to 100 --execute");
    try (var member = member("held")) {
      assertThat(take(member)).extracting(ConsumerRecord::offset).containsExactly(100L);
    }
    await()
        .atMost(PATIENCE)
        .until(() -> run("groups delete held --execute").exitCode() == ExitCode.OK);
    assertThat(ok("groups list")).doesNotContain("name=held ");
  }

  @Test
  void a_reset_creates_a_share_group_only_if_it_is_told_to() {
    fill("new", 3, "");

    assertThat(run("groups reset new --share --topic new --to 1 --execute").err())
        .contains("Created share group new");
    assertThat(ok("groups list")).contains("name=new type=share state=Empty members=0 lag=2\n");

    ok("groups reset plain --topic new --to 1 --execute");
    assertThat(run("groups reset plain --share --to 0").err()).contains("is not a share group");
    assertThat(run("groups in-flight plain").err()).contains("is not a share group");
  }

  @Test
  void dead_letters_without_a_copy_are_replayed_once_from_their_topic_with_their_headers() {
    ok("topics create dlq.bare --config errors.deadletterqueue.group.enable=true");
    fill("bare", 6, " errors.deadletterqueue.topic.name=dlq.bare");
    rejectOdd("bare");
    ok("topics delete-records bare --before 2 --execute");
    assertThat(ok("groups replay other --from-topic dlq.bare")).isEmpty();

    assertThat(run("groups replay bare").out()).contains("records=2 skipped=1 status=planned");
    CommandRun replay = run("groups replay bare --execute");

    assertThat(replay.out()).contains("topic=bare partition=0 records=2 skipped=1 status=done");
    assertThat(replay.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(replay.err()).contains("tidelog groups reset bare.replay");
    assertThat(ok("groups replay bare --execute")).isEmpty();
    assertThat(ok("consume bare --from 6 --exit-at-end")).isEqualTo("job-3\njob-5\n");
    try (var member = member("bare")) {
      assertThat(take(member).get(0).headers())
          .extracting(header -> header.key() + "=" + new String(header.value(), UTF_8))
          .containsExactly("trace=abc", "tidelog.replayed.for=bare");
    }
  }

  @Test
  void a_copy_is_replayed_after_its_topic_is_gone_and_a_failed_replay_skips_nothing() {
    ok("topics create dlq.copied --config errors.deadletterqueue.group.enable=true");
    ok("topics create retry --config max.message.bytes=1");
    fill(
        "copied",
        2,
        " errors.deadletterqueue.topic.name=dlq.copied errors.deadletterqueue.copy.record.enable=true");
    rejectOdd("copied");
    ok("topics delete copied");

    assertThat(run("groups replay copied --to-topic retry --execute").err())
        .contains("the replay stopped");
    ok("configs unset --topic retry max.message.bytes");
    ok("groups replay copied --to-topic retry --execute");

    assertThat(ok("consume retry --exit-at-end")).isEqualTo("job-1\n");
  }

  @Test
  void a_dead_letter_topic_that_cannot_be_written_gets_a_warning() {
    String set = "configs set --group warned errors.deadletterqueue.topic.name=";
    assertThat(run(set + "jobs.dlq").err()).contains("warning", "must begin with \"dlq.\"");
    assertThat(run(set + "dlq.warned").err()).contains("warning", "create the topic dlq.warned");
    ok("topics create dlq.warned --config errors.deadletterqueue.group.enable=true");
    assertThat(run(set + "dlq.warned").err()).isEmpty();
  }
}
