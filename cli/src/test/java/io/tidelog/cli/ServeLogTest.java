package io.tidelog.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.testkit.ChildJvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The log of the real program, which takes its settings from a file and the environment. */
class ServeLogTest {
  @TempDir Path directory;

  private Process serve(Map<String, String> environment, String... args) throws IOException {
    List<String> command = ChildJvm.command("-Xmx128m", "io.tidelog.cli.Tidelog", "serve");
    command.addAll(List.of(args));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().keySet().removeIf(name -> name.matches("KAFKA_.*|TIDELOG_LOG_.*"));
    builder.environment().putAll(environment);
    return builder.redirectError(directory.resolve("log").toFile()).start();
  }

  /** Fails if a line is not JSON. */
  private List<JsonNode> events() throws IOException {
    List<JsonNode> events = new ArrayList<>();
    for (String line : Files.readAllLines(directory.resolve("log"))) {
      events.add(new ObjectMapper().readTree(line));
    }
    return events;
  }

  @Test
  void changes_and_rebalances_are_logged_as_json_in_utc_without_secrets() throws Exception {
    Path file =
        Files.writeString(
            directory.resolve("server.properties"),
            "log.dirs=/nowhere\ngroup.initial.rebalance.delay.ms=0\noffsets.topic.num.partitions=1\nlog.retention.hour=1");
    Instant start = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    Process process =
        serve(
            Map.of(
                "TZ", "Asia/Tokyo",
                "CLUSTER_ID", "MkU3OEVBNTcwNTJENDM2Qk",
                "KAFKA_LOG_DIR", directory.resolve("data").toString(),
                "KAFKA_LISTENERS", "PLAINTEXT://127.0.0.1:0",
                "KAFKA_PORT", "tcp://127.0.0.1:1"),
            file.toString(),
            "--env",
            "--log-format",
            "json");
    try (BufferedReader out = process.inputReader(UTF_8)) {
      makeChanges(out.readLine().replaceAll(".* at ([0-9.:]+), .*", "$1"));
      process.toHandle().destroy();
      assertThat(process.waitFor()).isZero();
    } finally {
      process.destroyForcibly();
    }

    assertThat(events())
        .allSatisfy(event ->
            assertThat(Instant.parse(event.get("time").asText())).isBetween(start, Instant.now()));
    assertThat(events())
        .filteredOn(event -> event.get("level").asText().equals("WARN"))
        .extracting(event -> event.get("message").asText())
        .containsExactly(
            file
                + " line 4: Unknown setting log.retention.hour; did you mean log.retention.hours?");
    assertThat(events())
        .filteredOn(event -> event.get("level").asText().equals("INFO"))
        .extracting(event -> event.get("message").asText().replaceAll("id [\\w-]{22}", "id ID"))
        .containsSubsequence(
            "Created topic t with id ID and 1 partition(s)",
            "Changed the configs of topic t: preallocate=true (no effect), retention.ms=5",
            "Increased the partitions of topic t from 1 to 2",
            "Changed the configs of broker 1: plugin.token=[hidden]",
            "Changed the configs of broker 1: listener.name.other.ssl.key.password=[hidden]",
            "Changed the configs of broker 1: log.retention.ms=7",
            "Deleted topic t with id ID")
        .anyMatch(message -> message.contains("Preparing to rebalance group two\nlines"))
        .anyMatch(message -> message.contains("Stabilized group two\nlines generation 1"))
        .noneMatch(message -> message.contains("hunter2"));
  }

  private static void makeChanges(String address) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", address))) {
      assertThat(admin.describeCluster().clusterId().get()).isEqualTo("MkU3OEVBNTcwNTJENDM2Qk");
      NewTopic topic =
          new NewTopic("t", 1, (short) 1)
              .configs(Map.of("retention.ms", "5", "preallocate", "true"));
      admin.createTopics(List.of(topic)).all().get();
      admin.createPartitions(Map.of("t", NewPartitions.increaseTo(2))).all().get();
      set(admin, "plugin.token", "hunter2");
      set(admin, "listener.name.other.ssl.key.password", "hunter2");
      set(admin, "log.retention.ms", "7");
      CommandRun consume =
          CommandRun.of(
              "consume", "t", "--group", "two\nlines", "--exit-at-end", "--bootstrap", address);
      assertThat(consume.exitCode()).as(consume.err()).isZero();
      admin.deleteTopics(List.of("t")).all().get();
    }
  }

  private static void set(Admin admin, String name, String value) throws Exception {
    admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.BROKER, "1"),
                List.of(new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET))))
        .all()
        .get();
  }

  @Test
  void a_log_that_hangs_does_not_stop_the_broker_and_loses_no_line() throws Exception {
    // Each warning names this long path, so together they exceed the buffer of a pipe.
    Path deep = Files.createDirectories(directory.resolve(("d".repeat(200) + "/").repeat(3)));
    List<String> unknown = IntStream.range(0, 200).mapToObj(i -> "x" + i + "=1").toList();
    Path file = Files.write(deep.resolve("server.properties"), unknown);
    List<String> command = ChildJvm.command("-Xmx128m", "io.tidelog.cli.Tidelog", "serve");
    command.addAll(
        List.of("" + file, "--data", "" + directory.resolve("data"), "--listen", "127.0.0.1:0"));
    Process process = new ProcessBuilder(command).start();
    try {
      FutureTask<String> readyLine = new FutureTask<>(process.inputReader(UTF_8)::readLine);
      new Thread(readyLine).start();
      assertThat(readyLine.get()).startsWith("Tidelog is ready");
      process.toHandle().destroy();

      assertThat(
              process.errorReader(UTF_8).lines().filter(line -> line.contains("Unknown setting")))
          .hasSameSizeAs(unknown);
      assertThat(process.waitFor()).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  @Test
  void the_level_hides_a_warning_and_a_startup_error_is_json_too() throws Exception {
    Process process =
        serve(
            Map.of("KAFKA_LOG_DIRS", "ignored", "TIDELOG_LOG_FORMAT", "json"),
            "--log-level=error",
            "--set",
            "num.partitions=0");
    try {
      assertThat(process.waitFor()).isEqualTo(2);
    } finally {
      process.destroyForcibly();
    }

    assertThat(events())
        .extracting(event -> event.get("message").asText())
        .singleElement()
        .asString()
        .startsWith("[invalid-setting] --set: Invalid value \"0\" for num.partitions");
  }
}
