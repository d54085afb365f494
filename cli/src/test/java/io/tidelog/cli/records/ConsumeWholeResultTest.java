package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.RunningCommand;
import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.ResultStream;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.testkit.kafka.TestClients;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** consume prints all that was asked for, or fails. A group loses nothing in either case. */
class ConsumeWholeResultTest {
  private static final String RANGE = " --from 1970-01-01T00:00:10Z --to 1970-01-01T00:00:20Z";

  @TempDir static Path data;
  private static RecordCommands cli;

  private final String topic = cli.newTopic(1);
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  /** An output that takes one write, and then waits until it is told whether it has space. */
  private static final class Gate extends OutputStream {
    final ByteArrayOutputStream taken = new ByteArrayOutputStream();
    final CompletableFuture<Void> blocked = new CompletableFuture<>();
    final CompletableFuture<Boolean> hasSpace = new CompletableFuture<>();

    @Override
    public void write(int one) {
      throw new AssertionError("the output is not buffered");
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      if (taken.size() > 0) {
        blocked.complete(null);
        if (!hasSpace.join()) {
          throw new IOException("No space left on device");
        }
      }
      taken.write(bytes, offset, length);
    }

    String text() {
      return taken.toString(UTF_8);
    }
  }

  @BeforeAll
  static void start() throws Exception {
    cli =
        new RecordCommands(
            BrokerSettings.embedded(data)
                .with("group.consumer.min.heartbeat.interval.ms", "100")
                .with("group.consumer.heartbeat.interval.ms", "100")
                .with("group.share.min.heartbeat.interval.ms", "100")
                .with("group.share.heartbeat.interval.ms", "100")
                .with("group.share.min.record.lock.duration.ms", "2000")
                .with("group.share.record.lock.duration.ms", "2000"));
  }

  @AfterAll
  static void stop() throws Exception {
    cli.close();
  }

  private String fill(int count, int width) {
    String lines =
        IntStream.range(0, count).mapToObj(n -> n + "x".repeat(width) + "\n").collect(joining());
    cli.ok(lines, "produce " + topic);
    return lines;
  }

  private void fillAtSeconds(int... seconds) {
    cli.ok(
        Arrays.stream(seconds)
            .mapToObj(at -> "{\"value\":%d,\"timestamp\":%d}\n".formatted(at, at * 1000))
            .collect(joining()),
        "produce --json --raw " + topic);
  }

  private CompletableFuture<Integer> consumeInto(Gate gate, String options) {
    Streams streams =
        new Streams(
            InputStream.nullInputStream(),
            new ResultStream(gate),
            new PrintStream(err, true, UTF_8),
            Streams.ErrorOutput.REDIRECTED);
    String[] args = cli.args("consume " + topic + " " + options);
    return CompletableFuture.supplyAsync(
        () -> Tidelog.run(streams, _ -> {}, args), Thread.ofPlatform().daemon()::start);
  }

  private long committed() throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", cli.address()))) {
      return admin
          .listConsumerGroupOffsets(topic)
          .partitionsToOffsetAndMetadata()
          .get()
          .values()
          .stream()
          .mapToLong(OffsetAndMetadata::offset)
          .sum();
    }
  }

  /** Of these kinds, or of all. */
  private static long requests(ApiKeys... kinds) {
    return cli.broker().internals().components().monitor().apis().stream()
        .filter(stats -> kinds.length == 0 || List.of(kinds).contains(stats.api()))
        .mapToLong(stats -> stats.latency().count())
        .sum();
  }

  private static void awaitMoreRequests(int count, ApiKeys... kinds) {
    long before = requests(kinds);
    await().atMost(Duration.ofSeconds(30)).until(() -> requests(kinds) >= before + count);
  }

  @Test
  void a_full_disk_fails_and_the_group_commits_only_what_was_written() throws Exception {
    fill(300, 1000);
    Gate disk = new Gate();
    disk.hasSpace.complete(false);

    assertThat(consumeInto(disk, "-e -g " + topic).get()).isEqualTo(ExitCode.FAILED);

    assertThat(err.toString(UTF_8)).contains("incomplete: No space left on device");
    assertThat(committed()).isPositive().isEqualTo(disk.text().lines().count()).isLessThan(300);
  }

  @Test
  void a_member_stays_in_its_group_and_commits_while_its_output_is_blocked() throws Exception {
    outlastPollInterval("classic --client heartbeat.interval.ms=100");
  }

  @Test
  @Tag("long")
  void so_does_a_member_with_the_consumer_protocol() throws Exception {
    outlastPollInterval("consumer");
  }

  private void outlastPollInterval(String protocol) throws Exception {
    String lines = fill(300, 1000);
    Gate pipe = new Gate();
    var run =
        consumeInto(
            pipe,
            "-e -g %s --client max.poll.interval.ms=1500 --client group.protocol=%s"
                .formatted(topic, protocol));
    pipe.blocked.get();

    awaitMoreRequests(18, ApiKeys.HEARTBEAT, ApiKeys.CONSUMER_GROUP_HEARTBEAT);
    assertThat(committed()).isEqualTo(pipe.text().lines().count());
    pipe.hasSpace.complete(true);

    assertThat(run.get()).as(err.toString(UTF_8)).isZero();
    assertThat(pipe.text()).isEqualTo(lines);
    assertThat(committed()).isEqualTo(300);
  }

  @Test
  void a_rebalance_behind_a_blocked_output_repeats_and_skips_nothing() throws Exception {
    String lines = fill(300, 1000);
    Gate pipe = new Gate();
    var run = consumeInto(pipe, "-e -g " + topic + " --client heartbeat.interval.ms=100");
    pipe.blocked.get();
    String other = cli.newTopic(1);
    long joins = requests(ApiKeys.JOIN_GROUP);

    try (var _ = RunningCommand.start(cli.args("consume " + other + " -g " + topic))) {
      await().atMost(Duration.ofSeconds(30)).until(() -> requests(ApiKeys.JOIN_GROUP) > joins);
      awaitMoreRequests(6, ApiKeys.HEARTBEAT);
      pipe.hasSpace.complete(true);

      assertThat(run.get()).as(err.toString(UTF_8)).isZero();
    }
    assertThat(pipe.text()).isEqualTo(lines);
    assertThat(committed()).isEqualTo(300);
  }

  @Test
  void a_share_group_keeps_its_locks_while_the_output_is_blocked() throws Exception {
    cli.ok("configs set --group " + topic + " share.auto.offset.reset=earliest");
    String lines = fill(1001, 200);
    Gate pipe = new Gate();
    var run = consumeInto(pipe, "-n 1001 --share-group " + topic);
    pipe.blocked.get();

    awaitMoreRequests(2, ApiKeys.SHARE_ACKNOWLEDGE);
    pipe.hasSpace.complete(true);

    assertThat(run.get()).as(err.toString(UTF_8)).isZero();
    assertThat(pipe.text()).isEqualTo(lines);
  }

  @Test
  void a_group_reads_100000_lines_with_at_most_70_requests() throws Exception {
    String lines = fill(100_000, 95);
    cli.ok("consume " + topic + " -n 1 -g starts-the-coordinator");
    long before = requests();

    CommandRun run = CommandRun.of("consume", topic, "-e", "-g", topic, "-b", cli.address());

    assertThat(requests() - before).isBetween(10L, 70L);
    assertThat(run.out().equals(lines)).as(run.err()).isTrue();
    assertThat(committed()).isEqualTo(100_000);
  }

  @Test
  void a_time_range_has_its_records_in_any_order_of_timestamps() {
    fillAtSeconds(9, 10, 99, 11, 5, 20, 19);

    assertThat(cli.ok("consume " + topic + RANGE)).isEqualTo("10\n11\n19\n");
  }

  @Test
  void a_group_does_not_commit_past_a_record_that_is_too_late_for_the_range() throws Exception {
    fillAtSeconds(10, 99, 11);

    CommandRun run = cli.run("consume %s -g %s --to 1970-01-01T00:00:20Z".formatted(topic, topic));

    assertThat(run.out()).isEqualTo("10\n11\n");
    assertThat(run.err()).contains("stays before offset 1");
    assertThat(committed()).isEqualTo(1);
  }

  @Test
  void a_time_range_fails_if_a_later_transaction_hides_one_of_its_records() throws Exception {
    fillAtSeconds(10);
    try (var producer = TestClients.producer(cli.address(), Map.of("transactional.id", topic))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, "open")).get();
      fillAtSeconds(11);

      CommandRun run = cli.run("consume " + topic + RANGE + " --idle-timeout 300ms");

      assertThat(run.err()).contains("may lack committed records");
      assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"--count 2", "--to 2", "--to +1h", "--idle-timeout 1h"})
  void an_interrupt_before_the_end_is_a_failure_and_commits_what_was_printed(String end)
      throws Exception {
    fill(1, 0);
    try (var run =
        RunningCommand.start(cli.args("consume %s -g %s %s".formatted(topic, topic, end)))) {
      assertThat(run.nextLine()).isEqualTo("0");

      run.stop();

      assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(run.err()).contains("interrupted");
    }
    assertThat(committed()).isEqualTo(1);
  }

  @Test
  @Tag("long")
  void a_lost_broker_is_not_taken_for_an_idle_topic(@TempDir Path otherData) throws Exception {
    RunningCommand run;
    try (RecordCommands lost = new RecordCommands(otherData)) {
      String only = lost.newTopic(1);
      lost.ok("a\n", "produce " + only);
      // The broker is gone long before the command finds that no second record comes.
      run = RunningCommand.start(lost.args("consume --idle-timeout 3s --timeout 3 " + only));
      assertThat(run.nextLine()).isEqualTo("a");
    }
    assertThat(run.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
  }

  @Test
  void a_group_does_not_take_a_mistyped_topic_for_an_empty_one() {
    CommandRun run = cli.run("consume %s mistyped -e -g %s".formatted(topic, topic));

    assertThat(run.err()).contains("topic mistyped does not exist");
    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
  }

  @Test
  void a_filter_fails_on_data_that_it_cannot_decode() {
    cli.ok("{\"valueBase64\":\"AAAAAAcC\"}", "produce --json " + topic);
    String total = "consume " + topic + " --total --filter value.id=1";

    CommandRun run = cli.run(total + " --value-format long");

    assertThat(run.out()).isEmpty();
    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(cli.run(total + " --value-format long --no-decode").out()).isEqualTo("0\n");
  }

  @Test
  void the_total_and_the_latest_values_leave_out_markers_and_aborted_records() throws Exception {
    cli.ok("a:1\nb:1\nc:1\n", "produce --key-separator : " + topic);
    try (var producer = TestClients.producer(cli.address(), Map.of("transactional.id", topic))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, "a", "2"));
      producer.send(new ProducerRecord<>(topic, "b", null));
      producer.commitTransaction();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, "c", "aborted")).get();
      producer.abortTransaction();
    }
    String consume = "consume " + topic;

    assertThat(cli.ok(consume + " --total")).isEqualTo("5\n");
    assertThat(cli.ok(consume + " --total --filter value=1")).isEqualTo("3\n");
    assertThat(cli.ok(consume + " --latest --format key-value")).isEqualTo("c:1\na:2\n");
    assertThat(cli.ok(consume + " --latest --filter value=1 --template {key}")).isEqualTo("c\n");
    assertThat(cli.ok(consume + " --latest --to 3 --total")).isEqualTo("3\n");
    assertThat(cli.ok(consume + " --latest --count 1")).isEqualTo("1\n");
    assertThat(cli.run(consume + " --latest -g g").exitCode()).isEqualTo(ExitCode.USAGE);
  }

  @Test
  void csv_has_the_named_fields_and_keeps_formulas_as_text() {
    cli.ok(
        """
        {"key":"=1+1","value":{"key":"a \\"b\\",\\nc","x, [y]":-1.5,"n":{"m":"@SUM(A1)"}}}
        {"keyBase64":"/w==","value":{"key":"-2+3","nul":"a\\u0000"}}
        """,
        "produce --json " + topic);
    String consume = "consume " + topic + " -e --csv --fields ";

    assertThat(cli.ok(consume + "'key,value.key,value[\"x, [y]\"],value.n.m'"))
        .isEqualTo(
            """
            key,value.key,"x, [y]",n.m
            '=1+1,"a ""b"",
            c",-1.5,'@SUM(A1)
            0xff,'-2+3,,
            """);
    assertThat(cli.ok(consume + "value.n.m --keep-formulas")).isEqualTo("n.m\n@SUM(A1)\n\"\"\n");
    assertThat(cli.ok(consume + "value.nul")).isEqualTo("nul\n\"\"\na\0\n");
    assertThat(cli.ok(consume + "key --from end")).isEqualTo("key\n");
    assertThat(cli.run(consume + "value.n.m,value.typo").err())
        .isEqualTo("tidelog consume: warning: value.typo is missing or empty in every record\n");
    assertThat(cli.run(consume + "ofset").err()).contains("did you mean offset?");
  }
}
