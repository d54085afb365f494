package io.tidelog.cli.groups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupsResetTest {
  private static Broker broker;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    broker = Broker.start(BrokerSettings.embedded(data).with("offsets.topic.num.partitions", "1"));
    CommandRun.withInput("a\nb\nc\n".getBytes(UTF_8), words("produce orders"));
    assertThat(reset("billing --topic orders --to 1 --execute").err())
        .contains("Created consumer group billing, which did not exist.");
  }

  @AfterAll
  static void stop() throws Exception {
    broker.close();
  }

  private static String[] words(String command) {
    return (command + " -b 127.0.0.1:" + broker.port()).split(" ");
  }

  private static CommandRun reset(String arguments) {
    return CommandRun.of(words("groups reset " + arguments));
  }

  @ParameterizedTest
  @CsvSource({
    "--to-earliest, 0",
    "--to-latest, 3",
    "--to -1h, 0",
    "--to-offset 2, 2",
    "--by-duration PT1H, 0"
  })
  void it_takes_relative_times_and_the_options_of_kafkas_tools(String option, int offset) {
    CommandRun run = reset("billing " + option);

    assertThat(run.out()).contains("committedOffset=1 newOffset=" + offset + " ");
    assertThat(run.err()).doesNotContain("exist");
  }

  @Test
  void two_targets_are_rejected() {
    assertThat(reset("billing --to-earliest --to end").exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(reset("billing --to-latest --shift-by 1").exitCode()).isEqualTo(ExitCode.USAGE);
  }

  @Test
  void a_mistyped_group_is_named_as_new_with_the_group_that_was_probably_meant() {
    assertThat(reset("biling --to end").err()).contains("does not exist", "did you mean billing?");
    assertThat(reset("biling --topic orders --to end").err())
        .contains(
            "That creates consumer group biling, which does not exist; did you mean billing?");
    assertThat(reset("biling --topic orders --to end --execute").err())
        .contains("Created consumer group biling, which did not exist; did you mean billing?");
  }
}
