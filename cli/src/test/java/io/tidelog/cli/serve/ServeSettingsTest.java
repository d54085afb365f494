package io.tidelog.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.CommandException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServeSettingsTest {
  @TempDir Path directory;

  private Map<String, String> resolve(String file, Map<String, String> environment, String... flags)
      throws IOException {
    Path path = Files.writeString(directory.resolve("server.properties"), file);
    List<String> args = new ArrayList<>(List.of("serve", path.toString()));
    args.addAll(List.of(flags));
    ServeOptions options = ServeOptions.ofPlain(args.toArray(String[]::new)).orElseThrow();
    return new ServeSettings(
            options, environment, new Container(environment, InstantSource.system()))
        .resolve()
        .explicit();
  }

  @Test
  void flags_win_over_the_environment_and_that_over_the_file() throws IOException {
    assertThat(
            resolve(
                "num.partitions=1\nnode.id=1\nmax.connections=1",
                Map.of("KAFKA_NUM_PARTITIONS", "2", "KAFKA_NODE_ID", "2", "CLUSTER_ID", "id"),
                "--env",
                "--set",
                "num.partitions=3"))
        .isEqualTo(
            Map.of(
                "num.partitions", "3", "node.id", "2", "max.connections", "1", "cluster.id", "id"));
  }

  @Test
  void data_that_is_thrown_away_keeps_the_page_cache_unless_the_user_chooses() throws IOException {
    String name = "tidelog.durability";
    assertThat(resolve("", Map.of())).doesNotContainKey(name);
    for (String flag : List.of("--temporary", "--test-api")) {
      assertThat(resolve("", Map.of(), flag)).containsEntry(name, "page-cache");
      assertThat(resolve(name + "=fsync", Map.of(), flag)).containsEntry(name, "fsync");
    }
  }

  @Test
  void a_higher_source_replaces_the_directory_and_node_id_but_no_other_unit() throws IOException {
    assertThat(
            resolve(
                "log.dirs=file\nlog.retention.ms=1\nnode.id=1\nlog.flush.scheduler.interval.ms=5",
                Map.of(
                    "KAFKA_LOG_DIR",
                    "env",
                    "KAFKA_LOG_RETENTION_MINUTES",
                    "2",
                    "KAFKA_BROKER_ID",
                    "2"),
                "--env",
                "--set",
                "log.retention.hours=3",
                "--set",
                "log.flush.interval.ms=9"))
        .isEqualTo(
            Map.of(
                "log.dir", "env",
                "log.retention.ms", "1",
                "log.retention.minutes", "2",
                "log.retention.hours", "3",
                "broker.id", "2",
                "log.flush.scheduler.interval.ms", "5",
                "log.flush.interval.ms", "9"));
  }

  @Test
  void without_env_the_variables_get_one_warning_and_no_effect() throws IOException {
    PrintStream before = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try {
      assertThat(resolve("", Map.of("KAFKA_PORT", "tcp://10.0.0.1:9092"))).isEmpty();
      assertThat(resolve("", Map.of("KAFKA_LOG_DIRS", "x", "CLUSTER_ID", "y"))).isEmpty();
    } finally {
      System.setErr(before);
    }

    assertThat(log.toString(StandardCharsets.UTF_8).lines())
        .filteredOn(line -> line.contains("environment"))
        .containsExactly(
            "WARN Ignoring CLUSTER_ID, KAFKA_LOG_DIRS in the environment. Add --env to read settings from there.");
  }

  @Test
  void an_invalid_value_is_reported_with_its_line_or_variable() {
    assertThatThrownBy(() -> resolve("#\nnum.partitions=x", Map.of()))
        .hasMessageContaining("server.properties line 2: Invalid value \"x\" for num.partitions");
    assertThatThrownBy(() -> resolve("", Map.of("KAFKA_MIN_INSYNC_REPLICAS", "2"), "--env"))
        .hasMessageStartingWith("[unsupported-replication] KAFKA_MIN_INSYNC_REPLICAS: ");
  }

  @Test
  void listen_does_not_replace_a_listener_that_is_mapped_to_a_secure_protocol() {
    String file = "listeners=outside://:1\nlistener.security.protocol.map=OUTSIDE : sasl_ssl";

    assertThatThrownBy(() -> resolve(file, Map.of(), "--listen", "127.0.0.1:0"))
        .isInstanceOf(CommandException.class)
        .hasMessageContainingAll("[unsupported-security]", "line 1: --listen", "OUTSIDE");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "serve --log-level loud | 2 | off, error, warn, info, debug, trace",
        "serve --log-format xml | 2 | expected text or json",
        "serve a --config b | 2 | Two settings files",
        "serve . | 3 | For a data directory use --data",
      })
  void a_wrong_option_gets_one_line_with_the_accepted_form(String line, int code, String form) {
    CommandRun run = CommandRun.of(line.split(" "));

    assertThat(run.exitCode()).isEqualTo(code);
    assertThat(run.err().lines()).singleElement().asString().contains(form);
  }

  @Test
  void the_log_level_option_wins_over_the_variables_of_kafkas_image() {
    Map<String, String> environment =
        Map.of("KAFKA_LOG4J_ROOT_LOGLEVEL", "FATAL", "KAFKA_LOG4J_LOGGERS", "a.b=DEBUG");
    String prefix = "org.slf4j.simpleLogger.log.";

    assertThat(logging(environment, "serve")).isEmpty();
    assertThat(logging(environment, "serve", "--env"))
        .containsEntry(prefix + "io.tidelog", "error")
        .containsEntry(prefix + "a.b", "debug");
    assertThat(logging(environment, "serve", "--env", "--log-level", "io.tidelog=trace,warn"))
        .containsEntry(prefix + "io.tidelog", "trace")
        .containsEntry(prefix + "kafka.authorizer.logger", "warn");
  }

  @Test
  void trace_leaves_out_the_signed_requests_of_the_aws_sdk() {
    assertThat(logging(Map.of(), "serve", "--log-level", "trace"))
        .containsEntry("org.slf4j.simpleLogger.log.software.amazon", "info");
  }

  private static Map<String, String> logging(Map<String, String> environment, String... args) {
    return ServeLogging.of(ServeOptions.ofPlain(args).orElseThrow(), environment).properties();
  }
}
