package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.testkit.Ports;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ThrottledMovesTest {
  private static final ConfigResource ORDERS =
      new ConfigResource(ConfigResource.Type.TOPIC, "orders");
  private static final List<ConfigResource> RESOURCES =
      List.of(
          ORDERS,
          new ConfigResource(ConfigResource.Type.BROKER, "1"),
          new ConfigResource(ConfigResource.Type.BROKER, "2"));

  @TempDir Path directory;
  private String address;
  private Admin admin;

  private CommandRun drain(String... options) {
    List<String> line = new ArrayList<>(List.of("cluster", "drain", "1", "--bootstrap", address));
    line.addAll(List.of(options));
    return CommandRun.of(line.toArray(String[]::new));
  }

  private void awaitThrottles(Map<String, String> expected) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(throttles()).isEqualTo(expected));
  }

  private Map<String, String> throttles() throws Exception {
    Map<String, String> found = new TreeMap<>();
    admin
        .describeConfigs(RESOURCES)
        .all()
        .get()
        .forEach((resource, config) ->
            config.entries().stream()
                .filter(entry -> entry.name().contains(".throttled.") && !entry.isDefault())
                .forEach(entry -> found.put(resource.name() + " " + entry.name(), entry.value())));
    return found;
  }

  private boolean isMoving() throws Exception {
    return !admin.listPartitionReassignments().reassignments().get().isEmpty();
  }

  @Test
  void a_throttle_outlives_an_interruption_and_the_next_run_replaces_and_removes_it()
      throws Exception {
    int port = Ports.firstOfFree(3);
    address = "127.0.0.1:" + port;
    try (RunningCommand up =
            RunningCommand.start(
                "cluster", "up", "--nodes", "2", "--data", "" + directory, "--port", "" + port);
        Admin client = Admin.create(Map.of("bootstrap.servers", address))) {
      admin = client;
      assertThat(up.nextLine()).contains(address);
      admin.createTopics(List.of(new NewTopic("orders", Map.of(0, List.of(1))))).all().get();
      // At 1 KiB/s, the move would take an hour.
      byte[] lines = ("x".repeat(99_999) + "\n").repeat(40).getBytes(StandardCharsets.UTF_8);
      assertThat(
              CommandRun.withInput(lines, "produce", "orders", "--bootstrap", address).exitCode())
          .isZero();

      interruptThrottledDrain();
      assertThat(drain("--throttle", "1G").err()).contains("1 partition(s) are still moving");
      assertThat(isMoving()).isTrue();

      CommandRun again = drain("--throttle", "1G", "--execute");
      assertThat(again.exitCode()).as(again.err()).isZero();
      assertThat(isMoving()).isFalse();
      awaitThrottles(Map.of());
      assertThat(directory.resolve("node-2/orders-0")).exists();

      removeThrottleOfFinishedMoves();
      up.stop();
      assertThat(up.exitCode()).isZero();
    }
  }

  private void interruptThrottledDrain() throws Exception {
    FutureTask<CommandRun> run = new FutureTask<>(() -> drain("--throttle", "1K", "--execute"));
    Thread thread = new Thread(run);
    thread.start();
    await().atMost(Duration.ofMinutes(1)).until(this::isMoving);
    thread.interrupt();
    assertThat(run.get().exitCode()).isNotZero();
    awaitThrottles(
        Map.of(
            "orders leader.replication.throttled.replicas", "0:1",
            "orders follower.replication.throttled.replicas", "0:2",
            "1 leader.replication.throttled.rate", "1024",
            "1 follower.replication.throttled.rate", "1024",
            "2 leader.replication.throttled.rate", "1024",
            "2 follower.replication.throttled.rate", "1024"));
  }

  /** What an interrupted run leaves if its moves end before the next run. */
  private void removeThrottleOfFinishedMoves() throws Exception {
    String replicas = "follower.replication.throttled.replicas";
    String rate = "follower.replication.throttled.rate";
    admin
        .incrementalAlterConfigs(
            Map.of(ORDERS, set(replicas, "0:2"), RESOURCES.get(2), set(rate, "1024")))
        .all()
        .get();
    Map<String, String> left = Map.of("orders " + replicas, "0:2", "2 " + rate, "1024");
    awaitThrottles(left);

    assertThat(drain("--execute").err()).contains("a replication throttle, which stays");
    assertThat(throttles()).isEqualTo(left);
    assertThat(drain("--throttle", "1M", "--execute").err()).contains("No partition needs to move");
    awaitThrottles(Map.of());
  }

  private static List<AlterConfigOp> set(String name, String value) {
    return List.of(new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET));
  }

  @Test
  void an_invalid_rate_is_rejected_before_anything_is_sent() throws Exception {
    address = "127.0.0.1:" + Ports.free();
    for (String rate : List.of("0", "1023", "1.5M", "fast", "1025G", "9999999999999G", "")) {
      CommandRun run = drain("--throttle=" + rate, "--execute");
      assertThat(run.exitCode()).as(rate).isEqualTo(ExitCode.USAGE);
      assertThat(run.err()).contains("from 1K to 1024G");
    }
  }
}
