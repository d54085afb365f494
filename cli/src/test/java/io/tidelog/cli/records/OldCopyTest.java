package io.tidelog.cli.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Copies with old timestamps. The topics have a retention and segments of 7 days. */
class OldCopyTest {
  @TempDir static Path data;
  private static RecordCommands cli;

  @TempDir Path directory;
  private final String topic = cli.newTopic(1);

  @BeforeAll
  static void start() throws Exception {
    cli = new RecordCommands(data);
  }

  @AfterAll
  static void stop() throws Exception {
    cli.close();
  }

  private static String aged(int... days) {
    return IntStream.of(days)
        .mapToObj(age -> Instant.now().minus(Duration.ofDays(age)).toEpochMilli())
        .map("{\"offset\":0,\"timestamp\":%d,\"value\":\"v\"}\n"::formatted)
        .collect(Collectors.joining());
  }

  private CommandRun fromFile(String lines) throws IOException {
    Path file = Files.writeString(directory.resolve("in"), lines);
    return cli.run("", "produce " + topic + " --json " + file);
  }

  private void assertNothingSent(CommandRun run, String place) {
    assertThat(run.err())
        .contains(place, "expired and delete", "--config retention.ms=-1", "--raw")
        .endsWith("; nothing was sent\n");
    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(cli.size(topic)).isZero();
  }

  @Test
  void a_record_that_the_topic_would_soon_delete_sends_nothing() throws IOException {
    assertNothingSent(fromFile(aged(0, 15)), "line 2");
    assertNothingSent(cli.run(aged(15, 0), "produce --json " + topic), "line 1");

    cli.ok(aged(15, 0), "produce --json --raw " + topic);
    assertThat(cli.size(topic)).isEqualTo(2);
  }

  @Test
  void a_copy_of_a_topic_whose_oldest_segment_has_expired_records_is_sent() throws IOException {
    for (CommandRun run :
        new CommandRun[] {
          fromFile(aged(13, 8, 6)), cli.run(aged(13, 8, 6), "produce --json " + topic)
        }) {
      assertThat(run.err()).containsOnlyOnce("is past the retention");
      assertThat(run.exitCode()).isZero();
    }
    assertThat(cli.size(topic)).isEqualTo(6);
  }

  @Test
  void a_copy_with_only_expired_records_fails() throws IOException {
    assertNothingSent(fromFile(aged(9, 8)), "the newest record");

    CommandRun piped = cli.run(aged(9, 8), "produce --json " + topic);
    assertThat(piped.err()).contains("retention.ms=-1").endsWith("; all records were sent\n");
    assertThat(piped.exitCode()).isEqualTo(ExitCode.FAILED);
  }

  @Test
  void a_topic_that_the_copy_creates_keeps_its_old_records() {
    CommandRun run = cli.run(aged(400, 399), "produce --json created");

    assertThat(run.err()).containsOnlyOnce("gave created retention.ms=-1");
    assertThat(run.exitCode()).isZero();
    assertThat(cli.ok("topics describe created")).contains("name=retention.ms value=-1");
    assertThat(cli.size("created")).isEqualTo(2);
  }

  @Test
  void a_topic_that_sets_its_own_timestamps_takes_any_copy() {
    cli.run("topics alter " + topic + " --config message.timestamp.type=LogAppendTime");

    cli.ok(aged(400), "produce --json " + topic);
    assertThat(cli.size(topic)).isOne();
  }
}
