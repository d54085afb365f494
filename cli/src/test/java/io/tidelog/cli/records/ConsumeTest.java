package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.cli.RunningCommand;
import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.testkit.kafka.TestClients;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.RoundRobinAssignor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConsumeTest {
  @TempDir static Path data;
  private static RecordCommands cli;

  private final String topic = cli.newTopic(1);

  @BeforeAll
  static void start() throws Exception {
    cli = new RecordCommands(data);
  }

  @AfterAll
  static void stop() throws Exception {
    cli.close();
  }

  private String consume(String options) {
    return cli.ok("consume " + topic + " " + options);
  }

  @Test
  void the_short_options_of_other_tools_work() {
    cli.ok("topics create short -p 2 --config retention.ms=7d --config segment.bytes=1GiB");
    cli.ok("a\nb\n", "produce short -p 1 -H h=1");

    assertThat(cli.ok("consume short --from-beginning -p 1 -n 1")).isEqualTo("a\n");
    assertThat(cli.ok("topics describe short")).contains("value=604800000", "value=1073741824");
    assertThat(cli.run("topics alter short --config retention.mss=1").err())
        .contains("did you mean retention.ms?");
    assertThat(cli.run("consume shrot").err()).contains("does not exist; did you mean short?");
  }

  @Test
  void only_committed_records_are_printed_and_an_open_transaction_is_reported() throws Exception {
    String held = "an open transaction holds back offsets 3 to 4 of " + topic + "-0";
    try (var producer = TestClients.producer(cli.address(), Map.of("transactional.id", topic))) {
      producer.initTransactions();
      cli.ok("first\n", "produce " + topic);
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, "aborted")).get();
      producer.abortTransaction();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, "open")).get();
      cli.ok("last\n", "produce " + topic);

      try (var follower = RunningCommand.start(cli.args("consume " + topic))) {
        Map<String, RunningCommand> copies = new HashMap<>();
        for (String end : List.of("-e", "--to now", "--tail 1 -e", "-g held -e")) {
          copies.put(
              end, RunningCommand.start(cli.args("consume " + topic + " --timeout 5 " + end)));
        }
        assertThat(cli.run("consume " + topic + " --idle-timeout 1s").err()).contains(held);
        assertThat(cli.run("consume " + topic + " --from 4 -e --idle-timeout 100ms").err())
            .contains("offsets 4 to 4");
        assertThat(consume("--to 3")).isEqualTo("first\n");
        assertThat(consume("-e --client isolation.level=read_uncommitted"))
            .isEqualTo("first\naborted\nopen\nlast\n");
        for (var copy : copies.entrySet()) {
          try (RunningCommand run = copy.getValue()) {
            assertThat(run.nextLine()).as(copy.getKey()).isEqualTo("first");
            assertThat(run.nextLine()).as(copy.getKey()).isNull();
            assertThat(run.exitCode()).as(copy.getKey()).isEqualTo(ExitCode.FAILED);
            assertThat(run.err()).contains("may lack committed records: " + held);
          }
        }
        await().atMost(Duration.ofSeconds(30)).until(() -> follower.err().contains(held));

        producer.commitTransaction();
        assertThat(List.of(follower.nextLine(), follower.nextLine(), follower.nextLine()))
            .containsExactly("first", "open", "last");
      }
    }
    assertThat(consume("-e")).isEqualTo("first\nopen\nlast\n");
  }

  @ParameterizedTest
  @CsvSource({"-e, true", "-e, false", "--to end, true", "--to now, true", "-g waits -e, true"})
  void reading_to_the_end_waits_for_an_open_transaction_and_not_for_the_next(
      String end, boolean commits) throws Exception {
    try (var producer = TestClients.producer(cli.address(), Map.of("transactional.id", topic));
        var next = TestClients.producer(cli.address(), Map.of("transactional.id", topic + "n"))) {
      producer.initTransactions();
      next.initTransactions();
      cli.ok("first\n", "produce " + topic);
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, "open")).get();
      cli.ok("last\n", "produce " + topic);

      try (var copy = RunningCommand.start(cli.args("consume " + topic + " " + end))) {
        assertThat(copy.nextLine()).isEqualTo("first");
        next.beginTransaction();
        next.send(new ProducerRecord<>(topic, "later")).get();
        if (commits) {
          producer.commitTransaction();
          assertThat(copy.nextLine()).isEqualTo("open");
        } else {
          producer.abortTransaction();
        }
        assertThat(copy.nextLine()).isEqualTo("last");
        assertThat(copy.exitCode()).as(copy.err()).isEqualTo(ExitCode.OK);
      }
    }
  }

  @Test
  void reading_to_a_time_does_not_wait_for_a_transaction_that_began_later() throws Exception {
    Instant to = Instant.now().minusSeconds(60);
    try (var plain = TestClients.producer(cli.address(), Map.of());
        var producer = TestClients.producer(cli.address(), Map.of("transactional.id", topic))) {
      plain.send(new ProducerRecord<>(topic, 0, to.toEpochMilli() - 1000, null, "old")).get();
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, "open")).get();

      assertThat(consume("--to " + to)).isEqualTo("old\n");
    }
  }

  @Test
  void a_topic_that_is_created_like_another_has_its_partitions_and_configs() {
    cli.ok(
        "topics create prices -p 2 --config cleanup.policy=compact,delete --config retention.ms=-1"
            + " --config segment.ms=1000");

    assertThat(cli.ok("topics create rates --like prices --config segment.ms=2000"))
        .contains("partitions: 2");
    assertThat(cli.ok("configs describe --topic rates"))
        .contains("compact,delete", "value=-1", "value=2000");
    assertThat(cli.ok("topics create fewer --like prices -p 1")).contains("partitions: 1");
    assertThat(cli.run("topics create none --like prizes").err()).contains("does not exist");
  }

  @Test
  void a_topic_that_would_replace_the_timestamps_of_copies_says_how_to_keep_them() {
    String stamps = " --config message.timestamp.type=LogAppendTime";
    assertThat(cli.run("topics create stamped" + stamps).err()).doesNotContain("new timestamps");

    String advice = "configs set --topic restamped message.timestamp.type=CreateTime";
    assertThat(cli.run("topics create restamped --like stamped").err()).contains(advice);
    cli.ok(advice);
  }

  /** Delays its member's assignment until the timeout of the test below has passed. */
  public static final class SlowAssignor extends RoundRobinAssignor {
    @Override
    public void onAssignment(Assignment assignment, ConsumerGroupMetadata metadata) {
      Utils.sleep(6_000);
    }
  }

  @Test
  void the_time_to_join_a_group_is_not_taken_for_lost_records() {
    cli.ok("a\nb\n", "produce " + topic);
    assertThat(consume("--group quick --from-beginning --exit-at-end")).isEqualTo("a\nb\n");

    assertThat(
            consume(
                "--group slow --from-beginning --exit-at-end --timeout 6"
                    + " --client group.protocol=classic --client partition.assignment.strategy="
                    + SlowAssignor.class.getName()))
        .isEqualTo("a\nb\n");
  }

  @Test
  void several_topics_are_read_between_relative_times() {
    String other = cli.newTopic(2);
    for (String each : new String[] {topic, other}) {
      StringBuilder lines = new StringBuilder();
      for (int minutes : new int[] {150, 90, 30}) {
        Instant time = Instant.now().minus(Duration.ofMinutes(minutes));
        lines.append("{\"value\":%d,\"timestamp\":\"%s\"}\n".formatted(minutes, time));
      }
      cli.ok(lines.toString(), "produce --json -p 0 " + each);
    }

    assertThat(consume(other + " --from -2h --to -1h --template {topic}:{value}").lines())
        .containsExactlyInAnyOrder(topic + ":90", other + ":90");
    assertThat(consume("--from 1h --to now")).isEqualTo("30\n");
    assertThat(consume("--to -1d")).isEmpty();
  }

  @Test
  void an_end_offset_is_not_printed_or_committed_and_is_waited_for() throws Exception {
    cli.ok("0\n1\n2\n", "produce " + topic);

    assertThat(consume("-g to --to 2")).isEqualTo("0\n1\n");
    try (RunningCommand waiting = RunningCommand.start(cli.args("consume -g to --to 4 " + topic))) {
      assertThat(waiting.nextLine()).isEqualTo("2");
      cli.ok("3\n4\n", "produce " + topic);
      assertThat(waiting.nextLine()).isEqualTo("3");
      assertThat(waiting.exitCode()).isZero();
      assertThat(waiting.nextLine()).isNull();
    }
  }

  @Test
  void the_count_applies_to_the_records_that_match_all_filters() {
    cli.ok(
        """
        a|{"status": "OK", "n": 9}
        b|{"status": "FAILED", "n": 1}
        c|not JSON
        d|{"status": "FAILED", "n": 7}
        e|{"status": "FAILED", "n": 8}
        """,
        "produce --key-separator | -H from=shop " + topic);

    assertThat(
            consume(
                "--filter 'value.status = \"FAILED\"' --filter value.n>5 --filter headers.from=shop -n 1 --template {key}"))
        .isEqualTo("d\n");
  }

  @Test
  void a_template_prints_fields_and_keeps_other_braces() {
    cli.ok(
        "{\"value\":{\"items\":[{\"sku\":\"x\",\"size\":{\"kg\":1.50}}]},\"headers\":{\"a.b\":\"1\"},\"timestamp\":1717156800001}\n{\"value\":\"text\",\"timestamp\":0}",
        "produce --json --raw " + topic);

    assertThat(
            consume(
                "-e --null - --template '{\"at\":{offset}}\\t{time} {key} {headers.a.b} {value.items[0].sku} {value.items[0].size}'"))
        .isEqualTo(
            "{\"at\":0}\t2024-05-31T12:00:00.001Z - 1 x {\"kg\":1.50}\n{\"at\":1}\t1970-01-01T00:00:00Z - - - -\n");
  }

  @Test
  void a_terminal_gets_no_binary_data_or_control_characters_and_a_pipe_gets_the_bytes() {
    cli.ok(
        "{\"keyBase64\":\"/wE=\",\"value\":\"\\u001b[2J\\u009b\\tb\\n\u00e4\",\"headers\":{\"h\":\"\\u0007\"}}",
        "produce --json " + topic);

    assertThat(cli.onTerminal("consume -e --format key-value " + topic).out())
        .isEqualTo("0xff01:\\u001b[2J\\u009b\tb\n\u00e4\n");
    assertThat(cli.onTerminal("consume -e --template {key}{headers.h} " + topic).out())
        .isEqualTo("0xff01\\u0007\n");
    assertThat(consume("-e")).isEqualTo("\033[2J\u009b\tb\n\u00e4\n");
  }

  /** The counter would appear after a second. */
  @Test
  @Tag("long")
  void no_counter_is_printed_between_the_records_on_a_terminal() {
    cli.ok("42\n", "produce " + topic);
    ByteArrayOutputStream screen = new ByteArrayOutputStream();
    PrintStream both = new PrintStream(screen, true, UTF_8);
    Streams terminal =
        new Streams(InputStream.nullInputStream(), both, both, Streams.ErrorOutput.TERMINAL, true);

    assertThat(Tidelog.run(terminal, stop -> {}, cli.args("consume --idle-timeout 3s " + topic)))
        .isZero();

    assertThat(screen.toString(UTF_8)).isEqualTo("42\n");
  }
}
