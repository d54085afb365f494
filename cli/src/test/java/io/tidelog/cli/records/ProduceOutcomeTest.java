package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.RunningCommand;
import io.tidelog.cli.terminal.ExitCode;
import java.io.IOException;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What produce leaves in the topic, and what it says about that. */
class ProduceOutcomeTest {
  @TempDir static Path data;
  private static RecordCommands cli;

  @TempDir Path directory;
  private final String topic = cli.newTopic(1);
  private final PipedOutputStream pipe = new PipedOutputStream();

  @BeforeAll
  static void start() throws Exception {
    cli = new RecordCommands(data);
  }

  @AfterAll
  static void stop() throws Exception {
    cli.close();
  }

  private String consume() {
    return cli.ok("consume " + topic + " --exit-at-end --timeout 5");
  }

  /** Starts the command on a pipe, and waits until the broker has its first record. */
  private RunningCommand startWith(RecordCommands on, String name, String line, String options)
      throws IOException {
    RunningCommand produce =
        RunningCommand.start(
            new PipedInputStream(pipe), on.args("produce " + name + " " + options));
    write(line);
    await().until(() -> on.size(name) == 1);
    return produce;
  }

  private void write(String line) throws IOException {
    pipe.write((line + "\n").getBytes(UTF_8));
    pipe.flush();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--transaction", "--client transactional.id=t1"})
  void a_transaction_stores_all(String option) {
    cli.ok("a\nb\n", "produce " + topic + " " + option);

    assertThat(consume()).isEqualTo("a\nb\n");
    assertThat(cli.size(topic)).as("with the marker").isEqualTo(3);
  }

  @Test
  void an_invalid_line_aborts_the_transaction() throws IOException {
    RunningCommand produce = startWith(cli, topic, "a:1", "--transaction --key-separator :");
    write("b");

    assertThat(produce.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(produce.err()).contains("line 2 has no", "not committed, so nothing was stored");
    assertThat(consume()).isEmpty();
  }

  @Test
  void an_interrupt_aborts_the_transaction() throws IOException {
    RunningCommand produce = startWith(cli, topic, "a", "--transaction");
    produce.stop();
    pipe.close();

    assertThat(produce.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(produce.err()).contains("interrupted", "nothing was stored");
    assertThat(consume()).isEmpty();
  }

  @Test
  void an_interrupt_fails_with_the_count() throws IOException {
    try (pipe) {
      RunningCommand produce = startWith(cli, topic, "a", "");
      produce.stop();

      assertThat(produce.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(produce.err()).endsWith("interrupted; the 1 records before it were sent\n");
    }
  }

  @Test
  void a_lost_broker_fails_with_the_count() throws IOException {
    RunningCommand produce;
    try (RecordCommands doomed = new RecordCommands(directory)) {
      produce = startWith(doomed, doomed.newTopic(1), "a", "--timeout 1");
    }
    write("b");
    pipe.close();

    assertThat(produce.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
    assertThat(produce.err()).contains("line 2 could not be sent", "records sent: 1");
  }

  @Test
  void a_topic_that_a_copy_creates_gets_the_partitions_of_its_records() throws IOException {
    RunningCommand produce =
        RunningCommand.start(new PipedInputStream(pipe), cli.args("produce copy --json"));
    write("{\"partition\":0,\"value\":\"a\"}");
    await().ignoreExceptions().until(() -> cli.size("copy") == 1);
    write("{\"partition\":2,\"value\":\"b\"}");
    pipe.close();

    assertThat(produce.exitCode()).isZero();
    assertThat(produce.err()).contains("gave copy the 3 partitions");
    assertThat(cli.ok("consume copy --exit-at-end --template {partition}{value}").lines())
        .containsExactlyInAnyOrder("0a", "2b");
  }

  @Test
  void a_null_beside_the_other_field_is_absent() {
    cli.ok(
        """
        {"key":"a","keyBase64":null,"value":null,"valueBase64":"Yg==","valueDecoded":null}
        {"keyBase64":"Yw==","key":null,"valueBase64":null,"value":null,"headers":null}
        """,
        "produce " + topic + " --json");

    assertThat(cli.ok("consume " + topic + " --exit-at-end --format key-value --null NULL"))
        .isEqualTo("a:b\nc:NULL\n");
  }

  @Test
  void batches_fit_a_small_limit_and_a_file_with_a_larger_record_sends_nothing() throws Exception {
    cli.ok("topics create small --config max.message.bytes=2000");
    String lines = "some text\n".repeat(2_000);
    Path file = Files.writeString(directory.resolve("in"), lines + "x".repeat(2_000));

    CommandRun run = cli.run("produce small " + file);
    assertThat(run.err()).contains("line 2001", "max.message.bytes", "nothing was sent");

    // Without acknowledgements, a batch that is too large would be lost silently.
    cli.ok(lines, "produce small --acks 0");
    await().until(() -> cli.size("small") == 2_000);
  }

  @Test
  void a_hundred_thousand_lines_take_at_most_a_hundred_requests() throws IOException {
    Path file =
        Files.writeString(directory.resolve("in"), ("x".repeat(110) + "\n").repeat(100_000));
    long before = requests();

    cli.ok("produce " + topic + " " + file);

    assertThat(requests() - before).isBetween(10L, 100L);
    assertThat(cli.size(topic)).isEqualTo(100_000);
  }

  private static long requests() {
    return cli.broker().internals().components().monitor().apis().stream()
        .mapToLong(stats -> stats.latency().count())
        .sum();
  }
}
