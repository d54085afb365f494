package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.RunningCommand;
import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.Streams;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class ShareConsumeTest {
  @TempDir static Path data;
  private static RecordCommands cli;

  private final String topic = cli.newTopic(1);
  private final String consume =
      "consume %s --share-group %s --template {value}:{deliveryCount} ".formatted(topic, topic);

  @BeforeAll
  static void start() throws Exception {
    cli = new RecordCommands(data);
  }

  @AfterAll
  static void stop() throws Exception {
    cli.close();
  }

  @BeforeEach
  void fill() {
    cli.ok("configs set --group " + topic + " share.auto.offset.reset=earliest");
    cli.ok("a\nb\nc\n", "produce " + topic);
  }

  /** Kafka's client sometimes fetches once more before it closes, which adds a delivery. */
  @Test
  void printed_records_get_the_chosen_acknowledgement_and_no_surplus_is_acquired() {
    assertThat(cli.ok(consume + "-n 1")).isEqualTo("a:1\n");
    assertThat(cli.ok(consume + "-n 1 --ack release")).matches("b:[12]\n");
    assertThat(cli.ok(consume + "-n 1 --ack reject")).matches("b:[234]\n");
    assertThat(cli.ok(consume + "-n 1")).matches("c:[123]\n");
  }

  @Test
  void records_that_cannot_be_written_are_released() {
    PrintStream closed = new PrintStream(OutputStream.nullOutputStream(), false, UTF_8);
    closed.close();
    Streams streams =
        new Streams(
            InputStream.nullInputStream(), closed, System.err, Streams.ErrorOutput.REDIRECTED);

    Tidelog.run(streams, stop -> {}, cli.args(consume));

    assertThat(cli.ok(consume + "-n 3")).matches("a:[23]\nb:[23]\nc:[23]\n");
  }

  @Test
  void a_stop_acknowledges_what_was_printed(@TempDir Path directory) throws Exception {
    Path ofConsumer = Files.writeString(directory.resolve("client"), "auto.offset.reset=latest");
    try (RunningCommand running =
        RunningCommand.start(cli.args(consume + "--command-config " + ofConsumer))) {
      for (String line : new String[] {"a:1", "b:1", "c:1"}) {
        assertThat(running.nextLine()).isEqualTo(line);
      }
      running.stop();
      assertThat(running.exitCode()).isZero();
    }
    cli.ok("d\n", "produce " + topic);

    assertThat(cli.ok(consume + "-n 1")).isEqualTo("d:1\n");
    assertThat(cli.run("consume none --share-group g").err()).contains("topic none does not exist");
  }
}
